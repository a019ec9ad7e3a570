package dev.shelfmark.compat;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.store.ClustersContract;
import dev.shelfmark.compat.store.CommittingContract;
import dev.shelfmark.compat.store.CostsContract;
import dev.shelfmark.compat.store.EndingContract;
import dev.shelfmark.compat.store.FaultsContract;
import dev.shelfmark.compat.store.FidelityContract;
import dev.shelfmark.compat.store.HistoryContract;
import dev.shelfmark.compat.store.ListingContract;
import dev.shelfmark.compat.store.LoadingContract;
import dev.shelfmark.compat.store.PurgingContract;
import dev.shelfmark.compat.store.RacesContract;
import dev.shelfmark.compat.store.ReadingContract;
import dev.shelfmark.compat.store.RemovalContract;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * The base of a store's test class, which names each theme in a nested class: test reports then name the store. Here it is checked that
 * none is forgotten.
 */
public abstract class StoreSuite {

    private static final List<Class<?>> THEMES = List.of(
            ReadingContract.class,
            FidelityContract.class,
            CommittingContract.class,
            PurgingContract.class,
            ClustersContract.class,
            RemovalContract.class,
            CostsContract.class,
            RacesContract.class,
            FaultsContract.class,
            EndingContract.class,
            ListingContract.class,
            LoadingContract.class,
            HistoryContract.class);

    @Test
    void runsEveryTheme() {
        assertThat(Arrays.stream(getClass().getDeclaredClasses())
                        .<Class<?>>map(Class::getSuperclass)
                        .toList())
                .as("the themes in " + getClass().getSimpleName())
                .containsAll(THEMES);
    }
}
