package dev.shelfmark.tool.support.failure;

import com.google.common.base.Throwables;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Recognises failures to load a compression codec. Zstandard unpacks a native library into Java's temporary directory,
 * which fails if that directory is read-only or mounted noexec. The other codecs then fall back to Java.
 */
public final class NativeCodecs {

    /** What to do if such a library does not load. */
    public static final String ADVICE = "choose a directory that is writable and allows execution, with"
            + " SHELFMARK_JAVA_OPTS=-Djava.io.tmpdir=DIRECTORY";

    private static final List<String> PACKAGES = List.of("com.github.luben.zstd.", "org.apache.kafka.common.compress.");

    private NativeCodecs() {}

    /**
     * Returns the error to report if a failure was caused by a codec's library not loading, so that we do not blame the
     * brokers or the records. Returns empty for any other failure.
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
