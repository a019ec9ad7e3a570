package dev.shelfmark.tool;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.shelfmark.servers.ChildProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.spi.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The start script's class-data archive, in an installation whose only class prints a word, and so needs no store. */
final class ClassArchiveIT {

    private static final String PROGRAM = """
            package dev.shelfmark.tool;
            public class Shelfmark {
                public static void main(String[] args) throws Exception {
                    System.out.println("WORD");
                    if (java.util.List.of(args).contains("wait")) {
                        Runtime.getRuntime().addShutdownHook(new Thread(() -> System.out.println("stopped")));
                        java.nio.file.Files.copy(System.in, java.nio.file.Path.of("input"));
                        Thread.sleep(60_000);
                    }
                    System.exit(java.util.List.of(args).contains("fail") ? 3 : 0);
                }
            }""";

    private static final String ARCHIVE = "home/.cache/shelfmark/*.jsa";

    private final Path directory;
    private int runs;

    ClassArchiveIT(@TempDir Path directory) throws IOException {
        this.directory = directory.toRealPath();
        run("mkdir -p home bin lib; cp \"$0\" bin");
        install("first");
    }

    /** Like a reproducible build, gives every jar the same size and the same modification time. */
    private void install(String word) throws IOException {
        Path source = Files.writeString(directory.resolve("Shelfmark.java"), PROGRAM.replace("WORD", word));
        tool("javac", "-d", directory.toString(), source.toString());
        tool("jar", "-c0f", directory.resolve("lib/only.jar").toString(), "-C", directory.toString(), "dev");
        run("touch -t 202601010000 lib/only.jar");
    }

    private static void tool(String name, String... arguments) {
        assertThat(ToolProvider.findFirst(name).orElseThrow().run(System.out, System.err, arguments))
                .isZero();
    }

    /** Runs a line of the shell, and returns both of its outputs. */
    private String run(String line) {
        ProcessBuilder builder = new ProcessBuilder(
                "bash",
                "-ec",
                "umask 022; " + line,
                System.getProperty("shelfmark.command.directory") + "/bin/shelfmark");
        builder.environment().keySet().removeIf(name -> name.matches("XDG_CACHE_HOME|.*JAVA.*_OPT.*"));
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        builder.environment().put("HOME", directory.resolve("home").toString());
        ChildProcess shell =
                new ChildProcess("bash", builder.directory(directory.toFile()), directory.resolve(++runs + ".out"));

        assertThat(shell.awaitExit(Duration.ofMinutes(5))).as(shell.output()).isZero();
        return shell.output().strip();
    }

    /** Returns where Java takes the command's class from. */
    private String source() {
        return run("SHELFMARK_JAVA_OPTS=-Xlog:class+load bin/shelfmark topics"
                + " | sed -n 's/.*tool.Shelfmark source: \\([a-z]*\\).*/\\1/p'");
    }

    @Test
    void concurrentFirstRunsLeaveOnePrivateArchiveThatOtherQuestionsUse() {
        assertThat(run("chmod -R a-w bin lib; umask 0; bin/shelfmark state & bin/shelfmark state; wait $!"))
                .isEqualTo("first\nfirst");

        assertThat(run("find home/.cache/shelfmark -mindepth 1")).hasLineCount(1);
        assertThat(run("find home/.cache -perm -020 -o -perm -002")).isEmpty();
        assertThat(source()).isEqualTo("shared");
        run("chmod -R u+w bin lib");
    }

    @Test
    void whatMayMeetAnAgentOrTheFlightRecorderDoesWithoutTheArchive() {
        run("bin/shelfmark state");
        String flags = "SHELFMARK_JAVA_OPTS='-XX:+PrintCommandLineFlags ";

        assertThat(run(flags + "' bin/shelfmark topics"))
                .contains(directory.resolve("home").toString());
        assertThat(run(flags + "' bin/shelfmark migrate; " + flags + "-XX:StartFlightRecording' bin/shelfmark topics"))
                .doesNotContain(directory.resolve("home").toString());
    }

    @Test
    void aRunThatFailsOrChangesSomethingLeavesNoArchive() {
        assertThat(run("bin/shelfmark state fail || echo $?; bin/shelfmark state set; find home -name '*.jsa*'"))
                .isEqualTo("first\n3\nfirst");
    }

    @Test
    void theFirstRunPassesItsInputAndSigtermOnToJava() {
        assertThat(run("echo typed | bin/shelfmark state wait & until [ -s input ]; do kill -0 $!; sleep 0.1; done;"
                        + " kill $!; wait $! || echo $?; cat input; find home -name '*.jsa*'"))
                .isEqualTo("first\nstopped\n143\ntyped");
    }

    @Test
    void aRebuiltJarIsNoticedAndArchivedAgain() throws IOException {
        run("bin/shelfmark state");
        install("other");

        assertThat(run("bin/shelfmark topics; bin/shelfmark state; bin/shelfmark state"))
                .isEqualTo("other\nother\nother");
        assertThat(source()).isEqualTo("shared");
    }

    @Test
    void aDamagedArchiveIsIgnoredInSilence() {
        run("bin/shelfmark state; chmod u+w " + ARCHIVE);

        for (String damage : new String[] {"seek=1000 count=2000 conv=notrunc", "seek=1000 count=0", "count=1"}) {
            run("dd if=/dev/zero of=$(echo " + ARCHIVE + ") bs=1024 " + damage);
            assertThat(run("bin/shelfmark state")).as(damage).isEqualTo("first");
            assertThat(source()).as(damage).isEqualTo("file");
        }
    }

    @Test
    void anArchiveThatOthersCouldReplaceIsNotUsed() {
        run("bin/shelfmark state");

        for (String path : new String[] {ARCHIVE, "home/.cache/shelfmark", "home/.cache", "home"}) {
            run("chmod g+w " + path);
            assertThat(source()).as(path).isEqualTo("file");
            run("chmod g-w " + path);
        }
        assertThat(source()).isEqualTo("shared");
    }

    @Test
    void rootNeitherUsesNorWritesTheHomeOfAnotherUser() {
        assumeTrue(run("id -u").equals("0"), "only root can give a directory away");
        run("bin/shelfmark state; chown 65534 home");

        assertThat(source()).isEqualTo("file");
        assertThat(run("rm -r home/.cache; bin/shelfmark state; ls -A home")).isEqualTo("first");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "unset HOME;",
                "HOME=$PWD/missing",
                "HOME=home",
                "XDG_CACHE_HOME=/dev/null",
                "ln -s home link; HOME=$PWD/link",
                "SHELFMARK_JAVA_OPTS=-Xshare:auto"
            })
    void withoutAPlaceForTheArchiveNothingIsWritten(String setting) {
        assertThat(run(setting + " bin/shelfmark state; find . -name .cache -o -name missing"))
                .isEqualTo("first");
    }
}
