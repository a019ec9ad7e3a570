package dev.shelfmark.compat;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.compat.store.StoreContract;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.CommitResult;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionHead;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StateChange;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.CatalogueListing.Found;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.audit.walk.SegmentGrouping;
import dev.shelfmark.tool.bucket.AivenLayout;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.cluster.Actor;
import dev.shelfmark.tool.inspect.CatalogueWalk;
import dev.shelfmark.tool.inspect.PartitionFilter;
import dev.shelfmark.tool.mend.repair.find.HeadSearch;
import dev.shelfmark.tool.mend.repair.find.RepairSearch;
import dev.shelfmark.tool.mend.repair.plan.RepairKind;
import dev.shelfmark.tool.mend.repair.plan.RepairPlan;
import dev.shelfmark.tool.mend.repair.plan.RepairSettings;
import dev.shelfmark.tool.mend.repair.run.Outcome;
import dev.shelfmark.tool.mend.repair.run.RepairRun;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code shelfmark repair} on every store: each kind's end, cut short at every step, beside a broker that goes on. */
@DisplayName("Repair: mends what has one right answer, and ends the same wherever it was cut short")
abstract class RepairContract extends StoreContract {

    private static final Set<RepairKind> ALL = EnumSet.allOf(RepairKind.class);

    @TempDir
    private Path directory;

    /** As if the process ended. */
    private static final class Killed extends Error {
        private static final long serialVersionUID = 1;
    }

    private RepairWorld world() {
        return new RepairWorld(store(), newCluster(), newCluster());
    }

    private RepairSettings settings(RepairWorld world, Set<RepairKind> kinds) {
        return new RepairSettings(
                world.cluster,
                kinds,
                Duration.ofDays(1),
                Duration.ofDays(7),
                false,
                Set.of(),
                RepairWorld.NOW,
                Duration.ofMinutes(5),
                "",
                directory);
    }

    private Path plan(RepairWorld world, Set<RepairKind> kinds) {
        Path file = directory.resolve("plan.jsonl");
        try (RepairPlan plan = new RepairPlan(file);
                CatalogueListing listing = harness().listing(StoreListener.NONE);
                SegmentGrouping segments = new SegmentGrouping(directory)) {
            RepairSettings settings = settings(world, kinds);
            new RepairSearch(settings, new AivenLayout(), world.store, world.brokers, segments, plan::add)
                    .run(world.storage, walk(listing, null), unused -> {});
            HeadSearch heads = new HeadSearch(settings, listing, world.store, plan::add);
            walk(listing, world.cluster).partitions(heads::examine, unused -> {});
        }
        return file;
    }

    private static CatalogueWalk walk(CatalogueListing listing, @Nullable String cluster) {
        return new CatalogueWalk(listing, new PartitionFilter(cluster, null, Set.of()), 5, () -> false, unused -> {});
    }

    private List<Outcome> apply(RepairWorld world, CatalogueStore store, Path plan) {
        List<Outcome> outcomes = new ArrayList<>();
        try (CatalogueListing listing = harness().listing(StoreListener.NONE);
                RepairRun run = new RepairRun(
                        settings(world, ALL),
                        listing,
                        store,
                        world.brokers,
                        world.storage,
                        new AivenLayout(),
                        1,
                        Clock.fixed(RepairWorld.NOW, ZoneOffset.UTC),
                        () -> false,
                        outcomes::add)) {
            run.run(plan);
        }
        return outcomes;
    }

    private List<Outcome> repair(RepairWorld world, RepairKind... kinds) {
        return apply(world, world.store, plan(world, Set.of(kinds)));
    }

    private static Map<String, String> mended() {
        Map<String, String> end = new TreeMap<>();
        end.put("first", "COPY_SEGMENT_FINISHED with objects");
        end.put("lost", "DELETE_SEGMENT_FINISHED");
        end.put("partly", "COPY_SEGMENT_FINISHED with objects");
        end.put("upload", "DELETE_SEGMENT_FINISHED");
        end.put("led", "COPY_SEGMENT_STARTED with objects");
        end.put("deletion", "DELETE_SEGMENT_FINISHED");
        end.put("deleted", "DELETE_SEGMENT_FINISHED");
        end.put("leaked", "null");
        end.put("unlisted", "COPY_SEGMENT_FINISHED with objects");
        end.put("gone-finished", "DELETE_SEGMENT_FINISHED");
        end.put("gone-started", "DELETE_SEGMENT_FINISHED");
        end.put("gone-deleting", "DELETE_SEGMENT_FINISHED");
        end.put("hidden", "COPY_SEGMENT_FINISHED with objects");
        end.put("shared", "DELETE_SEGMENT_STARTED with objects");
        return end;
    }

    @Test
    void eachKindHasItsRightEnd() {
        RepairWorld world = world().filled();
        Path plan = plan(world, ALL);
        Map<String, String> before = world.end();
        assertThat(apply(world, world.store, plan).stream().filter(outcome -> outcome.result() == Outcome.Result.DONE))
                .hasSize(9);
        assertThat(before).isNotEqualTo(mended());
        assertThat(world.end()).isEqualTo(mended());
        assertThat(apply(world, world.store, plan))
                .as("the same plan again")
                .allMatch(outcome ->
                        outcome.result() == Outcome.Result.DONE_BEFORE || outcome.result() == Outcome.Result.LEFT);
        assertThat(repairAll(world)).as("another plan").allMatch(outcome -> outcome.result() == Outcome.Result.LEFT);
        assertThat(world.end()).isEqualTo(mended());
    }

    private List<Outcome> repairAll(RepairWorld world) {
        return repair(world, RepairKind.values());
    }

    @Test
    void onlyTheKindsThatAreNamedAreMended() {
        RepairWorld world = world().filled();
        Map<String, String> expected = new TreeMap<>(world.end());
        expected.put("lost", "DELETE_SEGMENT_FINISHED");
        repair(world, RepairKind.ROW_WITHOUT_OBJECT);
        assertThat(world.end()).isEqualTo(expected);
        expected.put("upload", "DELETE_SEGMENT_FINISHED");
        repair(world, RepairKind.DANGLING_COPY);
        assertThat(world.end()).isEqualTo(expected);
    }

    @Test
    void moreRowsThanFitIntoOneCommitAreAllMended() {
        RepairWorld world = world().filled();
        int rows = world.store.maxSegmentsPerCommit() + 3;
        for (int i = 0; i < rows; i++) {
            world.row(
                    "many-" + i, world.goneId, 3000 + 100L * i, SegmentState.COPY_SEGMENT_FINISHED, RepairWorld.LEADER);
        }
        repair(world, RepairKind.UNKNOWN_TOPIC);
        assertThat(world.end().entrySet())
                .filteredOn(row -> row.getKey().startsWith("many-"))
                .hasSize(rows)
                .allSatisfy(row -> assertThat(row.getValue()).isEqualTo("DELETE_SEGMENT_FINISHED"));
    }

    @Test
    void onlyLostRowsAreRetiredWhileTheClusterIsRestoring() {
        RepairWorld world = world().filled();
        Path everything = plan(world, ALL);
        Map<String, String> expected = new TreeMap<>(world.end());
        put(world.cluster, ClusterState.RESTORING, 2);
        assertThatThrownBy(() -> apply(world, world.store, everything))
                .isInstanceOf(ToolFailure.class)
                .hasMessageContaining("only ROW_WITHOUT_OBJECT is repaired while it is restoring");
        assertThat(world.end()).isEqualTo(expected);

        world.row("begun", world.topicId, 1000, SegmentState.DELETE_SEGMENT_STARTED, Actor.REPAIR);
        world.objects("begun", world.topicId, RepairWorld.TOPIC, 1000, "log");
        expected.put("begun", "DELETE_SEGMENT_STARTED with objects");
        expected.put("lost", "DELETE_SEGMENT_FINISHED");
        repair(world, RepairKind.ROW_WITHOUT_OBJECT);
        assertThat(world.end()).isEqualTo(expected);
        // Objects without a row are deleted only while every cluster of the store is ready: other tests need that.
        put(world.cluster, ClusterState.READY, 3);
    }

    @Test
    void objectsAreDeletedOnlyIfOtherSegmentsHaveAllTheirRecords() {
        RepairWorld world = world();
        for (String name : List.of("first", "second")) {
            long start = name.equals("first") ? 0 : 100;
            world.row(name, world.topicId, start, SegmentState.COPY_SEGMENT_FINISHED, RepairWorld.LEADER);
            world.objects(name, world.topicId, RepairWorld.TOPIC, start, "log", "indexes", "rsm-manifest");
        }
        world.objects("superseded", world.topicId, RepairWorld.TOPIC, 50, "log", "indexes", "rsm-manifest");
        world.objects("needed", world.topicId, RepairWorld.TOPIC, 150, "log", "indexes", "rsm-manifest");

        world.row("lost", world.topicId, 300, SegmentState.COPY_SEGMENT_FINISHED, RepairWorld.LEADER);
        world.objects("only", world.topicId, RepairWorld.TOPIC, 300, "log", "indexes", "rsm-manifest");

        repair(world, RepairKind.OBJECT_WITHOUT_ROW);
        assertThat(world.withObjects()).containsExactlyInAnyOrder("first", "second", "needed", "only");
    }

    @Test
    void aSegmentThatWasCompletedSinceThePlanKeepsItsObjects() {
        RepairWorld world = world();
        world.objects("completed", world.topicId, RepairWorld.TOPIC, 0, "log", "indexes");
        Path plan = plan(world, Set.of(RepairKind.OBJECT_WITHOUT_ROW));
        world.objects("completed", world.topicId, RepairWorld.TOPIC, 0, "rsm-manifest");

        assertThat(apply(world, world.store, plan))
                .singleElement()
                .satisfies(outcome -> assertThat(outcome.result()).isEqualTo(Outcome.Result.CHANGED));
        assertThat(world.withObjects()).containsExactly("completed");
    }

    private void put(String cluster, ClusterState state, long revision) {
        try (StoreAdministration administration = harness().administration()) {
            assertThat(administration.putCluster(
                            new ClusterRecord(cluster, state, revision, Instant.EPOCH, "compatibility suite", "")))
                    .isTrue();
        }
    }

    @Test
    @Timeout(600)
    void cutShortAtAnyStepTheNextRunEndsTheSame() {
        int steps = 0;
        for (boolean samePlan : new boolean[] {true, false}) {
            for (int kill = 1; ; kill++) {
                RepairWorld world = world().filled();
                Path plan = plan(world, ALL);
                AtomicInteger left = new AtomicInteger(kill);
                Runnable step = () -> {
                    if (left.decrementAndGet() == 0) {
                        throw new Killed();
                    }
                };
                world.storage.beforeStep = step;
                world.storage.afterStep = step;
                boolean killed = false;
                try {
                    apply(world, stepping(world.store, step, step), plan);
                } catch (Killed e) {
                    killed = true;
                }
                world.storage.beforeStep = () -> {};
                world.storage.afterStep = () -> {};
                if (!killed) {
                    break;
                }
                steps++;
                apply(world, world.store, samePlan ? plan : plan(world, ALL));
                assertThat(world.end()).as("killed at step %d", kill).isEqualTo(mended());
            }
        }
        assertThat(steps).isGreaterThan(40);
    }

    /** A store that does something before and after each commit. */
    private static CatalogueStore stepping(CatalogueStore store, Runnable before, Runnable after) {
        return (CatalogueStore) Proxy.newProxyInstance(
                CatalogueStore.class.getClassLoader(), new Class<?>[] {CatalogueStore.class}, (proxy, method, args) -> {
                    boolean commit = method.getName().equals("commit");
                    try {
                        if (commit) {
                            before.run();
                        }
                        Object result = method.invoke(store, args);
                        if (commit) {
                            after.run();
                        }
                        return result;
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
    }

    @Test
    void lostAnswersAreReadBack() {
        RepairWorld world = world().filled();
        AtomicInteger commits = new AtomicInteger();
        CatalogueStore losing = stepping(world.store, () -> {}, () -> {
            if (commits.incrementAndGet() % 2 == 1) {
                throw new StoreException.OutcomeUnknown("the answer was lost", null);
            }
        });
        apply(world, losing, plan(world, ALL));
        assertThat(world.end()).isEqualTo(mended());
        assertThat(commits.get()).isGreaterThanOrEqualTo(5);
    }

    @Test
    void aDeletionThatWasCutShortEndsOnlyIfNoOtherClusterNeedsTheSegment() {
        RepairWorld world = world().filled();
        Path plan = plan(world, Set.of(RepairKind.DANGLING_COPY));
        CatalogueStore cut = stepping(world.store, () -> {}, () -> {
            throw new Killed();
        });
        assertThatThrownBy(() -> apply(world, cut, plan)).isInstanceOf(Killed.class);
        assertThat(world.state("upload")).isEqualTo(SegmentState.DELETE_SEGMENT_STARTED);
        world.write(
                world.otherCluster,
                "upload",
                world.topicId,
                300,
                SegmentState.COPY_SEGMENT_FINISHED,
                RepairWorld.LEADER);

        assertThat(apply(world, world.store, plan))
                .filteredOn(outcome -> outcome.result() != Outcome.Result.LEFT)
                .singleElement()
                .satisfies(outcome -> assertThat(outcome.result()).isEqualTo(Outcome.Result.CHANGED))
                .satisfies(outcome -> assertThat(outcome.detail()).contains(world.otherCluster));
        assertThat(world.withObjects()).contains("upload");
    }

    @Test
    void whatABrokerCommitsMeanwhileIsNotLost() {
        RepairWorld world = world().filled();
        Path plan = plan(world, ALL);
        // After the plan: the upload ends after all.
        world.update(world.topicId, "upload", SegmentState.COPY_SEGMENT_FINISHED, RepairWorld.GONE_BROKER);
        // Between the reading of a row and the commit: the other deletion is ended by its broker, and a new segment
        // comes.
        AtomicInteger commits = new AtomicInteger();
        CatalogueStore racing = stepping(
                world.store,
                () -> {
                    if (commits.incrementAndGet() == 1) {
                        world.row("new", world.topicId, 2000, SegmentState.COPY_SEGMENT_FINISHED, RepairWorld.LEADER);
                        world.row("newer", world.goneId, 2000, SegmentState.COPY_SEGMENT_STARTED, RepairWorld.LEADER);
                        world.update(
                                world.topicId,
                                "deletion",
                                SegmentState.DELETE_SEGMENT_FINISHED,
                                RepairWorld.GONE_BROKER);
                        world.update(
                                world.goneId, "gone-started", SegmentState.COPY_SEGMENT_FINISHED, RepairWorld.LEADER);
                    }
                },
                () -> {});
        List<Outcome> outcomes = apply(world, racing, plan);
        assertThat(outcomes)
                .filteredOn(outcome -> outcome.result() == Outcome.Result.CHANGED)
                .map(outcome -> outcome.item().segmentId())
                .contains(world.id("upload"), world.id("gone-started"));
        assertThat(world.state("upload")).isEqualTo(SegmentState.COPY_SEGMENT_FINISHED);
        assertThat(world.state("gone-started")).isEqualTo(SegmentState.COPY_SEGMENT_FINISHED);
        assertThat(world.state("new")).isEqualTo(SegmentState.COPY_SEGMENT_FINISHED);
        assertThat(world.state("newer")).isEqualTo(SegmentState.COPY_SEGMENT_STARTED);
        assertThat(world.withObjects()).contains("upload", "gone-started", "first", "shared");
    }

    @Test
    void whatBrokersSayIsAskedAgainBeforeTheChange() {
        RepairWorld world = world().filled();
        Path plan = plan(world, ALL);
        world.brokers.add(world.goneId, "gone", RepairWorld.LEADER);
        world.brokers.add(world.topicId, RepairWorld.TOPIC, RepairWorld.GONE_BROKER);
        Map<String, String> expected = mended();
        Map<String, String> before = world.end();
        // The deletion was given up all the same: its broker has begun a later one since.
        for (String name : List.of("gone-finished", "gone-started", "gone-deleting", "upload")) {
            expected.put(name, before.get(name));
        }
        apply(world, world.store, plan);
        assertThat(world.end()).isEqualTo(expected);
    }

    @Test
    void aLeaderThatHasGoneOnHasGivenUpWhatItBeganBefore() {
        RepairWorld world = world().filled();
        world.row("later", world.topicId, 400, SegmentState.COPY_SEGMENT_FINISHED, RepairWorld.LEADER);
        world.objects("later", world.topicId, RepairWorld.TOPIC, 400, "log", "indexes", "rsm-manifest");
        repair(world, RepairKind.DANGLING_COPY);
        assertThat(world.state("led")).isEqualTo(SegmentState.DELETE_SEGMENT_FINISHED);
        assertThat(world.withObjects()).doesNotContain("led").contains("later");
    }

    @Test
    void objectsThatCameBackKeepTheirRow() {
        RepairWorld world = world().filled();
        Path plan = plan(world, Set.of(RepairKind.ROW_WITHOUT_OBJECT));
        world.objects("lost", world.topicId, RepairWorld.TOPIC, 100, "log", "indexes", "rsm-manifest");
        apply(world, world.store, plan);
        assertThat(world.state("lost")).isEqualTo(SegmentState.COPY_SEGMENT_FINISHED);
        assertThat(world.withObjects()).contains("lost");
    }

    /** How far a segment's version can be put above that of its head: a store may check that it is not. */
    int versionsAhead() {
        return 5;
    }

    /** Makes a head older than its segments, and returns what it was. */
    private PartitionHead withOlderHead(RepairWorld world) {
        PartitionHead head = world.store.read(world.key(world.topicId), new Selection.HeadOnly(), unused -> {});
        // As after a restore of rows without their head: it counts fewer, knows a narrower span, and lower offsets.
        SegmentRecord wide = new SegmentRecord(
                world.id("wide"),
                3000,
                3999,
                dev.shelfmark.store.LeaderEpochs.of(2, 3000),
                SegmentState.COPY_SEGMENT_FINISHED,
                1,
                1000,
                true,
                null,
                1,
                RepairWorld.MONTH_AGO.toEpochMilli(),
                head.version() + versionsAhead(),
                head.version() + versionsAhead());
        PartitionHead older = new PartitionHead(
                head.version() + 1,
                head.topicName(),
                head.liveSegments(),
                head.maxOffsetSpan(),
                head.deletion(),
                new TreeMap<>());
        assertThat(world.store.commit(
                        world.key(world.topicId), new PartitionCommit(head.version(), older, List.of(wide), List.of())))
                .isInstanceOf(CommitResult.Committed.class);
        return head;
    }

    @Test
    void headsCutShortAtAnyStepEndTheSame() {
        RepairKind[] kinds = {RepairKind.HEAD_MISMATCH, RepairKind.HIGHEST_OFFSET_TOO_LOW};
        RepairWorld uncut = world().filled();
        withOlderHead(uncut);
        repair(uncut, kinds);
        PartitionHead expected = uncut.store.read(uncut.key(uncut.topicId), new Selection.HeadOnly(), unused -> {});
        int steps = 0;
        for (int kill = 1; ; kill++) {
            RepairWorld world = world().filled();
            withOlderHead(world);
            Path plan = plan(world, Set.of(kinds));
            AtomicInteger left = new AtomicInteger(kill);
            Runnable step = () -> {
                if (left.decrementAndGet() == 0) {
                    throw new Killed();
                }
            };
            try {
                apply(world, stepping(world.store, step, step), plan);
                break;
            } catch (Killed e) {
                steps++;
            }
            apply(world, world.store, plan);
            assertThat(world.store.read(world.key(world.topicId), new Selection.HeadOnly(), unused -> {}))
                    .as("killed at step %d", kill)
                    .isEqualTo(expected);
        }
        assertThat(steps).isGreaterThanOrEqualTo(2);
    }

    @Test
    void aHeadWhoseCorrectionLostItsAnswerWasCorrectedByThisRun() {
        RepairWorld world = world().filled();
        withOlderHead(world);
        CatalogueStore losing = stepping(world.store, () -> {}, () -> {
            throw new StoreException.OutcomeUnknown("the answer was lost", null);
        });
        assertThat(apply(world, losing, plan(world, Set.of(RepairKind.HEAD_MISMATCH))))
                .singleElement()
                .satisfies(outcome -> assertThat(outcome.result()).isEqualTo(Outcome.Result.DONE));
    }

    @Test
    void headsAreMadeTrueOfTheirSegments() {
        RepairWorld world = world().filled();
        PartitionHead head = withOlderHead(world);

        List<Outcome> outcomes = repair(world, RepairKind.HEAD_MISMATCH, RepairKind.HIGHEST_OFFSET_TOO_LOW);
        assertThat(outcomes).hasSize(2).allMatch(outcome -> outcome.result() == Outcome.Result.DONE);
        PartitionHead now = world.store.read(world.key(world.topicId), new Selection.HeadOnly(), unused -> {});
        assertThat(now.liveSegments()).isEqualTo(head.liveSegments() + 1);
        assertThat(now.maxOffsetSpan()).isEqualTo(999);
        assertThat(now.highestOffsets()).containsEntry(2, 3999L);
        assertThat(now.version()).isGreaterThan(head.version() + versionsAhead());
        assertThat(repair(world, RepairKind.HEAD_MISMATCH, RepairKind.HIGHEST_OFFSET_TOO_LOW))
                .isEmpty();
    }

    @Test
    void aHeadThatCountsMoreThanThereIsHasNoSingleAnswer() {
        RepairWorld world = world().filled();
        PartitionHead head = world.store.read(world.key(world.topicId), new Selection.HeadOnly(), unused -> {});
        world.store.commit(
                world.key(world.topicId),
                new PartitionCommit(
                        head.version(),
                        new PartitionHead(
                                head.version() + 1,
                                head.topicName(),
                                head.liveSegments() + 3,
                                head.maxOffsetSpan(),
                                head.deletion(),
                                new TreeMap<>()),
                        List.of(),
                        List.of()));
        assertThat(repair(world, RepairKind.HEAD_MISMATCH))
                .singleElement()
                .satisfies(outcome -> assertThat(outcome.result()).isEqualTo(Outcome.Result.LEFT))
                .satisfies(outcome -> assertThat(outcome.detail()).contains("rows are missing"));
    }

    @Test
    void theHistoryNamesTheRepair() {
        RepairWorld world = world().filled();
        repair(world, RepairKind.UNKNOWN_TOPIC);
        List<StateChange> changes = new ArrayList<>();
        try (CatalogueListing listing = harness().listing(StoreListener.NONE)) {
            listing.history(world.key(world.goneId), null, 100).items().forEach(item -> {
                if (item instanceof Found<dev.shelfmark.store.admin.RecordedChange> change) {
                    changes.add(change.value().change());
                }
            });
        }
        assertThat(changes).filteredOn(change -> change.brokerId() == -2).hasSize(6);
    }
}
