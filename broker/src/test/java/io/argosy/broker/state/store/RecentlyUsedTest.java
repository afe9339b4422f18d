package io.argosy.broker.state.store;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RecentlyUsedTest {

    private final RecentlyUsed<String> recent = new RecentlyUsed<>(10, String::length);

    @Test
    void whatWasNotUsedForLongestGoesFirst() {
        recent.keep(1, "12345");
        recent.keep(2, "12345");
        assertThat(recent.get(1)).contains("12345");
        recent.keep(3, "123");

        assertThat(recent.get(1)).isPresent();
        assertThat(recent.get(2)).isEmpty();
        assertThat(recent.get(3)).isPresent();
    }

    @Test
    void whatIsLargerThanAllOfItIsNotKept() {
        recent.keep(1, "12345");
        recent.keep(2, "12345678901");

        assertThat(recent.get(1)).isPresent();
        assertThat(recent.get(2)).isEmpty();
    }
}
