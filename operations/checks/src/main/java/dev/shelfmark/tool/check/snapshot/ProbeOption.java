package dev.shelfmark.tool.check.snapshot;

import dev.shelfmark.tool.support.kafka.Brokers;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The option that decides whether leaders are asked to read a tiered record. */
public final class ProbeOption {

    /** What to tell an operator who has left the decision to us, if we do not probe. */
    private static final String OFF_BEFORE_4 = "did not ask the leaders to read tiered records, because the cluster's"
            + " metadata.version is below 4.0. On Kafka 3.9, such a read holds a request handler for as long as the"
            + " bucket hangs. Add --probe to accept that";

    @Option(
            names = "--probe",
            negatable = true,
            description = "Ask the leaders to read a record of each tiered topic from the bucket, to see whether"
                    + " consumers could. This is on by default from Kafka 4.0, except in"
                    + " 'assess' and 'check --quick'. Use --no-probe to turn it off.")
    private @Nullable Boolean probe;

    /** Returns an option that is turned off. */
    public static ProbeOption off() {
        ProbeOption option = new ProbeOption();
        option.offByDefault();
        return option;
    }

    /** Turns probing off, unless the operator has asked for it. */
    public void offByDefault() {
        probe = Boolean.TRUE.equals(probe);
    }

    /** Returns whether to probe, and leaves a note if only the brokers' release speaks against it. */
    public boolean isOn(Brokers brokers, Consumer<String> notes) {
        if (probe != null) {
            return probe;
        }
        boolean isKafka4 = brokers.runKafka4();
        if (!isKafka4) {
            notes.accept(OFF_BEFORE_4);
        }
        return isKafka4;
    }
}
