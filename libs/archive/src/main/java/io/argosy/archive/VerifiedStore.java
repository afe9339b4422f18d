package io.argosy.archive;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/**
 * Wraps an object store. Writes each object in an {@link Envelope}, which adds integrity checks and optional
 * encryption, and verifies each object that it reads.
 */
final class VerifiedStore {

    static final int LIST_PAGE_SIZE = 10_000;

    private final ObjectStore store;
    private final ArchiveKeys keys;

    VerifiedStore(ObjectStore store, ArchiveKeys keys) {
        this.store = store;
        this.keys = keys;
    }

    /** Creates an object, or returns false if the key exists. */
    boolean create(String key, ByteBuffer content) throws IOException {
        List<ByteBuffer> parts = List.of(content);
        return store.create(key, Envelope.wrap(key, parts, Sha256.of(parts), keys.newestKey()));
    }

    /** See {@link ObjectStore#createInExistingDirectory}. */
    boolean createInExistingDirectory(String key, ByteBuffer content) throws IOException {
        List<ByteBuffer> parts = List.of(content);
        return store.createInExistingDirectory(key, Envelope.wrap(key, parts, Sha256.of(parts), keys.newestKey()));
    }

    /** Creates an object, or returns false if its key exists. */
    boolean create(ObjectRef ref, List<ByteBuffer> content) throws IOException {
        return store.create(
                ref.key(), Envelope.wrap(ref.key(), content, ref.contentBytes(), ref.hash(), keys.newestKey()));
    }

    /**
     * Stores content under a key that consists of a prefix and the content's {@linkplain #fingerprint fingerprint}.
     * An object that already has this key comes from an earlier attempt, and is read back to check it.
     */
    ObjectRef put(String keyPrefix, List<ByteBuffer> content, Sha256 hash) throws IOException {
        return put(keyPrefix, content, hash, () -> {});
    }

    ObjectRef put(String keyPrefix, List<ByteBuffer> content) throws IOException {
        return put(keyPrefix, content, Sha256.of(content));
    }

    /** @param pause runs between short steps of hashing, encrypting and writing the content */
    ObjectRef putPaced(String keyPrefix, List<ByteBuffer> content, Runnable pause) throws IOException {
        return put(keyPrefix, content, UploadPacer.hashWithPauses(content, pause), pause);
    }

    private ObjectRef put(String keyPrefix, List<ByteBuffer> content, Sha256 hash, Runnable pause) throws IOException {
        int contentBytes = content.stream().mapToInt(ByteBuffer::remaining).sum();
        ObjectRef ref = new ObjectRef(keyPrefix + fingerprint(hash), contentBytes, hash);
        ObjectContent stored = Envelope.wrap(ref.key(), content, hash, keys.newestKey());
        if (!store.create(ref.key(), UploadPacer.withPeriodicPauses(stored, pause))) {
            if (find(ref.key()).isEmpty()) {
                throw new IOException("the object " + ref.key() + " was deleted while it was being uploaded");
            }
        }
        return ref;
    }

    /**
     * Returns the part of an object's key that identifies its content. It is derived from the content's hash and the
     * newest encryption key, so the keys of an encrypted backup do not reveal the hash.
     */
    String fingerprint(Sha256 hash) {
        return HexFormat.of().formatHex(keys.newestKey().derive("name", hash.bytes()), 0, 16);
    }

    /** Returns the content of an object, or empty if the key does not exist. */
    Optional<ByteBuffer> find(String key) throws IOException {
        Optional<byte[]> stored = store.get(key, 0, ObjectStore.OBJECT_BYTES_MAX + 1);
        return stored.isEmpty() ? Optional.empty() : Optional.of(Envelope.verifyAndDecrypt(key, stored.get(), keys));
    }

    ByteBuffer read(String key) throws IOException {
        return find(key).orElseThrow(() -> DamagedObjectException.missing(key));
    }

    /** Streams the content of an object. */
    void read(String key, ContentSink sink) throws IOException {
        if (!store.read(key, (stored, sizeBytes) -> Envelope.unwrap(key, stored, sizeBytes, keys, sink))) {
            throw DamagedObjectException.missing(key);
        }
    }

    ByteBuffer read(ObjectRef ref) throws IOException {
        ByteBuffer content = read(ref.key());
        if (!Sha256.of(List.of(content)).equals(ref.hash())) {
            throw new DamagedObjectException(ref.key(), "does not have the SHA-256 hash that the journal lists");
        }
        return content;
    }

    /** Reads an object that may be damaged. The blocks that a truncated object lacks count as damaged. */
    Envelope.Blocks readBlocks(ObjectRef ref) throws IOException {
        int storedBytes = (int) ref.storedBytes();
        byte[] stored =
                store.get(ref.key(), 0, storedBytes).orElseThrow(() -> DamagedObjectException.missing(ref.key()));
        return Envelope.unwrapBlocks(ref.key(), Arrays.copyOf(stored, storedBytes), keys);
    }

    /** Replaces a damaged object. Returns false, and changes nothing, unless the content is exactly the original. */
    boolean replace(ObjectRef ref, List<ByteBuffer> content) throws IOException {
        if (!Sha256.of(content).equals(ref.hash())) {
            return false;
        }
        try {
            // The earlier read may have been wrong, or an earlier attempt may have succeeded.
            read(ref);
        } catch (DamagedObjectException damage) {
            if (!damage.isMissing()) {
                // Keep the intact blocks unless the store accepts a write of this size. A leftover trial expires with
                // the object.
                String trial = ref.key() + "-0";
                store.delete(trial);
                store.create(trial, Envelope.wrap(trial, content, ref.hash(), keys.newestKey()));
                store.delete(trial);
                store.delete(ref.key());
            }
            create(ref, content);
            read(ref);
        }
        return true;
    }

    /** Returns whether a key exists. Needs no encryption key. */
    boolean exists(String key) throws IOException {
        return store.get(key, 0, 1).isPresent();
    }

    void delete(String key) throws IOException {
        store.delete(key);
    }

    List<String> directories(String directory) throws IOException {
        return store.listDirectories(directory);
    }

    Listing list(String directory) {
        return new Listing(directory);
    }

    /** Lists the objects of a directory whose keys begin with the prefix, if there are only a few. */
    List<ObjectStore.ListedObject> listWithPrefix(String directory, String keyPrefix, int limit) throws IOException {
        return store.list(directory, keyPrefix, limit).stream()
                .filter(object -> object.key().startsWith(keyPrefix))
                .toList();
    }

    /** Iterates over the objects of a directory in key order, with one page in memory. */
    final class Listing {
        private final String directory;
        private final Deque<ObjectStore.ListedObject> page = new ArrayDeque<>();
        private String afterKey = "";
        private boolean lastPage;

        private Listing(String directory) {
            this.directory = directory;
        }

        Optional<ObjectStore.ListedObject> peek() throws IOException {
            if (page.isEmpty() && !lastPage) {
                page.addAll(store.list(directory, afterKey, LIST_PAGE_SIZE));
                lastPage = page.size() < LIST_PAGE_SIZE;
                afterKey = page.isEmpty() ? afterKey : page.getLast().key();
            }
            return Optional.ofNullable(page.peekFirst());
        }

        Optional<ObjectStore.ListedObject> next() throws IOException {
            Optional<ObjectStore.ListedObject> next = peek();
            page.pollFirst();
            return next;
        }
    }
}
