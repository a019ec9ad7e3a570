/**
 * Decides whether this broker may use the database that it has reached. docs/design/refusals.md lists the rules, and
 * gives the mistake that each protects against.
 *
 * <p>Begin with {@code DatabaseCheck}, which evaluates each poll. It asks {@code AdmissionRules} whether this is the
 * catalogue in the broker's checkpoint, and {@code IdentityCheck} whether this process is the real broker. For example,
 * if a staging broker is given production's URL, the first check fails if the broker has worked with a catalogue of its
 * own, and the second fails if it was started from a copy of production's disks.
 */
@NullMarked
package dev.shelfmark.plugin.guard;

import org.jspecify.annotations.NullMarked;
