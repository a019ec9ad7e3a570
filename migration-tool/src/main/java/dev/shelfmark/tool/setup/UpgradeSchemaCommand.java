package dev.shelfmark.tool.setup;

import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.admin.StoreAdministration.SchemaStatus;
import dev.shelfmark.tool.support.cli.ToolCommand;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code shelfmark upgrade-schema}: creates or upgrades the schema. */
@Command(
        name = "upgrade-schema",
        description = {
            "Creates the store's schema, or upgrades it to the version of this release. Unlike"
                    + " 'init', it does not register a cluster.",
            "Run it with the schema owner's login when you set up a new catalogue, and after you"
                    + " have upgraded all brokers. It is safe to run the command again."
        },
        footer = {
            "",
            "Example: a dry run, then the upgrade",
            "  shelfmark upgrade-schema --dry-run",
            "  shelfmark upgrade-schema"
        })
public final class UpgradeSchemaCommand extends ToolCommand {

    @Option(
            names = "--dry-run",
            description = "Only print the pending changes, including every privilege that would be granted.")
    private boolean dryRun;

    @Override
    protected void run() {
        StoreAdministration administration = target().schemaAdministration();
        if (dryRun) {
            SchemaStatus status = administration.schema();
            List<String> pending = new ArrayList<>(status.pending());
            pending.addAll(administration.pendingGrants());
            pending.forEach(line -> out().println("pending: " + line));
            out().println("the schema is at version " + status.current() + ", and this release uses version "
                    + status.supported() + (pending.isEmpty() ? ": nothing is pending" : "; nothing was changed"));
            if (status.current() == status.supported()) {
                target().warnOfRefusals();
            }
        } else {
            administration.migrate().forEach(step -> out().println("done: " + step));
            out().println("the schema is at version " + administration.schema().current());
            target().warnOfRefusals();
        }
    }
}
