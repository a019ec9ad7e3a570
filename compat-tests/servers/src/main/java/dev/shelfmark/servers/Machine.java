package dev.shelfmark.servers;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * What this machine offers for running servers: its platform, the user's settings and a cache of programs. The build
 * runs this source file before it compiles anything, so it must need nothing but the JDK.
 */
public final class Machine {

    static final boolean ARM = List.of("aarch64", "arm64").contains(System.getProperty("os.arch"));
    static final String USER = System.getProperty("user.name");
    static final boolean ROOT = USER.equals("root");

    static final Set<PosixFilePermission> EXECUTABLE = PosixFilePermissions.fromString("rwxr-xr-x");
    private static final Set<PosixFilePermission> READABLE = PosixFilePermissions.fromString("rw-r--r--");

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

    /**
     * Returns the operating system, as packages of binaries name it.
     *
     * @throws IllegalStateException if the servers cannot run on it
     */
    static String system() {
        String name = System.getProperty("os.name");
        if (name.startsWith("Windows")) {
            throw new IllegalStateException(
                    "the servers for tests and demonstrations cannot run on " + name + " itself; use WSL");
        }
        return name.startsWith("Mac") ? "darwin" : name.toLowerCase(Locale.ROOT);
    }

    /** Returns the directories of the PATH. */
    static Stream<Path> path() {
        // A file name that Java cannot encode, for example without a locale, does not count as a directory.
        return Stream.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator))
                .map(File::new)
                .filter(File::isDirectory)
                .map(File::toPath);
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
        String platform = system() + (ARM ? "-arm64" : "-x64");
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
        try {
            Path cache = cache();
            Path directory = cache.resolve(name);
            if (!Files.isDirectory(directory)) {
                Path fresh = Files.createTempDirectory(cache, "installing-");
                installer.install(fresh);
                letEverybodyRead(fresh);
                move(fresh, directory);
            }
            return directory;
        } catch (IOException e) {
            throw new UncheckedIOException("cannot install " + name + ": " + e, e);
        }
    }

    /** Avoids root's home: root runs {@code initdb} as another user, who must be able to read the directory. */
    private static Path cache() throws IOException {
        String own = setting("xdg.cache.home").orElse(System.getProperty("user.home") + "/.cache");
        Path usual = Path.of(ROOT ? "/var/cache" : own, "shelfmark").toAbsolutePath();
        Path cache = canWrite(usual) ? Files.createDirectories(usual) : temporaryCache();
        if (ROOT) {
            Files.setPosixFilePermissions(cache, EXECUTABLE);
        }
        return cache;
    }

    /** Returns whether this user can write to a directory, or else create it. */
    private static boolean canWrite(Path directory) {
        if (Files.exists(directory)) {
            return Files.isDirectory(directory) && Files.isWritable(directory);
        }
        Path parent = directory.getParent();
        return parent != null && canWrite(parent);
    }

    /** For an account without a home. We run the programs in the cache, so nobody else may have prepared it. */
    private static Path temporaryCache() throws IOException {
        Path cache = Path.of(System.getProperty("java.io.tmpdir"), "shelfmark-cache-" + USER);
        Files.createDirectories(cache, PosixFilePermissions.asFileAttribute(EXECUTABLE));
        String owner = Files.getOwner(cache, LinkOption.NOFOLLOW_LINKS).getName();
        if (!owner.equals(USER)) {
            throw new IOException(cache + " belongs to " + owner + "; set XDG_CACHE_HOME to a directory of your own");
        }
        return cache;
    }

    /** Overrides the umask, which would otherwise lock out the user as whom root runs PostgreSQL. */
    private static void letEverybodyRead(Path directory) throws IOException {
        try (Stream<Path> tree = Files.walk(directory)) {
            for (Path path : tree.filter(each -> !Files.isSymbolicLink(each)).toList()) {
                boolean executable = Files.getPosixFilePermissions(path).contains(PosixFilePermission.OWNER_EXECUTE);
                Files.setPosixFilePermissions(path, executable ? EXECUTABLE : READABLE);
            }
        }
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
