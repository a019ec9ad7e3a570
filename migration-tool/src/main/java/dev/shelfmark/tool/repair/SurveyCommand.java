package dev.shelfmark.tool.repair;

import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.tool.bucket.Bucket;
import dev.shelfmark.tool.bucket.BucketOptions;
import dev.shelfmark.tool.bucket.S3Bucket;
import dev.shelfmark.tool.cli.BrokerOptions;
import dev.shelfmark.tool.cli.Workers;
import dev.shelfmark.tool.cli.console.OutputOption;
import dev.shelfmark.tool.cli.failure.CommandException;
import dev.shelfmark.tool.cli.failure.ExitCode;
import dev.shelfmark.tool.inspect.CatalogueReader;
import dev.shelfmark.tool.inspect.InspectCommand;
import dev.shelfmark.tool.kafka.Brokers;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options that {@code check}, {@code repair} and {@code clean} share, and the survey that follows from them. */
abstract class SurveyCommand extends InspectCommand {

    /** Enough segments to keep all requests busy while the next page of the listing is awaited. */
    private static final int READ_AHEAD = 1_000;

    @Mixin
    final BrokerOptions brokerOptions = new BrokerOptions();

    @Mixin
    final BucketOptions bucketOptions = new BucketOptions();

    @Mixin
    final CheckOptions options = new CheckOptions();

    @Mixin
    private final OutputOption output = new OutputOption();

    @Option(names = "--each", description = "Print a row for each segment, instead of one for each cause.")
    private boolean each;

    @Option(
            names = "--compare",
            description =
                    "Read what describes each segment in the bucket, and compare it with its row. Without this only"
                            + " segments that may need mending are read.")
    boolean compare;

    @Option(
            names = "--trust-bucket",
            description = "Go on although the bucket looks like a wrong one, or like an old copy.")
    private boolean trustBucket;

    @Option(
            names = "--requests",
            paramLabel = "N",
            defaultValue = "32",
            description = "Send up to N requests to the bucket at once. The default is ${DEFAULT-VALUE}.")
    int requests = 32;

    /** Rejects options that make no sense, before any work. */
    abstract void validate();

    /**
     * Does the work and returns whether nothing is left for the operator to do.
     *
     * @param surveys one for each selected cluster; exactly one if there is a bucket
     */
    abstract boolean run(List<ConsistencyChecker> checkers, @Nullable Bucket bucket);

    @Override
    protected final void run(CatalogueReader reader) {
        CatalogueListing listing = reader.listing();
        if (requests < 1 || requests > S3Bucket.MOST_CONNECTIONS) {
            throw CommandException.usage("--requests must be from 1 to " + S3Bucket.MOST_CONNECTIONS);
        }
        output.require(FindingsTable.COLUMNS);
        validate();

        try (Brokers brokers = brokerOptions.connect(context(), filter().cluster())) {
            List<ConsistencyChecker> checkers = clusters(listing, brokers).stream()
                    .map(id ->
                            new ConsistencyChecker.Sources(id, filter(), listing, target().administration(), brokers))
                    .map(sources -> new ConsistencyChecker(sources, options, context(), progress()))
                    .toList();
            if (narrowed()
                    && checkers.stream()
                            .allMatch(checker -> checker.topics().selected().isEmpty())) {
                // The walk fails with the topics that there are, if there are any.
                reader.partitions(filter(), List.of());
                throw CommandException.refused("no partition matches " + filter());
            }
            boolean well = bucketOptions.given() ? runWithBucket(single(checkers)) : run(checkers, null);
            exitWith((well ? ExitCode.OK : ExitCode.REFUSED).code());
        }
    }

    private List<String> clusters(CatalogueListing listing, @Nullable Brokers brokers) {
        String id = brokers == null ? filter().cluster() : brokers.clusterId();
        // A lost catalogue does not know its cluster.
        return id != null && (brokers != null || options.allTopicsAreOurs) ? List.of(id) : filter().clusters(listing);
    }

    private boolean runWithBucket(ConsistencyChecker checker) {
        try (Bucket bucket = bucketOptions.open();
                Workers pool = new Workers(requests, READ_AHEAD, context().stopped());
                BucketIndex index = new BucketIndex(
                        bucket, checker.sources().clusterId(), pool, compare, bucketOptions.workDirectory())) {
            checker.list(index);
            return run(List.of(checker), bucket);
        }
    }

    /** Whether the options select only some topics or partitions. */
    final boolean narrowed() {
        return filter().topic() != null || !filter().partitions().isEmpty();
    }

    static ConsistencyChecker single(List<ConsistencyChecker> checkers) {
        if (checkers.size() > 1) {
            throw CommandException.usage(
                    "the catalogue has several clusters: choose one with --bootstrap-server or --cluster");
        }
        return checkers.get(0);
    }

    final void requireRightBucket(ConsistencyChecker checker, @Nullable Bucket bucket, boolean closed) {
        if (bucket != null && !trustBucket) {
            checker.suspicion(closed).ifPresent(why -> {
                throw CommandException.refused(
                        bucket + " " + why + ": is it another bucket, another prefix or an old copy? In a sample, "
                                + bucket.hint() + ". If it is the right one, add --trust-bucket. Nothing was changed");
            });
        }
    }

    /** The refusal to go on because of a finding. */
    static CommandException refusal(Finding finding, String consequence) {
        Finding.Place place = finding.place();
        String where = place.partition() == null ? "" : " in " + place.topic() + "-" + place.partition();
        return CommandException.refused(finding.kind() + where + ": " + finding.detail() + ". " + consequence);
    }

    final FindingsTable table() {
        return new FindingsTable(output, out(), each, progress());
    }
}
