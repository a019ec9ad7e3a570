package dev.shelfmark.tool.migrate.brokerfile;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The rule that says who else can change a file. These tests work for root and for any other user. */
public final class TrustedFilesTest {

    private final TrustedFiles trusted = new TrustedFiles(Set.copyOf(List.of("root", System.getProperty("user.name"))));
    private final Path top;

    TrustedFilesTest(@TempDir Path directory) throws IOException {
        top = directory.toRealPath();
        for (String name : List.of("closed", "group", "open", "sticky", "sticky/closed", "open/closed")) {
            chmod(Files.createDirectory(top.resolve(name)), "755");
            chmod(Files.createFile(top.resolve(name + "/file")), "644");
        }
        chmod(top.resolve("group"), "775");
        chmod(top.resolve("open"), "757");
        chmod(top.resolve("sticky"), "1777");
        chmod(Files.createFile(top.resolve("closed/shared")), "664");
        link("closed/to-file", top.resolve("closed/file").toString());
        link("closed/to-open", "../open/file");
        link("closed/to-directory", "../open/closed");
        link("closed/through-open", "../open/link");
        link("closed/loop", "loop");
        link("open/link", "../closed/file");
        link("sticky/link", "../closed");
    }

    public static Path chmod(Path file, String mode) throws IOException {
        return Files.setAttribute(file, "unix:mode", Integer.parseInt(mode, 8));
    }

    private void link(String name, String target) throws IOException {
        Files.createSymbolicLink(top.resolve(name), Path.of(target));
    }

    @ParameterizedTest
    @CsvSource({"closed/file", "closed/to-file", "closed/missing", "closed/../closed/./file", "sticky/closed/file"})
    void nobodyElseCanChangeThese(String path) {
        assertThat(trusted.objectionTo(top.resolve(path))).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "group/file,                  group",
        "open/file,                   open",
        "open/closed/file,            open",
        "open/missing,                open",
        "open/link,                   open",
        "open/../closed/file,         open",
        "closed/to-open,              open",
        "closed/through-open,         open",
        "closed/to-directory/../file, open",
        "sticky/file,                 sticky",
        "sticky/missing/file,         sticky",
        "sticky/link/file,            sticky",
    })
    void everyDirectoryOnTheWayCounts(String path, String culprit) {
        String objection = "users other than its owner can change " + top.resolve(culprit);

        assertThat(trusted.objectionTo(top.resolve(path))).contains(objection);
    }

    @ParameterizedTest
    @CsvSource({"${file:TOP/closed/NAME:key}", "${dir:TOP/closed:NAME}"})
    void aFileInAPlaceholderCountsLikeTheBrokersFile(String placeholder) throws IOException {
        Path broker = top.resolve("closed/file");
        // Kafka trims the names of providers, which also removes control characters.
        String text = "config.providers=file,\u0001dir\nrsm.config.url=" + placeholder.replace("TOP", top.toString());

        assertThat(trusted.objectionToBrokersFile(Files.writeString(broker, text.replace("NAME", "file"))))
                .isEmpty();
        assertThat(trusted.objectionToBrokersFile(Files.writeString(broker, text.replace("NAME", "shared"))))
                .contains("users other than its owner can change " + top.resolve("closed/shared"));
    }

    @Test
    void aRelativePathIsFollowedFromTheRoot() {
        Path relative = Path.of("").toAbsolutePath().relativize(top.resolve("open/file"));

        assertThat(trusted.objectionTo(relative)).isPresent();
    }

    @Test
    void aLoopOfLinksEnds() {
        assertThat(trusted.objectionTo(top.resolve("closed/loop"))).isPresent();
    }

    /** Root gives the directory away, whereas any other user is already a stranger to a rule that trusts only root. */
    @Test
    void anotherOwnerCanChangeEvenWhatIsReadOnly() throws IOException {
        Path file = chmod(top.resolve("closed/file"), "444");
        if (Files.getOwner(file).getName().equals("root")) {
            Files.setAttribute(file, "unix:uid", 65534);
        }
        String owner = Files.getOwner(file).getName();

        assertThat(new TrustedFiles(Set.of("root")).objectionTo(file)).isPresent();
        assertThat(new TrustedFiles(Set.of("root", owner)).objectionTo(file)).isEmpty();
    }
}
