package dev.shelfmark.dynamodb.connection;

import dev.shelfmark.retry.Backoff;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.StoreContext;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.StoreListener;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import software.amazon.awssdk.awscore.AwsRequest;
import software.amazon.awssdk.core.SdkResponse;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
import software.amazon.awssdk.services.dynamodb.model.DescribeTableRequest;
import software.amazon.awssdk.services.dynamodb.model.TransactionCanceledException;
import software.amazon.awssdk.utils.builder.SdkBuilder;

/**
 * The connection to the table, through which every {@link Call} sends its requests. Transient failures are retried with
 * exponential backoff and jitter. Permanent failures, and transient ones that outlast the retries, are translated into
 * {@link StoreException}s.
 */
public final class DynamoDbTable implements AutoCloseable {

    private static final Backoff BACKOFF = new Backoff(Duration.ofMillis(40), Duration.ofSeconds(1));

    /**
     * The time needed for one more attempt: the longest pause, plus time for a response. If we retried with less time
     * left, the deadline would abort the request, and throttling would be misreported as a network failure.
     */
    private static final Duration ANOTHER_ATTEMPT = BACKOFF.longest().plusMillis(500);

    final StoreListener listener;
    private final DynamoDbStoreConfig config;
    private final DynamoDbClients clients;
    private final boolean isBroker;
    private final CountDownLatch closed = new CountDownLatch(1);

    private final AtomicBoolean isMissing = new AtomicBoolean();
    private final AtomicLong disappearances = new AtomicLong();
    private volatile Duration clockOffset = Duration.ZERO;
    private volatile Supplier<Optional<Duration>> requestLimit = Optional::empty;

    /** Creates the client without connecting. */
    public DynamoDbTable(StoreContext context, ExecutionInterceptor... interceptors) {
        this.listener = context.listener();
        this.config = new DynamoDbStoreConfig(context.config());
        this.isBroker = context.role() == StoreContext.Role.BROKER;
        this.clients = DynamoDbClients.of(config, context.applicationName(), interceptors);
    }

    public DynamoDbStoreConfig config() {
        return config;
    }

    /** Returns the table's name, as configured. */
    public String name() {
        return config.table();
    }

    public void limitRequests(Supplier<Optional<Duration>> limit) {
        requestLimit = limit;
    }

    /** Returns a deadline that starts now, with the timeout from the given setting unless requests have a shorter limit. */
    public Deadline deadline(String setting) {
        Duration timeout = config.duration(setting);
        return Deadline.in(
                requestLimit.get().filter(limit -> limit.compareTo(timeout) < 0).orElse(timeout));
    }

    /** Begins a read with the default time limit. */
    public Call reading(String operation, String about) {
        return reading(operation, about, deadline(DynamoDbStoreConfig.CALL_TIMEOUT));
    }

    /** Begins a read that shares the deadline of a larger operation. */
    public Call reading(String operation, String about, Deadline deadline) {
        return new Call(this, operation, about, false, deadline);
    }

    /** Begins a write with the default time limit. */
    public Call changing(String operation, String about) {
        return changing(operation, about, deadline(DynamoDbStoreConfig.CALL_TIMEOUT));
    }

    /** Begins a write that shares the deadline of a larger operation. */
    public Call changing(String operation, String about, Deadline deadline) {
        return new Call(this, operation, about, true, deadline);
    }

    /**
     * Sends a request, and retries transient failures within the call's limits.
     *
     * @param rows counts the items that were read or written, for the listener
     * @throws ConditionFailedException if the request is a transaction, and one of its conditions failed
     */
    public <Q, R> R send(
            Call call, SdkBuilder<?, Q> request, BiFunction<DynamoDbClient, Q, R> api, ToLongFunction<R> rows) {
        boolean isShortened = isShortenedByCommand();
        boolean mayBeApplied = false;
        for (int attempts = 1; ; attempts++) {
            ensureSendable(call, mayBeApplied);
            long start = System.nanoTime();
            try {
                R response = sendOnce(call, request, api);
                listener.requested(call.operation(), rows.applyAsLong(response), System.nanoTime() - start);
                isMissing.set(false);
                if (response instanceof SdkResponse answer) {
                    answer.sdkHttpResponse().firstMatchingHeader("Date").ifPresent(this::compareClocks);
                }
                return response;
            } catch (SdkException | IllegalStateException | RejectedExecutionException e) {
                // The SDK throws the latter two if the client is closed during a call.
                listener.requested(call.operation(), 0, System.nanoTime() - start);
                if (e instanceof TransactionCanceledException cancelled
                        && cancelled.cancellationReasons().stream()
                                .anyMatch(ConditionFailedException::conditionFailed)) {
                    throw new ConditionFailedException(cancelled, mayBeApplied);
                }
                Failure failure = Failure.of(e);
                if (failure.kind() == Failure.Kind.INTERRUPTED) {
                    Thread.currentThread().interrupt();
                }
                mayBeApplied |= call.changes()
                        && (failure.kind() == Failure.Kind.UNCLEAR || failure.kind() == Failure.Kind.INTERRUPTED);
                if (!mayRepeat(call, failure, attempts) || !pause(call.deadline(), attempts)) {
                    throw failure.toException(call, mayBeApplied, attempts, e, adviceOnLimit(call, isShortened));
                }
                listener.retried(call.operation(), failure.code());
            }
        }
    }

    private boolean isShortenedByCommand() {
        return requestLimit
                .get()
                .filter(limit -> limit.compareTo(config.duration(DynamoDbStoreConfig.CALL_TIMEOUT)) < 0)
                .isPresent();
    }

    private static String adviceOnLimit(Call call, boolean isShortened) {
        return isShortened && call.deadline().nanosLeft() < ANOTHER_ATTEMPT.toNanos()
                ? ". The command's deadline left no more time for this request, so give a longer --deadline if DynamoDB is merely slow"
                : "";
    }

    private void compareClocks(String date) {
        try {
            clockOffset =
                    Duration.between(Instant.now(), DateTimeFormatter.RFC_1123_DATE_TIME.parse(date, Instant::from));
        } catch (DateTimeParseException e) {
            // A malformed header from a proxy must not fail a successful request, so fall back on this machine's clock.
            clockOffset = Duration.ZERO;
        }
    }

    /** Returns how far DynamoDB's clock was ahead of this machine's clock, according to the latest response. */
    public Duration clockOffset() {
        return clockOffset;
    }

    /** Returns how many times the table has gone missing. Failures without a success in between count as one. */
    public long disappearances() {
        return disappearances.get();
    }

    private boolean mayRepeat(Call call, Failure failure, int attempts) {
        if (attempts < config.number(DynamoDbStoreConfig.MAX_ATTEMPTS)) {
            return failure.isRetriable();
        }
        return failure.endsByItself() && mayKeepWaiting(call.deadline());
    }

    /**
     * Whether a call may keep retrying a busy table after {@code dynamodb.max.attempts} attempts. A broker gives up,
     * because the plugin will repeat the call later and needs the thread in the meantime. Nothing repeats the calls of
     * the {@code shelfmark} command, so the command keeps trying until the deadline.
     */
    private boolean mayKeepWaiting(Deadline deadline) {
        return !isBroker && deadline.nanosLeft() > ANOTHER_ATTEMPT.toNanos();
    }

    private <Q, R> R sendOnce(Call call, SdkBuilder<?, Q> request, BiFunction<DynamoDbClient, Q, R> api) {
        Duration limit = call.deadline().left(config.duration(DynamoDbStoreConfig.REQUEST_TIMEOUT));
        ((AwsRequest.Builder) request).overrideConfiguration(limits -> limits.apiCallTimeout(limit));
        return clients.call(client -> api.apply(client, request.build()));
    }

    /** Throws if the store is closed. Methods that send no request use this, so that they fail like all others. */
    public void ensureOpen(String about) {
        if (closed.getCount() == 0) {
            throw new StoreException.Unavailable(about + ": the store is closed", null);
        }
    }

    private void ensureSendable(Call call, boolean mayBeApplied) {
        if (closed.getCount() == 0) {
            throw notSent(call, mayBeApplied, "the store is closed");
        }
        if (Thread.currentThread().isInterrupted()) {
            throw notSent(call, mayBeApplied, "the thread is interrupted");
        }
        if (call.deadline().passed()) {
            throw notSent(call, mayBeApplied, "the time limit was reached");
        }
    }

    private StoreException notSent(Call call, boolean mayBeApplied, String why) {
        String message = this + ": " + why + " before the " + call.about();
        return mayBeApplied
                ? new StoreException.OutcomeUnknown(
                        message + "; an earlier attempt may have been applied, so read the partition to find out", null)
                : new StoreException.Unavailable(message, null);
    }

    /**
     * Creates an exception about the table's schema. {@code what} continues a sentence that begins with the table's
     * name.
     */
    public StoreException mismatch(String what) {
        return new StoreException.SchemaMismatch("DynamoDB table " + name() + " " + what, null);
    }

    /**
     * Creates the exception for a table that was not found. DynamoDB returns the same error for a missing table and for
     * one that is still being created, so we look up the table's status to tell them apart.
     */
    StoreException notFound(Call call, Throwable cause) {
        if (!isMissing.getAndSet(true)) {
            disappearances.incrementAndGet();
        }
        try {
            var found = sendOnce(call, DescribeTableRequest.builder().tableName(name()), DynamoDbClient::describeTable);
            String status = found.table().tableStatusAsString();
            return new StoreException.Unavailable(
                    this + ": the table is " + status + "; wait until it is ACTIVE", cause);
        } catch (SdkException | IllegalStateException | RejectedExecutionException e) {
            cause.addSuppressed(e);
            // We warn against creating the table, because a backup cannot be restored under a name that is taken.
            String next =
                    "if it was deleted or is being restored, do not create it, and follow docs/guides/recovery.md."
                            + " Otherwise, check dynamodb.table and dynamodb.region, or run 'shelfmark upgrade-schema' for a new catalogue";
            return new StoreException.SchemaMismatch(withAddress() + ": there is no such table; " + next, cause);
        }
    }

    /**
     * Waits before the next attempt. Returns false if the deadline leaves no time for the wait, the store is closed, or
     * the thread is interrupted.
     */
    public boolean pause(Deadline deadline, int attempts) {
        Duration pause = BACKOFF.pause(attempts);
        return deadline.nanosLeft() >= pause.toNanos() && !waitUnlessClosed(pause);
    }

    /** Waits for the given time, and returns true if the wait was cut short by closing the store or by an interrupt. */
    public boolean waitUnlessClosed(Duration pause) {
        try {
            return closed.await(pause.toNanos(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return true;
        }
    }

    /** Names the table and the address that was actually called, for error messages. */
    String withAddress() {
        return this + clients.calledAddress().map(address -> " at " + address).orElse("");
    }

    @Override
    public String toString() {
        return "DynamoDB table " + name() + " (" + config.region() + ")";
    }

    @Override
    public void close() {
        closed.countDown();
        clients.close();
    }
}
