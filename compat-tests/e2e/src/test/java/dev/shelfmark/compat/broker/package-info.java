/** What the tests with real brokers share. The tests themselves are in the subpackages, by subject. */
package dev.shelfmark.compat.broker;
