/**
 * The {@code shelfmark} command, with one package for each task and a few that the tasks share. A package uses only
 * those below it in this list.
 *
 * <pre>
 *   migrate   assess, init, state, migrate and rollback
 *   restore   backup, restore cluster and restore topic
 *   repair    repair changes rows, clean deletes objects
 *   audit     explain, topics, segments, history, dump and report; changes nothing
 *   monitor   runs the checks for as long as it lives, and serves their metrics; changes nothing
 *   check     the checker, its rules and its findings; changes nothing
 *   storage   the bucket and its layouts; tiered records, read through the storage plugin
 *   support   options, the cluster's record, Kafka's clients, the console, failures
 * </pre>
 *
 * <p>{@link dev.shelfmark.tool.Shelfmark} is the entry point. Each command is a class next to the code that it runs.
 */
@NullMarked
package dev.shelfmark.tool;

import org.jspecify.annotations.NullMarked;
