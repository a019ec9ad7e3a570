package dev.shelfmark.servers;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * What this machine offers for running servers: its platform, the user's settings and a cache of programs. The build
 * runs this source file before it compiles anything, so it must need nothing but the JDK.
 */
public final class Machine {

    /** The operating system, as packages of binaries name it. */
    public static final String SYSTEM = System.getProperty("os.name").startsWith("Mac") ? "darwin" : "linux";

    public static final boolean ARM = List.of("aarch64", "arm64").contains(System.getProperty("os.arch"));
    static final boolean ROOT = "root".equals(System.getProperty("user.name"));

    private static final FileAttribute<?> READABLE =
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwxr-xr-x"));

    /** The version of the emulator of DynamoDB. */
    public static final String DYNOXIDE_VERSION = "1.2.1";

    private static final int NPM_LIMIT_MINUTES = 3;

    private Machine() {}

    /** Installs the emulator of DynamoDB unless the tests do without it, so that a failure ends the build early and once. */
    public static void main(String[] arguments) {
        boolean skipped =
                List.of(System.getProperty("compat.skip", "").split(",", -1)).contains("dynamodb");
        if (skipped || awsRegion().isPresent() || dynamoDbEndpoint().isPresent() || wantsDynamoDbInDocker()) {
            return;
        }
        try {
            dynoxide();
        } catch (IllegalStateException e) {
            System.err.println("error: " + e.getMessage());
            System.exit(1);
        }
    }

    /** Returns the user's own DynamoDB for the tests. */
    public static Optional<String> dynamoDbEndpoint() {
        return setting("compat.dynamodb.endpoint");
    }

    /** Returns the region in which the user wants the store's contracts to run on AWS itself. */
    public static Optional<String> awsRegion() {
        return setting("compat.dynamodb.aws.region");
    }

    /** Returns whether the user has chosen Amazon's emulator. */
    public static boolean wantsDynamoDbInDocker() {
        return setting("compat.dynamodb.docker").map(Boolean::parseBoolean).orElse(false);
    }

    /**
     * Returns the emulator's binary for this platform, and installs it first if it is missing.
     *
     * @throws IllegalStateException with the user's choices if npm fails
     */
    public static Path dynoxide() {
        String platform = SYSTEM + (ARM ? "-arm64" : "-x64");
        String name = "@dynoxide/" + platform;
        try {
            return install(platform + "-" + DYNOXIDE_VERSION, npm(name + "@" + DYNOXIDE_VERSION))
                    .resolve("node_modules/" + name + "/dynoxide");
        } catch (UncheckedIOException e) {
            throw new IllegalStateException(
                    "npm could not install " + name + ". For the DynamoDB store, install npm (it comes with Node.js)"
                            + " and let it reach its registry, or set COMPAT_DYNAMODB_DOCKER=true or"
                            + " COMPAT_DYNAMODB_ENDPOINT; in tests, -Dcompat.skip=dynamodb leaves the store untested. "
                            + e.getCause(),
                    e);
        }
    }

    /** Installs a package such as {@code name@1.0.0}, without running its scripts. npm checks its digest. */
    static Installer npm(String packageVersion) {
        return directory -> {
            Path log = directory.resolve("npm.log");
            Process npm = new ProcessBuilder(
                            "npm",
                            "install",
                            "--prefix=" + directory,
                            "--no-save",
                            "--no-audit",
                            "--ignore-scripts",
                            packageVersion)
                    .redirectErrorStream(true)
                    .redirectOutput(log.toFile())
                    .start();
            try {
                if (!npm.waitFor(NPM_LIMIT_MINUTES, TimeUnit.MINUTES) || npm.exitValue() != 0) {
                    throw new IOException("npm has failed, or has not ended in time:\n" + Files.readString(log));
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IOException("interrupted while npm ran", e);
            } finally {
                npm.destroyForcibly();
            }
        };
    }

    /** Returns a system property, or else its environment variable, such as {@code COMPAT_POSTGRES_URL}. */
    public static Optional<String> setting(String property) {
        String variable = property.replace('.', '_').toUpperCase(Locale.ROOT);
        return Stream.of(System.getProperty(property), System.getenv(variable))
                .filter(value -> value != null && !value.isBlank())
                .findFirst();
    }

    /** Fills a new directory. */
    public interface Installer {
        /** Installs the program into a directory. */
        void install(Path directory) throws IOException;
    }

    /**
     * Returns a directory of the cache, and installs it first if it is missing.
     *
     * @throws RuntimeException if the installer fails; the next call tries again
     */
    public static Path install(String name, Installer installer) {
        Path cache = cache();
        Path directory = cache.resolve(name);
        if (!Files.isDirectory(directory)) {
            try {
                Files.createDirectories(cache);
                Path fresh = Files.createTempDirectory(cache, "installing-", READABLE);
                installer.install(fresh);
                move(fresh, directory);
            } catch (IOException e) {
                throw new UncheckedIOException("cannot install " + directory, e);
            }
        }
        return directory;
    }

    /** Avoids root's home: root runs {@code initdb} as another user, who must be able to read the directory. */
    private static Path cache() {
        String own = setting("xdg.cache.home").orElse(System.getProperty("user.home") + "/.cache");
        return Path.of(ROOT ? "/var/cache" : own, "shelfmark");
    }

    /** Moves atomically, since another build may be installing the same program. */
    private static void move(Path fresh, Path directory) throws IOException {
        try {
            Files.move(fresh, directory, StandardCopyOption.ATOMIC_MOVE);
        } catch (FileSystemException e) {
            if (!Files.isDirectory(directory)) {
                throw e;
            }
        }
    }
}
