package dev.shelfmark.dynamodb.connection;

import software.amazon.awssdk.core.exception.SdkClientException;

/** There are no credentials, so nothing was sent. After other client-side failures, that is not certain. */
final class CredentialsException extends SdkClientException {

    private static final long serialVersionUID = 1;

    CredentialsException(RuntimeException cause) {
        super(SdkClientException.builder().message("no credentials").cause(cause));
    }
}
