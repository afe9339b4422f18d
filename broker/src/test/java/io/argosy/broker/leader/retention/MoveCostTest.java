package io.argosy.broker.leader.retention;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

/** A move writes messages a second time, and slows the sends meanwhile. */
class MoveCostTest extends HistoryFixture {

    @Test
    void expiredMessagesAreDeletedInsteadOfMoved() {
        int clicks = createTopic("clicks", 1, Duration.ofMinutes(1));
        int ledger = createTopic("ledger", 1, Duration.ofDays(30));
        settle();
        send(clicks, 4);
        leader.nowMillis.addAndGet(Duration.ofMinutes(2).toMillis());

        send(ledger, 55);

        assertThat(files()).isNotEmpty();
        assertThat(files()).flatMap(file -> file.topics()).noneMatch(part -> part.topicId() == clicks);
        assertThat(messages(clicks)).isEmpty();
    }

    /**
     * Cuts give the topics equal sizes, so the messages of the two slower ones, 40% of all, outlive the log. Those of the slowest, 10%,
     * also outlive the other messages in their files, and are written again.
     */
    @Test
    void unreadTopicsAtDifferentRatesMoveLittleMoreThanTheMessagesOfTheSlowerOnes() {
        int fast = createTopic("fast", 1, THREE_DAYS);
        int medium = createTopic("medium", 1, THREE_DAYS);
        int slow = createTopic("slow", 1, THREE_DAYS);
        long sentBytes = 0;

        while (sentBytes < 5L * LIMIT_BYTES) {
            store(fast, 6);
            store(medium, 3);
            store(slow, 1);
            sentBytes += 10 * MESSAGE_BYTES;
            TrimFixture.checkAsTheBrokerDoes(retention);
        }

        assertThat((double) retention.writtenHistoryBytes() / sentBytes).isLessThan(0.6);
    }
}
