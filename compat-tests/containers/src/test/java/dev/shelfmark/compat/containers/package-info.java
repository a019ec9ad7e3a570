/** Tests of the images and the manifests, as {@code bin/release} has built them. */
@NullMarked
package dev.shelfmark.compat.containers;

import org.jspecify.annotations.NullMarked;
