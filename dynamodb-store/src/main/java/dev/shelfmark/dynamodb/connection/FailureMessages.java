package dev.shelfmark.dynamodb.connection;

import dev.shelfmark.retry.Causes;
import dev.shelfmark.store.StoreException;
import java.io.IOException;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.services.dynamodb.model.ResourceNotFoundException;

/** Translates a failed attempt into a {@link StoreException}, whose message says what to do next. */
record FailureMessages(String table, String region, Function<Call, String> tableStatus) {

    StoreException exception(Call call, Failure failure, boolean mayBeApplied, int attempts, Throwable cause) {
        String what = "DynamoDB table " + table + " (" + region + "): ";
        String code = failure.code() + " for the " + call.about();
        if (failure.kind() == Failure.Kind.INVALID) {
            return invalid(call, what, code, cause);
        }
        if (mayBeApplied) {
            return new StoreException.OutcomeUnknown(
                    what + "no clear answer (" + code + ") after " + attempts + " attempts; the outcome is unknown",
                    cause);
        }
        return switch (failure.kind()) {
            case DENIED ->
                new StoreException.AccessDenied(
                        what + "refused (" + code
                                + "); check the credentials under dynamodb.credentials.* and"
                                + " the IAM policy against docs/dynamodb.md",
                        cause);
            case CLOCK ->
                new StoreException.AccessDenied(
                        what + "refused (" + code + "): this machine's clock is off; set it right", cause);
            case NO_TABLE -> noTable(call, what, cause);
            case INTERRUPTED -> new StoreException.Unavailable(what + "the thread was interrupted", cause);
            case BUSY ->
                new StoreException.Unavailable(
                        what + "busy (" + code + ") after " + attempts
                                + " attempts; if it persists, check the table's throttling metrics and limits",
                        cause);
            default ->
                new StoreException.Unavailable(
                        what + "not reached (" + code + ") after " + attempts + " attempts" + unreachable(cause),
                        cause);
        };
    }

    /** Names the host, which the SDK chooses: with credentials that name an account, it is not the region's usual one. */
    private static String unreachable(Throwable cause) {
        IOException network = Causes.first(cause, IOException.class);
        String detail = network == null ? "" : ": " + network.getMessage();
        return detail
                + (detail.contains(".ddb.")
                        ? "; this is the account's own endpoint: allow it in DNS and firewalls, or set the environment variable"
                                + " AWS_ACCOUNT_ID_ENDPOINT_MODE=disabled"
                        : "; check the network and dynamodb.endpoint");
    }

    StoreException notSent(Call call, boolean mayBeApplied, String why) {
        String message = "DynamoDB table " + table + " (" + region + "): " + why + " before the " + call.about();
        return mayBeApplied
                ? new StoreException.OutcomeUnknown(
                        message + "; an earlier attempt may be applied, read the partition to see", null)
                : new StoreException.Unavailable(message, null);
    }

    /** Reads are always valid for a table with Shelfmark's layout. An invalid one means that the layout differs. */
    private static StoreException invalid(Call call, String what, String code, Throwable cause) {
        return call.changes()
                ? new StoreException.Unsupported(
                        what + "beyond DynamoDB's limits (" + code + "): an item may have 400 KB, a commit 4 MB,"
                                + " a partition 10 GB with its indexes",
                        cause)
                : new StoreException.SchemaMismatch(
                        what + "the table is not of Shelfmark's layout (" + code
                                + "); name another one in dynamodb.table, or run 'shelfmark upgrade-schema'",
                        cause);
    }

    /** A missing table causes the same error as one that is still being created, so this asks for its status. */
    private StoreException noTable(Call call, String what, Throwable cause) {
        String missing = what
                + "there is no such table; run 'shelfmark upgrade-schema', or check dynamodb.table and dynamodb.region";
        try {
            return new StoreException.Unavailable(
                    what + "the table is " + tableStatus.apply(call) + "; wait until it is ACTIVE", cause);
        } catch (ResourceNotFoundException e) {
            return new StoreException.SchemaMismatch(missing, cause);
        } catch (SdkException | IllegalStateException | RejectedExecutionException e) {
            cause.addSuppressed(e);
            return new StoreException.SchemaMismatch(missing, cause);
        }
    }
}
