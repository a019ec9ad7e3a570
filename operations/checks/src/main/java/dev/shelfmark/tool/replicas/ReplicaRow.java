package dev.shelfmark.tool.replicas;

import dev.shelfmark.tool.support.cluster.ReplicaState.Kind;
import dev.shelfmark.tool.support.console.Column;
import dev.shelfmark.tool.support.console.Column.Form;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A replica that is late, was not examined, or is being replaced. */
record ReplicaRow(PartitionReplicas partition, int broker) {

    static final List<Column<ReplicaRow>> COLUMNS = List.of(
            Column.of("topic", row -> row.partition.name().topic()),
            Column.of("partition", row -> row.partition.name().partition()),
            Column.of("broker", ReplicaRow::broker),
            Column.of("state", ReplicaRow::state),
            Column.of("leads", row -> row.partition.leader() == row.broker),
            Column.of("inSync", row -> row.partition.isInSync(row.broker)),
            Column.of("replicas", row -> row.partition.replicas()),
            Column.of("needs", row -> row.partition.need().label()),
            Column.of("detail", ReplicaRow::detail, Form.NOTE),
            Column.of("plan", ReplicaRow::plan, Form.NOTE));

    /** A partition that only needs its original order is shown by its preferred leader. */
    static Stream<ReplicaRow> of(PartitionReplicas partition) {
        List<Integer> shown = Stream.concat(partition.replicas().stream(), partition.removed().stream())
                .filter(broker -> partition.is(Kind.LATE, broker)
                        || partition.is(Kind.UNEXAMINED, broker)
                        || partition.saved().moved().contains(broker))
                .sorted()
                .toList();
        return (shown.isEmpty() ? partition.saved().replicas().subList(0, 1) : shown)
                .stream().map(broker -> new ReplicaRow(partition, broker));
    }

    private boolean isRemoved() {
        return partition.removed().contains(broker);
    }

    private String state() {
        return isRemoved() ? "removed" : partition.state(broker).kind().name().toLowerCase(Locale.ROOT);
    }

    private String detail() {
        String why = partition.state(broker).why();
        return isRemoved() || why.isEmpty() ? "an earlier cure has not finished" : why;
    }

    private String plan() {
        CureStep need = partition.need();
        if (need.isLeftToOperator()) {
            return "none, because " + Setback.of(partition).cause();
        }
        List<String> steps = new ArrayList<>();
        if (need == CureStep.ELECTION) {
            int leader = partition.target(need).get(0);
            steps.add((leader == partition.leader() ? "prefer" : "elect") + " broker " + leader);
        } else if (need == CureStep.ADDITIONAL_REPLICA) {
            steps.add("try for a whole replica on broker " + partition.spare().orElseThrow() + ", and elect it");
        }
        if (partition.is(Kind.LATE, broker)) {
            steps.add("read offset " + partition.start() + " from the whole leader");
            if (need != CureStep.ADDITIONAL_REPLICA && partition.isShortOfReplicas()) {
                steps.add(
                        partition.spare().map(spare -> "borrow broker " + spare).orElse("find no spare broker"));
            }
            steps.add("remove this replica");
        }
        if (isRemoved()
                || (partition.is(Kind.LATE, broker)
                        && partition.saved().replicas().contains(broker))) {
            steps.add("add it back");
        }
        steps.add("restore the replicas "
                + partition.saved().replicas().stream().map(String::valueOf).collect(Collectors.joining(",")));
        return String.join("; ", steps);
    }
}
