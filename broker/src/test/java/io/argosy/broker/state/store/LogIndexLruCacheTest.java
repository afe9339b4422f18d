package io.argosy.broker.state.store;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class LogIndexLruCacheTest {

    private final LogIndexLruCache<String> recent = new LogIndexLruCache<>(10, String::length);

    @Test
    void leastRecentlyUsedEntryIsEvictedFirst() {
        recent.put(1, "12345");
        recent.put(2, "12345");
        assertThat(recent.get(1)).contains("12345");
        recent.put(3, "123");

        assertThat(recent.get(1)).isPresent();
        assertThat(recent.get(2)).isEmpty();
        assertThat(recent.get(3)).isPresent();
    }

    @Test
    void entryLargerThanTheCacheIsNotCached() {
        recent.put(1, "12345");
        recent.put(2, "12345678901");

        assertThat(recent.get(1)).isPresent();
        assertThat(recent.get(2)).isEmpty();
    }
}
