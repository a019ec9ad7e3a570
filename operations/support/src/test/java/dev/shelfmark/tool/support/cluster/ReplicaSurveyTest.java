package dev.shelfmark.tool.support.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.tool.support.cluster.ReplicaState.Kind;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import dev.shelfmark.tool.support.kafka.MemoryReplicas;
import dev.shelfmark.tool.support.kafka.MemoryReplicas.Log;
import dev.shelfmark.tool.support.kafka.Replica;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ReplicaSurveyTest {

    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
    private static final Replica LEADER = new Replica(ORDERS, 1);
    private static final Replica FOLLOWER = new Replica(ORDERS, 2);

    private final MemoryBrokers brokers = new MemoryBrokers("cluster", 1);
    private final MemoryReplicas replicas = brokers.replicas();

    @BeforeEach
    void createTopic() {
        brokers.topics.put(Uuid.randomUuid(), MemoryBrokers.tiered("orders"));
        replicas.assign(ORDERS, 1, 2);
    }

    @Test
    void aHealthyClusterCostsOneRequestForEachBrokerAndNoWait() {
        replicas.assign(new TopicPartition("orders", 1), 2, 3, 1);

        assertThat(survey().late()).isEmpty();
        assertThat(replicas.requests).containsExactlyInAnyOrder(1, 2, 3);
        assertThat(replicas.waited()).isZero();
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "has not heard of an expiry yet,     400, true,  900, WHOLE",
        "has given up a stalled join,        500, false, 900, LATE",
        "is stalled and holds no record yet, 500, false, 700, LATE",
        "was killed during a stalled join,   700, true,  900, LATE",
        "was killed and is still empty,      700, false, 700, LATE",
        "has not begun to join,                0, false,   0, EMPTY",
        "has wholly expired,                 500, false, 500, EMPTY"
    })
    void judgesAFollowerWhoseLeaderStartsAt500(String what, long start, boolean hasEpoch, long end, Kind expected) {
        replicas.logs.put(LEADER, new Log(500, true, 900));
        replicas.logs.put(FOLLOWER, new Log(start, hasEpoch, end));

        assertThat(survey().state(FOLLOWER).kind()).isEqualTo(expected);
    }

    @Test
    void findsALateLeaderAmongWholeFollowers() {
        replicas.makeLate(ORDERS, 1);

        assertThat(survey().late()).containsExactly(LEADER);
    }

    @Test
    void waitsForAnOrdinaryJoin() {
        replicas.makeLate(ORDERS, 2);
        replicas.onPause = () -> {
            if (replicas.waited().toSeconds() >= 5) {
                replicas.makeWhole(ORDERS, 2);
            }
        };

        assertThat(survey().state(FOLLOWER).kind()).isEqualTo(Kind.WHOLE);
    }

    @Test
    void waitsForTheLogOfANewReplica() {
        replicas.withoutLog.add(FOLLOWER);
        replicas.onPause = replicas.withoutLog::clear;

        assertThat(survey().unexamined()).isEmpty();
    }

    @Test
    void anExpiryBetweenAnyTwoAnswersMakesNoReplicaLate() {
        AtomicLong start = new AtomicLong();
        replicas.onAsked = () -> {
            replicas.logs.put(LEADER, new Log(start.addAndGet(10), true, 9_000));
            replicas.logs.put(FOLLOWER, new Log(start.get() + 5, true, 9_000));
        };
        replicas.onAsked.run();

        assertThat(survey().state(FOLLOWER).kind()).isEqualTo(Kind.WHOLE);
        assertThat(replicas.waited()).isZero();
    }

    @Test
    void aSilentReplicaAndTheFollowersOfASilentLeaderAreNeverWhole() {
        replicas.silent.add(2);
        assertThat(survey().explainUnexamined(all -> true))
                .containsExactly("orders-0 on broker 2, because broker 2 does not answer");

        replicas.silent.clear();
        replicas.silent.add(1);
        assertThat(survey().unexamined()).containsExactly(LEADER, FOLLOWER);
    }

    @Test
    void aKnownLateReplicaCostsNoWaitAndStaysLateWhileItIsSilent() {
        replicas.makeLate(ORDERS, 2);
        assertThat(again().late()).containsExactly(FOLLOWER);
        assertThat(replicas.waited()).isZero();

        replicas.silent.add(2);
        assertThat(again().late()).containsExactly(FOLLOWER);

        replicas.silent.clear();
        replicas.makeWhole(ORDERS, 2);
        assertThat(again().late()).isEmpty();
    }

    private ReplicaSurvey survey() {
        return ReplicaSurvey.of(
                brokers,
                brokers.topics().values().stream()
                        .filter(TopicInfo::tiered)
                        .map(TopicInfo::name)
                        .toList(),
                all -> true,
                Set.of());
    }

    private ReplicaSurvey again() {
        return ReplicaSurvey.of(brokers, List.of("orders"), partition -> true, Set.of(FOLLOWER));
    }
}
