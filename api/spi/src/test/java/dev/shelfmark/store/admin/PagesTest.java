package dev.shelfmark.store.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.CatalogueListing.Found;
import dev.shelfmark.store.admin.CatalogueListing.Page;
import dev.shelfmark.store.admin.CatalogueListing.Unreadable;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** No row of a listing is lost, neither behind an empty page nor because it is unreadable. */
final class PagesTest {

    private final List<Page<String>> pages = List.of(
            new Page<>(List.of(new Found<>("a")), "1"),
            new Page<>(List.of(), "2"),
            new Page<>(List.of(new Unreadable<>("damaged", "no state"), new Found<>("b")), null));
    private final Pages<String> rows = Pages.of(after -> pages.get(after == null ? 0 : Integer.parseInt(after)));
    private final List<String> seen = new ArrayList<>();

    @Test
    void eachPageIsReadWhenItIsReached() {
        rows.onUnreadable(row -> seen.add(row.id()))
                .beforeEachPage(() -> seen.add("page"))
                .forEach(seen::add);
        assertThat(seen).containsExactly("page", "a", "page", "page", "damaged", "b");
    }

    @Test
    void anUnreadableRowFailsByDefault() {
        assertThatThrownBy(() -> rows.forEach(seen::add))
                .isInstanceOf(StoreException.Corrupt.class)
                .hasMessageContainingAll("damaged", "no state");
    }
}
