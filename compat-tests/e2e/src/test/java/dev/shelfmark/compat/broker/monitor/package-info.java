/** The monitor and the alerts, beside real brokers and a real Prometheus. */
package dev.shelfmark.compat.broker.monitor;
