package dev.shelfmark.tool;

import static dev.shelfmark.tool.AwsStandIn.SECRET;
import static dev.shelfmark.tool.AwsStandIn.SSO_TOKEN;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.servers.ChildProcess;
import dev.shelfmark.servers.PostgresServer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.MessageDigest;
import java.security.interfaces.ECPrivateKey;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Logs in to S3 and to DynamoDB with the packaged command, because the SDK finds the code for a login only at run time,
 * among the jars that are shipped.
 */
@Tag("integration")
final class AwsLoginsIT {

    private static final String ROLE = "arn:aws:iam::123456789012:role/operator";

    private static final String PROFILES = """
            [profile keys]
            aws_access_key_id = KEYS
            aws_secret_access_key = SECRET
            [profile only-a-region]
            region = eu-west-1
            [profile legacy-sso]
            sso_start_url = https://current.example.com
            sso_region = eu-west-1
            sso_account_id = 123456789012
            sso_role_name = operator
            [profile expired-legacy-sso]
            sso_start_url = https://expired.example.com
            sso_region = eu-west-1
            sso_account_id = 123456789012
            sso_role_name = operator
            [profile role]
            role_arn = ROLE
            source_profile = keys
            [profile role-by-sso]
            role_arn = ROLE
            source_profile = current-sso
            [profile role-by-instance]
            role_arn = ROLE
            credential_source = Ec2InstanceMetadata
            [profile mistyped]
            aws_access_key_id = MISTYPED
            aws_secret_access_key = SECRET
            [profile refused-role]
            role_arn = ROLE
            source_profile = mistyped
            [profile web-identity]
            role_arn = ROLE
            web_identity_token_file = HOME/web-token
            [profile process]
            credential_process = cat HOME/process.json
            [profile failing-process]
            credential_process = false
            [profile garbled-process]
            credential_process = echo SECRET_WORD
            [profile login]
            login_session = current
            [profile renewable-login]
            login_session = renewable
            [profile absent-login]
            login_session = absent
            """;

    private static final String SSO_PROFILE = """
            [profile NAME-sso]
            sso_session = NAME
            sso_account_id = 123456789012
            sso_role_name = operator
            [sso-session NAME]
            sso_start_url = https://example.com
            sso_region = eu-west-1
            """;

    private static final String SECRET_WORD = "hunter2";
    private static final Instant LATER = Instant.parse("2099-01-01T00:00:00Z");
    private static final Instant EARLIER = Instant.parse("2020-01-01T00:00:00Z");

    @AutoClose
    private static final PostgresServer POSTGRES = PostgresServer.startOwn();

    @AutoClose
    private final AwsStandIn aws = new AwsStandIn();

    private final Path home;
    private final Map<String, String> environment = new HashMap<>();

    private record Result(int exitCode, String output) {}

    AwsLoginsIT(@TempDir Path home) throws IOException, GeneralSecurityException {
        this.home = home;
        environment.put("AWS_REGION", "eu-west-1");
        environment.put("AWS_ENDPOINT_URL", aws.url());
        environment.put("AWS_EC2_METADATA_SERVICE_ENDPOINT", aws.url());
        // On a busy machine, a new JVM needs longer for its first request than the defaults allow.
        environment.put("AWS_METADATA_SERVICE_TIMEOUT", "60");
        append("dynamodb.properties", """
                store=dynamodb
                dynamodb.region=eu-west-1
                dynamodb.table=shelfmark
                dynamodb.connect.timeout.ms=60000
                dynamodb.request.timeout.ms=60000
                dynamodb.call.timeout.ms=60000
                """);
        append("web-token", SECRET);
        append(
                "process.json",
                "{\"Version\": 1, \"AccessKeyId\": \"PROCESS\", \"SecretAccessKey\": \"" + SECRET + "\"}");
        append(
                ".aws/config",
                PROFILES.replace("ROLE", ROLE)
                        .replace("SECRET_WORD", SECRET_WORD)
                        .replace("SECRET", SECRET)
                        .replace("HOME", home.toString()));
        for (String session : new String[] {"current", "renewable", "expired", "revoked", "absent"}) {
            append(".aws/config", SSO_PROFILE.replace("NAME", session));
        }
        cacheSsoToken("current", SSO_TOKEN, LATER, "");
        cacheSsoToken("expired", SSO_TOKEN, EARLIER, "");
        cacheSsoToken("revoked", SECRET, LATER, "");
        cacheSsoToken("renewable", SECRET, EARLIER, """
                , "refreshToken": "r", "clientId": "c", "clientSecret": "s", "registrationExpiresAt": "%s"
                """.formatted(LATER));
        cacheSsoToken("https://current.example.com", SSO_TOKEN, LATER, "");
        cacheSsoToken("https://expired.example.com", SSO_TOKEN, EARLIER, "");
        cacheLogin("current", LATER);
        cacheLogin("renewable", EARLIER);
    }

    @BeforeAll
    static void createCatalogue(@TempDir Path directory) throws IOException {
        POSTGRES.createRole("owner", "owner");
        POSTGRES.createDatabase("kafka", "owner");
        Result init = run(
                directory, Map.of(), "init --no-broker-check --cluster MkU3OEVBNTcwNTJENDM2Qg" + onPostgres(directory));
        assertThat(init.exitCode()).as(init.output()).isZero();
    }

    @ParameterizedTest
    @CsvSource({
        "keys, KEYS",
        "current-sso, SSO",
        "renewable-sso, SSO",
        "legacy-sso, SSO",
        "role, ROLE_BY_KEYS",
        "role-by-sso, ROLE_BY_SSO",
        "role-by-instance, ROLE_BY_INSTANCE",
        "web-identity, WEB",
        "process, PROCESS",
        "login, LOGIN",
        "renewable-login, RENEWED",
        "only-a-region, INSTANCE"
    })
    void everyKindOfProfileLogsIn(String profile, String key) throws IOException {
        environment.put("AWS_PROFILE", profile);

        assertLogsInAs(key);
    }

    @ParameterizedTest
    @CsvSource({
        "expired-sso, expired",
        "expired-legacy-sso, expired",
        "revoked-sso, Session token not found or invalid",
        "absent-sso, Unable to load SSO token",
        "absent-login, You must re-authenticate",
        "refused-role, The signature does not match",
        "failing-process, non-zero exit value",
        "garbled-process, Failed to refresh process-based credentials",
        "misspelt, no credentials for profile 'misspelt'"
    })
    void anUnusableProfileGivesItsReasonAndNoOtherLoginIsUsed(String profile, String reason) throws IOException {
        environment.put("AWS_PROFILE", profile);

        assertRefused("AWS profile '" + profile + "'", reason);
    }

    /** Unless it is told otherwise, {@code aws login} writes to the default profile. */
    @Test
    void anUnusableDefaultProfileIsNotPassedOverEither() throws IOException {
        append(".aws/config", "[default]\nlogin_session = absent\n");

        assertRefused("AWS profile 'default'", "You must re-authenticate");
    }

    @Test
    void aMalformedFileOfProfilesIsNamed() throws IOException {
        append(".aws/config", "[profile unclosed\n");

        for (Result result : new Result[] {listBucket(), readTable()}) {
            assertThat(result.exitCode()).as(result.output()).isEqualTo(2);
            assertThat(result.output()).contains("AWS's configuration files", "on line");
        }
    }

    @Test
    void aPodsWebIdentityComesBeforeAProfileAndNeverGivesWayToTheNodesRole() throws IOException {
        environment.put("AWS_ROLE_ARN", ROLE);
        environment.put("AWS_WEB_IDENTITY_TOKEN_FILE", home.resolve("web-token").toString());
        environment.put("AWS_PROFILE", "keys");
        assertLogsInAs("WEB");

        environment.remove("AWS_PROFILE");
        Files.delete(home.resolve("web-token"));
        assertRefused("NoSuchFileException");
    }

    @Test
    void keysInTheEnvironmentComeBeforeAProfile() throws IOException {
        environment.put("AWS_PROFILE", "expired-sso");
        environment.put("AWS_ACCESS_KEY_ID", "ENVIRONMENT");
        environment.put("AWS_SECRET_ACCESS_KEY", SECRET);

        assertLogsInAs("ENVIRONMENT");
    }

    @Test
    void withoutAProfileTheInstanceRoleIsUsed() throws IOException {
        assertLogsInAs("INSTANCE");
    }

    @ParameterizedTest
    @CsvSource({"profile=current-sso, SSO", "role.arn=" + ROLE + ", ROLE_BY_KEYS"})
    void theStoresOwnSettingsStillApply(String setting, String key) throws IOException {
        environment.put("AWS_PROFILE", "keys");
        append("dynamodb.properties", "dynamodb.credentials." + setting);

        Result result = readTable();

        assertThat(aws.keys).as(result.output()).containsExactly(key);
    }

    private void assertLogsInAs(String key) throws IOException {
        Result bucket = listBucket();
        assertThat(bucket.exitCode()).as(bucket.output()).isZero();
        assertThat(aws.keys).as("S3").containsExactly(key);

        aws.keys.clear();
        Result table = readTable();
        assertThat(aws.keys).as(table.output()).containsExactly(key);
        aws.keys.clear();
    }

    private void assertRefused(String... reason) throws IOException {
        for (Result result : new Result[] {listBucket(), readTable()}) {
            assertThat(aws.keys).as(result.output()).isEmpty();
            assertThat(result.exitCode()).as(result.output()).isNotZero();
            assertThat(result.output()).contains(reason).doesNotContain(SECRET, SECRET_WORD);
        }
    }

    private Result listBucket() throws IOException {
        return run(home, environment, "check --bucket s3://tiered" + onPostgres(home));
    }

    private Result readTable() throws IOException {
        return run(home, environment, "state --config dynamodb.properties");
    }

    private static String onPostgres(Path directory) throws IOException {
        Files.writeString(
                directory.resolve("jdbc.properties"),
                "store=jdbc\njdbc.user=owner\njdbc.password=owner\njdbc.login.timeout.ms=60000\njdbc.url="
                        + POSTGRES.url("kafka"));
        return " --config jdbc.properties";
    }

    private static Result run(Path home, Map<String, String> environment, String arguments) throws IOException {
        String command = System.getProperty("shelfmark.command.directory") + "/bin/shelfmark";
        ProcessBuilder builder = new ProcessBuilder(Stream.concat(Stream.of(command), Stream.of(arguments.split(" ")))
                        .toList())
                .directory(home.toFile());
        builder.environment().keySet().retainAll(Set.of("PATH"));
        builder.environment().put("HOME", home.toString());
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        builder.environment().put("SHELFMARK_JAVA_OPTS", "-XX:TieredStopAtLevel=1");
        builder.environment().putAll(environment);
        ChildProcess process = new ChildProcess("shelfmark", builder, Files.createTempFile(home, "output", ""));
        return new Result(process.awaitExit(Duration.ofMinutes(2)), process.output());
    }

    private void cacheSsoToken(String session, String token, Instant expiry, String more)
            throws IOException, GeneralSecurityException {
        append(".aws/sso/cache/" + digest("SHA-1", session) + ".json", """
                {"startUrl": "https://example.com", "region": "eu-west-1", "accessToken": "%s", "expiresAt": "%s"%s}
                """.formatted(token, expiry, more));
    }

    private void cacheLogin(String session, Instant expiry) throws IOException, GeneralSecurityException {
        append(".aws/login/cache/" + digest("SHA-256", session) + ".json", """
                {"accessToken": {"accessKeyId": "LOGIN", "secretAccessKey": "%1$s", "sessionToken": "%1$s",
                   "accountId": "123456789012", "expiresAt": "%2$s"},
                 "tokenType": "aws_sigv4", "clientId": "c", "refreshToken": "%1$s", "dpopKey": "%3$s"}
                """.formatted(
                        SECRET, expiry, newSigningKey()));
    }

    /** Returns a key for renewing a login, in the format of RFC 5915, which the JDK cannot write. */
    private static String newSigningKey() throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(256);
        KeyPair pair = generator.generateKeyPair();
        byte[] publicKey = pair.getPublic().getEncoded();
        String der = String.format(
                Locale.ROOT,
                "30770201010420%064xa00a06082a8648ce3d030107a144034200%s",
                ((ECPrivateKey) pair.getPrivate()).getS(),
                HexFormat.of().formatHex(publicKey, publicKey.length - 65, publicKey.length));
        return "-----BEGIN EC PRIVATE KEY-----\\n"
                + Base64.getEncoder().encodeToString(HexFormat.of().parseHex(der))
                + "\\n-----END EC PRIVATE KEY-----";
    }

    private static String digest(String algorithm, String text) throws GeneralSecurityException {
        return HexFormat.of()
                .formatHex(MessageDigest.getInstance(algorithm).digest(text.getBytes(StandardCharsets.UTF_8)));
    }

    private void append(String name, String text) throws IOException {
        Path file = home.resolve(name);
        Files.createDirectories(file.getParent());
        Files.writeString(file, text, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    }
}
