/** What all steps of one run share: the options, the connections, and the changes of the cluster's state. */
@NullMarked
package dev.shelfmark.tool.migrate.run;

import org.jspecify.annotations.NullMarked;
