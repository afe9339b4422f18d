package io.argosy.archive;

import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.util.function.Supplier;

/**
 * The bytes of an object that is being created. They are a stream, because an array per chunk would fill the broker's
 * old generation, and cause full garbage collections that delay sends.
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
