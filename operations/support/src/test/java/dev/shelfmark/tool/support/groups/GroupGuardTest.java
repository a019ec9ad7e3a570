package dev.shelfmark.tool.support.groups;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.MemoryGroups;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

final class GroupGuardTest {
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);

    private final MemoryGroups groups = new MemoryGroups();
    private final List<String> lines = new ArrayList<>();
    private final List<Loss> losses = new ArrayList<>(List.of(new Loss(ORDERS, 10, 100, 200)));
    private boolean isGivenUp;

    private GroupGuard guard(String... options) {
        return new GroupGuard(groups, CommandLine.populateCommand(new SkipOption(), options), lines::add);
    }

    private boolean giveUp(String... options) {
        return guard(options).giveUp(losses, () -> isGivenUp = true);
    }

    private void isRefused(String advice) {
        assertThatThrownBy(this::giveUp)
                .isInstanceOfSatisfying(
                        CommandException.class,
                        e -> assertThat(e.getMessage() + e.steps()).contains(advice));
        assertThat(isGivenUp).isFalse();
    }

    @Test
    void stoppedGroupsAreMovedBeforeTheChangeAndOthersAreLeftAlone() {
        groups.commit("first", ORDERS, 100);
        groups.commit("last", ORDERS, 199);
        groups.commit("past", ORDERS, 200);
        groups.commit("expired", ORDERS, 9);
        groups.commit("elsewhere", new TopicPartition("orders", 1), 100);
        groups.running.addAll(List.of("past", "expired", "elsewhere"));

        List<Long> atTheChange = new ArrayList<>();
        assertThat(guard().giveUp(
                                losses,
                                () -> Stream.of("first", "last", "past", "expired")
                                        .forEach(group -> atTheChange.add(groups.offset(group, ORDERS)))))
                .isTrue();

        assertThat(atTheChange).containsExactly(200L, 200L, 200L, 9L);
    }

    @Test
    void aGroupFurtherBackIsRefusedUntilThePrintedOptionAcceptsIt() {
        groups.commit("night job, old", ORDERS, 99);
        groups.commit("waiting", ORDERS, 100);

        isRefused("Let night job, old read up to");
        assertThat(groups.offset("waiting", ORDERS)).isEqualTo(100);
        assertThat(lines).contains("    --accept-skipping 'night job, old'");

        assertThat(giveUp("--accept-skipping", "night job, old")).isTrue();
        assertThat(groups.offset("night job, old", ORDERS)).isEqualTo(99);
        assertThat(groups.offset("waiting", ORDERS)).isEqualTo(200);
    }

    @Test
    void aRunningGroupMustBeStopped() {
        groups.commit("billing", ORDERS, 100);
        groups.running.add("billing");

        isRefused("Stop billing");
    }

    @Test
    void aGroupWithoutMembersWhoseOffsetMovesIsNotMoved() {
        groups.commit("assigned", ORDERS, 100);
        groups.onAwaitCommits = () -> groups.commit("assigned", ORDERS, groups.offset("assigned", ORDERS) + 1);

        isRefused("Stop assigned");
        assertThat(groups.offset("assigned", ORDERS)).isEqualTo(101);
    }

    @Test
    void aGroupWithoutMembersThatUndoesTheMoveIsRefused() {
        groups.commit("assigned", ORDERS, 100);
        groups.onAwaitCommits = () -> groups.commit("assigned", ORDERS, 100);

        isRefused("Stop assigned");
    }

    @Test
    void aGroupIsMovedOverAdjacentLossesButNeverOverReadableRecords() {
        losses.addAll(List.of(new Loss(ORDERS, 10, 200, 300), Loss.ofReadableRecords(ORDERS, 10, 400)));
        groups.commit("billing", ORDERS, 100);

        guard().moveStoppedGroups(losses);

        assertThat(groups.offset("billing", ORDERS)).isEqualTo(300);
        isRefused("Let billing read up to");
    }

    @Test
    void aGroupBeforeTwoLossesIsMovedPastTheFirstSoThatItCanReachTheSecond() {
        losses.add(new Loss(ORDERS, 10, 300, 400));
        groups.commit("billing", ORDERS, 100);

        isRefused("Let billing read up to");
        assertThat(groups.offset("billing", ORDERS)).isEqualTo(200);

        groups.commit("billing", ORDERS, 300);
        assertThat(giveUp()).isTrue();
        assertThat(groups.offset("billing", ORDERS)).isEqualTo(400);
    }

    @Test
    void hiddenGroupsAreRefusedWithTheAclThatIsMissing() {
        groups.hidden.add("secret");
        isRefused("Describe and Read on the groups secret");

        groups.whyIncomplete = Optional.of("this login lacks Describe on the cluster");
        isRefused("lacks Describe on the cluster");
        assertThat(lines).contains("    --accept-skipping '*'");
        assertThat(giveUp("--accept-skipping", "*")).isTrue();
    }

    @Test
    void withoutALossTheGroupsDoNotMatter() {
        groups.whyIncomplete = Optional.of("this login lacks Describe on the cluster");
        losses.clear();

        assertThat(giveUp()).isTrue();
        assertThat(isGivenUp).isTrue();
    }

    @Test
    void aGroupThatAppearsDuringTheChangeIsNamedWithItsOffset() {
        assertThat(guard().giveUp(losses, () -> groups.commit("new", ORDERS, 50)))
                .isFalse();

        assertThat(lines).contains("    new is at offset 50 of orders-0, and must read up to offset 100");
    }
}
