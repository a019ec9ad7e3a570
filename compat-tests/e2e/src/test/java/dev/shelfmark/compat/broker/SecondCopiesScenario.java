package dev.shelfmark.compat.broker;

import dev.shelfmark.compat.broker.catalogue.CatalogueServer;
import dev.shelfmark.store.SegmentRecord;
import java.util.List;

/** Records that were uploaded twice count once towards {@code retention.bytes}, and both copies go in the end. */
public record SecondCopiesScenario(IdleLog log) {

    public static final int RECORDS = 600;

    private static final int FIRST_WITHOUT_A_COPY = 9;

    /** Runs the whole scenario on an empty topic. */
    public static void run(CatalogueServer catalogue, TieredTopic topic) {
        try (Ledger ledger = new Ledger(topic, 0)) {
            ledger.write(RECORDS);
            topic.awaitTiered(0);
            SecondCopiesScenario scenario = new SecondCopiesScenario(new IdleLog(catalogue, topic));
            scenario.copies().forEach(scenario.log::addFinished);

            scenario.assertRetentionIsExact();

            scenario.awaitDeletionOfTheCopies();
            ledger.verify(topic.offsets(0).start(), "read_uncommitted");
        }
    }

    /** Two copies have the boundaries of their originals, and three have those of another replica. */
    public List<SegmentRecord> copies() {
        return List.of(log.copyOf(2, 0), log.copyOf(3, 0), log.copyOf(5, 5), log.copyOf(6, 5), log.copyOf(7, 5));
    }

    /** The log start offset moves between the equal copies, then into one of the others, and then past them all. */
    public void assertRetentionIsExact() {
        log.refreshTheLeadersCache();
        List.of(3, 6, FIRST_WITHOUT_A_COPY).forEach(log::shortenExactlyTo);
    }

    public void awaitDeletionOfTheCopies() {
        log.awaitNoRowsBefore(FIRST_WITHOUT_A_COPY);
    }
}
