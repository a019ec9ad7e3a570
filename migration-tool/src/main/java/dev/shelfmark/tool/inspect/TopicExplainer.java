package dev.shelfmark.tool.inspect;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.tool.inspect.Statement.Situation;
import dev.shelfmark.tool.inspect.TopicExplanation.Preview;
import dev.shelfmark.tool.kafka.Brokers;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Explains a topic, with the rows of one partition in memory at a time.
 *
 * @param brokers null if they are not asked
 */
record TopicExplainer(
        TopicLookup.Topic topic,
        CatalogueStatus catalogue,
        @Nullable Brokers brokers,
        Instant now,
        Duration stalledAfter) {

    TopicExplanation explain(
            CatalogueListing listing, RetentionPass.Overrides overrides, Consumer<PartitionKey> beforeEachPartition) {
        TopicSizes sizes = new TopicSizes(now);
        List<PartitionNote> notes = new ArrayList<>();
        List<RetentionPass> passes = new ArrayList<>();
        for (PartitionKey key : topic.keys()) {
            beforeEachPartition.accept(key);
            PartitionFacts partition =
                    PartitionFacts.read(listing, key, topic.logs().get(key));
            sizes.add(partition);
            notes.addAll(explainPartition(partition));
            passes.add(RetentionPass.of(partition, overrides, now));
        }
        List<Statement> statements = explainTopic(sizes);
        statements.addAll(PartitionNote.merge(notes));
        return new TopicExplanation(
                statements,
                passes.stream().map(pass -> preview(pass, statements)).toList());
    }

    private List<PartitionNote> explainPartition(PartitionFacts partition) {
        if (!catalogue.isSourceOfTruth()) {
            return List.of();
        }
        PartitionExplainer explainer = new PartitionExplainer(partition, now, stalledAfter);
        List<PartitionNote> notes = new ArrayList<>();
        explainer.damage().ifPresent(notes::add);
        explainer.unfinishedDeletion().ifPresent(notes::add);
        explainer.retention().ifPresent(notes::add);
        if (!isDeleted() && !catalogue.blocksUploads(partition.log())) {
            explainer.uploads(brokers).ifPresent(notes::add);
        }
        return notes;
    }

    private List<Statement> explainTopic(TopicSizes sizes) {
        List<Statement> statements = new ArrayList<>(catalogue.statements());
        String id = TextualId.of(topic.keys().get(0).topicId());
        statements.add(Statement.of(
                Situation.IDENTITY,
                topic.name() + ", id " + id + ", cluster " + topic.clusterId() + ", partitions: "
                        + topic.keys().size()));
        statements.add(sizes.remote());
        if (brokers == null) {
            statements.add(Statement.of(
                    Situation.BROKERS_NOT_ASKED,
                    "The brokers were not asked: whether the topic exists and is tiered, its retention, what is on disk.",
                    "Add --bootstrap-server HOST:PORT."));
        } else if (isDeleted()) {
            statements.add(Statement.of(
                    Situation.DELETED,
                    "DELETED: the brokers no longer have it, and delete nothing more.",
                    "If segments remain, see UNKNOWN_TOPIC in docs/repair.md."));
        } else {
            statements.addAll(TopicSettings.explain(topic.settings().orElseThrow()));
            statements.add(sizes.local(catalogue));
        }
        return statements;
    }

    private Preview preview(RetentionPass pass, List<Statement> statements) {
        List<String> warnings = statements.stream()
                .filter(statement -> statement.warnsAbout(pass.partition()))
                .map(Statement::text)
                .toList();
        return new Preview(pass, pass.exact() && catalogue.isSourceOfTruth(), warnings);
    }

    private boolean isDeleted() {
        return brokers != null && topic.logs().isEmpty();
    }
}
