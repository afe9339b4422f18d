package io.argosy.chaos;

import java.util.List;

/**
 * The cases of a consumer that has read three records when its topic is deleted and created again. The new records are
 * sent before the consumer polls again, so it can skip them. Each case has the offsets that the consumer then reads from
 * Apache Kafka.
 */
@SuppressWarnings("ImmutableEnumChecker") // The lists are unmodifiable.
enum RecreatedTopicCase {
    /** The old position is out of range, so the consumer resets it. */
    SHORTER_TOPIC(Event.NONE, 2, List.of(0L, 1L)),
    /** The old position is valid in the new topic. */
    LONGER_TOPIC(Event.NONE, 5, List.of(3L, 4L)),
    /** The consumer validates its position with the new leader, and continues at the end. */
    SHORTER_TOPIC_WITH_A_LOWER_EPOCH(Event.LEADER_RESTARTS_AFTER_THE_READ, 2, List.of()),
    LONGER_TOPIC_WITH_A_LOWER_EPOCH(Event.LEADER_RESTARTS_AFTER_THE_READ, 5, List.of(3L, 4L)),
    /** Kafka's new leader does not know the epoch of the last record that was read, so the consumer resets its position. */
    SHORTER_TOPIC_AFTER_RECORDS_OF_A_LATER_EPOCH(Event.LEADER_RESTARTS_BEFORE_THE_READ, 2, List.of(0L, 1L)),
    /** A member of a classic consumer group commits its old position when it closes. */
    MEMBER_RESTARTED_AFTERWARDS(Event.MEMBER_CLOSES_AFTER_THE_CREATION, 5, List.of(3L, 4L)),
    MEMBER_STOPPED_BEFOREHAND(Event.MEMBER_CLOSES_BEFORE_THE_DELETION, 5, List.of(0L, 1L, 2L, 3L, 4L));

    enum Event {
        NONE,
        LEADER_RESTARTS_BEFORE_THE_READ,
        LEADER_RESTARTS_AFTER_THE_READ,
        MEMBER_CLOSES_BEFORE_THE_DELETION,
        MEMBER_CLOSES_AFTER_THE_CREATION;

        boolean restartsLeader() {
            return this == LEADER_RESTARTS_BEFORE_THE_READ || this == LEADER_RESTARTS_AFTER_THE_READ;
        }

        boolean closesMember() {
            return this == MEMBER_CLOSES_BEFORE_THE_DELETION || this == MEMBER_CLOSES_AFTER_THE_CREATION;
        }
    }

    final Event event;
    final int newRecordCount;
    final List<Long> offsetsFromKafka;

    RecreatedTopicCase(Event event, int newRecordCount, List<Long> offsetsFromKafka) {
        this.event = event;
        this.newRecordCount = newRecordCount;
        this.offsetsFromKafka = offsetsFromKafka;
    }
}
