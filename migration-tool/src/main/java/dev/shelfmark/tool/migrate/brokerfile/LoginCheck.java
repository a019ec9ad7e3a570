package dev.shelfmark.tool.migrate.brokerfile;

import dev.shelfmark.config.RlmmConfig;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.StoreContext;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.tool.migrate.shared.Obstacle;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.config.ConfigException;

/** Logs in to the catalogue as a broker would. Only a command that has the broker's own access may do this. */
public final class LoginCheck {

    /** A broker's store gives up on a slow login after a few seconds, because the broker's next request tries again. */
    private static final int ATTEMPTS = 4;

    private LoginCheck() {}

    /** Opens the store with a broker's settings, and returns what a test finds there, or why it has failed. */
    public static List<Obstacle> check(
            BrokerFile file, RlmmConfig config, Function<CatalogueStore, List<Obstacle>> test) {
        StoreContext context = new StoreContext(
                config.storeValues(),
                config.retention(),
                StoreContext.Role.BROKER,
                "shelfmark-command",
                StoreListener.NONE);
        try (CatalogueStore store = config.provider().open(context)) {
            return patiently(() -> test.apply(store));
        } catch (StoreException e) {
            return List.of(failure(
                    file,
                    "the broker could not use the catalogue: " + e.getMessage(),
                    "Do not restart any broker with this file"));
        } catch (ConfigException e) {
            return List.of(SettingsCheck.rejected(file, e));
        }
    }

    /** The store has waited before it fails, so we need no pause. */
    private static List<Obstacle> patiently(Supplier<List<Obstacle>> test) {
        for (int attempt = 1; ; attempt++) {
            try {
                return test.get();
            } catch (StoreException.Unavailable e) {
                if (attempt == ATTEMPTS) {
                    throw e;
                }
            }
        }
    }

    /** Returns an error about the login or the catalogue that it leads to. */
    public static Obstacle failure(BrokerFile file, String problem, String cure) {
        return Obstacle.error(Obstacle.Kind.BROKER_LOGIN, file + ": " + problem, cure);
    }
}
