package io.argosy.broker.leader.core;

import static io.argosy.broker.leader.core.PerUserLruCache.keyOfUser;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class PerUserLruCacheTest {

    @Test
    void userWithManyEntriesEvictsOnlyItsOwnOldestOnes() {
        PerUserLruCache<Integer> entries = new PerUserLruCache<>(4);
        entries.put(keyOfUser("quiet", "a"), -1);

        IntStream.range(0, 10).forEach(i -> entries.put(keyOfUser("busy", "n" + i), i));

        assertThat(entries.get(keyOfUser("quiet", "a"))).hasValue(-1);
        assertThat(IntStream.range(0, 10).boxed().flatMap(i -> entries.get(keyOfUser("busy", "n" + i)).stream()))
                .containsExactly(7, 8, 9);
    }

    @Test
    void lookupByKeyDigestReturnsTheCachedEntriesOfAllUsers() {
        PerUserLruCache<Integer> entries = new PerUserLruCache<>(4);
        entries.put(keyOfUser("first", "a"), -1);
        entries.put(keyOfUser("second", "a"), -2);

        IntStream.range(0, 10).forEach(i -> entries.put(keyOfUser("busy", "n" + i), i));

        assertThat(entries.getOfAllUsers(PerUserLruCache.key("a").digest())).containsExactlyInAnyOrder(-1, -2);
        assertThat(entries.getOfAllUsers(PerUserLruCache.key("n9").digest())).containsExactly(9);
        assertThat(entries.getOfAllUsers(PerUserLruCache.key("n0").digest())).isEmpty();
    }
}
