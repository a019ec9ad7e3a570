package dev.shelfmark.tool;

import dev.shelfmark.tool.backup.BackupSettingsCommand;
import dev.shelfmark.tool.check.CheckCommand;
import dev.shelfmark.tool.restore.RestoreCommand;
import java.util.List;

/** The commands of this module, and the one that advises them. */
public final class RestoreCommands implements Commands {

    @Override
    public List<Class<?>> list() {
        return List.of(BackupSettingsCommand.class, RestoreCommand.class, CheckCommand.class);
    }
}
