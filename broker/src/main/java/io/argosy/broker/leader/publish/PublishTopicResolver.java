package io.argosy.broker.leader.publish;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Caller;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.leader.cluster.PartError;
import io.argosy.broker.leader.cluster.PartitionMapOwner;
import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.leader.core.TopicAccessChecker;
import io.argosy.broker.leader.core.TopicAccessChecker.Use;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.ExtendTopicToBrokerGroup;
import io.argosy.broker.state.command.ExtendTopicToBrokerGroup.Subscriber;
import io.argosy.broker.state.command.FullLogPolicy;
import io.argosy.broker.state.command.TopicPermission;
import io.argosy.broker.state.command.TopicSettings;
import io.argosy.broker.state.command.TopicType;
import io.argosy.broker.state.topic.TopicCommandOutcome;
import io.argosy.broker.state.topic.TopicDefaults;
import io.argosy.broker.state.topic.TopicLimits;
import io.argosy.broker.state.topic.TopicTable;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.access.AccessPermission.Resource;
import io.argosy.wire.name.ResourceNames;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Resolves the target topic of a send at the leader. It auto-creates the topic if that is allowed (D18), and rejects
 * the send while the topic accepts no messages.
 */
public final class PublishTopicResolver {

    private static final Logger log = LoggerFactory.getLogger(PublishTopicResolver.class);

    /** Bounds the cost of auto-creating a topic, which writes a start offset per consumer group and queue. */
    private static final int CONSUMER_GROUPS_MAX = 1000;

    private final CommandProposer proposer;
    private final TopicAccessChecker topicAccess;
    private final TopicDefaults defaults;
    private final TopicAutoCreateGuard autoCreateGuard;
    private final BooleanSupplier mayExtendToBrokerGroup;
    private final WriteGate gate;
    private final RecreatedTopicDetector recreatedTopicDetector;
    private final InstantSource clock;
    private final LongAdder lookups = new LongAdder();
    private final TopicCreationWaiters waiters = new TopicCreationWaiters();

    /**
     * @param autoCreateGuard checks that no other broker group already hosts the topic
     * @param mayExtendToBrokerGroup whether the feature level allows a {@link ExtendTopicToBrokerGroup} command
     */
    public PublishTopicResolver(
            CommandProposer proposer,
            TopicTable topics,
            TopicAccessChecker topicAccess,
            TopicDefaults defaults,
            TopicAutoCreateGuard autoCreateGuard,
            BooleanSupplier mayExtendToBrokerGroup,
            WriteGate gate,
            InstantSource clock) {
        this.proposer = proposer;
        this.topicAccess = topicAccess;
        this.defaults = defaults;
        this.autoCreateGuard = autoCreateGuard;
        this.mayExtendToBrokerGroup = mayExtendToBrokerGroup;
        this.gate = gate;
        this.recreatedTopicDetector = new RecreatedTopicDetector(topics, clock);
        this.clock = clock;
    }

    /** Returns the number of topic lookups for sends so far. Every send request makes at least one. Thread-safe. */
    public long lookupCount() {
        return lookups.sum();
    }

    WriteGate gate() {
        return gate;
    }

    /** Returns why the caller may not send to the topic. Unlike {@link #resolve}, this creates no topic. */
    Optional<BrokerError> rejection(Caller caller, String name) {
        try {
            var _ = topicAccess.findAuthorizedTopic(caller, Use.WRITE, name);
            return Optional.empty();
        } catch (BrokerError rejection) {
            return Optional.of(rejection);
        }
    }

    /** Returns the topic if it exists and currently accepts messages from the caller, and no send waits for it; otherwise empty. */
    Optional<TopicView> writableTopic(Caller caller, String name) {
        if (waiters.hasWaiters(name)) {
            return Optional.empty();
        }
        return resolveExisting(caller, name).then(this::checkWritable) instanceof Outcome.Done<TopicView> found
                ? Optional.of(found.result())
                : Optional.empty();
    }

    /** Like {@link #resolve}, but creates no topic, and does not check whether it or the storage is full. */
    Outcome<TopicView> resolveExisting(Caller caller, String name) {
        lookups.increment();
        try {
            return new Outcome.Done<>(topicAccess.requireAuthorizedTopic(caller, Use.WRITE, name));
        } catch (BrokerError rejection) {
            return new Outcome.Rejected<>(rejection);
        }
    }

    /**
     * Finds or auto-creates the topic. Calls the listener once: immediately, on the applier thread, or on a
     * network thread. The listeners of one topic that get it are called in the order of their calls.
     *
     * @param type the type of the topic if it is auto-created
     */
    public void resolve(Caller caller, String name, TopicType type, Consumer<Outcome<TopicView>> listener) {
        resolve(caller, name, type, () -> false, listener);
    }

    /** @param hasOnlyTombstones called only if the topic is compacted and full */
    void resolve(
            Caller caller,
            String name,
            TopicType type,
            BooleanSupplier hasOnlyTombstones,
            Consumer<Outcome<TopicView>> listener) {
        int queuesMax = type == TopicType.PRIORITY ? TopicLimits.PRIORITY_LEVELS_MAX : Integer.MAX_VALUE;
        resolve(
                caller,
                name,
                type,
                Math.min(defaults.autoCreate().queueCount(), queuesMax),
                hasOnlyTombstones,
                listener);
    }

    /** @param queueCount the number of queues if the topic is auto-created */
    public void resolve(
            Caller caller,
            String name,
            TopicType type,
            int queueCount,
            BooleanSupplier hasOnlyTombstones,
            Consumer<Outcome<TopicView>> listener) {
        lookups.increment();
        Optional<String> closed = gate.rejectionReason();
        Optional<TopicView> topic;
        try {
            topic = topicAccess.findAuthorizedTopic(caller, Use.WRITE, name);
        } catch (BrokerError rejection) {
            listener.accept(new Outcome.Rejected<>(rejection));
            return;
        }
        if (topic.isPresent()) {
            Outcome<TopicView> found = checkWritable(topic.get(), hasOnlyTombstones);
            Consumer<Outcome<TopicView>> next = waiters.hasWaiters(name) ? waiters.add(name, listener) : listener;
            next.accept(found);
        } else if (closed.isPresent()) {
            listener.accept(new Outcome.Busy<>(closed.get()));
        } else if (ResourceNames.isRetryTopic(name)
                || (ResourceNames.isTraceTopic(name) && defaults.traces().enabled())) {
            // Both are local to each broker group. Retry topics take the delayed copies that other types reject.
            awaitCreation(name, listener, done -> create(caller, name, 1, TopicType.NORMAL, done));
        } else if (defaults.autoCreate().enabled() && ResourceNames.creatableBySend(name)) {
            topicAccess
                    .creationError(caller, name)
                    .ifPresentOrElse(
                            denial -> listener.accept(new Outcome.Rejected<>(denial)),
                            () -> ifHostedNowhere(
                                    withDefaults(name, queueCount, type),
                                    listener,
                                    done -> create(caller, name, queueCount, type, done)));
        } else {
            listener.accept(new Outcome.Rejected<>(topicAccess.missing(name)));
        }
    }

    /** @param create receives the listener for its outcome */
    private void ifHostedNowhere(
            CreateTopic topic, Consumer<Outcome<TopicView>> listener, Consumer<Consumer<Outcome<TopicView>>> create) {
        awaitCreation(topic.name(), listener, done -> {
            var _ = autoCreateGuard
                    .createIfUnused(topic, () -> {
                        CompletableFuture<Outcome<TopicView>> created = new CompletableFuture<>();
                        create.accept(created::complete);
                        return created;
                    })
                    .exceptionally(failure -> failedCreation(topic.name(), failure))
                    .thenAccept(done);
        });
    }

    /** @param create receives the listener for its outcome */
    private void awaitCreation(
            String name, Consumer<Outcome<TopicView>> listener, Consumer<Consumer<Outcome<TopicView>>> create) {
        Consumer<Outcome<TopicView>> done = waiters.add(name, listener);
        try {
            create.accept(done);
        } catch (RuntimeException failure) {
            // All later sends to the topic would wait for this one.
            done.accept(failedCreation(name, failure));
        }
    }

    private static Outcome<TopicView> failedCreation(String name, Throwable failure) {
        log.error("cannot create a topic for its first send topic={}", name, failure);
        return new Outcome.Unknown<>();
    }

    /** Like {@link #resolve} for a Kafka client, whose new topic has partitions on {@link TopicDefaults#groups} broker groups. */
    public void resolvePartitioned(
            Caller caller, String name, PartitionMapOwner maps, Consumer<Outcome<TopicView>> listener) {
        List<String> groups = maps.groupsFor(name, defaults.groups());
        if (groups.size() < 2
                || !defaults.autoCreate().enabled()
                || ResourceNames.isInternalTopic(name)
                || gate.rejectionReason().isPresent()
                || rejection(caller, name).isPresent()
                || resolveExisting(caller, name).isDone()
                || topicAccess.creationError(caller, name).isPresent()) {
            resolve(caller, name, TopicType.NORMAL, listener);
            return;
        }
        CreateTopic wanted = withDefaults(name, defaults.autoCreate().queueCount(), TopicType.NORMAL);
        ifHostedNowhere(wanted, listener, done -> {
            var _ = maps.create(caller.identity().user(), wanted, groups, formerReaders(name))
                    .whenComplete((topic, failure) -> {
                        if (failure == null) {
                            recreatedTopicDetector.onCreated(topic);
                            done.accept(new Outcome.Done<>(topic));
                        } else {
                            PartError error = PartError.of(failure);
                            done.accept(
                                    error.kind() == PartError.Kind.REJECTED
                                            ? new Outcome.Rejected<>(new BrokerError(ErrorCode.FORBIDDEN, error.text()))
                                            : new Outcome.Unknown<>());
                        }
                    });
        });
    }

    /** Returns the topic if it currently accepts messages, and otherwise a retriable failure. */
    Outcome<TopicView> checkWritable(TopicView topic) {
        return checkWritable(topic, () -> false);
    }

    Outcome<TopicView> checkWritable(TopicView topic, BooleanSupplier hasOnlyTombstones) {
        Optional<String> full = gate.rejectionReason().or(() -> gate.rejectionReason(topic));
        if (full.isPresent() && onlyDeletesKeys(topic, hasOnlyTombstones)) {
            full = gate.tombstoneRejectionReason(topic);
        }
        return full.isPresent() ? new Outcome.Busy<>(full.get()) : new Outcome.Done<>(topic);
    }

    /** Returns whether a send may use the margin that a full topic keeps for tombstones. */
    static boolean onlyDeletesKeys(TopicView topic, BooleanSupplier hasOnlyTombstones) {
        return topic.isCompacted() && hasOnlyTombstones.getAsBoolean();
    }

    /**
     * Builds the command that creates the topic. The topic may be replacing one that was lost with a failed broker
     * group. The command then lists that topic's consumer groups, so that they start at the first message and miss
     * nothing.
     */
    private Command createCommand(String name, int queueCount, TopicType type) {
        List<Subscriber> readers = formerReaders(name);
        if (readers.isEmpty() || type != TopicType.NORMAL || !mayExtendToBrokerGroup.getAsBoolean()) {
            return withDefaults(name, queueCount, type);
        }
        TopicSettings settings = TopicSettings.NONE
                .withWhenFull(defaults.whenFullOf(name))
                .withRetention(defaults.retention())
                .withPermission(TopicPermission.READ_WRITE)
                .withQueueCount(queueCount);
        return new ExtendTopicToBrokerGroup(clock.millis(), name, settings, readers);
    }

    private CreateTopic withDefaults(String name, int queueCount, TopicType type) {
        return new CreateTopic(clock.millis(), name, queueCount, defaults.retention(), defaults.whenFullOf(name), type);
    }

    private List<Subscriber> formerReaders(String name) {
        return autoCreateGuard.formerConsumerGroups(name).stream()
                .limit(CONSUMER_GROUPS_MAX)
                .map(group -> new Subscriber(group, false, List.of()))
                .toList();
    }

    private void create(
            Caller caller, String name, int queueCount, TopicType type, Consumer<Outcome<TopicView>> listener) {
        if (defaults.whenFullOf(name) == FullLogPolicy.REFUSE && !mayExtendToBrokerGroup.getAsBoolean()) {
            listener.accept(
                    new Outcome.Busy<>("topic.whenFull needs a higher feature level; see 'argosy raft features'"));
            return;
        }
        Optional<BrokerError> overQuota = topicAccess.reserveQuota(caller::identity, Resource.TOPIC, name);
        // Consumers depend on their retry topic, so the quota on queues rejects no internal topic.
        if (overQuota.isEmpty() && !ResourceNames.isInternalTopic(name)) {
            overQuota = topicAccess.reserveQueues(caller::identity, name, queueCount);
        }
        if (overQuota.isPresent()) {
            listener.accept(new Outcome.Rejected<>(overQuota.get()));
            return;
        }
        proposer.propose(
                createCommand(name, queueCount, type),
                TopicCommandOutcome.class,
                outcome -> listener.accept(outcome.then(result -> {
                    if (result instanceof TopicCommandOutcome.Created created) {
                        recreatedTopicDetector.onCreated(created.topic());
                        return checkWritable(created.topic());
                    }
                    return result instanceof TopicCommandOutcome.Exists exists
                            ? checkWritable(exists.topic())
                            : new Outcome.Rejected<>(new BrokerError(
                                    ErrorCode.FORBIDDEN,
                                    "topic " + name + " cannot be created: the group has too many queues"));
                })));
    }
}
