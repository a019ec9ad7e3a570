/**
 * IAM authentication for RDS and Aurora. This is a separate jar, so that the PostgreSQL plugin does not have to include
 * the AWS SDK.
 */
@NullMarked
package dev.shelfmark.rds;

import org.jspecify.annotations.NullMarked;
