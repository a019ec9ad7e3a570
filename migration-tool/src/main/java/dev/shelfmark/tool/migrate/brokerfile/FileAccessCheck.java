package dev.shelfmark.tool.migrate.brokerfile;

import dev.shelfmark.tool.migrate.shared.Obstacle;
import dev.shelfmark.tool.migrate.shared.Obstacle.Kind;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.AccessMode;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Checks who can read the files that a broker's settings name. Two users matter: Kafka's user needs the files to start
 * the broker, and this command's user needs them to test the settings. Either can have access without the other.
 *
 * <p>Each method reports one file at most, because one cause usually affects a whole directory.
 */
final class FileAccessCheck {

    private static final String RUN_AS_ROOT =
            "Run the command with sudo, and name your configuration file with --config, because sudo drops SHELFMARK_CONFIG";

    private final BrokerFile file;
    private final String ownUser;
    private final Optional<UnixUser> kafka;

    FileAccessCheck(BrokerFile file, String ownUser) {
        this(file, ownUser, file.localLogDirectory().flatMap(UnixUser::of));
    }

    FileAccessCheck(BrokerFile file, String ownUser, Optional<UnixUser> kafka) {
        this.file = file;
        this.ownUser = ownUser;
        this.kafka = kafka;
    }

    /** Returns an error if this command cannot read one of the paths, and therefore cannot test the settings. */
    Optional<Obstacle> ofCommand(List<Path> paths) {
        return firstClosed(paths)
                .map(closed -> hasTheBrokersAccess()
                        ? Obstacle.error(
                                Kind.BROKER_SETTING,
                                file + ": neither this command nor the broker can read " + closed,
                                "Give Kafka's user access")
                        : Obstacle.error(
                                Kind.NOT_TRIED,
                                closedToCommand(closed)
                                        + ", so it cannot test the broker's settings, which may well be correct",
                                RUN_AS_ROOT));
    }

    /** Returns a warning if this command cannot look into the log directory, whose files tell who runs the broker. */
    Optional<Obstacle> ofLogDirectory() {
        return kafka.isPresent()
                ? Optional.empty()
                : firstClosed(file.logDirectories())
                        .map(closed -> Obstacle.warning(
                                Kind.NOT_TRIED,
                                closedToCommand(closed)
                                        + ", so it cannot test whether Kafka's user can read the plugin",
                                RUN_AS_ROOT));
    }

    /** Returns an error if Kafka's user evidently cannot read one of the paths, and a warning if that is in doubt. */
    Optional<Obstacle> ofBroker(List<Path> paths) {
        return kafka.filter(user -> !user.isNamed("root") && !hasTheBrokersAccess())
                .flatMap(user -> paths.stream()
                        .filter(Files::exists)
                        .flatMap(path -> user.barrierTo(path).map(barrier -> describe(user, path, barrier)).stream())
                        .min(Comparator.comparing(Obstacle::severity)));
    }

    private Obstacle describe(UnixUser user, Path path, UnixUser.Barrier barrier) {
        String who = file + ": the broker runs as the user " + user.user();
        return barrier.isCertain()
                ? Obstacle.error(
                        Kind.BROKER_SETTING,
                        who + ", who cannot read " + path + ": " + barrier,
                        "Give that user access. If the broker has access in a way that this command cannot see, for"
                                + " example through an access control list or a container's mounts, leave out --broker-config")
                : Obstacle.warning(
                        Kind.NOT_TRIED,
                        who + ", who can read " + path + " only through a group or an access control list: " + barrier,
                        "Before you restart the broker, make sure that this user has access");
    }

    /** Whether the command runs as Kafka's user, or in a pod that mounts the volumes as a broker's pod does. */
    private boolean hasTheBrokersAccess() {
        return file.change() != null
                || kafka.filter(user -> user.isNamed(ownUser)).isPresent();
    }

    private String closedToCommand(Path closed) {
        return file + ": this command runs as the user " + ownUser + ", who cannot read " + closed;
    }

    private static Optional<Path> firstClosed(List<Path> paths) {
        return paths.stream().flatMap(path -> closedPartOf(path).stream()).findFirst();
    }

    /**
     * Returns the path if this process may not read it, or else the directory that hides it. The result always exists,
     * so a password that merely looks like a path cannot reach a message.
     */
    private static Optional<Path> closedPartOf(Path path) {
        try {
            path.getFileSystem().provider().checkAccess(path, AccessMode.READ);
            return Optional.empty();
        } catch (AccessDeniedException denied) {
            return Stream.iterate(path, Objects::nonNull, Path::getParent)
                    .filter(part -> Files.exists(part, LinkOption.NOFOLLOW_LINKS))
                    .findFirst();
        } catch (IOException missing) {
            return Optional.empty();
        }
    }
}
