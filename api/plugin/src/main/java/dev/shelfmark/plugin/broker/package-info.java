/**
 * What the plugin assumes about the insides of Kafka's broker, beyond its interface. For each new version of Kafka, read its
 * {@code RemoteLogManager} beside this package, and add the version to the tests below and to {@code KafkaVersion}.
 * The tests run on a real broker of every supported version.
 *
 * <table>
 *   <caption>Assumptions and their tests</caption>
 *   <tr><th>Kafka ...<th>class<th>test
 *   <tr><td>names its threads after their tasks, and deletes a topic's segments on its metadata thread
 *       <td>{@code BrokerThread}<td>{@code KafkaVersionsBrokerTest}
 *   <tr><td>keeps the log start offset, the leader epochs and the topic id of a log in text files
 *       <td>{@code LocalLogs}<td>{@code KafkaVersionsBrokerTest}
 *   <tr><td>counts local and tiered segments twice until a new leader knows the highest tiered offset
 *       <td>{@code RetentionGuard}<td>{@code KafkaVersionsBrokerTest}
 *   <tr><td>lists a partition and then its epochs on one thread, and counts no unfinished upload towards the size
 *       <td>{@code RetentionPasses}, {@code Uncounted}<td>{@code RetentionBySizeBrokerTest}
 *   <tr><td>polls as a follower on threads with a name of their own
 *       <td>{@code FollowerPolls}<td>{@code RetentionBySizeBrokerTest}
 * </table>
 */
@NullMarked
package dev.shelfmark.plugin.broker;

import org.jspecify.annotations.NullMarked;
