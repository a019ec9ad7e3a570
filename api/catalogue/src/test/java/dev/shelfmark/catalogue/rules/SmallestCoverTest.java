package dev.shelfmark.catalogue.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class SmallestCoverTest {

    private record Segment(int start, int end, int bytes) {}

    private final SmallestCover<Segment> cover = new SmallestCover<>(Segment::start, Segment::end, Segment::bytes);

    @Test
    void noOtherChoiceHoldsTheSameOffsetsInFewerBytes() {
        Random random = new Random(1);
        for (int round = 0; round < 1000; round++) {
            List<Segment> all = random.ints(random.nextInt(9), 0, 20)
                    .mapToObj(start -> new Segment(start, start + random.nextInt(7), random.nextInt(10)))
                    .toList();
            int logStart = random.nextInt(8);
            BitSet offsets = offsets(all, logStart);
            int fewestBytes = IntStream.range(0, 1 << all.size())
                    .mapToObj(bits -> BitSet.valueOf(new long[] {bits}).stream()
                            .mapToObj(all::get)
                            .toList())
                    .filter(subset -> offsets(subset, logStart).equals(offsets))
                    .mapToInt(SmallestCoverTest::bytes)
                    .min()
                    .orElseThrow();

            List<Segment> chosen = new ArrayList<>(all);
            cover.secondCopies(all.stream(), logStart).forEach(chosen::remove);
            chosen.removeIf(segment -> segment.end < logStart);

            assertThat(offsets(chosen, logStart))
                    .as("%s from %s", all, logStart)
                    .isEqualTo(offsets);
            assertThat(bytes(chosen)).as("%s from %s", all, logStart).isEqualTo(fewestBytes);
        }
    }

    private static BitSet offsets(List<Segment> segments, int logStart) {
        BitSet offsets = new BitSet();
        segments.forEach(segment -> offsets.set(segment.start, segment.end + 1));
        offsets.clear(0, logStart);
        return offsets;
    }

    private static int bytes(List<Segment> segments) {
        return segments.stream().mapToInt(Segment::bytes).sum();
    }
}
