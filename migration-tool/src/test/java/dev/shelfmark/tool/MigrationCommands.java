package dev.shelfmark.tool;

import dev.shelfmark.tool.assess.AssessCommand;
import dev.shelfmark.tool.assess.MetadataTopicCopy;
import dev.shelfmark.tool.checkbroker.CheckBrokerCommand;
import dev.shelfmark.tool.migrate.MigrateCommand;
import dev.shelfmark.tool.rollback.RollbackCommand;
import dev.shelfmark.tool.setup.InitCommand;
import dev.shelfmark.tool.setup.StateCommand;
import dev.shelfmark.tool.setup.UpgradeSchemaCommand;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.cli.TopicCopy;
import dev.shelfmark.tool.support.console.ProgressDisplay;
import dev.shelfmark.tool.support.kafka.Brokers;
import java.util.ArrayList;
import java.util.List;

/** The commands of this module, and the checks that it builds on. */
public final class MigrationCommands implements Commands {

    @Override
    public List<Class<?>> list() {
        List<Class<?>> commands = new ArrayList<>(new CheckCommands().list());
        commands.addAll(List.of(
                MigrateCommand.class,
                RollbackCommand.class,
                AssessCommand.class,
                InitCommand.class,
                CheckBrokerCommand.class,
                StateCommand.class,
                UpgradeSchemaCommand.class));
        return commands;
    }

    @Override
    public TopicCopy copyMetadataTopic(Brokers kafka, ToolContext context, ProgressDisplay progress) {
        return MetadataTopicCopy.open(kafka, context, progress);
    }
}
