/** The commands that only read, and their logins, beside real brokers. */
package dev.shelfmark.compat.broker.commands;
