package dev.shelfmark.soak.differential;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.soak.differential.Fault.Kind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Checks without brokers that the seeds of {@link DifferentialTest} are worth their time. Most faults of a metadata manager show
 * only when a new leader reads what a change of a setting has left behind. Any change to the generator draws other histories,
 * so if this test fails afterwards, choose other seeds.
 */
final class FixedSeedsTest {

    private static final Map<String, Function<Settings, Object>> SETTINGS = Map.of(
            "tiered", Settings::tiered,
            "copyDisabled", Settings::copyDisabled,
            "copyDelayed", Settings::copyDelayed,
            "days", settings -> settings.retention().days(),
            "bytes", settings -> settings.retention().bytes(),
            "local", Settings::local);

    private static final List<String> CHANGES = List.of(
            "tiered=false",
            "tiered=true",
            "copyDisabled=true",
            "copyDisabled=false",
            "copyDelayed=true",
            "copyDelayed=false",
            "days",
            "bytes",
            "local");

    /** The store's limit changes only the sizes of some topics. */
    private static final int SEGMENTS_PER_COMMIT = 96;

    private final List<Script> scripts = DifferentialTest.RUNS.stream()
            .map(run -> Script.generate(run.seed(), Differential.HISTORIES, SEGMENTS_PER_COMMIT))
            .toList();

    @Test
    void everyChangeOfASettingIsFollowedByARestartAndByALeaderChange() {
        List<String> sequences = new ArrayList<>();
        for (Script script : scripts) {
            for (int topic = 0; topic < Differential.HISTORIES; topic++) {
                Observer observer = new Observer(sequences);
                for (Script.Round round : script.rounds()) {
                    round.faults().forEach(observer::begin);
                    round.steps().get(topic).forEach(step -> step.action().accept(observer));
                }
            }
        }

        assertThat(CHANGES)
                .allSatisfy(change -> assertThat(Stream.of("restart", "leader change"))
                        .allSatisfy(event -> assertThat(sequences)
                                .filteredOn((change + ", " + event)::equals)
                                .as("%s, followed by a %s", change, event)
                                .hasSizeGreaterThan(1)));
    }

    @Test
    void everyKindOfFaultOccurs() {
        assertThat(scripts)
                .flatMap(Script::rounds)
                .flatMap(Script.Round::faults)
                .map(Fault::kind)
                .contains(Kind.values());
    }

    /** Notes which changes are still in force when the leader of a topic's first partition next restarts or changes. */
    private static final class Observer implements TopicOperations {

        private final List<String> sequences;
        private final Map<String, String> sinceLastLeader = new HashMap<>();
        private Settings settings = Settings.keepingLocally(Settings.Limits.NONE);
        private int leader;

        Observer(List<String> sequences) {
            this.sequences = sequences;
        }

        void begin(Fault fault) {
            boolean hitsLeader = fault.moment() instanceof Fault.After && fault.broker() == leader;
            if (fault.kind() == Kind.KILL_ALL || (fault.kind().stopsBrokers() && hitsLeader)) {
                note("restart");
            }
        }

        private void note(String event) {
            sinceLastLeader.values().forEach(change -> sequences.add(change + ", " + event));
            sinceLastLeader.clear();
        }

        @Override
        public void create(List<Integer> replicas, Settings first) {
            settings = first;
            leader = replicas.get(0);
            sinceLastLeader.clear();
        }

        @Override
        public void configure(Settings changed) {
            SETTINGS.forEach((name, setting) -> {
                Object value = setting.apply(changed);
                if (!value.equals(setting.apply(settings))) {
                    sinceLastLeader.put(name, value instanceof Boolean ? name + "=" + value : name);
                }
            });
            settings = changed;
        }

        @Override
        public void move(int partition, List<Integer> replicas) {
            if (partition == 0 && replicas.get(0) != leader) {
                leader = replicas.get(0);
                note("leader change");
            }
        }

        @Override
        public void delete() {}

        @Override
        public void addPartition(int leader) {}

        @Override
        public void produce(int partition, int records, int ageDays, Delivery delivery) {}

        @Override
        public void produceDoomed(int partition, int records, int ageDays) {}

        @Override
        public void consume(int partition, int broker) {}

        @Override
        public void deleteRecords(int partition, int lastRecord) {}

        @Override
        public void moveToOtherDirectory(int partition) {}

        @Override
        public void lockNextUpload() {}

        @Override
        public void leaveStrayLog(long logStartOffset) {}

        @Override
        public void pause(Duration length) {}

        @Override
        public void settle(Duration limit) {}
    }
}
