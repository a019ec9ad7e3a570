package dev.shelfmark.dynamodb.connection;

import dev.shelfmark.errors.Causes;
import dev.shelfmark.store.StoreException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.UnknownHostException;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import javax.net.ssl.SSLHandshakeException;
import org.apache.hc.client5.http.ConnectTimeoutException;
import org.apache.hc.core5.http.ConnectionRequestTimeoutException;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.exception.AbortedException;
import software.amazon.awssdk.core.exception.ApiCallAttemptTimeoutException;
import software.amazon.awssdk.core.exception.ApiCallTimeoutException;
import software.amazon.awssdk.core.exception.SdkInterruptedException;
import software.amazon.awssdk.core.exception.SdkServiceException;
import software.amazon.awssdk.core.retry.ClockSkew;
import software.amazon.awssdk.services.dynamodb.model.CancellationReason;
import software.amazon.awssdk.services.dynamodb.model.ItemCollectionSizeLimitExceededException;
import software.amazon.awssdk.services.dynamodb.model.LimitExceededException;
import software.amazon.awssdk.services.dynamodb.model.ResourceNotFoundException;
import software.amazon.awssdk.services.dynamodb.model.TransactionCanceledException;
import software.amazon.awssdk.services.dynamodb.model.TransactionConflictException;
import software.amazon.awssdk.services.dynamodb.model.TransactionInProgressException;

/**
 * Classifies a failed request. The classification uses exception types, error codes and HTTP status codes, and never
 * the text of a message.
 *
 * @param kind the category, which decides whether the request is retried
 * @param code DynamoDB's error code, or the kind of failure on the client's side
 */
record Failure(Kind kind, String code) {

    enum Kind {
        /** Throttled, or in conflict with another transaction. Nothing was applied. */
        BUSY,
        /** The table was just created or changed, and cannot accept this request yet. Nothing was applied. */
        NOT_READY,
        /** The request never reached DynamoDB. */
        NOT_SENT,
        /** The answer was lost, or DynamoDB had an internal error: the request may have been applied. */
        UNCLEAR,
        /** This machine's clock is too far from DynamoDB's. The SDK compensates for the skew on the next attempt. */
        CLOCK,
        /** A permission is missing, or the credentials are invalid. */
        DENIED,
        /** The table does not exist. */
        NO_TABLE,
        /** DynamoDB will never accept this request. */
        INVALID,
        /** The endpoint, usually an emulator, does not implement this operation. */
        NOT_OFFERED,
        /** The thread was interrupted while it waited for the answer. */
        INTERRUPTED
    }

    private static final String NO_CREDENTIALS = "Credentials";

    private static final String KMS = "KMS";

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

    private static final Set<String> WRONG_SIGNATURES = Set.of("InvalidSignatureException", "SignatureDoesNotMatch");

    private static final Set<String> PERMANENT_REJECTIONS =
            Set.of("ItemCollectionSizeLimitExceeded", "ValidationError");

    private static final Set<String> NOT_READY_YET = Set.of(
            "ContinuousBackupsUnavailableException",
            "ResourceInUseException",
            "TableInUseException",
            "TableNotFoundException");

    boolean isRetriable() {
        return endsByItself() || kind == Kind.NOT_SENT || kind == Kind.UNCLEAR || kind == Kind.CLOCK;
    }

    /** Whether DynamoDB is healthy, and merely asks us to retry later. */
    boolean endsByItself() {
        return kind == Kind.BUSY || kind == Kind.NOT_READY;
    }

    static Failure of(Throwable thrown) {
        DynamoDbCredentials.Missing credentials = Causes.first(thrown, DynamoDbCredentials.Missing.class);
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
        if (isClockSkew(refused)) {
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
        if (NOT_READY_YET.contains(code)) {
            return new Failure(Kind.NOT_READY, code);
        }
        return ofRefusal(refused, code);
    }

    /**
     * Whether the request was rejected because of clock skew. An expired signature has the same error code as an
     * invalid one, so we compare the response's date with our clock. The SDK makes the same comparison, but has already
     * corrected for the skew when it throws, so its exception does not report the skew.
     */
    private static boolean isClockSkew(AwsServiceException refused) {
        if (!WRONG_SIGNATURES.contains(code(refused))) {
            return refused.isClockSkewException();
        }
        return Optional.ofNullable(refused.awsErrorDetails().sdkHttpResponse())
                .flatMap(ClockSkew::getServerTime)
                .filter(server -> ClockSkew.isClockSkewed(Instant.now(), server))
                .isPresent();
    }

    private static Failure ofRefusal(AwsServiceException refused, String code) {
        if (DENIALS.contains(code) || refused.statusCode() == 401 || refused.statusCode() == 403) {
            return new Failure(Kind.DENIED, code);
        }
        // Only its message tells an unusable key from a request that is wrong.
        if (code.equals("ValidationException") && serviceMessage(refused).startsWith(KMS)) {
            return new Failure(Kind.DENIED, KMS);
        }
        if (refused instanceof ResourceNotFoundException) {
            return new Failure(Kind.NO_TABLE, code);
        }
        if (refused instanceof ItemCollectionSizeLimitExceededException || code.equals("ValidationException")) {
            return new Failure(Kind.INVALID, code);
        }
        // We treat any other code as an internal error of DynamoDB.
        return new Failure(code.equals("UnknownOperationException") ? Kind.NOT_OFFERED : Kind.UNCLEAR, code);
    }

    /**
     * Classifies a cancelled transaction, which has changed nothing. The caller has already handled failed conditions.
     */
    private static Failure ofCancelled(TransactionCanceledException cancelled) {
        List<String> codes = cancelled.cancellationReasons().stream()
                .map(CancellationReason::code)
                .filter(code -> code != null && !code.equals("None"))
                .toList();
        String code = codes.isEmpty() ? "TransactionCanceled" : codes.get(0);
        if (codes.stream().anyMatch(PERMANENT_REJECTIONS::contains)) {
            return new Failure(Kind.INVALID, code);
        }
        if (codes.stream().anyMatch(DENIALS::contains)) {
            return new Failure(Kind.DENIED, code);
        }
        return new Failure(Kind.BUSY, code);
    }

    /**
     * Classifies a failure to obtain credentials, which means that the request was not sent. A retry is worthwhile if
     * the source of the credentials was merely busy or unreachable.
     */
    private static Failure ofCredentials(DynamoDbCredentials.Missing credentials) {
        SdkServiceException refused = Causes.first(credentials, SdkServiceException.class);
        if (refused instanceof AwsServiceException aws && isClockSkew(aws)) {
            return new Failure(Kind.CLOCK, code(aws));
        }
        if (refused != null) {
            boolean later = refused.isThrottlingException() || refused.statusCode() >= 500;
            String code = refused instanceof AwsServiceException aws ? code(aws) : NO_CREDENTIALS;
            return new Failure(later ? Kind.NOT_SENT : Kind.DENIED, code);
        }
        // The SDK reports a timeout as an aborted request if it was already reading the answer.
        boolean unreachable = Stream.of(
                        IOException.class,
                        ApiCallTimeoutException.class,
                        ApiCallAttemptTimeoutException.class,
                        AbortedException.class)
                .anyMatch(type -> Causes.first(credentials, type) != null);
        return new Failure(unreachable ? Kind.NOT_SENT : Kind.DENIED, NO_CREDENTIALS);
    }

    private static String code(AwsServiceException refused) {
        return refused.awsErrorDetails() == null || refused.awsErrorDetails().errorCode() == null
                ? "Http" + refused.statusCode()
                : refused.awsErrorDetails().errorCode();
    }

    /**
     * Translates the last attempt's failure into an exception whose message gives advice only if the cause is known.
     *
     * @param onLimit the end of a sentence about the command's deadline; empty unless that has ended the call
     */
    StoreException toException(Call call, boolean mayBeApplied, int attempts, Throwable cause, String onLimit) {
        if (mayBeApplied && kind != Kind.INVALID) {
            return new StoreException.OutcomeUnknown(
                    call.table().withAddress() + ": no clear answer (" + code + " for the " + call.about() + ") after "
                            + count(attempts) + "; the outcome is unknown" + onLimit,
                    cause);
        }
        String message = call.table().withAddress() + ": " + explain(call, attempts, cause);
        return switch (kind) {
            case NO_TABLE -> call.table().notFound(call, cause);
            case NOT_OFFERED -> new StoreException.Unsupported(message, cause);
            case CLOCK, DENIED -> new StoreException.AccessDenied(message, cause);
            // Our reads are valid for any table with Shelfmark's layout, so a rejected read means that the layout is
            // wrong.
            case INVALID ->
                call.changes()
                        ? new StoreException.Unsupported(message, cause)
                        : new StoreException.SchemaMismatch(message, cause);
            default -> new StoreException.Unavailable(message + onLimit, cause);
        };
    }

    private static String count(int attempts) {
        return attempts + (attempts == 1 ? " attempt" : " attempts");
    }

    private String explain(Call call, int attempts, Throwable cause) {
        String what = code + " for the " + call.about();
        String tried = what + ") after " + count(attempts);
        DynamoDbCredentials.Missing login = Causes.first(cause, DynamoDbCredentials.Missing.class);
        if (login != null && kind != Kind.CLOCK) {
            return login.getMessage() + "; check that login, or choose another under dynamodb.credentials.*";
        }
        return switch (kind) {
            case BUSY -> "busy (" + tried + "; if it persists, check the table's throttling metrics and limits";
            case NOT_READY -> "not ready (" + tried + "; run the command again to continue";
            case CLOCK -> "refused (" + what + "): this machine's clock is wrong; correct it";
            case DENIED -> "refused (" + what + ")" + explainDenial(cause);
            case INVALID -> "rejected (" + what + "): " + serviceMessage(cause);
            case NOT_OFFERED -> "not offered (" + what + ")";
            case INTERRUPTED -> "the thread was interrupted";
            default ->
                cause instanceof AwsServiceException
                        ? "failed (" + tried
                        : "not reached (" + tried + ": " + Causes.describeRoot(cause) + accountEndpointAdvice(call);
        };
    }

    private String explainDenial(Throwable cause) {
        if (code.startsWith("AccessDenied")) {
            return ": " + serviceMessage(cause) + "; compare the IAM policy with docs/guides/dynamodb.md#permissions";
        }
        if (code.startsWith(KMS)) {
            return ": " + serviceMessage(cause) + "; enable the table's key in KMS, and allow this login to use it";
        }
        // We do not quote other responses, because the message for an invalid signature contains the session token.
        return DENIALS.contains(code) ? "; check the credentials under dynamodb.credentials.*" : "";
    }

    private static String serviceMessage(Throwable cause) {
        AwsServiceException refused = Causes.first(cause, AwsServiceException.class);
        return refused == null || refused.awsErrorDetails() == null
                ? Causes.describeRoot(cause)
                : Objects.requireNonNullElse(refused.awsErrorDetails().errorMessage(), "no reason was given");
    }

    /**
     * Returns advice if an account-specific host could not be reached, and otherwise an empty string. The SDK calls
     * such a host if the credentials include an account id, and a firewall may block it.
     */
    private String accountEndpointAdvice(Call call) {
        return kind == Kind.NOT_SENT && call.table().withAddress().contains(".ddb.")
                ? "; this is the account's own endpoint: allow it in DNS and firewalls, or set the environment variable"
                        + " AWS_ACCOUNT_ID_ENDPOINT_MODE=disabled"
                : "";
    }
}
