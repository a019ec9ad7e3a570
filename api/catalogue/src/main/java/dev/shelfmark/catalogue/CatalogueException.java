package dev.shelfmark.catalogue;

/** The catalogue cannot answer, for a reason that is not a failure of the store. */
public abstract sealed class CatalogueException extends RuntimeException {

    private CatalogueException(String message) {
        super(message);
    }

    /** There was no answer in time. The same call may succeed later. */
    public static final class TimedOut extends CatalogueException {
        public TimedOut(String message) {
            super(message);
        }
    }

    /** All reader threads were busy, so the read did not start in time. The same call may succeed later. */
    public static final class Busy extends CatalogueException {
        public Busy(String message) {
            super(message);
        }
    }

    /** The partition has been deleted. */
    public static final class PartitionDeleted extends CatalogueException {
        public PartitionDeleted(String message) {
            super(message);
        }
    }
}
