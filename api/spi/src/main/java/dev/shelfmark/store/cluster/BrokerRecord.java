package dev.shelfmark.store.cluster;

/**
 * A broker's record in the catalogue. With it a broker detects that it runs on copied or outdated disks, and the
 * command learns what the broker refuses.
 *
 * @param brokerId Kafka's broker id
 * @param counter raised by the broker after it has committed something. Disks with a lower counter are an
 *     older copy
 * @param status what the broker publishes to the other brokers. It is written together with the counter, and only by that broker
 * @param registration the process that works as this broker. It is written separately, also by other processes
 */
public record BrokerRecord(int brokerId, long counter, BrokerStatus status, BrokerRegistration registration) {

    public BrokerRecord {
        if (counter < 0) {
            throw new IllegalArgumentException("counter " + counter + " is below 0");
        }
    }

    /** Creates the record of a broker whose registration does not matter. */
    public BrokerRecord(int brokerId, long counter, BrokerStatus status) {
        this(brokerId, counter, status, BrokerRegistration.NONE);
    }

    /** Returns this record with another registration. */
    public BrokerRecord withRegistration(BrokerRegistration next) {
        return new BrokerRecord(brokerId, counter, status, next);
    }
}
