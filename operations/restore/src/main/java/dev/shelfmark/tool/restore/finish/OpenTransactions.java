package dev.shelfmark.tool.restore.finish;

import com.google.common.collect.Lists;
import dev.shelfmark.tool.restore.files.Plan;
import dev.shelfmark.tool.support.kafka.KafkaClients;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.AbortTransactionOptions;
import org.apache.kafka.clients.admin.AbortTransactionSpec;
import org.apache.kafka.clients.admin.DescribeProducersOptions;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.common.TopicPartition;

/**
 * Aborts the transactions that began in a tiered segment but whose end was lost. Their outcome is unknown, and no
 * coordinator would ever complete them.
 */
final class OpenTransactions {

    private final NewCluster cluster;
    private final Plan plan;

    OpenTransactions(NewCluster cluster, Plan plan) {
        this.cluster = cluster;
        this.plan = plan;
    }

    void abortAll(Consumer<String> report) {
        for (List<Plan.Partition> batch : Lists.partition(plan.tiered(), KafkaClients.PER_REQUEST)) {
            List<TopicPartition> names =
                    batch.stream().map(Plan.Partition::name).toList();
            var producers = cluster.callLeaders(
                    "describe the producers",
                    names,
                    timeoutMs -> cluster.admin()
                            .describeProducers(names, new DescribeProducersOptions().timeoutMs(timeoutMs))
                            .all());
            producers.forEach(
                    (partition, state) -> state.activeProducers().forEach(each -> abort(partition, each, report)));
        }
    }

    private void abort(TopicPartition partition, ProducerState producer, Consumer<String> report) {
        OptionalLong start = producer.currentTransactionStartOffset();
        if (start.isPresent() && producer.producerId() < plan.firstProducerId()) {
            int coordinator = producer.coordinatorEpoch().orElse(0);
            var open = new AbortTransactionSpec(
                    partition, producer.producerId(), (short) producer.producerEpoch(), coordinator);
            cluster.callLeaders(
                    "abort a transaction in " + partition,
                    List.of(partition),
                    timeoutMs -> cluster.admin()
                            .abortTransaction(open, new AbortTransactionOptions().timeoutMs(timeoutMs))
                            .all());
            report.accept("aborted the transaction from offset " + start.getAsLong() + " of " + partition
                    + ", whose end was not tiered");
        }
    }
}
