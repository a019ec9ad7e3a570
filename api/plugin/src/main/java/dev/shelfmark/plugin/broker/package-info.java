/**
 * What the plugin assumes about the internals of Kafka's broker, beyond its interface. For each new version of Kafka,
 * compare its {@code RemoteLogManager} with this package, and add the version to {@code KafkaVersionsBrokerTest} and to
 * {@code KafkaVersion}. The tests below run on real brokers.
 *
 * <p>Only this package looks at the names of threads, and outside this package and the bridge the plugin uses only
 * classes that Kafka marks as public. {@code ArchitectureTest} checks both. If Kafka renames a thread, the plugin is
 * still as safe as Kafka's own manager, as {@code RenamedThreadsBrokerTest} shows for each kind of thread.
 *
 * <table>
 *   <caption>Assumptions and their tests</caption>
 *   <tr><th>Kafka ...<th>class<th>test
 *   <tr><td>names its threads after their tasks
 *       <td>{@code BrokerThread}<td>{@code KafkaVersionsBrokerTest}
 *   <tr><td>keeps the log start offset, the leader epochs and the topic id of a log in text files, and removes the
 *       epochs below the log start offset as soon as that offset moves
 *       <td>{@code LogDirectories}<td>{@code KafkaVersionsBrokerTest}
 *   <tr><td>names each log directory in an MBean, and keeps a file {@code recovery-point-offset-checkpoint} in each
 *       <td>{@code LogDirectories}<td>{@code KafkaVersionsBrokerTest}
 *   <tr><td>shows each log's start offset and size in MBeans, and ends the name of an abandoned folder in
 *       {@code -stray} or {@code -delete}
 *       <td>{@code LogMetrics}, {@code LogDirectories}<td>{@code RetentionCasesBrokerTest}
 *   <tr><td>deletes all segments of a partition on the thread that announces leaderships
 *       <td>{@code MetadataThread}<td>{@code RenamedThreadsBrokerTest}
 *   <tr><td>counts local and tiered segments twice until a new leader knows the highest tiered offset
 *       <td>{@code RetentionCycle}<td>{@code KafkaVersionsBrokerTest}
 *   <tr><td>runs retention by listing a partition and then its epochs on one thread, and does not move the log start
 *       offset for a segment below that offset, nor since 4.0 for a segment that is being deleted
 *       <td>{@code RetentionCycles}, {@code RetentionCycle}<td>{@code RetentionBySizeBrokerTest}
 *   <tr><td>treats the first listed segment as the start of the log when it begins to copy, and reports a partition's
 *       deletion in the order of its list
 *       <td>{@code LogStartProtection}<td>{@code RenamedThreadsBrokerTest}
 *   <tr><td>reports all segments of a deleted partition before it waits for any, and then stops the partition
 *       <td>{@code MarkedDeletions}, {@code DeletionWrites}<td>{@code PostgresBrokerTest}
 *   <tr><td>stops reading its metadata topic at a record that it cannot decode, and then never becomes ready
 *       <td>the command's {@code CutoverMarker}<td>{@code MigrationBrokerTest}
 *   <tr><td>has a manager of its own that the plugin can create by name and configure as the broker would
 *       <td>the bridge's {@code TopicManager}<td>{@code MigrationBrokerTest}
 *   <tr><td>polls as a follower on dedicated threads with a distinct name
 *       <td>{@code FollowerPolls}<td>{@code RetentionBySizeBrokerTest}
 * </table>
 */
@NullMarked
package dev.shelfmark.plugin.broker;

import org.jspecify.annotations.NullMarked;
