package dev.shelfmark.tool.setup;

import dev.shelfmark.store.admin.StoreAdministration;
import java.nio.file.Path;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The option with which {@code init} and {@code migrate} create the store's roles. */
public final class RoleOptions {

    static final String NAME = "--create-roles";

    @Option(
            names = NAME,
            paramLabel = "DIRECTORY",
            description = "On PostgreSQL, first create the roles and their schemas, which needs an administrator's"
                    + " login (--user). The password of each new role is saved in DIRECTORY/ROLE.password."
                    + " Existing roles keep their passwords.")
    private @Nullable Path directory;

    public boolean given() {
        return directory != null;
    }

    /** Creates the roles if the option is given, and reports each step. */
    public void createIfAsked(StoreAdministration administration, Consumer<String> report) {
        if (directory == null) {
            return;
        }
        PasswordFiles files = new PasswordFiles(directory, System.getProperty("user.name"));
        administration.createRoles(files::readOrCreate).forEach(step -> report.accept("done: " + step));
        report.accept("the password of each role that this command has created is in " + files.of("ROLE"));
    }
}
