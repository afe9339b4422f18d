package io.argosy.broker.leader.consume;

import io.argosy.broker.leader.group.ReadState.Verdict;
import io.argosy.broker.leader.leases.FailingConsumerBackoff;
import io.argosy.broker.leader.leases.LeaderSubscriptions.ActiveSubscription;
import io.argosy.broker.leader.leases.SubscriptionDispatcher;
import io.argosy.broker.state.command.ConsumerGroupSettings.Pause;
import java.time.Instant;
import java.util.Optional;

/** Tells a consumer why its request has got no messages. */
final class EmptyReceiveExplainer {

    private EmptyReceiveExplainer() {}

    /** Must be called on the event loop. */
    static String explain(ConsumeContext shared, ActiveSubscription opened, Verdict verdict) {
        Optional<Pause> pause = shared.pauseOf(opened.key.group());
        if (pause.isPresent()) {
            return pausedText(pause.get());
        }
        if (verdict == Verdict.WITHHOLD) {
            return "remoting consumers of the group are reading this topic: stop them before using this client";
        }
        SubscriptionDispatcher subscription = opened.subscription;
        Optional<FailingConsumerBackoff.BackoffStatus> backoff = opened.backoff.status();
        if (backoff.isPresent() && subscription.hasMessages()) {
            return "all messages of this topic delivered to the group have failed since "
                    + Instant.ofEpochMilli(backoff.get().sinceMillis())
                    + ": the group receives one message every "
                    + FailingConsumerBackoff.PROBE_INTERVAL_MILLIS / 1000
                    + " s until one succeeds";
        }
        return switch (subscription.stallReason()) {
            case NONE -> "no message arrived within the polling time";
            case IN_FLIGHT_LIMIT ->
                "the group has reached its limit of "
                        + shared.config().leasesMax()
                        + " in-flight messages for this topic: delivery resumes when messages are acknowledged or"
                        + " their invisible duration expires";
            case IN_FLIGHT_MEMORY ->
                "the group has " + subscription.leases.count()
                        + " in-flight messages of this topic, and the broker's memory for the in-flight messages of"
                        + " all groups is exhausted, or this user's share of it: delivery resumes when messages are"
                        + " acknowledged or their invisible duration expires";
            case BACKLOG_MEMORY ->
                "old messages of this topic are still unacknowledged, and the broker has no memory left to"
                        + " track the messages after them: delivery resumes when the group acknowledges the old messages";
        };
    }

    static String pausedText(Pause pause) {
        return "the consumer group is paused until " + Instant.ofEpochMilli(pause.untilMillis()) + ": "
                + pause.reason();
    }
}
