package dev.shelfmark.tool.check.finding;

/** What a command has done about a finding, as shown in the {@code result} column. */
public enum Outcome {
    FOUND("found"),
    LEFT("left"),
    NEEDS_RETIRE("needs --retire"),
    WOULD_REPAIR("would repair"),
    WOULD_GIVE_UP("would give up"),
    REPAIRED("repaired"),
    GIVEN_UP("given up"),
    NOT_APPLIED("not applied"),
    PLANNED("planned"),
    DELETED("deleted");

    private final String label;

    Outcome(String label) {
        this.label = label;
    }

    public String label() {
        return label;
    }

    /** Whether the finding is gone, so that it needs no advice. */
    public boolean isResolved() {
        return this == REPAIRED || this == GIVEN_UP || this == DELETED;
    }
}
