/**
 * {@code check} finds what is wrong, and changes nothing. {@code repair}, {@code clean}, {@code explain}, {@code report},
 * {@code monitor} and {@code assess} run the same checker, which is why they all agree.
 *
 * <p>This package has the command. The checker in {@code run} takes a {@code snapshot} of one partition at a time, which
 * the {@code rules} and the checks of the {@code outcome} turn into {@code finding}s.
 */
@NullMarked
package dev.shelfmark.tool.check;

import org.jspecify.annotations.NullMarked;
