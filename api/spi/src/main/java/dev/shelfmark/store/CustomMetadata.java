package dev.shelfmark.store;

import java.util.Arrays;

/** Opaque bytes that a RemoteStorageManager stores with a segment. Equal by content. */
public final class CustomMetadata {

    private final byte[] bytes;

    private CustomMetadata(byte[] bytes) {
        this.bytes = bytes;
    }

    /** Copies the bytes; there may be none. */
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

    /** Omits the bytes, which may name objects or contain keys. */
    @Override
    public String toString() {
        return "CustomMetadata[" + bytes.length + " bytes]";
    }
}
