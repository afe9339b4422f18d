package io.argosy.broker.state.group;

/** The numbers of messages that a consumer group did not process because their time to live had ended. */
public record ExpiredCounts(long deadLettered, long discarded) {

    public static final ExpiredCounts NONE = new ExpiredCounts(0, 0);

    ExpiredCounts plus(ExpiredCounts other) {
        return new ExpiredCounts(deadLettered + other.deadLettered, discarded + other.discarded);
    }
}
