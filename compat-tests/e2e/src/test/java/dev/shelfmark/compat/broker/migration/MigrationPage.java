package dev.shelfmark.compat.broker.migration;

import dev.shelfmark.compat.broker.Checkout;
import java.io.IOException;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The commands and files of a page about the migration, so that a test follows the page as an operator does. */
enum MigrationPage {
    README("README.md"),
    GUIDE("docs/guides/migration.md"),
    ROLLBACK("docs/guides/rollback.md");

    private static final Pattern COMMAND = Pattern.compile("(?m)^(?:\\w+=\\S+ |sudo (?:-u kafka )?)?shelfmark (.*)$");
    private static final Pattern FILE = Pattern.compile("(?s)```properties\n(.*?)```");
    private static final Pattern OUTPUT = Pattern.compile("(?s)```text\n(.*?)```");

    private final String path;

    MigrationPage(String path) {
        this.path = path;
    }

    /** Returns the arguments of the first {@code shelfmark} command after a text. */
    List<String> commandAfter(String text) {
        return List.of(firstAfter(text, COMMAND).split(" ", -1));
    }

    /** Returns the first output of a command after a text. */
    String outputAfter(String text) {
        return firstAfter(text, OUTPUT);
    }

    /** Returns the first properties file after a text. */
    Map<String, String> fileAfter(String text) {
        Properties file = new Properties();
        try {
            file.load(new StringReader(firstAfter(text, FILE)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        Map<String, String> settings = new HashMap<>();
        file.stringPropertyNames().forEach(key -> settings.put(key, file.getProperty(key)));
        return settings;
    }

    private String firstAfter(String text, Pattern pattern) {
        String page;
        try {
            page = Files.readString(Checkout.root().resolve(path));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        Matcher found = pattern.matcher(page);
        if (!page.contains(text) || !found.find(page.indexOf(text))) {
            throw new IllegalStateException(path + " has no " + pattern + " after '" + text + "'");
        }
        return found.group(1);
    }
}
