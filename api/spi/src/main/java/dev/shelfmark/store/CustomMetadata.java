package dev.shelfmark.store;

import java.util.Arrays;

/** Opaque bytes that a RemoteStorageManager stores with a segment. Two instances are equal if their bytes are. */
public final class CustomMetadata {

    private final byte[] bytes;

    private CustomMetadata(byte[] bytes) {
        this.bytes = bytes;
    }

    /** Creates an instance with a copy of the bytes, which may be empty. */
    public static CustomMetadata of(byte[] bytes) {
        return new CustomMetadata(bytes.clone());
    }

    /** Returns a copy of the bytes. */
    public byte[] bytes() {
        return bytes.clone();
    }

    /** Returns the number of bytes. */
    public int size() {
        return bytes.length;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof CustomMetadata that && Arrays.equals(bytes, that.bytes);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(bytes);
    }

    /** Omits the bytes, because they may contain object names or encryption keys. */
    @Override
    public String toString() {
        return "CustomMetadata[" + bytes.length + " bytes]";
    }
}
