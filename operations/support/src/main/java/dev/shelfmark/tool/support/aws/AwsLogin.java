package dev.shelfmark.tool.support.aws;

import dev.shelfmark.errors.Causes;
import dev.shelfmark.tool.support.failure.CommandException;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;
import software.amazon.awssdk.auth.credentials.ProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.WebIdentityTokenFileCredentialsProvider;
import software.amazon.awssdk.core.SdkSystemSetting;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.profiles.Profile;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.profiles.ProfileFileSystemSetting;
import software.amazon.awssdk.profiles.ProfileProperty;
import software.amazon.awssdk.utils.SdkAutoCloseable;
import software.amazon.awssdk.utils.SystemSetting;

/**
 * The command's login to AWS. We follow the order of the SDK's default chain, but stop at the first login that somebody
 * has set up. The chain itself moves on if that login fails, so after an SSO session has expired, the command would
 * silently act with the host's role.
 */
public final class AwsLogin implements AwsCredentialsProvider, AutoCloseable {

    private static final Set<String> LOGIN_PROPERTIES = Set.of(
            ProfileProperty.AWS_ACCESS_KEY_ID,
            ProfileProperty.CREDENTIAL_PROCESS,
            ProfileProperty.LOGIN_SESSION,
            ProfileProperty.ROLE_ARN,
            ProfileProperty.SSO_START_URL,
            "sso_session");

    private static final String STORES_SETTINGS = "dynamodb.credentials.";

    private final String name;
    private final AwsCredentialsProvider provider;

    /** The login has failed. The message says which login, and why. */
    public static final class Failed extends SdkClientException {
        private Failed(String message, RuntimeException cause) {
            super(SdkClientException.builder().message(message).cause(cause));
        }
    }

    private AwsLogin(String name, AwsCredentialsProvider provider) {
        this.name = name;
        this.provider = provider;
    }

    /** Chooses the login, without fetching its credentials. */
    public static AwsCredentialsProvider fromEnvironment() {
        Optional<String> profile = profile();
        if (profile.isPresent()) {
            return new AwsLogin(
                    "the AWS profile '" + profile.get() + "'", ProfileCredentialsProvider.create(profile.get()));
        }
        return !hasKeys() && hasWebIdentity()
                ? new AwsLogin("the web identity", WebIdentityTokenFileCredentialsProvider.create())
                : DefaultCredentialsProvider.builder().build();
    }

    /**
     * Names the environment's profile in the settings of a store in DynamoDB, unless they choose a login themselves. The
     * store does not do this, because a broker that has always fallen back on its host's role must keep running.
     */
    public static Map<String, Object> addProfileTo(Map<String, Object> settings) {
        Map<String, Object> completed = new HashMap<>(settings);
        boolean isUndecided = Stream.of("profile", "access.key.id", "web.identity.token.file")
                .map(key -> settings.get(STORES_SETTINGS + key))
                .allMatch(value -> value == null || value.toString().isEmpty());
        if (isUndecided && settings.containsKey(STORES_SETTINGS + "profile")) {
            profile().ifPresent(profile -> completed.put(STORES_SETTINGS + "profile", profile));
        }
        return completed;
    }

    /** A profile that holds no login, but for example only a region, leaves the choice to the chain, as in AWS's CLI. */
    private static Optional<String> profile() {
        String name = ProfileFileSystemSetting.AWS_PROFILE.getStringValueOrThrow();
        boolean isChosen = find(name)
                .map(profile -> !Collections.disjoint(profile.properties().keySet(), LOGIN_PROPERTIES))
                .orElse(!name.isBlank() && !name.equals("default"));
        return isChosen && !hasKeys() && !hasWebIdentity() ? Optional.of(name) : Optional.empty();
    }

    private static Optional<Profile> find(String name) {
        try {
            return ProfileFile.defaultProfileFile().profile(name);
        } catch (IllegalArgumentException e) {
            // The SDK's message has the number of the line, but not its text.
            throw CommandException.usage(
                    "one of AWS's configuration files, such as ~/.aws/config, is malformed: " + e.getMessage(), e);
        }
    }

    private static boolean hasKeys() {
        return isSet(SdkSystemSetting.AWS_ACCESS_KEY_ID) && isSet(SdkSystemSetting.AWS_SECRET_ACCESS_KEY);
    }

    private static boolean hasWebIdentity() {
        return isSet(SdkSystemSetting.AWS_WEB_IDENTITY_TOKEN_FILE) && isSet(SdkSystemSetting.AWS_ROLE_ARN);
    }

    private static boolean isSet(SystemSetting setting) {
        return setting.getStringValue().filter(value -> !value.isBlank()).isPresent();
    }

    @Override
    public AwsCredentials resolveCredentials() {
        try {
            return provider.resolveCredentials();
        } catch (RuntimeException e) {
            throw new Failed("cannot log in with " + name + ": " + Causes.describeLogin(e), e);
        }
    }

    @Override
    public void close() {
        if (provider instanceof SdkAutoCloseable clients) {
            clients.close();
        }
    }
}
