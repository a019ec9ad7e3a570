package dev.shelfmark.tool.check;

import java.util.List;

/** The findings of one group of rules, and the segments that can be read once those findings are repaired. */
record RuleStep(List<Finding> findings, SegmentCoverage coverage) {}
