package io.argosy.archive;

import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.util.function.Supplier;

/**
 * The bytes of an object that is about to be uploaded. They are supplied as a stream. A large array for each upload
 * would fill the old generation of the broker's heap, and the resulting full garbage collections would delay sends.
 *
 * @param streams returns a new stream of the same bytes on each call; the streams need no closing
 */
public record ObjectContent(int sizeBytes, Supplier<InputStream> streams) {

    /** Returns the content of an array, which is not copied. */
    public static ObjectContent of(byte[] bytes) {
        return new ObjectContent(bytes.length, () -> new ByteArrayInputStream(bytes));
    }

    public InputStream open() {
        return streams.get();
    }
}
