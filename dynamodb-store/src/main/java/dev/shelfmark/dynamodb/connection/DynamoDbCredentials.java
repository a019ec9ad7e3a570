package dev.shelfmark.dynamodb.connection;

import static dev.shelfmark.dynamodb.connection.DynamoDbStoreConfig.ACCESS_KEY_ID;
import static dev.shelfmark.dynamodb.connection.DynamoDbStoreConfig.PROFILE;
import static dev.shelfmark.dynamodb.connection.DynamoDbStoreConfig.ROLE_ARN;
import static dev.shelfmark.dynamodb.connection.DynamoDbStoreConfig.ROLE_EXTERNAL_ID;
import static dev.shelfmark.dynamodb.connection.DynamoDbStoreConfig.SECRET_ACCESS_KEY;
import static dev.shelfmark.dynamodb.connection.DynamoDbStoreConfig.WEB_IDENTITY_TOKEN_FILE;

import dev.shelfmark.errors.Causes;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;
import software.amazon.awssdk.auth.credentials.ProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.core.SdkSystemSetting;
import software.amazon.awssdk.core.client.config.ClientOverrideConfiguration;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.sts.StsClient;
import software.amazon.awssdk.services.sts.auth.StsAssumeRoleCredentialsProvider;
import software.amazon.awssdk.services.sts.auth.StsWebIdentityTokenFileCredentialsProvider;
import software.amazon.awssdk.utils.SdkAutoCloseable;

/** Provides AWS credentials from the configured source. The credentials are not fetched until a request needs them. */
final class DynamoDbCredentials implements AwsCredentialsProvider, AutoCloseable {

    /**
     * No credentials could be obtained. This failure has a class of its own because, unlike a general
     * {@code SdkClientException}, it proves that the request was not sent.
     */
    static final class Missing extends SdkClientException {
        Missing(String login, RuntimeException cause) {
            super(SdkClientException.builder()
                    .message("cannot log in" + login + ": " + Causes.describeLogin(cause))
                    .cause(cause));
        }
    }

    private final Deque<SdkAutoCloseable> opened = new ArrayDeque<>();
    private final DynamoDbStoreConfig config;
    private final SdkHttpClient http;
    private final ClientOverrideConfiguration limits;
    private final AwsCredentialsProvider provider;

    DynamoDbCredentials(
            DynamoDbStoreConfig config, String sessionName, SdkHttpClient http, ClientOverrideConfiguration limits) {
        this.config = config;
        this.http = http;
        this.limits = limits;
        AwsCredentialsProvider own = own(sessionName);
        String role = config.text(ROLE_ARN).orElse(null);
        if (role == null || config.text(WEB_IDENTITY_TOKEN_FILE).isPresent()) {
            provider = own;
            return;
        }
        provider = closing(StsAssumeRoleCredentialsProvider.builder()
                .stsClient(sts(own))
                .refreshRequest(request -> request.roleArn(role)
                        .roleSessionName(sessionName)
                        .externalId(config.text(ROLE_EXTERNAL_ID).orElse(null)))
                .build());
    }

    /**
     * We build the STS client ourselves, because the SDK's default would search the class path for an HTTP client and
     * ignore our timeouts.
     */
    private StsClient sts(AwsCredentialsProvider login) {
        return closing(StsClient.builder()
                .region(Region.of(config.region()))
                .credentialsProvider(login)
                .httpClient(http)
                .overrideConfiguration(limits)
                .build());
    }

    @Override
    public AwsCredentials resolveCredentials() {
        try {
            return provider.resolveCredentials();
        } catch (RuntimeException e) {
            throw new Missing(
                    config.text(PROFILE)
                            .map(name -> " with the AWS profile '" + name + "'")
                            .orElse(""),
                    e);
        }
    }

    private AwsCredentialsProvider own(String sessionName) {
        if (config.text(ACCESS_KEY_ID).isPresent()) {
            return StaticCredentialsProvider.create(AwsBasicCredentials.create(
                    config.text(ACCESS_KEY_ID).orElseThrow(),
                    config.text(SECRET_ACCESS_KEY).orElseThrow()));
        }
        Optional<String> token = config.text(WEB_IDENTITY_TOKEN_FILE);
        if (token.isPresent()) {
            return closing(webIdentity()
                    .webIdentityTokenFile(Path.of(token.get()))
                    .roleArn(config.text(ROLE_ARN).orElseThrow())
                    .roleSessionName(sessionName)
                    .build());
        }
        Optional<String> profile = config.text(PROFILE);
        if (profile.isPresent()) {
            return closing(ProfileCredentialsProvider.create(profile.get()));
        }
        if (defaultChainBeginsWithWebIdentity()) {
            return closing(webIdentity().build());
        }
        return closing(DefaultCredentialsProvider.builder().build());
    }

    /** Returns a builder whose unset values default to those in the environment. */
    private StsWebIdentityTokenFileCredentialsProvider.Builder webIdentity() {
        return StsWebIdentityTokenFileCredentialsProvider.builder()
                .stsClient(sts(AnonymousCredentialsProvider.create()));
    }

    private static boolean defaultChainBeginsWithWebIdentity() {
        return !isSet(SdkSystemSetting.AWS_ACCESS_KEY_ID)
                && isSet(SdkSystemSetting.AWS_WEB_IDENTITY_TOKEN_FILE)
                && isSet(SdkSystemSetting.AWS_ROLE_ARN);
    }

    private static boolean isSet(SdkSystemSetting setting) {
        return setting.getStringValue().filter(value -> !value.isBlank()).isPresent();
    }

    private <T extends SdkAutoCloseable> T closing(T resource) {
        opened.push(resource);
        return resource;
    }

    @Override
    public void close() {
        opened.forEach(SdkAutoCloseable::close);
    }
}
