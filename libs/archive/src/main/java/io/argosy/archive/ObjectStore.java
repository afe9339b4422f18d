package io.argosy.archive;

import java.io.ByteArrayInputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.Optional;

/**
 * A store of immutable objects, such as a directory or an S3 bucket. A key is a relative path of ASCII segments that
 * are separated by slashes. Implementations are thread-safe, and each call sees the effect of every call that has
 * returned. A call that throws may or may not have taken effect.
 */
public interface ObjectStore extends Closeable {

    /** The maximum size of an object. It is small enough for a single upload request. */
    int OBJECT_BYTES_MAX = 32 << 20;

    /**
     * Creates an object atomically and durably, unless the key exists.
     *
     * @return false if the key exists, in which case the stored object is unchanged
     */
    boolean create(String key, ObjectContent content) throws IOException;

    /** Like {@link #create(String, ObjectContent)}, for content that is already in an array. */
    default boolean create(String key, byte[] content) throws IOException {
        return create(key, ObjectContent.of(content));
    }

    /**
     * Like {@link #create(String, ObjectContent)}, for a key whose directory has other objects already. A store whose directories can
     * vanish, as in an unmount, must not create the directory again.
     *
     * @throws NoSuchFileException if the directory is gone
     */
    default boolean createInExistingDirectory(String key, ObjectContent content) throws IOException {
        return create(key, content);
    }

    /**
     * Reads a range of an object into a new array, which is shorter than {@code length} if the object ends earlier.
     *
     * @param length at least 1
     * @return empty if the key does not exist
     */
    Optional<byte[]> get(String key, long position, int length) throws IOException;

    /** Consumes the bytes of an object. The stream needs no closing. */
    interface ContentReader {
        void read(InputStream content, long sizeBytes) throws IOException;
    }

    /**
     * Passes a whole object to the reader. Unlike {@link #get}, a store can do that without holding the object in memory.
     *
     * @return false if the key does not exist
     */
    default boolean read(String key, ContentReader reader) throws IOException {
        Optional<byte[]> bytes = get(key, 0, OBJECT_BYTES_MAX + 1);
        if (bytes.isPresent()) {
            reader.read(new ByteArrayInputStream(bytes.get()), bytes.get().length);
        }
        return bytes.isPresent();
    }

    /**
     * Lists the objects that are directly in a directory, in ascending order of their keys.
     *
     * @param directory a key prefix that ends with a slash
     * @param afterKey the last key of the previous page, or "" for the first page
     * @return the next {@code limit} objects; fewer only if there are no more
     */
    List<ListedObject> list(String directory, String afterKey, int limit) throws IOException;

    /**
     * Lists the names of the directories that are directly in a directory, in ascending order. The result may include
     * directories whose objects have all been deleted.
     *
     * @param directory a key prefix that ends with a slash, or "" for the root
     */
    List<String> listDirectories(String directory) throws IOException;

    /** Deletes an object. Does nothing if the key does not exist. */
    void delete(String key) throws IOException;

    /** Releases the connections of the store. */
    @Override
    default void close() {}

    record ListedObject(String key, long sizeBytes) {}
}
