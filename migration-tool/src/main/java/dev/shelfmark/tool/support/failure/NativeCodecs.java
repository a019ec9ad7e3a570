package dev.shelfmark.tool.support.failure;

import com.google.common.base.Throwables;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** Zstandard and Snappy unpack a native library into Java's temporary directory, which may not allow that. */
public final class NativeCodecs {

    /** What to do if such a library does not load. */
    public static final String ADVICE = "choose a directory that is writable and allows execution, with"
            + " SHELFMARK_JAVA_OPTS=-Djava.io.tmpdir=DIRECTORY";

    private static final List<String> PACKAGES =
            List.of("com.github.luben.zstd.", "org.xerial.snappy.", "org.apache.kafka.common.compress.");

    private NativeCodecs() {}

    /**
     * Returns the error to report if a failure, or one of its causes, is that a codec's library does not load. Neither
     * the brokers nor the records are to blame then.
     */
    public static Optional<CommandException> notLoaded(Throwable failure) {
        if (Throwables.getCausalChain(failure).stream().noneMatch(NativeCodecs::isLoadError)) {
            return Optional.empty();
        }
        return Optional.of(CommandException.internal(
                "the native library of a compression codec does not load from " + System.getProperty("java.io.tmpdir")
                        + "; " + ADVICE,
                failure));
    }

    private static boolean isLoadError(Throwable failure) {
        return failure instanceof LinkageError
                && Arrays.stream(failure.getStackTrace())
                        .anyMatch(frame -> PACKAGES.stream().anyMatch(frame.getClassName()::startsWith));
    }
}
