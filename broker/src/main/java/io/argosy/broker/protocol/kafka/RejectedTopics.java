package io.argosy.broker.protocol.kafka;

import java.util.HashSet;
import java.util.Set;

/**
 * The topics for which one connection has had a batch without a sequence number rejected temporarily. The broker cannot
 * tell the retry of that batch from the batches that were in flight behind it. Thread-safe.
 */
final class RejectedTopics {
    private static final int CHARS_MAX = 4096;

    private final Set<String> names = new HashSet<>();
    private int chars;

    /** Returns false if the set is full, in which case the connection must close. */
    synchronized boolean add(String topic) {
        if (names.add(topic)) {
            chars += topic.length();
        }
        return chars <= CHARS_MAX;
    }

    synchronized void remove(String topic) {
        if (names.remove(topic)) {
            chars -= topic.length();
        }
    }

    synchronized boolean contains(String topic) {
        return names.contains(topic);
    }

    synchronized boolean isEmpty() {
        return names.isEmpty();
    }
}
