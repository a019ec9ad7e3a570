/** Tests the file with which a broker is going to be restarted. */
@NullMarked
package dev.shelfmark.tool.migrate.brokerfile;

import org.jspecify.annotations.NullMarked;
