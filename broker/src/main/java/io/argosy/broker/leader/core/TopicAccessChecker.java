package io.argosy.broker.leader.core;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Caller;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.state.topic.TopicCatalog;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.access.AccessPermission;
import io.argosy.wire.access.AccessPermission.Action;
import io.argosy.wire.access.AccessPermission.Resource;
import io.argosy.wire.access.AuthenticationResult;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.route.RouteEncoder;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Resolves the topics and consumer groups that client requests name. It checks that the name is valid, that the topic
 * exists and allows the operation, and that the caller has the permission. A failed check throws a {@link BrokerError}.
 * Thread-safe.
 *
 * @param unsupportedNameReason returns why the feature level does not allow a valid name
 * @param outage returns an error for a missing topic whose broker group is down
 */
public record TopicAccessChecker(
        TopicCatalog topics,
        ResourceAuthorizer authorizer,
        Function<String, Optional<String>> unsupportedNameReason,
        Function<String, Optional<BrokerError>> outage) {

    /** Creates a checker that allows every valid name. */
    public TopicAccessChecker(TopicCatalog topics, ResourceAuthorizer authorizer) {
        this(topics, authorizer, name -> Optional.empty(), name -> Optional.empty());
    }

    /** The operation for which a topic is resolved. */
    public enum Use {
        /** Reading messages. */
        READ(Action.SUBSCRIBE),
        /**
         * Acknowledging delivered messages, and committing or looking up offsets. These operations are allowed even
         * while reading from the topic is disabled.
         */
        ACKNOWLEDGE(Action.SUBSCRIBE),
        /** Looking up offsets in a request that monitoring tools use too, so the describe permission also allows it. */
        LOOK_UP(Action.SUBSCRIBE),
        /** Publishing messages. */
        WRITE(Action.PUBLISH);

        private final Action action;

        Use(Action action) {
            this.action = action;
        }
    }

    /** Returns the topic, or throws if it does not exist. */
    public TopicView requireAuthorizedTopic(Caller caller, Use use, String name) {
        return findAuthorizedTopic(caller, use, name).orElseThrow(() -> missing(name));
    }

    /** Returns the topic, or empty if the name is valid but the topic does not exist yet. */
    public Optional<TopicView> findAuthorizedTopic(Caller caller, Use use, String name) {
        Optional<TopicView> topic = topics.topic(name);
        if (topic.isEmpty()) {
            // The name of an existing topic needs no validation.
            ResourceNames.topicNameError(name)
                    .or(() -> unsupportedNameReason.apply(name))
                    .ifPresent(problem -> {
                        throw new BrokerError(ErrorCode.ILLEGAL_TOPIC, problem);
                    });
        }
        Action action = use == Use.LOOK_UP ? authorizer.offsetLookupAction(caller, Resource.TOPIC, name) : use.action;
        authorizer.require(caller, action, Resource.TOPIC, name);
        // This check of the topic's read and write switches must follow the permission check. Otherwise its error would
        // reveal to an unauthorized client that the topic exists.
        topic.flatMap(found -> closedTopicError(found, use)).ifPresent(rejection -> {
            throw rejection;
        });
        return topic;
    }

    /** Returns why a caller that may send to an unknown topic must not create it. */
    public Optional<BrokerError> creationError(Caller caller, String topic) {
        return authorizer.mayCreateBySending(caller, topic)
                ? Optional.empty()
                : Optional.of(authorizer.permissionDeniedError(
                        caller, AccessPermission.forAction(Action.KAFKA_CREATE, Resource.TOPIC, topic)));
    }

    /** Returns why a consumer may no longer read after a long poll: its permissions or those of the topic changed. */
    public Optional<BrokerError> readErrorAfterWait(Caller caller, String topic, String group) {
        return revokedPermission(caller, topic, group)
                .or(() -> topics.topic(topic).flatMap(current -> closedTopicError(current, Use.READ)));
    }

    /** Rechecks a consumer's permissions, and returns the error if one was revoked. */
    public Optional<BrokerError> revokedPermission(Caller caller, String topic, String group) {
        try {
            authorizer.require(caller, Action.SUBSCRIBE, Resource.TOPIC, topic);
            authorizer.require(caller, Action.SUBSCRIBE, Resource.GROUP, group);
            return Optional.empty();
        } catch (BrokerError rejection) {
            return Optional.of(rejection);
        }
    }

    /**
     * Throws unless the caller has the publish permission on the topic, which is needed to cancel its delayed messages
     * or to end its transactions. Checks nothing if the topic was permanently deleted.
     */
    public void requirePublish(Caller caller, int topicId) {
        topics.topicIncludingDeleted(topicId).map(TopicView::name).ifPresent(name -> {
            try {
                authorizer.require(caller, Action.PUBLISH, Resource.TOPIC, name);
            } catch (BrokerError error) {
                // The caller has sent only the ID, so the error must not reveal the name.
                throw error.code() == ErrorCode.FORBIDDEN
                                && !authorizer.allows(caller, Action.PUBLISH, Resource.TOPIC, name)
                        ? new BrokerError(
                                ErrorCode.FORBIDDEN,
                                error.reason(),
                                "this client lacks the permission to publish to the topic of this message; an operator"
                                        + " finds the topic with 'argosy acl missing'")
                        : error;
            }
        });
    }

    /** Validates, authorizes and returns the name. A new consumer group must also fit the caller's quota. */
    public String authorizeGroup(Caller caller, String name) {
        ResourceNames.groupNameError(name)
                .or(() -> unsupportedNameReason.apply(name))
                .ifPresent(problem -> {
                    throw new BrokerError(ErrorCode.ILLEGAL_CONSUMER_GROUP, problem);
                });
        authorizeValidGroup(caller, name);
        return name;
    }

    /** Like {@link #authorizeGroup}, for a name that the caller has validated. */
    public void authorizeValidGroup(Caller caller, String name) {
        authorizer.require(caller, Action.SUBSCRIBE, Resource.GROUP, name);
        reserveQuota(caller::identity, Resource.GROUP, name).ifPresent(rejection -> {
            throw rejection;
        });
    }

    /** Throws unless the ID is valid and the caller may use it. A denial has its own code, unlike that of a topic. */
    public void authorizeTransactionalId(Caller caller, String id) {
        ResourceNames.transactionalIdError(id).ifPresent(problem -> {
            throw new BrokerError(ErrorCode.BAD_REQUEST, problem);
        });
        try {
            authorizer.require(caller, Action.PUBLISH, Resource.TRANSACTION, id);
        } catch (BrokerError error) {
            ErrorCode code = error.retriableIfTemporary().code();
            throw code == ErrorCode.FORBIDDEN || code == ErrorCode.UNAUTHORIZED
                    ? new BrokerError(ErrorCode.INVALID_TRANSACTION_ID, error.text())
                    : error;
        }
    }

    public Optional<BrokerError> reserveQuota(Supplier<AuthenticationResult> identity, Resource resource, String name) {
        return authorizer.reserveQuota(identity, resource, name);
    }

    public Optional<BrokerError> reserveQueues(Supplier<AuthenticationResult> identity, String topic, int queueCount) {
        return authorizer.reserveQueues(identity, topic, queueCount);
    }

    public void cancelTopicReservation(
            Supplier<AuthenticationResult> identity, String topic, int queueCount, List<String> readers) {
        authorizer.cancelTopicReservation(identity, topic, queueCount, readers);
    }

    public boolean hasCreationQuota(Supplier<AuthenticationResult> identity) {
        return authorizer.hasCreationQuota(identity);
    }

    public LogWriteMeter logWrites() {
        return authorizer.logWrites();
    }

    /** Like {@link #notFound}, for a topic that another broker group may host. */
    public BrokerError missing(String name) {
        return outage.apply(name).orElseGet(() -> notFound(name));
    }

    /** Returns the error for a topic that does not exist. */
    public static BrokerError notFound(String name) {
        return new BrokerError(ErrorCode.TOPIC_NOT_FOUND, RouteEncoder.topicNotFoundText(name));
    }

    private static Optional<BrokerError> closedTopicError(TopicView topic, Use use) {
        boolean open = switch (use) {
            case READ -> topic.clientPermission().mayRead();
            case WRITE -> topic.clientPermission().mayWrite();
            case ACKNOWLEDGE, LOOK_UP -> true;
        };
        if (open) {
            return Optional.empty();
        }
        if (topic.isImporting()) {
            return Optional.of(BrokerError.temporarilyForbidden("topic " + topic.name()
                    + " is being copied from RocketMQ; 'argosy migrate rocketmq cut-over' opens it"));
        }
        return Optional.of(
                BrokerError.temporarilyForbidden("topic " + topic.name() + (use == Use.READ ? " gives" : " takes")
                        + " no messages: its permission is "
                        + topic.permission().name().toLowerCase(Locale.ROOT)));
    }
}
