package dev.shelfmark.tool.migrate.shared;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonProperty;
import dev.shelfmark.tool.support.console.EscapingWriter;
import dev.shelfmark.tool.support.console.Messages;
import dev.shelfmark.tool.support.failure.CommandException;
import java.util.List;
import java.util.stream.Collectors;

/**
 * A problem that prevents a migration or a rollback, or that the operator should know about beforehand.
 *
 * @param problem the facts, without a full stop
 * @param steps what the operator should do, in the form that {@link CommandException#withSteps} takes: whole sentences,
 *     which may end in a line break and a command
 */
public record Obstacle(
        Kind kind,
        Severity severity,
        String problem,
        @JsonIgnore List<String> steps) {

    /** Whether the command can continue. */
    public enum Severity {
        /** The command must stop. */
        ERROR,
        /** The command continues, but tells the operator. */
        WARNING
    }

    /** The kinds of obstacles. Their names appear in JSON. */
    public enum Kind {
        NO_READ_ACL,
        NO_WRITE_ACL,
        NO_DELETE_ACL,
        NO_CREATE_ACL,
        HIDDEN_TOPICS,
        OLD_KAFKA,
        ZOOKEEPER,
        NO_METADATA_TOPIC,
        TOPIC_COMPACTED,
        TOPIC_RETENTION,
        TOPIC_MESSAGE_SIZE,
        TOPIC_UNCLEAN_ELECTION,
        TOPIC_NOT_REPLICATED,
        TOPIC_WITHOUT_LEADER,
        TOPIC_UNDER_MIN_ISR,
        CUTOVER_MARKER_FOUND,
        UNREADABLE_RECORDS,
        MISSING_OFFSETS,
        GROUP_BEFORE_GAP,
        HIDDEN_OFFSETS,
        SECOND_COPIES,
        EXPIRED_ROWS,
        EARLIER_LOG,
        LATE_REPLICAS,
        PARTITION_WITHOUT_LEADER,
        BROKER_DOWN,
        NOT_IN_BRIDGE_MODE,
        MANAGER_CANNOT_START,
        BROKER_SETTING,
        BROKER_LOGIN,
        BROKER_BUCKET,
        ROLL_INCOMPLETE,
        NOT_TRIED,
        STORE_UNUSABLE,
        SCHEMA_OUTDATED,
        CATALOGUE_REFUSED,
        WRONG_STATE
    }

    public static Obstacle error(Kind kind, String problem, List<String> steps) {
        return new Obstacle(kind, Severity.ERROR, problem, steps);
    }

    /**
     * Returns an error whose cure is a single step without a command.
     *
     * @param cure sentences without the final full stop. They may quote a broker, whose line breaks must not begin a command
     */
    public static Obstacle error(Kind kind, String problem, String cure) {
        return error(kind, problem, List.of(EscapingWriter.oneLine(cure) + "."));
    }

    public static Obstacle warning(Kind kind, String problem, String cure) {
        return error(kind, problem, cure).asWarning();
    }

    public boolean blocks() {
        return severity == Severity.ERROR;
    }

    /** Returns the steps on one line, with their commands in quotes, and without the final full stop. */
    @JsonProperty
    public String cure() {
        String all = steps.stream()
                .map(step -> step.contains("\n") ? step.replace("\n", " '") + "'." : step)
                .collect(Collectors.joining(" "));
        return all.endsWith(".") ? all.substring(0, all.length() - 1) : all;
    }

    /** Returns the problem and its cure on one line. */
    public String text() {
        return problem + ". " + cure();
    }

    public Obstacle asWarning() {
        return new Obstacle(kind, Severity.WARNING, problem, steps);
    }

    /** Returns this obstacle with a problem that begins with its consequence, such as "do not restart any broker". */
    public Obstacle asReasonFor(String consequence) {
        return new Obstacle(kind, severity, consequence + ", because " + problem, steps);
    }

    /** Stops the command if this is an error, with the problem and its cure on one line. */
    public void stopIfError() {
        if (blocks()) {
            throw toFailure(text());
        }
    }

    /** Returns the exception that has the problem as its message, and lists the steps below it. */
    public CommandException toFailureWithSteps() {
        return toFailure(problem).withSteps(steps);
    }

    /** Stops the command if this is an error, and otherwise prints the warning. */
    public void stopOrWarn(Messages messages) {
        stopIfError();
        messages.warning(text());
    }

    /**
     * Whether this obstacle is normal during a rolling restart, so that the commands wait for it to clear instead of
     * failing.
     */
    @JsonIgnore
    public boolean isAwaited() {
        return kind == Kind.BROKER_DOWN || kind == Kind.NOT_IN_BRIDGE_MODE;
    }

    /**
     * Returns the exception with which this obstacle stops a command. Its exit code distinguishes a missing Kafka ACL
     * and an unusable store from all other obstacles.
     */
    public CommandException toFailure(String message) {
        return switch (kind) {
            case NO_READ_ACL, NO_WRITE_ACL, NO_DELETE_ACL, NO_CREATE_ACL -> CommandException.kafka(message, null);
            case STORE_UNUSABLE, SCHEMA_OUTDATED -> CommandException.store(message, null);
            default -> CommandException.refused(message);
        };
    }
}
