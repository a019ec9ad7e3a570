package dev.shelfmark.tool.backup;

import dev.shelfmark.tool.backup.Succession.Loss;
import dev.shelfmark.tool.restore.files.SettingsBackup;
import dev.shelfmark.tool.support.console.Formats;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * How a new backup compares with everything that the earlier runs have left.
 *
 * @param losses what the new backup lacks, including what an earlier run has found and nobody has accepted
 * @param fading those of this run's losses that a later run could no longer find
 * @param isIncompleteFileBetter whether {@code FILE.incomplete} is newer than {@code FILE}, and dates from before a loss
 */
record Comparison(List<String> losses, List<String> fading, boolean isIncompleteFileBetter) {

    static Comparison of(EarlierRuns earlier, Function<SettingsBackup, List<Loss>> lossesSince) {
        List<Loss> sinceNewer = lossesSince.apply(earlier.newer);
        List<Loss> found = Stream.concat(lossesSince.apply(earlier.saved).stream(), sinceNewer.stream())
                .distinct()
                .toList();
        List<String> losses = new ArrayList<>(found.stream().map(Loss::text).toList());
        earlier.refusal.ifPresent(refusal -> losses.addAll(refusal.losses().stream()
                .filter(loss -> !losses.contains(loss))
                .map(loss -> "the run of " + Formats.time(Instant.ofEpochMilli(refusal.atMs())) + " found that " + loss)
                .toList()));
        boolean predatesRefusal = !earlier.newer.equals(SettingsBackup.NONE)
                && earlier.refusal
                        .filter(refusal -> earlier.newer.takenAtMs() < refusal.atMs())
                        .isPresent();
        return new Comparison(
                losses,
                found.stream().filter(Loss::fades).map(Loss::text).toList(),
                predatesRefusal || !sinceNewer.isEmpty());
    }
}
