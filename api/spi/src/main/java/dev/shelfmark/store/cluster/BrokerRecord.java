package dev.shelfmark.store.cluster;

/**
 * A broker's record in the catalogue. It lets a broker detect that it is running on copied or outdated disks, and tells
 * the command what the broker refuses to serve.
 *
 * @param brokerId Kafka's broker id
 * @param counter a number that the broker raises after it has committed something, and also saves in its checkpoint. If
 *     the checkpoint has a lower number than this record, the broker's disks are an older copy
 * @param status what the broker publishes to the other brokers. Only this broker writes it, together with the counter
 * @param registration the process that is running as this broker. It is written separately, because other processes
 *     write it too
 */
public record BrokerRecord(int brokerId, long counter, BrokerStatus status, BrokerRegistration registration) {

    public BrokerRecord {
        if (counter < 0) {
            throw new IllegalArgumentException("counter " + counter + " is below 0");
        }
    }

    /** Creates a record without a registration. */
    public BrokerRecord(int brokerId, long counter, BrokerStatus status) {
        this(brokerId, counter, status, BrokerRegistration.NONE);
    }

    /** Returns a copy of this record with the given registration. */
    public BrokerRecord withRegistration(BrokerRegistration next) {
        return new BrokerRecord(brokerId, counter, status, next);
    }
}
