package dev.shelfmark.dynamodb.connection;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import software.amazon.awssdk.core.exception.AbortedException;
import software.amazon.awssdk.core.exception.ApiCallAttemptTimeoutException;
import software.amazon.awssdk.core.exception.ApiCallTimeoutException;
import software.amazon.awssdk.core.exception.SdkClientException;

/** {@code DynamoDbFailuresTest} has the failures that a server can cause without a race. */
final class FailureTest {

    /** The SDK throws the first if the time limit ends while it reads the answer. */
    static Stream<SdkClientException> timeouts() {
        return Stream.of(
                AbortedException.builder().build(),
                ApiCallTimeoutException.create(3_000),
                ApiCallAttemptTimeoutException.create(3_000));
    }

    private static Failure.Kind ofLogin(RuntimeException cause) {
        return Failure.of(new DynamoDbCredentials.Missing("", cause)).kind();
    }

    @ParameterizedTest
    @MethodSource("timeouts")
    void aLoginThatTimesOutIsTriedAgain(SdkClientException timeout) {
        assertThat(ofLogin(timeout)).isEqualTo(Failure.Kind.NOT_SENT);
    }

    @Test
    void aLoginWithoutCredentialsIsDenied() {
        assertThat(ofLogin(SdkClientException.create("no credentials"))).isEqualTo(Failure.Kind.DENIED);
    }
}
