package dev.shelfmark.tool.support.groups;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.MemoryGroups;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

final class GroupGuardTest {
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);

    private final MemoryGroups groups = new MemoryGroups();
    private final List<String> lines = new ArrayList<>();
    private final List<LostRange> losses = new ArrayList<>(List.of(lost(100, 200)));
    private boolean isGivenUp;

    private GroupGuard guard(String... options) {
        return new GroupGuard(groups, CommandLine.populateCommand(new SkipOption(), options), lines::add);
    }

    private boolean giveUp(String... options) {
        GroupGuard.Recheck recheck = guard(options).clear(losses);
        isGivenUp = true;
        return recheck.isStillClear();
    }

    private static LostRange lost(long start, long end) {
        return new LostRange(ORDERS, 10, start, end, GroupAdvice.FAIL_THERE);
    }

    private void isRefused(String advice, String... options) {
        assertThatThrownBy(() -> giveUp(options))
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

        guard().check(losses);
        assertThat(groups.offset("first", ORDERS)).isEqualTo(100);

        assertThat(giveUp()).isTrue();
        assertThat(Stream.of("first", "last", "past", "expired").map(group -> groups.offset(group, ORDERS)))
                .containsExactly(200L, 200L, 200L, 9L);
    }

    @Test
    void aGroupFurtherBackIsRefusedUntilItIsAcceptedUnderItsPrintedName() {
        groups.commit("night\tjob, old", ORDERS, 99);
        groups.commit("waiting", ORDERS, 100);

        isRefused("auto.offset.reset=none");
        assertThat(groups.offset("waiting", ORDERS)).isEqualTo(100);
        String printed = lines.get(1).split("'", -1)[1];

        assertThat(giveUp("--accept-skipping", printed)).isTrue();
        assertThat(groups.offset("night\tjob, old", ORDERS)).isEqualTo(99);
        assertThat(groups.offset("waiting", ORDERS)).isEqualTo(200);
    }

    @Test
    void noOptionThatARefusalPrintsHarmsAGroupThatItProtects() {
        groups.commit("dead", ORDERS, 10);
        groups.commit("live", ORDERS, 100);
        groups.running.add("live");
        groups.whyIncomplete = Optional.of("this login lacks Describe on the cluster");

        isRefused("Stop live");
        String[] pasted = Pattern.compile("--accept-skipping '?([\\w*]+)")
                .matcher(String.join("\n", lines))
                .results()
                .map(option -> "--accept-skipping=" + option.group(1))
                .toArray(String[]::new);

        assertThat(pasted).isNotEmpty();
        isRefused("Stop live", pasted);
        isRefused("Stop live", "--accept-skipping=dead");
    }

    @Test
    void aShareGroupHoldsUpOnlyRecordsThatItCanStillRead() {
        groups.commit("workers", ORDERS, 50);
        groups.shareGroups.add("workers");
        groups.running.add("workers");

        guard().check(losses);
        assertThat(lines).anyMatch(line -> line.endsWith("it waits at a gap instead of skipping"));
        assertThat(guard().clear(losses).isStillClear()).isTrue();

        losses.replaceAll(LostRange::asReadable);
        isRefused("Let workers read up to");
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
        assertThat(groups.offset("assigned", ORDERS)).isLessThan(200);
    }

    @Test
    void aGroupWithoutMembersThatUndoesTheMoveIsRefused() {
        groups.commit("assigned", ORDERS, 100);
        groups.onAwaitCommits = () -> groups.commit("assigned", ORDERS, 100);

        isRefused("Stop assigned");
    }

    @Test
    void aGroupIsMovedOverAdjacentLossesButNeverOverReadableRecords() {
        losses.addAll(List.of(lost(200, 300), lost(300, 400).asReadable()));
        groups.commit("billing", ORDERS, 100);

        assertThatThrownBy(() -> guard().check(losses))
                .isInstanceOfSatisfying(
                        CommandException.class,
                        e -> assertThat(e.steps().get(0)).contains("--yes, which moves billing"));
        isRefused("Let billing read up to");
        assertThat(groups.offset("billing", ORDERS)).isEqualTo(300);

        groups.commit("billing", ORDERS, 400);
        assertThat(giveUp()).isTrue();
    }

    @Test
    void hiddenGroupsAreRefusedWithTheAclThatIsMissing() {
        groups.hidden.add("secret");
        isRefused("Describe and Read on the groups secret");

        groups.whyIncomplete = Optional.of("this login lacks Describe on the cluster");
        isRefused("lacks Describe on the cluster", "--accept-skipping=secret");
        assertThat(lines).anyMatch(line -> line.endsWith("add --accept-skipping '*'."));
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
        GroupGuard.Recheck recheck = guard().clear(losses);
        groups.commit("new", ORDERS, 50);

        assertThat(recheck.isStillClear()).isFalse();
        assertThat(lines).contains("    new is at offset 50 of orders-0, and would reach a gap at offset 100");
    }
}
