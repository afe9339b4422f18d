package io.argosy.broker.simulation.checker;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/** The messages of one consumer group that a leader has sent and that no consumer has received since. */
final class LostResponses {

    /** The lease that remains after a lost connection, and the grace period that a new leader grants. */
    static final long SHORTENED_LEASE_MILLIS = 30_000;

    /** The maximum age of a lease that a lost connection is certain to shorten: 90 s, less a margin. */
    private static final long SHORTENABLE_LEASE_AGE_MILLIS_MAX = 80_000;

    /**
     * The newest response that carried a message.
     *
     * @param leaseExpiryMillis the time at which the lease ends at the latest, unless the leader changes
     */
    record Response(String consumerName, String receiptHandle, long sentMillis, long leaseExpiryMillis) {}

    private final Map<String, Response> responsesByMessageId = new HashMap<>();

    /** By message: the deliveries that may have ended without a reply from the consumer. */
    private final Map<String, Integer> deliveryCounts = new HashMap<>();

    /** By message: the deliveries that had not arrived when the message was delivered again. */
    private final Map<String, Integer> lostDeliveryCounts = new HashMap<>();

    void onSent(String id, Response response) {
        Response lost = responsesByMessageId.put(id, response);
        if (lost != null && !lost.receiptHandle.equals(response.receiptHandle)) {
            lostDeliveryCounts.merge(id, 1, Integer::sum);
        }
        countPossibleDelivery(id);
    }

    /** Counts a delivery. A leader that fails may have recorded one without sending the response. */
    void countPossibleDelivery(String id) {
        deliveryCounts.merge(id, 1, Integer::sum);
    }

    void onReceived(String id, String handle) {
        responseOf(id)
                .filter(response -> response.receiptHandle.equals(handle))
                .ifPresent(response -> responsesByMessageId.remove(id));
    }

    /** Applies the fast path: the brokers see that a connection of the consumer has ended. */
    void onDisconnected(long now, String reader) {
        long shortenedMillis = now + SHORTENED_LEASE_MILLIS;
        responsesByMessageId.replaceAll((id, lost) -> lost.consumerName.equals(reader)
                        && now - lost.sentMillis < SHORTENABLE_LEASE_AGE_MILLIS_MAX
                ? new Response(
                        reader, lost.receiptHandle, lost.sentMillis, Math.min(lost.leaseExpiryMillis, shortenedMillis))
                : lost);
    }

    /** Returns the IDs of the messages that have not reached the consumer, and whose leases last beyond the time. */
    List<String> leasedTo(String reader, long millis) {
        return responsesByMessageId.entrySet().stream()
                .filter(lost ->
                        lost.getValue().consumerName.equals(reader) && lost.getValue().leaseExpiryMillis > millis)
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Two lost deliveries make the broker suspect a message of crashing consumers. */
    boolean wasLostTwice(String id) {
        return lostDeliveryCounts.getOrDefault(id, 0) >= 2;
    }

    Optional<Response> responseOf(String id) {
        return Optional.ofNullable(responsesByMessageId.get(id));
    }

    /**
     * Returns whether the message may have to wait for another one. After two unanswered deliveries the broker suspects
     * a message of crashing consumers, and a consumer gets one such message at a time.
     *
     * @param isUnfinished tells by id whether the broker may still have to deliver a message
     */
    boolean mayWaitBehindPoisonSuspect(String id, Predicate<String> isUnfinished) {
        return mayBeSuspectedPoisonMessage(id)
                && deliveryCounts.keySet().stream()
                        .anyMatch(other ->
                                !other.equals(id) && mayBeSuspectedPoisonMessage(other) && isUnfinished.test(other));
    }

    private boolean mayBeSuspectedPoisonMessage(String id) {
        return deliveryCounts.getOrDefault(id, 0) >= 2;
    }
}
