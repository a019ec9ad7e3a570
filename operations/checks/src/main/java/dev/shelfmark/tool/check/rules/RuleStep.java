package dev.shelfmark.tool.check.rules;

import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.snapshot.SegmentCoverage;
import java.util.List;

/** The findings of one group of rules, and the segments that can be read once those findings are repaired. */
record RuleStep(List<Finding> findings, SegmentCoverage coverage) {}
