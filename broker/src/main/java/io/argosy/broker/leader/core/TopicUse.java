package io.argosy.broker.leader.core;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Caller;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.broker.state.topic.Topics;
import io.argosy.wire.access.Identity;
import io.argosy.wire.access.Right.Action;
import io.argosy.wire.access.Right.Resource;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.route.RouteEncoder;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The way of clients to a topic, and to the consumer groups that read it: the name is legal, the topic is here and open
 * for this use, and the caller has the right. What is not so has one {@link BrokerError}, which is thrown. Any thread.
 */
public final class TopicUse {

    /** What the topic is wanted for. */
    public enum Use {
        /** Its messages. */
        READ(Action.SUBSCRIBE),
        /** What consumers say of messages that they have, and offsets: also while the topic gives no messages. */
        SETTLE(Action.SUBSCRIBE),
        /** New messages. */
        WRITE(Action.PUBLISH);

        private final Action action;

        Use(Action action) {
            this.action = action;
        }
    }

    private final Topics topics;
    private final Access access;

    public TopicUse(Topics topics, Access access) {
        this.topics = topics;
        this.access = access;
    }

    /** The topic, which must be there. */
    public TopicView get(Caller caller, Use use, String name) {
        return find(caller, use, name).orElseThrow(() -> missing(name));
    }

    /** The topic, or nothing if it may still be created. */
    public Optional<TopicView> find(Caller caller, Use use, String name) {
        Optional<TopicView> topic = topics.topic(name);
        if (topic.isEmpty()) {
            // One that is there has a legal name.
            ResourceNames.topicProblem(name).ifPresent(problem -> {
                throw new BrokerError(ErrorCode.ILLEGAL_TOPIC, problem);
            });
        }
        access.require(caller, use.action, Resource.TOPIC, name);
        // Only now: this error reveals that the topic exists.
        topic.ifPresent(found -> requireOpen(found, use));
        return topic;
    }

    /** Whether a consumer that has waited may still read; rights may have gone meanwhile. */
    public Optional<BrokerError> lostRight(Caller caller, String topic, String group) {
        try {
            access.require(caller, Action.SUBSCRIBE, Resource.TOPIC, topic);
            access.require(caller, Action.SUBSCRIBE, Resource.GROUP, group);
            return Optional.empty();
        } catch (BrokerError refusal) {
            return Optional.of(refusal);
        }
    }

    /** The right to end what was sent to the topic and waits there; nothing is asked if the topic is gone for good. */
    public void mayEnd(Caller caller, int topicId) {
        topics.stored(topicId).ifPresent(topic -> access.require(caller, Action.PUBLISH, Resource.TOPIC, topic.name()));
    }

    /** A consumer group, by its name. Its first use creates it, so a new group must fit the caller's quota. */
    public String group(Caller caller, String name) {
        ResourceNames.groupProblem(name).ifPresent(problem -> {
            throw new BrokerError(ErrorCode.ILLEGAL_CONSUMER_GROUP, problem);
        });
        access.require(caller, Action.SUBSCRIBE, Resource.GROUP, name);
        reserve(caller::identity, Resource.GROUP, name).ifPresent(refusal -> {
            throw refusal;
        });
        return name;
    }

    /** As {@link Access#reserve}. */
    public Optional<BrokerError> reserve(Supplier<Identity> identity, Resource resource, String name) {
        return access.reserve(identity, resource, name);
    }

    /** There is no such topic, or no more. */
    public static BrokerError missing(String name) {
        return new BrokerError(ErrorCode.TOPIC_NOT_FOUND, RouteEncoder.topicNotFoundText(name));
    }

    private static void requireOpen(TopicView topic, Use use) {
        boolean open = switch (use) {
            case READ -> topic.permission().mayRead();
            case WRITE -> topic.permission().mayWrite();
            case SETTLE -> true;
        };
        if (!open) {
            throw new BrokerError(
                    ErrorCode.FORBIDDEN,
                    "topic " + topic.name() + (use == Use.READ ? " gives" : " takes")
                            + " no messages: its permission is "
                            + topic.permission().name().toLowerCase(Locale.ROOT));
        }
    }
}
