package dev.shelfmark.tool.support.aws;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.errors.Causes;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.core.exception.AbortedException;

/** {@code AwsLoginsIT} has the failures that do not depend on timing. */
final class LoginErrorsTest {

    /** The SDK throws this if a call's time limit ends while it reads the answer. */
    @Test
    void aTimeoutWithoutAMessageStillHasAReason() {
        Exception aborted = AbortedException.builder().numAttempts(1).build();

        assertThat(Causes.describeLogin(aborted)).isEqualTo("the request timed out or was interrupted");
        assertThat(Causes.describeRoot(aborted))
                .isEqualTo("AbortedException: the request timed out or was interrupted");
    }
}
