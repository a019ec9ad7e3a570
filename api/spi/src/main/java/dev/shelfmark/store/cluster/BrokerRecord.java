package dev.shelfmark.store.cluster;

/**
 * What a catalogue keeps about one broker, so that a copy of the broker is noticed, and the command sees what the broker refuses.
 *
 * @param brokerId Kafka's broker id
 * @param counter raised by the broker after it has committed something. Disks that know a lower one are an
 *     older copy
 * @param status what the broker tells the others. It is written together with the counter, and only by that broker
 * @param registration the process that works as this broker. It is written separately, also by other processes
 */
public record BrokerRecord(int brokerId, long counter, BrokerStatus status, BrokerRegistration registration) {

    public BrokerRecord {
        if (counter < 0) {
            throw new IllegalArgumentException("counter " + counter + " is below 0");
        }
    }

    /** Creates the progress of a broker whose registration does not matter. */
    public BrokerRecord(int brokerId, long counter, BrokerStatus status) {
        this(brokerId, counter, status, BrokerRegistration.NONE);
    }

    /** Returns this progress with another registration. */
    public BrokerRecord withRegistration(BrokerRegistration next) {
        return new BrokerRecord(brokerId, counter, status, next);
    }
}
