package io.argosy.broker.leader.consume;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.QueueName;
import io.argosy.broker.api.ShareSessionApi.Request;
import io.argosy.broker.leader.core.TopicAccessChecker;
import io.argosy.broker.leader.core.TopicAccessChecker.Use;
import io.argosy.broker.leader.group.ConsumerKind;
import io.argosy.broker.leader.group.ReadState.Verdict;
import io.argosy.broker.leader.leases.LeaderSubscriptions.ActiveSubscription;
import io.argosy.broker.leader.leases.LeaderSubscriptions.GroupTopicKey;
import io.argosy.broker.leader.leases.LeasedBatch;
import io.argosy.broker.leader.leases.SubscriptionDispatcher;
import io.argosy.broker.leader.leases.SubscriptionDispatcher.LastAttempts;
import io.argosy.broker.leader.leases.SubscriptionDispatcher.LeaseRequest;
import io.argosy.broker.state.filter.MessageFilter;
import io.argosy.broker.state.group.Lease;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.access.AccessPermission.Action;
import io.argosy.wire.access.AccessPermission.Resource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntPredicate;

/**
 * Chooses the messages for one request of a share consumer. Runs on the event loop.
 *
 * <p>A crash spends an attempt of every message that the consumer holds. A last attempt is therefore delivered alone, so that
 * only the message that causes the crashes is dead-lettered. The consumer polls all of a topic's broker groups at once, so these
 * deliver last attempts in turn.
 */
record ShareLeaser(LeaderShareSession session, CallContext context, Request request) {

    /** Bounds the work on the event loop if the leases of a response must be undone. */
    private static final int RECORDS_MAX = 20_000;

    /** A broker group delivers last attempts in the first half of its turn. The other half lets the consumer finish. */
    private static final long TURN_MILLIS = 1000;

    record Leased(TopicView topic, LeasedBatch batch) {}

    private ConsumeContext shared() {
        return session.service.shared();
    }

    /** Unlike {@link Use#READ}, this admits a topic that blocks reads, because Kafka consumers would stop after the error. */
    TopicView authorize(String topic) {
        TopicAccessChecker access = shared().dependencies().topicAccess();
        access.authorizer().require(context, Action.SUBSCRIBE, Resource.GROUP, session.group);
        return access.requireAuthorizedTopic(context, Use.ACKNOWLEDGE, topic);
    }

    static BrokerError noSuchQueue() {
        return new BrokerError(ErrorCode.NOT_FOUND, "the topic has no such partition");
    }

    /** Returns the topics from which the request may lease now, and records the errors of queues. */
    List<TopicView> readableTopics(Map<QueueName, BrokerError> errors) {
        List<TopicView> topics = new ArrayList<>();
        request.queues().forEach((name, queueIds) -> {
            try {
                TopicView topic = authorize(name);
                for (int queueId : queueIds) {
                    if (!topic.hasQueue(queueId)) {
                        errors.put(new QueueName(name, queueId), noSuchQueue());
                    }
                }
                if (!isWithheld(topic)) {
                    topics.add(topic);
                }
            } catch (BrokerError error) {
                queueIds.forEach(queueId -> errors.put(new QueueName(name, queueId), error));
            }
        });
        Collections.rotate(topics, session.requestCount);
        return topics;
    }

    boolean isStillReadable(TopicView topic) {
        return shared().dependencies()
                        .topicAccess()
                        .readErrorAfterWait(context, topic.name(), session.group)
                        .isEmpty()
                && !isWithheld(topic);
    }

    /** A fetch response cannot explain these conditions. The heartbeat reports those that are errors. */
    private boolean isWithheld(TopicView topic) {
        return request.recordsMax() == 0
                || !topic.clientPermission().mayRead()
                || topic.isFifo()
                || shared().pauseOf(session.group).isPresent()
                || shared().groups().verdict(ConsumerKind.LEASE, session.group, topic.name()) != Verdict.ADMIT
                || shared().replicator().isOverloaded();
    }

    Optional<ActiveSubscription> subscriptionOf(TopicView topic) {
        return shared().term().findOpen(new GroupTopicKey(session.group, topic.topicId()));
    }

    /** Leases messages of topics whose delivery state is loaded. */
    List<Leased> lease(List<TopicView> topics, int bytesMax) {
        long nowMillis = shared().nowMillis();
        for (TopicView topic : topics) {
            subscriptionOf(topic).orElseThrow().subscription.leases.expire(nowMillis);
        }
        boolean holdsMessages = shared().term().consumerCrashTracker().leaseCount(session.clientId) > 0;
        if (holdsMessages && session.gotLastAttempt) {
            return List.of();
        }
        for (TopicView topic : topics) {
            if (!isInBackoff(topic)
                    && subscriptionOf(topic).orElseThrow().subscription.hasLastAttempt(queuesOf(topic))
                    && hasTurn(topic, nowMillis)) {
                return holdsMessages ? List.of() : leaseLastAttempt(topic);
            }
        }
        session.gotLastAttempt = false;
        List<Leased> leased = new ArrayList<>();
        int recordsLeft = Math.min(request.recordsMax(), RECORDS_MAX);
        long bytesLeft = bytesMax;
        for (TopicView topic : topics) {
            int recordBytes = Math.max(1, subscriptionOf(topic).orElseThrow().averageMessageBytes);
            int fitting = (int) Math.min(recordsLeft, Math.max(leased.isEmpty() ? 1 : 0, bytesLeft / recordBytes));
            if (fitting > 0) {
                LeasedBatch batch =
                        leaseIn(topic, fitting, isInBackoff(topic) ? LastAttempts.INCLUDED : LastAttempts.EXCLUDED);
                if (!batch.isEmpty()) {
                    leased.add(new Leased(topic, batch));
                    recordsLeft -= batch.messageCount();
                    bytesLeft -= (long) recordBytes * batch.messageCount();
                }
            }
        }
        return leased;
    }

    /** A probe spends no attempt, and the probes must try all messages in turn. */
    private boolean isInBackoff(TopicView topic) {
        return subscriptionOf(topic).orElseThrow().subscription.isInBackoff();
    }

    private List<Leased> leaseLastAttempt(TopicView topic) {
        session.gotLastAttempt = true;
        LeasedBatch batch = leaseIn(topic, 1, LastAttempts.ONLY);
        return batch.isEmpty() ? List.of() : List.of(new Leased(topic, batch));
    }

    private boolean hasTurn(TopicView topic, long nowMillis) {
        List<String> hosts =
                topic.partitionMap().map(map -> List.copyOf(map.groups())).orElse(List.of());
        if (hosts.size() <= 1) {
            return true;
        }
        int position = hosts.indexOf(shared().dependencies().brokerGroup());
        return nowMillis / TURN_MILLIS % hosts.size() == position && nowMillis % TURN_MILLIS < TURN_MILLIS / 2;
    }

    private LeasedBatch leaseIn(TopicView topic, int messagesMax, LastAttempts lastAttempts) {
        ActiveSubscription active = subscriptionOf(topic).orElseThrow();
        active.setConsumingUser(context.identity().user());
        session.leasedTopicIds.add(topic.topicId());
        LeasedBatch batch = active.subscription.lease(new LeaseRequest(
                messagesMax,
                session.clientId,
                0,
                shared().nowMillis()
                        + shared().deliverySettings()
                                .lockDuration(session.group)
                                .toMillis(),
                shared().term().nextUniqueLeaseNonce(),
                Lease.Kind.SHARE,
                /* onePerMessageGroup= */ false,
                MessageFilter.ALL,
                queuesOf(topic),
                lastAttempts));
        SubscriptionDispatcher.StallReason stall = active.subscription.stallReason();
        if (batch.isEmpty() && stall != SubscriptionDispatcher.StallReason.NONE) {
            active.logStall(stall);
        }
        return batch;
    }

    private IntPredicate queuesOf(TopicView topic) {
        return request.queues().getOrDefault(topic.name(), Set.of())::contains;
    }
}
