package dev.shelfmark.dynamodb.schema;

import dev.shelfmark.dynamodb.connection.Call;
import dev.shelfmark.dynamodb.connection.DynamoDbStoreConfig;
import dev.shelfmark.dynamodb.connection.DynamoDbTable;
import dev.shelfmark.dynamodb.items.ItemKeys;
import dev.shelfmark.dynamodb.items.Write;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.StoreAdministration.SchemaStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
import software.amazon.awssdk.services.dynamodb.model.DescribeContinuousBackupsRequest;
import software.amazon.awssdk.services.dynamodb.model.DescribeTableRequest;
import software.amazon.awssdk.services.dynamodb.model.DescribeTimeToLiveRequest;
import software.amazon.awssdk.services.dynamodb.model.PointInTimeRecoveryStatus;
import software.amazon.awssdk.services.dynamodb.model.ResourceInUseException;
import software.amazon.awssdk.services.dynamodb.model.ResourceNotFoundException;
import software.amazon.awssdk.services.dynamodb.model.TableDescription;
import software.amazon.awssdk.services.dynamodb.model.TableStatus;
import software.amazon.awssdk.services.dynamodb.model.TimeToLiveDescription;
import software.amazon.awssdk.services.dynamodb.model.TimeToLiveStatus;
import software.amazon.awssdk.services.dynamodb.model.UpdateContinuousBackupsRequest;
import software.amazon.awssdk.services.dynamodb.model.UpdateTableRequest;
import software.amazon.awssdk.services.dynamodb.model.UpdateTimeToLiveRequest;
import software.amazon.awssdk.utils.builder.SdkBuilder;

/**
 * Creates and upgrades the table, which requires the owner's permissions. Each step runs only if it is still needed, so
 * a second run finishes the work of an interrupted one. In the same way, a run on a restored table enables the settings
 * that backups do not include, such as the time to live.
 */
public final class SchemaMigrator {

    private static final Duration POLL = Duration.ofMillis(500);

    /**
     * The time needed for one more poll: a pause, plus time for a response. If we polled with less time left, the
     * deadline would abort the request, and a slow table would be misreported as a network failure.
     */
    private static final Duration ANOTHER_POLL = POLL.multipliedBy(2);

    /** A change of its settings can keep a table in {@code UPDATING} for hours, but the table serves all requests meanwhile. */
    private static final Set<TableStatus> USABLE = Set.of(TableStatus.ACTIVE, TableStatus.UPDATING);

    private final DynamoDbTable items;
    private final Deadline deadline;
    private final String limit;

    /** @param limit how to describe the deadline in an error message */
    public SchemaMigrator(DynamoDbTable items, Deadline deadline, String limit) {
        this.items = items;
        this.deadline = deadline;
        this.limit = limit;
    }

    /** A setting that we enable on every table. The name is shown to the operator. */
    private record Setting(String name, BooleanSupplier done, Runnable apply) {}

    private List<Setting> settings() {
        return List.of(
                timeToLive(),
                new Setting("point-in-time recovery", this::hasPointInTimeRecovery, this::enablePointInTimeRecovery),
                deletionProtection());
    }

    private Setting deletionProtection() {
        return new Setting("deletion protection", this::hasDeletionProtection, this::enableDeletionProtection);
    }

    /** Brings the table up to date, and returns a line for each step that was needed. */
    public List<String> migrate() {
        List<String> done = new ArrayList<>();
        if (describe().isEmpty()) {
            create();
            done.add("created table " + items.name() + " in " + items.config().region() + ", billed on demand");
        }
        requireLayout(awaitUsable());
        if (version() < TableSchema.SUPPORTED) {
            // If the condition fails, another run or our own first attempt has already written the item.
            call("put-schema")
                    .transaction(Write.put(TableSchema.CURRENT.toItem())
                            .onlyIf("attribute_not_exists(pk) or #schemaVersion < ?", TableSchema.SUPPORTED));
            done.add("wrote schema version " + TableSchema.SUPPORTED);
        }
        int version = version();
        if (version > TableSchema.SUPPORTED) {
            throw items.mismatch("has schema version " + version + ", but this build supports " + TableSchema.SUPPORTED
                    + "; use a newer build");
        }
        applySettings(done);
        return done;
    }

    /**
     * Enables the settings that the table lacks. A setting that the endpoint does not support is reported only if this
     * run has changed something, so that the notice is not repeated on every run.
     */
    private void applySettings(List<String> done) {
        List<String> missing = new ArrayList<>();
        for (Setting step : settings()) {
            try {
                if (!step.done().getAsBoolean()) {
                    apply(step);
                    done.add("enabled " + step.name());
                }
            } catch (StoreException.Unsupported notOffered) {
                missing.add("NOT enabled: " + step.name() + ". "
                        + (isNamedByArn()
                                ? "Run 'shelfmark upgrade-schema' once with a login of the table's own account"
                                : "This endpoint does not offer it; an emulator may lack it"));
            }
        }
        if (!done.isEmpty()) {
            done.addAll(missing);
        }
    }

    private static void apply(Setting step) {
        try {
            step.apply().run();
        } catch (StoreException.SchemaMismatch refused) {
            // DynamoDB rejects the request if another run, or our own first attempt, has just enabled the setting.
            if (!step.done().getAsBoolean()) {
                throw refused;
            }
        }
    }

    /** Returns the schema's version and the pending steps, without changing anything. */
    public SchemaStatus status() {
        Optional<TableDescription> description = describe();
        if (description.isEmpty() || description.get().tableStatus() == TableStatus.CREATING) {
            String step = description.isEmpty()
                    ? "create table " + items.name() + " in " + items.config().region()
                    : "wait for table " + items.name() + " to become active";
            return new SchemaStatus(0, TableSchema.SUPPORTED, List.of(step));
        }
        requireLayout(description.get());
        int current = version();
        return new SchemaStatus(current, TableSchema.SUPPORTED, pending(current, settings()));
    }

    /** An auditor may not ask about point-in-time recovery, and has {@link #lacksTimeToLive} for the time to live. */
    public List<String> pendingForAuditor() {
        return pending(version(), List.of(deletionProtection()));
    }

    private static List<String> pending(int current, List<Setting> settings) {
        List<String> pending = new ArrayList<>();
        if (current < TableSchema.SUPPORTED) {
            pending.add("write schema version " + TableSchema.SUPPORTED);
        }
        settings.stream().filter(SchemaMigrator::isPending).forEach(step -> pending.add("enable " + step.name()));
        return pending;
    }

    /** Returns whether the table's time to live is off even though the endpoint supports it. */
    public boolean lacksTimeToLive() {
        return isPending(timeToLive());
    }

    private Setting timeToLive() {
        return new Setting("removal of deleted segments by time to live", this::hasTimeToLive, this::enableTimeToLive);
    }

    private static boolean isPending(Setting step) {
        try {
            return !step.done().getAsBoolean();
        } catch (StoreException.Unsupported notOffered) {
            return false;
        }
    }

    private int version() {
        int found = TableSchema.read(call("schema")).map(TableSchema::version).orElse(0);
        TableSchema.requireUpgradable(found, items);
        return found;
    }

    private void requireLayout(TableDescription description) {
        if (!TableLayout.matches(description)) {
            throw items.mismatch("is not Shelfmark's: its keys or local indexes differ; name another one in "
                    + DynamoDbStoreConfig.TABLE);
        }
    }

    private Optional<TableDescription> describe() {
        return send("describe-table", DescribeTableRequest.builder().tableName(items.name()), (client, request) -> {
            try {
                return Optional.of(client.describeTable(request).table());
            } catch (ResourceNotFoundException e) {
                return Optional.empty();
            }
        });
    }

    private void create() {
        send("create-table", TableLayout.create(items.name()).toBuilder(), (client, request) -> {
            try {
                return client.createTable(request);
            } catch (ResourceInUseException alreadyCreated) {
                // Someone else is creating the table, or our own first attempt did. The caller waits for it.
                return alreadyCreated;
            }
        });
    }

    /** Waits until the table serves requests. Throws {@link StoreException.Unavailable} at the deadline. */
    public TableDescription awaitUsable() {
        while (true) {
            Optional<TableDescription> description = describe();
            if (description.isPresent() && USABLE.contains(description.get().tableStatus())) {
                return description.get();
            }
            if (deadline.nanosLeft() < ANOTHER_POLL.toNanos() || items.waitUnlessClosed(POLL)) {
                String status =
                        description.map(TableDescription::tableStatusAsString).orElse("not there yet");
                throw new StoreException.Unavailable(
                        "DynamoDB table " + items.name() + " is " + status + ", and the wait that " + limit
                                + " allows is over. Run the command again to continue",
                        null);
            }
        }
    }

    private boolean hasTimeToLive() {
        var request = DescribeTimeToLiveRequest.builder().tableName(items.name());
        TimeToLiveDescription ttl = describeSetting(
                        "describe-time-to-live", request, DynamoDbClient::describeTimeToLive)
                .timeToLiveDescription();
        if (ttl == null
                || !Set.of(TimeToLiveStatus.ENABLED, TimeToLiveStatus.ENABLING).contains(ttl.timeToLiveStatus())) {
            return false;
        }
        if (!ItemKeys.EXPIRES_AT.equals(ttl.attributeName())) {
            throw items.mismatch(
                    "expires items by the attribute " + ttl.attributeName() + ", not by " + ItemKeys.EXPIRES_AT
                            + ": switch its time to live off, and run 'shelfmark upgrade-schema' once DynamoDB allows another change of it");
        }
        return true;
    }

    private void enableTimeToLive() {
        var request = UpdateTimeToLiveRequest.builder().tableName(items.name());
        request.timeToLiveSpecification(ttl -> ttl.enabled(true).attributeName(ItemKeys.EXPIRES_AT));
        send("update-time-to-live", request, DynamoDbClient::updateTimeToLive);
    }

    private boolean hasPointInTimeRecovery() {
        var request = DescribeContinuousBackupsRequest.builder().tableName(items.name());
        var backups = describeSetting("describe-continuous-backups", request, DynamoDbClient::describeContinuousBackups)
                .continuousBackupsDescription();
        var recovery = backups == null ? null : backups.pointInTimeRecoveryDescription();
        return recovery != null && recovery.pointInTimeRecoveryStatus() == PointInTimeRecoveryStatus.ENABLED;
    }

    private void enablePointInTimeRecovery() {
        var request = UpdateContinuousBackupsRequest.builder().tableName(items.name());
        request.pointInTimeRecoverySpecification(recovery -> recovery.pointInTimeRecoveryEnabled(true));
        send("update-continuous-backups", request, DynamoDbClient::updateContinuousBackups);
    }

    private boolean hasDeletionProtection() {
        return describe().map(TableDescription::deletionProtectionEnabled).orElse(false);
    }

    private void enableDeletionProtection() {
        var request = UpdateTableRequest.builder().tableName(items.name()).deletionProtectionEnabled(true);
        send("update-table", request, DynamoDbClient::updateTable);
        awaitUsable();
    }

    /** DynamoDB refuses calls about the time to live and about backups from any account but the table's own. */
    private <Q, R> R describeSetting(String operation, SdkBuilder<?, Q> request, BiFunction<DynamoDbClient, Q, R> api) {
        try {
            return send(operation, request, api);
        } catch (StoreException.AccessDenied | StoreException.SchemaMismatch refused) {
            if (isNamedByArn()) {
                throw new StoreException.Unsupported(String.valueOf(refused.getMessage()), refused);
            }
            throw refused;
        }
    }

    /** Only an ARN can name a table of another account. */
    private boolean isNamedByArn() {
        return items.name().startsWith("arn:");
    }

    private Call call(String operation) {
        return items.reading(operation, operation, deadline);
    }

    /** All changes in this class are idempotent, so they are sent like reads, and repeated if the answer is lost. */
    private <Q, R> R send(String operation, SdkBuilder<?, Q> request, BiFunction<DynamoDbClient, Q, R> api) {
        return items.send(call(operation), request, api, response -> 0);
    }
}
