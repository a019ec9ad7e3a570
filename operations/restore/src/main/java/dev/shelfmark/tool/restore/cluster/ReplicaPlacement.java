package dev.shelfmark.tool.restore.cluster;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Spreads the partitions' replicas over the new brokers and their racks. */
final class ReplicaPlacement {
    private final List<Node> brokers;
    private final Map<Integer, Integer> replicaCounts = new HashMap<>();
    private int placed;

    ReplicaPlacement(List<Node> brokers) {
        this.brokers = brokers;
    }

    /**
     * Assigns the next partition's replicas. Leaders go round robin. Each further replica goes to the rack with the fewest
     * replicas of this partition, and within that rack to the broker with the fewest replicas.
     */
    List<Integer> next(int replicas) {
        List<Node> free = new ArrayList<>(brokers);
        Collections.rotate(free, -placed++);
        List<Integer> chosen = new ArrayList<>();
        List<String> racks = new ArrayList<>();
        Comparator<Node> best = Comparator.<Node>comparingInt(
                        node -> Collections.frequency(racks, node.get("broker.rack")))
                .thenComparingInt(node -> replicaCounts.getOrDefault(node.id(), 0));
        while (chosen.size() < replicas) {
            Node next = chosen.isEmpty() ? free.get(0) : Collections.min(free, best);
            free.remove(next);
            chosen.add(next.id());
            racks.add(next.get("broker.rack"));
            replicaCounts.merge(next.id(), 1, Integer::sum);
        }
        return chosen;
    }
}
