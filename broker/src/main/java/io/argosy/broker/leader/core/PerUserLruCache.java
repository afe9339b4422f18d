package io.argosy.broker.leader.core;

import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;

/**
 * A bounded map whose entries each belong to a user. When it is full, it evicts the least recently used entry of the
 * user with the most entries, so one user cannot displace the others. Thread-safe; the lock is held only briefly,
 * because network threads take it.
 */
public final class PerUserLruCache<V> {

    /**
     * The key of a cache entry.
     *
     * @param digest a hash of the names that identify the entry, such as a group and a client ID. Clients choose these
     *     names, so they are hashed to give every entry a fixed size.
     */
    public record Key(String user, UUID digest) {}

    private final int entriesMax;
    private final Map<String, Map<UUID, V>> entriesByUser = new HashMap<>();
    private int size;

    public PerUserLruCache(int entriesMax) {
        this.entriesMax = entriesMax;
    }

    /** Returns the cache key for the given names, for an entry that is not attributed to any particular user. */
    public static Key key(String... names) {
        return keyOfUser("", names);
    }

    public static Key keyOfUser(String user, String... names) {
        return new Key(user, UUID.nameUUIDFromBytes(String.join("\n", names).getBytes(StandardCharsets.UTF_8)));
    }

    public synchronized Optional<V> get(Key key) {
        return Optional.ofNullable(entriesByUser.get(key.user)).map(entries -> entries.get(key.digest));
    }

    /** Returns all users' values for the key hash, in time linear in the number of users. */
    public synchronized List<V> getOfAllUsers(UUID digest) {
        return entriesByUser.values().stream()
                .map(entries -> entries.get(digest))
                .filter(Objects::nonNull)
                .toList();
    }

    public synchronized void put(Key key, V value) {
        Map<UUID, V> entries = entriesByUser.computeIfAbsent(key.user, first -> new LinkedHashMap<>(16, 0.75f, true));
        if (entries.put(key.digest, value) == null && ++size > entriesMax) {
            Map.Entry<String, Map<UUID, V>> largest = Collections.max(
                    entriesByUser.entrySet(),
                    Comparator.comparingInt(user -> user.getValue().size()));
            remove(new Key(
                    largest.getKey(), largest.getValue().keySet().iterator().next()));
        }
    }

    public synchronized void remove(Key key) {
        Map<UUID, V> entries = entriesByUser.get(key.user);
        if (entries != null && entries.remove(key.digest) != null) {
            size--;
            if (entries.isEmpty()) {
                entriesByUser.remove(key.user);
            }
        }
    }
}
