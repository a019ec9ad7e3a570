package dev.shelfmark.tool.report;

import dev.shelfmark.audit.internal.Values;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.tool.check.finding.Advice;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingType;
import dev.shelfmark.tool.support.cli.PartitionFilter;
import dev.shelfmark.tool.support.cli.ResultFile;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.listing.CatalogueReader;
import dev.shelfmark.tool.support.listing.TopicPresence;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Collects the findings and warnings of an HTML report, and then reads the catalogue's figures for it. */
public final class Report {

    private final ReportFindings findings;
    private final List<String> warnings = new ArrayList<>();
    private final List<Section> summary = new ArrayList<>();
    private boolean withoutBucket;

    /** Lines of plain text under a title. */
    public record Section(String title, List<String> lines) {}

    /** Creates an empty report that gives this advice about its findings. */
    public Report(Advice advice) {
        this.findings = new ReportFindings(advice);
    }

    /** Adds a section to the summary at the top of the page. */
    public void summarize(Section section) {
        summary.add(section);
    }

    /** Adds a finding. */
    public void add(Finding finding) {
        findings.add(finding);
    }

    boolean has(FindingType kind) {
        return findings.has(kind);
    }

    /** Adds whole sentences that the page shows at its top. */
    public void warn(String warning) {
        warnings.add(warning);
    }

    /** Records that a cluster was checked without its bucket, so that "no findings" does not promise too much. */
    public void noteMissingBucket() {
        withoutBucket = true;
    }

    /** Writes the report about all of one cluster to a file. */
    public void write(ResultFile file, CatalogueReader reader, Brokers brokers, Instant now) {
        file.write(readPage(reader, PartitionFilter.ALL, brokers, "Cluster " + brokers.clusterId(), now)::writeTo);
    }

    ReportPage readPage(
            CatalogueReader reader, PartitionFilter filter, @Nullable Brokers brokers, String scope, Instant now) {
        List<ListedPartition> partitions = reader.partitions(filter, findings.partitions());
        TopicPresence presence = TopicPresence.ask(
                brokers, partitions.stream().map(Values::partition).toList());
        ReportFigures figures = new ReportFigures(now, partitions.size(), presence, findings);
        reader.readLiveSegments(partitions, figures::add);
        if (figures.expired().segments() > 0) {
            warn("The figures leave out " + Formats.bytes(figures.expired().bytes()) + " in "
                    + Formats.count(figures.expired().segments(), "segment")
                    + " below the log start offset, which no consumer can read.");
        }
        presence.whyStartsAreUnknown().forEach(why -> warn("The figures may include expired segments of " + why + "."));
        if (reader.unreadableRows() > 0) {
            warn("The figures are incomplete: " + Formats.count(reader.unreadableRows(), "row") + " cannot be read.");
        }
        return new ReportPage(scope, now, warnings, withoutBucket, summary, figures, findings);
    }
}
