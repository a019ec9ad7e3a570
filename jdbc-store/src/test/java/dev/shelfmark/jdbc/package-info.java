/**
 * Tests specific to PostgreSQL: plans, privileges, migrations, failures and limits. They use a real server, started once for each run. The contract of the SPI itself is tested by the compatibility suite.
 */
@NullMarked
package dev.shelfmark.jdbc;

import org.jspecify.annotations.NullMarked;
