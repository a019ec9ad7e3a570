package dev.shelfmark.tool.support.cli;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Identifies the user who runs the command, so that the catalogue can record who made a change. */
public final class OperatingSystemUser {

    /** Java's name for a user id that has no account, which is common in containers. */
    public static final String NAMELESS = "?";

    private OperatingSystemUser() {}

    /** Returns the user's name or, for a user without an account, a text such as {@code uid 1000}. */
    public static String name() {
        return name(System.getProperty("user.name", NAMELESS), Path.of("/proc/self"));
    }

    static String name(String knownToJava, Path ownedByUser) {
        if (!knownToJava.equals(NAMELESS)) {
            return knownToJava;
        }
        try {
            return "uid " + Files.getAttribute(ownedByUser, "unix:uid");
        } catch (IOException | UnsupportedOperationException notLinux) {
            return "an unknown user";
        }
    }
}
