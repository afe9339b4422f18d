package io.argosy.broker.state.command;

/**
 * A topic's reserve, as a command sets it. The limit for all reserves depends on the leader's configuration and disk,
 * so the leader puts the limits into the command. Every replica then accepts or rejects the reserve alike, even if
 * several commands are in flight. The limits apply only if the command raises the reserve.
 *
 * @param bytes the size of the reserve; 0 removes it
 * @param poolLimitBytes the limit for the sum of the reserves of all topics
 * @param namespaceLimitBytes the limit for the sum of the reserves in the topic's namespace
 */
public record TopicReserve(long bytes, long poolLimitBytes, long namespaceLimitBytes) {

    /** The value of a limit that does not apply. */
    public static final long UNLIMITED = Long.MAX_VALUE;

    /** Returns a reserve that is accepted without a check, for a stored row or a copy from another broker group. */
    public static TopicReserve withoutLimits(long bytes) {
        return new TopicReserve(bytes, UNLIMITED, UNLIMITED);
    }
}
