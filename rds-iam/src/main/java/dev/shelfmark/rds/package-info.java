/** IAM logins on RDS and Aurora. It is a jar of its own, so that the plugin for PostgreSQL has no AWS SDK. */
@NullMarked
package dev.shelfmark.rds;

import org.jspecify.annotations.NullMarked;
