package dev.shelfmark.tool.cli;

import dev.shelfmark.kafka.NearestName;
import dev.shelfmark.kafka.Placeholders;
import dev.shelfmark.plugin.config.RlmmConfig;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.StoreContext;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.StoreProvider;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;
import org.jspecify.annotations.Nullable;

/**
 * The store that a configuration file names. Each of its interfaces is opened at the first call, without connecting, and
 * stays open until the command ends: callers close nothing. Not thread-safe.
 */
public final class Target {

    private static final String STORE = "store";
    // The command never purges: brokers do, with their own retention. Zero means that it records no history.
    private static final Retention NO_PURGE = new Retention(Duration.ofDays(36_500), Duration.ZERO);

    private static final Duration BROKERS_RETENTION = Duration.ofDays(7);

    private final StoreProvider provider;
    private final StoreContext context;
    private final Retention retention;
    private @Nullable StoreAdministration administration;
    private @Nullable CatalogueStore store;
    private @Nullable CatalogueListing listing;
    private boolean recording;

    private Target(StoreProvider provider, StoreContext context, Retention retention) {
        this.provider = provider;
        this.context = context;
        this.retention = retention;
    }

    /** Finds the store's provider and validates all settings with its prefix. A user or password overrides the file's. */
    static Target of(ConfigFile file, Optional<String> user, Optional<String> password, List<StoreProvider> providers) {
        StoreProvider provider = provider(file, providers);
        Map<String, Object> settings = ownSettings(file, provider);
        override(settings, provider, "user", user);
        override(settings, provider, "password", password);
        try {
            Placeholders.refuseUnresolved(settings, "");
            Map<String, Object> parsed = provider.configDef().parse(settings);
            return new Target(
                    provider,
                    new StoreContext(parsed, NO_PURGE, "shelfmark-command", StoreListener.NONE),
                    new Retention(
                            duration(file, RlmmConfig.DELETED_RETENTION_MS),
                            duration(file, RlmmConfig.HISTORY_RETENTION_MS)));
        } catch (ConfigException e) {
            throw ToolFailure.usage(file.path() + ": " + e.getMessage(), e);
        }
    }

    private static StoreProvider provider(ConfigFile file, List<StoreProvider> providers) {
        List<String> names =
                providers.stream().map(StoreProvider::name).sorted().toList();
        Object chosen = file.settings().get(STORE);
        if (chosen == null) {
            String meant = NearestName.of(STORE, file.settings().keySet())
                    .map(key -> " (it has '" + key + "')")
                    .orElse("");
            throw ToolFailure.usage(file.path() + " does not say which store: set '" + STORE + "' (with the prefix "
                    + "'rlmm.config.' in a broker's file) to one of " + names + meant);
        }
        return providers.stream()
                .filter(provider -> provider.name().equals(chosen))
                .findFirst()
                .orElseThrow(() -> ToolFailure.usage(
                        file.path() + " chooses the store '" + chosen + "'; this command knows " + names));
    }

    /** Returns a retention setting of the brokers, in milliseconds in the file, or its default of seven days. */
    private static Duration duration(ConfigFile file, String key) {
        Object value = file.settings().get(key);
        if (value == null) {
            return BROKERS_RETENTION;
        }
        try {
            return Duration.ofMillis(Long.parseLong(String.valueOf(value).strip()));
        } catch (NumberFormatException e) {
            throw ToolFailure.usage(file.path() + ": " + key + " must be a number of milliseconds", e);
        }
    }

    private static Map<String, Object> ownSettings(ConfigFile file, StoreProvider provider) {
        String prefix = provider.name() + ".";
        Map<String, Object> own = new TreeMap<>();
        ConfigDef known = provider.configDef();
        file.settings().forEach((key, value) -> {
            if (key.startsWith(prefix)) {
                if (!known.names().contains(key)) {
                    String meant = NearestName.of(key, known.names())
                            .map(nearest -> "; did you mean '" + nearest + "'?")
                            .orElse("; the " + provider.name() + " store has " + known.names());
                    throw ToolFailure.usage(file.path() + ": unknown key '" + key + "'" + meant);
                }
                own.put(key, value);
            }
        });
        return own;
    }

    private static void override(
            Map<String, Object> settings, StoreProvider provider, String what, Optional<String> value) {
        String key = provider.name() + "." + what;
        value.ifPresent(given -> {
            if (!provider.configDef().names().contains(key)) {
                throw ToolFailure.usage("the " + provider.name() + " store takes no " + what
                        + ": leave out the option or the environment variable that gives one");
            }
            settings.put(key, given);
        });
    }

    /** Opens the administration interface, which needs the schema owner's rights. */
    public StoreAdministration administration() {
        if (administration == null) {
            administration = opened(() -> provider.administration(context));
        }
        return administration;
    }

    /** Opens the store, which needs a broker's rights. Commits record no history. */
    public CatalogueStore store() {
        return store(false);
    }

    /**
     * Opens the store to change it as brokers do. Deleted segments and history are kept for the file's
     * {@code deleted.segments.retention.ms} and {@code history.retention.ms}, or their defaults.
     */
    public CatalogueStore recordingStore() {
        return store(true);
    }

    private CatalogueStore store(boolean withHistory) {
        if (store == null) {
            Retention kept = withHistory ? retention : NO_PURGE;
            store = opened(() -> provider.open(
                    new StoreContext(context.config(), kept, context.applicationName(), context.listener())));
            recording = withHistory;
        } else if (recording != withHistory) {
            throw new IllegalStateException("a command opens the store either with history or without");
        }
        return store;
    }

    /** Opens the listings, which need an auditor's rights. They share the connections of a store that is open. */
    public CatalogueListing listing() {
        if (listing == null) {
            listing = store == null ? opened(() -> provider.listing(context)) : store.listing();
        }
        return listing;
    }

    private static <T> T opened(Supplier<T> opening) {
        try {
            return opening.get();
        } catch (ConfigException e) {
            throw ToolFailure.usage("the store's settings are inconsistent: " + e.getMessage(), e);
        }
    }

    void close() {
        Optional.ofNullable(listing).ifPresent(CatalogueListing::close);
        Optional.ofNullable(store).ifPresent(CatalogueStore::close);
        Optional.ofNullable(administration).ifPresent(StoreAdministration::close);
    }
}
