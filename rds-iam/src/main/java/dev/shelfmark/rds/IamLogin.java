package dev.shelfmark.rds;

import dev.shelfmark.jdbc.connection.CredentialsProvider;
import dev.shelfmark.store.LibraryCalls;
import java.sql.SQLException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.rds.RdsUtilities;

/**
 * Logs in to RDS, Aurora or RDS Proxy with an IAM token. Each connection gets a new token, which is signed locally with
 * the credentials from the AWS SDK's default chain. Set {@code jdbc.credentials.provider.config} to the database's
 * region, unless the region is part of the host name.
 */
public final class IamLogin implements CredentialsProvider {

    private static final String REGION = "[a-z]{2,4}(?:-[a-z]+)+-[0-9]+";
    private static final Pattern REGION_IN_HOST =
            Pattern.compile("\\.(" + REGION + ")\\.(?:rds\\.)?amazonaws\\.com(?:\\.cn)?$");

    private static final LibraryCalls SDK = new LibraryCalls(IamLogin.class);

    private final RdsUtilities rds = SDK.call(() -> RdsUtilities.builder()
            .credentialsProvider(DefaultCredentialsProvider.builder().build())
            .build());

    private volatile String configuredRegion = "";

    /** Creates the provider. AWS credentials are not fetched until the first login. */
    public IamLogin() {}

    @Override
    public void configure(String text) {
        if (!text.isEmpty() && !text.matches(REGION)) {
            throw new IllegalArgumentException("it must be the database's region, such as eu-central-1");
        }
        configuredRegion = text;
    }

    @Override
    public Login login(Address address) throws SQLException {
        Region region = region(address.host());
        String token = SDK.call(() -> rds.generateAuthenticationToken(request -> request.region(region)
                .hostname(address.host())
                .port(address.port())
                .username(address.user())));
        return new Login(null, token);
    }

    private Region region(String host) throws SQLException {
        if (!configuredRegion.isEmpty()) {
            return Region.of(configuredRegion);
        }
        Matcher inHost = REGION_IN_HOST.matcher(host);
        if (!inHost.find()) {
            throw new SQLException("the host " + host + " names no AWS region: use the endpoint that RDS shows, or set"
                    + " jdbc.credentials.provider.config to the region");
        }
        return Region.of(inHost.group(1));
    }
}
