package dev.shelfmark.tool.repair;

import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.finding.FindingCause.Remedy;
import dev.shelfmark.tool.check.snapshot.CatalogueMode;
import dev.shelfmark.tool.support.cli.PartitionFilter;
import java.util.List;
import java.util.Set;

/**
 * Decides which findings are repaired, based on what the operator has permitted.
 *
 * @param retirableTopics the topics given in {@code --retire}, as names, patterns or ids
 * @param mayRetireEarlierLogs whether those topics' earlier logs go too: {@code --include EARLIER_LOG}
 * @param mayRewrite whether to overwrite rows that are unreadable or contradict their objects: {@code --rewrite}
 * @param acceptsDataLoss whether to resume tiered storage although the catalogue lacks records: {@code --accept-data-loss}
 * @param maySkipBucket whether to recover without listing the bucket: {@code --no-bucket-check}
 */
record RepairPolicy(
        List<String> retirableTopics,
        boolean mayRetireEarlierLogs,
        boolean mayRewrite,
        boolean acceptsDataLoss,
        boolean maySkipBucket) {

    RepairPolicy withoutRewriting() {
        return new RepairPolicy(retirableTopics, mayRetireEarlierLogs, false, acceptsDataLoss, maySkipBucket);
    }

    /** Returns those of a partition's findings that should be repaired. */
    List<Finding> select(List<Finding> findings, CatalogueMode mode) {
        if (findings.stream().anyMatch(finding -> finding.cause() == FindingCause.UNREADABLE_ROW)) {
            // The store accepts no other changes to a partition until its unreadable rows are gone.
            return findings.stream().filter(this::rewrites).toList();
        }
        return findings.stream()
                .filter(finding -> finding.action() != null && repairs(finding, mode))
                .toList();
    }

    /**
     * Whatever the cause and the mode, a finished row is ended only at the operator's request. The brokers and the bucket
     * may be those of a copy, to which the original's live rows look dead, and some copies leave no sign.
     */
    private boolean repairs(Finding finding, CatalogueMode mode) {
        if (finding.endsFinishedRow()) {
            return retires(finding) || rewrites(finding);
        }
        return switch (finding.cause().remedy()) {
            case REPAIR -> true;
            case RECOVER -> mode == CatalogueMode.PAUSED;
            case RETIRE -> retires(finding);
            case REWRITE -> rewrites(finding);
            case CLEAN, CLEAN_IF_NAMED, BY_HAND -> false;
        };
    }

    /** Whether a finding can only be repaired while its partition is locked or tiered storage is paused. */
    boolean needsRecovery(Finding finding) {
        return finding.needsRecovery() || rewrites(finding);
    }

    /** Whether a finding's row will be removed and then rebuilt from its objects. */
    boolean rewrites(Finding finding) {
        return mayRewrite && finding.cause().remedy() == Remedy.REWRITE && finding.action() != null;
    }

    /** Whether a finding's row could be retired, but the operator has not asked for that. */
    boolean keeps(Finding finding) {
        return canBeRetired(finding) && !retires(finding);
    }

    /** Whether a finding's row would be retired if the operator named its topic, which is not enough for an earlier log. */
    boolean needsRetireOption(Finding finding) {
        return keeps(finding) && finding.cause() != FindingCause.EARLIER_LOG;
    }

    /**
     * Whether a finding's row will be retired, because the operator has named its topic. An earlier log has to be named
     * too, or the advice for one lost segment would give up all of that log.
     */
    boolean retires(Finding finding) {
        return canBeRetired(finding)
                && isRetirable(finding.place())
                && (finding.cause() != FindingCause.EARLIER_LOG || mayRetireEarlierLogs);
    }

    private static boolean canBeRetired(Finding finding) {
        return finding.cause().remedy() == Remedy.RETIRE && finding.action() != null;
    }

    boolean isRetirable(Finding.Place place) {
        return retirableTopics.stream()
                .map(topic -> new PartitionFilter(null, topic, Set.of()))
                .anyMatch(filter -> filter.selects(place.key(), place.topic()));
    }
}
