package dev.shelfmark.plugin.broker;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.BitSet;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

final class OffsetRangesTest {

    @Test
    void rangesInAnyOrderGiveTheAnswersOfABitSet() {
        SplittableRandom random = new SplittableRandom(1);
        for (int history = 0; history < 100; history++) {
            OffsetRanges ranges = new OffsetRanges();
            BitSet expected = new BitSet();
            for (int added = 0; added < 10; added++) {
                assertThat(ranges.highest()).isEqualTo(expected.length() - 1);
                int start = random.nextInt(30);
                int end = start + 1 + random.nextInt(6);
                ranges.add(start, end);
                expected.set(start, end);
                for (int offset = 0; offset < 40; offset++) {
                    assertThat(ranges.firstMissingFrom(offset)).isEqualTo(expected.nextClearBit(offset));
                }
            }
        }
    }
}
