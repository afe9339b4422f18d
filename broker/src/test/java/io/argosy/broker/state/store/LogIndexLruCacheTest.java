package io.argosy.broker.state.store;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class LogIndexLruCacheTest {

    private final LogIndexLruCache<String> cache = new LogIndexLruCache<>(10, String::length);

    @Test
    void leastRecentlyUsedEntryIsEvictedFirst() {
        cache.put(1, "12345");
        cache.put(2, "12345");
        assertThat(cache.get(1)).contains("12345");
        cache.put(3, "123");

        assertThat(cache.get(1)).isPresent();
        assertThat(cache.get(2)).isEmpty();
        assertThat(cache.get(3)).isPresent();
    }

    @Test
    void entryLargerThanTheCacheIsNotCached() {
        cache.put(1, "12345");
        cache.put(2, "12345678901");

        assertThat(cache.get(1)).isPresent();
        assertThat(cache.get(2)).isEmpty();
    }
}
