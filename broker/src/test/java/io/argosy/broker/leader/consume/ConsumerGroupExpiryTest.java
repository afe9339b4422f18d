package io.argosy.broker.leader.consume;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.LeaderFixture;
import io.argosy.broker.state.command.ConfigureConsumerGroup;
import io.argosy.broker.state.command.ConsumerGroupSettings;
import io.argosy.broker.state.command.ConsumerGroupSettings.Pause;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.DeleteTopic;
import io.argosy.broker.state.store.InMemoryStateStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class ConsumerGroupExpiryTest {

    private static final Duration WEEK = Duration.ofDays(7);

    private final LeaderFixture leader = new LeaderFixture(new InMemoryStateStore());
    private final AtomicLong nanos = new AtomicLong(-3);
    private final List<String> removed = new ArrayList<>();
    private List<String> clients = List.of();
    private boolean leads = true;
    private ConsumerGroupExpiry expiry = expiry(WEEK);

    /** It opened the topic's queue, in which there is nothing yet. */
    @BeforeEach
    void aGroup() {
        leader.commit(new CreateTopic(1, "orders", 1, Duration.ofDays(3)));
        leader.commit(Consumers.read("g", 1, 0, 0));
    }

    private ConsumerGroupExpiry expiry(Duration time) {
        return new ConsumerGroupExpiry(
                time, leader.progress, () -> leads, group -> clients, removed::add, leader.clock, nanos::get);
    }

    private void pass(Duration time) {
        for (int i = 0; i < 100; i++) {
            nanos.addAndGet(time.toNanos() / 100);
            leader.nowMillis.addAndGet(time.toMillis() / 100);
            expiry.check();
        }
    }

    @Test
    void groupsThatNobodyUsesExpireAfterTheWholeTime() {
        pass(Duration.ofDays(6));
        assertThat(expiry.isExpired("g")).isFalse();
        assertThat(removed).isEmpty();

        pass(Duration.ofDays(2));

        assertThat(removed).containsExactly("g");
    }

    @Test
    void aClientStartsTheTimeAgain() {
        leader.commit(Consumers.read("g", 1, 0, 5));
        pass(Duration.ofDays(6));
        clients = List.of("c1");
        pass(Duration.ofDays(30));
        clients = List.of();
        pass(Duration.ofDays(6));
        assertThat(expiry.isExpired("g")).isFalse();

        pass(Duration.ofDays(2));
        assertThat(expiry.isExpired("g")).isTrue();
        clients = List.of("c1");
        pass(Duration.ofHours(2));
        assertThat(expiry.isExpired("g")).isFalse();
    }

    /** Else a full topic would be full again for a week after each change. */
    @Test
    void aNewLeaderKnowsHowLongNobodyUsedAGroupOnceItKnowsTheClients() {
        leader.commit(Consumers.read("g", 1, 0, 5));
        leads = false;
        pass(Duration.ofDays(8));
        assertThat(expiry.isExpired("g")).isFalse();
        leads = true;
        nanos.addAndGet(Duration.ofSeconds(30).toNanos());
        expiry.check();
        assertThat(expiry.isExpired("g")).isFalse();

        nanos.addAndGet(Duration.ofMinutes(1).toNanos());
        expiry.check();

        assertThat(expiry.isExpired("g")).isTrue();
    }

    @Test
    void progressStaysWhileSomethingIsStoredThatTheGroupHad() {
        leader.commit(Consumers.read("g", 1, 0, 5));

        pass(Duration.ofDays(30));
        assertThat(expiry.isExpired("g")).isTrue();
        assertThat(removed).isEmpty();

        leader.commit(new DeleteTopic(1, "orders"));
        pass(Duration.ofDays(8));
        assertThat(removed).contains("g");
    }

    @Test
    void settingsStayUntilSomebodyDeletesTheGroup() {
        leader.commit(new ConfigureConsumerGroup(
                1,
                "g",
                new ConsumerGroupSettings(Optional.of(3), Optional.empty(), Optional.empty(), Optional.empty())));
        leader.commit(Consumers.read("h", 1, 0, 0));
        leader.commit(new ConfigureConsumerGroup(
                1,
                "h",
                new ConsumerGroupSettings(
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.of(Duration.ofDays(7)))));

        pass(Duration.ofDays(3000));

        assertThat(expiry.isExpired("g")).isTrue();
        assertThat(removed).isEmpty();
    }

    @Test
    void aPauseStaysWhileItRuns() {
        leader.commit(new ConfigureConsumerGroup(
                1,
                "g",
                new ConsumerGroupSettings(
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.of(new Pause(
                                leader.nowMillis.get() + Duration.ofDays(30).toMillis(), "year end")))));

        pass(Duration.ofDays(29));
        assertThat(removed).isEmpty();

        pass(Duration.ofDays(2));
        assertThat(removed).contains("g");
    }

    @Test
    void zeroKeepsThemForEver() {
        expiry = expiry(Duration.ZERO);

        pass(Duration.ofDays(3000));

        assertThat(expiry.isExpired("g")).isFalse();
        assertThat(removed).isEmpty();
    }
}
