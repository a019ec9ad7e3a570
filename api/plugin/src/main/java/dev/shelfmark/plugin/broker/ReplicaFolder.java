package dev.shelfmark.plugin.broker;

/**
 * Where the log in one of a replica's folders begins.
 *
 * @param logStart the log start offset. It may be out of date, but it is never too high
 * @param epochsStart the first offset that has a leader epoch, or the local start if there are no epochs yet
 * @param localStart the base offset of the first segment on the disk
 * @param isFuture whether this is the copy that Kafka is building in another log directory
 */
public record ReplicaFolder(long logStart, long epochsStart, long localStart, boolean isFuture) {}
