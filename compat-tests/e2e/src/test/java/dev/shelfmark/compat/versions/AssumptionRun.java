package dev.shelfmark.compat.versions;

import dev.shelfmark.compat.versions.Outcome.Verdict;
import java.io.IOException;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.TestSource;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.PostDiscoveryFilter;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/** Runs the tests of some assumptions, and gives a verdict on each. Only a test that has run and passed shows that one holds. */
final class AssumptionRun implements TestExecutionListener {
    private static final Comparator<Outcome> WORST_FIRST = Comparator.comparing(Outcome::verdict);
    private static final Outcome NEVER_RAN = new Outcome(Verdict.NOT_TESTED, "the test did not run");

    private final List<Assumption> assumptions;
    private final Set<String> tests;
    private final Path logs;
    private final PrintStream out;
    private final long begunNanos = System.nanoTime();
    private final Set<String> started = new HashSet<>();
    private final Set<String> printedReasons = new HashSet<>();
    private final Map<String, Outcome> outcomes = new HashMap<>();

    /** @param logs the directory that gets a file for each test that does not pass */
    AssumptionRun(List<Assumption> assumptions, Path logs, PrintStream out) {
        this.assumptions = assumptions;
        this.tests = assumptions.stream().flatMap(row -> row.tests().stream()).collect(Collectors.toSet());
        this.logs = logs;
        this.out = out;
    }

    /** Runs those tests of these classes that an assumption names, prints the verdicts, and returns whether all are good. */
    boolean run(List<String> classes) {
        PostDiscoveryFilter named = test -> FilterResult.includedIf(
                nameOf(test.getSource()).map(tests::contains).orElse(true));
        LauncherFactory.create()
                .execute(
                        LauncherDiscoveryRequestBuilder.request()
                                .selectors(classes.stream()
                                        .map(DiscoverySelectors::selectClass)
                                        .toList())
                                .filters(named)
                                .build(),
                        this);
        return report();
    }

    private static Optional<String> nameOf(Optional<TestSource> source) {
        return source.filter(MethodSource.class::isInstance)
                .map(method -> Assumption.nameOf(((MethodSource) method).getJavaMethod()));
    }

    @Override
    public synchronized void executionStarted(TestIdentifier test) {
        nameOf(test.getSource())
                .filter(started::add)
                .ifPresent(name -> progress("test " + started.size() + " of " + tests.size() + ": " + name));
    }

    @Override
    public synchronized void executionSkipped(TestIdentifier test, String reason) {
        nameOf(test.getSource()).ifPresent(name -> note(name, new Outcome(Verdict.NOT_TESTED, reason)));
    }

    @Override
    public synchronized void executionFinished(TestIdentifier test, TestExecutionResult result) {
        Optional<String> name = nameOf(test.getSource());
        Outcome outcome = Outcome.of(result);
        if (test.isTest()) {
            note(name.orElseThrow(), outcome);
        } else if (!outcome.verdict().passes()) {
            // A class, or a method with several sets of arguments, has failed outside its tests.
            name.ifPresentOrElse(
                    method -> note(method, new Outcome(Verdict.NOT_TESTED, outcome.reason())),
                    () -> progress("  " + test.getDisplayName() + " has failed: " + outcome.reason()));
        }
        if (!outcome.verdict().passes()) {
            result.getThrowable().ifPresent(failure -> log(name.orElse("tests"), failure));
        }
    }

    private void note(String test, Outcome outcome) {
        outcomes.merge(test, outcome, (earlier, later) -> WORST_FIRST.compare(earlier, later) <= 0 ? earlier : later);
        if (outcome.verdict() != Verdict.HOLDS) {
            progress("  " + test + ": " + outcome.verdict().words);
        }
    }

    private void log(String test, Throwable failure) {
        StringWriter trace = new StringWriter();
        failure.printStackTrace(new PrintWriter(trace));
        try {
            Files.writeString(logOf(test), trace.toString(), StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write " + logOf(test), e);
        }
    }

    private Path logOf(String test) {
        return logs.resolve(test + ".log");
    }

    private void progress(String line) {
        out.println(elapsed() + " " + line);
    }

    private String elapsed() {
        Duration elapsed = Duration.ofNanos(System.nanoTime() - begunNanos);
        return String.format(Locale.ROOT, "%2d:%02d", elapsed.toMinutes(), elapsed.toSecondsPart());
    }

    private synchronized boolean report() {
        out.println();
        out.println("We assume that Kafka ...");
        for (Assumption assumption : assumptions) {
            out.printf(Locale.ROOT, "%-15s %s%n", verdictOn(assumption).words, assumption.text());
            assumption.tests().forEach(this::explain);
        }
        Map<Verdict, Long> counts =
                assumptions.stream().collect(Collectors.groupingBy(this::verdictOn, Collectors.counting()));
        out.printf(
                Locale.ROOT,
                "%nOf %d assumptions, %d hold, %d fail, %d were not tested and %d do not apply. The tests took %s minutes.%n",
                assumptions.size(),
                counts.getOrDefault(Verdict.HOLDS, 0L),
                counts.getOrDefault(Verdict.FAILS, 0L),
                counts.getOrDefault(Verdict.NOT_TESTED, 0L),
                counts.getOrDefault(Verdict.DOES_NOT_APPLY, 0L),
                elapsed().strip());
        return !counts.isEmpty() && counts.keySet().stream().allMatch(Verdict::passes);
    }

    private Verdict verdictOn(Assumption assumption) {
        return assumption.tests().stream()
                .map(test -> outcomes.getOrDefault(test, NEVER_RAN))
                .min(WORST_FIRST)
                .orElse(NEVER_RAN)
                .verdict();
    }

    private void explain(String test) {
        Outcome outcome = outcomes.getOrDefault(test, NEVER_RAN);
        if (outcome.verdict() != Verdict.HOLDS) {
            // If no broker starts, most tests have the same long reason.
            String reason = printedReasons.add(outcome.reason()) ? outcome.reason() : "for the same reason as above";
            out.printf(Locale.ROOT, "%18s%s (%s): %s%n", "", test, outcome.verdict().words, reason);
        }
        if (!outcome.verdict().passes()) {
            out.printf(Locale.ROOT, "%18slog: %s%n", "", logOf(Files.exists(logOf(test)) ? test : "tests"));
        }
    }
}
