package dev.shelfmark.tool;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.tool.support.cli.RootCommand;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.cli.TopicCopy;
import dev.shelfmark.tool.support.console.ProgressDisplay;
import dev.shelfmark.tool.support.kafka.Brokers;
import java.io.PrintWriter;
import java.util.List;
import picocli.CommandLine;

/**
 * The commands that a {@link Shell} can run. The tests of each module name their list in {@code META-INF/services}, where it
 * comes before those of the modules that they depend on.
 */
public interface Commands {

    List<Class<?>> list();

    default TopicCopy copyMetadataTopic(Brokers kafka, ToolContext context, ProgressDisplay progress) {
        throw new AssertionError("without a database, a command needs the import, so this test belongs in cli");
    }

    default CommandLine parser(String command, ToolContext context, PrintWriter out, PrintWriter err) {
        RootCommand root = new RootCommand(context) {
            @Override
            public TopicCopy copyMetadataTopic(Brokers kafka, ProgressDisplay progress) {
                return Commands.this.copyMetadataTopic(kafka, context(), progress);
            }
        };
        CommandLine parser = root.parser(list(), command, out, err);
        assertThat(parser.getSubcommands())
                .as("a test that needs another module's command belongs in cli")
                .containsKey(command);
        return parser;
    }
}
