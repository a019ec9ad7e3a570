package dev.shelfmark.dynamodb.connection;

import dev.shelfmark.retry.Causes;
import java.io.IOException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Set;
import javax.net.ssl.SSLHandshakeException;
import org.apache.hc.client5.http.ConnectTimeoutException;
import org.apache.hc.core5.http.ConnectionRequestTimeoutException;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.exception.AbortedException;
import software.amazon.awssdk.core.exception.SdkInterruptedException;
import software.amazon.awssdk.core.exception.SdkServiceException;
import software.amazon.awssdk.services.dynamodb.model.CancellationReason;
import software.amazon.awssdk.services.dynamodb.model.ItemCollectionSizeLimitExceededException;
import software.amazon.awssdk.services.dynamodb.model.LimitExceededException;
import software.amazon.awssdk.services.dynamodb.model.ResourceNotFoundException;
import software.amazon.awssdk.services.dynamodb.model.TransactionCanceledException;
import software.amazon.awssdk.services.dynamodb.model.TransactionConflictException;
import software.amazon.awssdk.services.dynamodb.model.TransactionInProgressException;

/**
 * What a failed attempt means. The only place that knows DynamoDB's error codes; it never interprets the text of a
 * message.
 *
 * @param kind what to do about it
 * @param code DynamoDB's error code, or the kind of failure on the client's side
 */
record Failure(Kind kind, String code) {

    enum Kind {
        /** Throttled, or in conflict with another transaction: nothing was applied. */
        BUSY,
        /** The request never reached DynamoDB. */
        NOT_SENT,
        /** The answer was lost, or DynamoDB had an internal error: the request may have been applied. */
        UNCLEAR,
        /** This machine's clock and DynamoDB's differ too much. The SDK corrects the difference from the response. */
        CLOCK,
        /** A right is missing, or the credentials are invalid. */
        DENIED,
        /** The table does not exist. */
        NO_TABLE,
        /** DynamoDB will never accept this request. */
        INVALID,
        /** The thread was interrupted while it waited for the answer. */
        INTERRUPTED
    }

    private static final Set<String> DENIALS = Set.of(
            "AccessDenied",
            "AccessDeniedException",
            "ExpiredToken",
            "ExpiredTokenException",
            "IncompleteSignature",
            "IncompleteSignatureException",
            "InvalidClientTokenId",
            "InvalidIdentityToken",
            "InvalidSignatureException",
            "KMSAccessDeniedException",
            "KMSDisabledException",
            "KMSInvalidStateException",
            "KMSNotFoundException",
            "MissingAuthenticationToken",
            "MissingAuthenticationTokenException",
            "NotAuthorized",
            "OptInRequired",
            "SignatureDoesNotMatch",
            "UnrecognizedClientException");

    private static final Set<String> NEVER_TAKEN = Set.of("ItemCollectionSizeLimitExceeded", "ValidationError");

    boolean worthRepeating() {
        return kind == Kind.BUSY || kind == Kind.NOT_SENT || kind == Kind.UNCLEAR || kind == Kind.CLOCK;
    }

    static Failure of(Throwable thrown) {
        CredentialsException credentials = Causes.first(thrown, CredentialsException.class);
        if (credentials != null) {
            return ofCredentials(credentials);
        }
        if (thrown instanceof AwsServiceException refused) {
            return ofService(refused, code(refused));
        }
        if (Causes.first(thrown, AbortedException.class) != null
                || Causes.first(thrown, SdkInterruptedException.class) != null
                || Causes.first(thrown, InterruptedException.class) != null) {
            return new Failure(Kind.INTERRUPTED, "Interrupted");
        }
        for (Class<? extends Throwable> before : List.of(
                ConnectException.class,
                ConnectTimeoutException.class,
                ConnectionRequestTimeoutException.class,
                NoRouteToHostException.class,
                UnknownHostException.class,
                SSLHandshakeException.class)) {
            if (Causes.first(thrown, before) != null) {
                return new Failure(Kind.NOT_SENT, before.getSimpleName());
            }
        }
        return new Failure(Kind.UNCLEAR, Causes.root(thrown).getClass().getSimpleName());
    }

    private static Failure ofService(AwsServiceException refused, String code) {
        if (refused instanceof TransactionCanceledException cancelled) {
            return ofCancelled(cancelled);
        }
        if (refused.isClockSkewException()) {
            return new Failure(Kind.CLOCK, code);
        }
        if (refused instanceof TransactionInProgressException) {
            // The SDK treats this as throttling, but it means that an earlier attempt is still in progress.
            return new Failure(Kind.UNCLEAR, code);
        }
        if (refused.isThrottlingException()
                || refused instanceof TransactionConflictException
                || refused instanceof LimitExceededException) {
            return new Failure(Kind.BUSY, code);
        }
        if (DENIALS.contains(code) || refused.statusCode() == 401 || refused.statusCode() == 403) {
            return new Failure(Kind.DENIED, code);
        }
        if (refused instanceof ResourceNotFoundException) {
            return new Failure(Kind.NO_TABLE, code);
        }
        if (refused instanceof ItemCollectionSizeLimitExceededException || code.equals("ValidationException")) {
            return new Failure(Kind.INVALID, code);
        }
        // Internal errors of DynamoDB.
        return new Failure(Kind.UNCLEAR, code);
    }

    /** A cancelled transaction applied nothing. The caller has already handled failed conditions. */
    private static Failure ofCancelled(TransactionCanceledException cancelled) {
        List<String> codes = cancelled.cancellationReasons().stream()
                .map(CancellationReason::code)
                .filter(code -> code != null && !code.equals("None"))
                .toList();
        String code = codes.isEmpty() ? "TransactionCanceled" : codes.get(0);
        if (codes.stream().anyMatch(NEVER_TAKEN::contains)) {
            return new Failure(Kind.INVALID, code);
        }
        if (codes.stream().anyMatch(DENIALS::contains)) {
            return new Failure(Kind.DENIED, code);
        }
        return new Failure(Kind.BUSY, code);
    }

    /** Without credentials, nothing was sent. Whether someone must act depends on why there are none. */
    private static Failure ofCredentials(CredentialsException credentials) {
        SdkServiceException refused = Causes.first(credentials, SdkServiceException.class);
        if (refused != null) {
            boolean later = refused.isThrottlingException() || refused.statusCode() >= 500;
            String code = refused instanceof AwsServiceException aws ? code(aws) : "Credentials";
            return new Failure(later ? Kind.NOT_SENT : Kind.DENIED, code);
        }
        boolean unreachable = Causes.first(credentials, IOException.class) != null;
        return new Failure(unreachable ? Kind.NOT_SENT : Kind.DENIED, "Credentials");
    }

    private static String code(AwsServiceException refused) {
        return refused.awsErrorDetails() == null || refused.awsErrorDetails().errorCode() == null
                ? "Http" + refused.statusCode()
                : refused.awsErrorDetails().errorCode();
    }
}
