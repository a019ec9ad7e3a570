package dev.shelfmark.tool.storage.reader;

import dev.shelfmark.tool.support.failure.CommandException;
import javax.crypto.BadPaddingException;
import javax.net.ssl.SSLException;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteResourceNotFoundException;
import org.jspecify.annotations.Nullable;

/** Thrown when a segment cannot be read or does not match its row. The message has no full stop at the end. */
public final class SegmentFault extends Exception {

    /** What is known about the cause. */
    public enum Kind {
        /** The records are corrupt. */
        DAMAGED_RECORDS,
        /** An index is corrupt. */
        DAMAGED_INDEX,
        /** The plugin says that an object does not exist. */
        NOT_FOUND,
        /** Either the key is wrong or the encrypted data is corrupt. Decryption cannot tell which. */
        NOT_DECRYPTED,
        /** An object must first be restored from archive storage. */
        ARCHIVED,
        /** An index exceeds what the command reads into memory. */
        TOO_LARGE,
        /** Anything else, such as a timeout or a denied request. It says nothing about the segment. */
        NOT_READ
    }

    /** Azure's error code for an archived object. We match on the text because Azure uses one class for all errors. */
    private static final String AZURE_ARCHIVED = "<Code>BlobArchived</Code>";

    /** Reading an object needs no listing, so S3 denies a read for this reason only if the object is missing. */
    private static final String S3_HIDES_ABSENCE = "not authorized to perform: s3:ListBucket ";

    private final Kind kind;

    /** Creates a fault that has no exception as its cause. */
    public SegmentFault(Kind kind, String message) {
        this(kind, message, null);
    }

    SegmentFault(Kind kind, String message, @Nullable Throwable cause) {
        super(message, cause);
        this.kind = kind;
    }

    /**
     * Translates a failure of the plugin. The plugin wraps timeouts and damage in the same exception type, so we
     * classify the failure by its causes.
     */
    static SegmentFault of(Throwable failure, StoragePlugin plugin) {
        Kind kind = StoragePlugin.causes(failure).stream()
                // A decryption error in TLS means damage in transit, and says nothing about the object.
                .takeWhile(cause -> !(cause instanceof SSLException))
                .map(SegmentFault::kindOf)
                .filter(known -> known != Kind.NOT_READ)
                .findFirst()
                .orElse(Kind.NOT_READ);
        Throwable safe = plugin.withoutSecrets(failure);
        return new SegmentFault(kind, String.valueOf(safe.getMessage()), safe);
    }

    private static Kind kindOf(Throwable cause) {
        if (cause instanceof RemoteResourceNotFoundException
                || String.valueOf(cause.getMessage()).contains(S3_HIDES_ABSENCE)) {
            return Kind.NOT_FOUND;
        }
        if (cause instanceof BadPaddingException) {
            return Kind.NOT_DECRYPTED;
        }
        // Match by name, because these classes belong to the plugin's class loader.
        return switch (cause.getClass().getSimpleName()) {
            case "KeyNotFoundException" -> Kind.NOT_FOUND;
            case "InvalidObjectStateException" -> Kind.ARCHIVED;
            case "BlobStorageException" ->
                String.valueOf(cause.getMessage()).contains(AZURE_ARCHIVED) ? Kind.ARCHIVED : Kind.NOT_READ;
            default -> Kind.NOT_READ;
        };
    }

    /** Returns what is known about the cause. */
    public Kind kind() {
        return kind;
    }

    /** Converts this fault into the error of a command that cannot continue without the segment. */
    public CommandException toFailure(RemoteLogSegmentMetadata segment) {
        String what = "segment " + segment.remoteLogSegmentId().id() + " of "
                + segment.topicIdPartition().topicPartition() + " (offsets " + segment.startOffset() + " to "
                + segment.endOffset() + ")";
        String failure = switch (kind) {
            case DAMAGED_RECORDS, DAMAGED_INDEX -> " is damaged: %s; restore its objects from a copy";
            case NOT_FOUND ->
                " was not found: %s; check whether retention has deleted it, and the plugin's bucket and prefix";
            case NOT_DECRYPTED -> " cannot be decrypted: %s; check the plugin's encryption keys";
            case ARCHIVED -> " is archived: %s; restore its objects first";
            case TOO_LARGE ->
                " cannot be read: %s; if the index is really that large, give Java a heap of 16 times its size";
            case NOT_READ ->
                " could not be read: %s; check the connection to the storage, the permissions and the plugin's keys";
        };
        String hint = String.valueOf(getMessage()).contains("Access Denied")
                ? ". S3 also gives this answer for a missing object, unless the plugin has s3:ListBucket"
                : "";
        return CommandException.storage(what + failure.formatted(getMessage()) + hint, this);
    }
}
