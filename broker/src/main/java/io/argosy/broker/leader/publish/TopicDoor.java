package io.argosy.broker.leader.publish;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Caller;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.leader.core.Access;
import io.argosy.broker.leader.core.Proposals;
import io.argosy.broker.leader.core.Proposals.Outcome;
import io.argosy.broker.leader.core.TopicUse;
import io.argosy.broker.leader.core.TopicUse.Use;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.SpreadTopic;
import io.argosy.broker.state.command.SpreadTopic.Reader;
import io.argosy.broker.state.command.TopicPermission;
import io.argosy.broker.state.command.TopicSettings;
import io.argosy.broker.state.command.TopicType;
import io.argosy.broker.state.command.WhenFull;
import io.argosy.broker.state.topic.TopicOutcome;
import io.argosy.broker.state.topic.TopicTable;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.broker.state.topic.Topics.AutoCreate;
import io.argosy.wire.access.Right.Resource;
import io.argosy.wire.name.ResourceNames;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * The way into a topic, at the leader: finds the one that messages go to, creates it for the first message if that is
 * allowed (D18), and says no while it takes none.
 */
public final class TopicDoor {

    /** One entry writes a row for each of them in each queue. */
    private static final int READERS_MAX = 1000;

    private final Proposals proposals;
    private final TopicUse uses;
    private final AutoCreate autoCreate;
    private final Duration retention;
    private final OtherPlaces elsewhere;
    private final BooleanSupplier maySpread;
    private final WriteGate gate;
    private final DeletedTopics deleted;
    private final InstantSource clock;
    private final LongAdder lookups = new LongAdder();

    /** For a broker group that is alone. */
    public TopicDoor(
            Proposals proposals,
            TopicTable topics,
            AutoCreate autoCreate,
            Duration retention,
            WriteGate gate,
            InstantSource clock) {
        this(
                proposals,
                topics,
                new TopicUse(topics, Access.OPEN),
                autoCreate,
                retention,
                OtherPlaces.NONE,
                () -> false,
                gate,
                clock);
    }

    /**
     * @param retention of topics that this creates
     * @param elsewhere knows the other broker groups: none of them may have the topic already
     * @param maySpread whether the log may hold a {@link SpreadTopic}
     */
    public TopicDoor(
            Proposals proposals,
            TopicTable topics,
            TopicUse uses,
            AutoCreate autoCreate,
            Duration retention,
            OtherPlaces elsewhere,
            BooleanSupplier maySpread,
            WriteGate gate,
            InstantSource clock) {
        this.proposals = proposals;
        this.uses = uses;
        this.autoCreate = autoCreate;
        this.retention = retention;
        this.elsewhere = elsewhere;
        this.maySpread = maySpread;
        this.gate = gate;
        this.deleted = new DeletedTopics(topics, clock);
        this.clock = clock;
    }

    /** Returns the number of topic lookups for sends so far. Every send request makes at least one. Any thread. */
    public long lookupCount() {
        return lookups.sum();
    }

    /** Returns why the caller may not send to the topic. Unlike {@link #find}, this creates no topic. */
    Optional<BrokerError> rejection(Caller caller, String name) {
        try {
            var unused = uses.find(caller, Use.WRITE, name);
            return Optional.empty();
        } catch (BrokerError refusal) {
            return Optional.of(refusal);
        }
    }

    /** Returns the topic if it exists and accepts the caller's messages now. Otherwise {@link #find} says why not. */
    Optional<TopicView> accepting(Caller caller, String name) {
        lookups.increment();
        try {
            return gate.closed().isPresent()
                    ? Optional.empty()
                    : uses.find(caller, Use.WRITE, name)
                            .filter(topic -> open(topic).isDone());
        } catch (BrokerError refusal) {
            return Optional.empty();
        }
    }

    void find(Caller caller, String name, Consumer<Outcome<TopicView>> listener) {
        find(caller, name, TopicType.NORMAL, listener);
    }

    /**
     * Calls the listener once: at once, on the applier thread, or on that of {@link OtherPlaces}.
     *
     * @param type of the topic if this creates it
     */
    void find(Caller caller, String name, TopicType type, Consumer<Outcome<TopicView>> listener) {
        find(caller, name, type, autoCreate.queueCount(), listener);
    }

    /** @param queueCount of the topic if this creates it */
    public void find(
            Caller caller, String name, TopicType type, int queueCount, Consumer<Outcome<TopicView>> listener) {
        lookups.increment();
        Optional<String> closed = gate.closed();
        if (closed.isPresent()) {
            listener.accept(new Outcome.Later<>(closed.get()));
            return;
        }
        Optional<TopicView> topic;
        try {
            topic = uses.find(caller, Use.WRITE, name);
        } catch (BrokerError refusal) {
            listener.accept(new Outcome.Refused<>(refusal));
            return;
        }
        if (topic.isPresent()) {
            listener.accept(open(topic.get()));
        } else if (ResourceNames.isRetries(name)) {
            create(caller, name, 1, type, listener); // Each broker group has its own.
        } else if (autoCreate.enabled() && ResourceNames.creatableBySend(name)) {
            elsewhere.whyNotHere(name, reason -> {
                if (reason.isPresent()) {
                    listener.accept(new Outcome.Refused<>(new BrokerError(
                            ErrorCode.TOPIC_NOT_FOUND, "topic " + name + " is not hosted here: " + reason.get())));
                } else {
                    create(caller, name, queueCount, type, listener);
                }
            });
        } else {
            listener.accept(new Outcome.Refused<>(TopicUse.missing(name)));
        }
    }

    /** Whether it takes messages now. */
    private Outcome<TopicView> open(TopicView topic) {
        Optional<String> full = gate.closed(topic);
        return full.isPresent() ? new Outcome.Later<>(full.get()) : new Outcome.Done<>(topic);
    }

    /** Consumer groups that read the topic in a dead broker group must not begin at its end here. */
    private Command creation(String name, int queueCount, TopicType type) {
        List<Reader> readers = elsewhere.formerReaders(name).stream()
                .limit(READERS_MAX)
                .map(group -> new Reader(group, false, List.of()))
                .toList();
        if (readers.isEmpty() || type != TopicType.NORMAL || !maySpread.getAsBoolean()) {
            return new CreateTopic(clock.millis(), name, queueCount, retention, WhenFull.DELETE_OLDEST, type);
        }
        TopicSettings settings = new TopicSettings(
                Optional.of(WhenFull.DELETE_OLDEST),
                Optional.of(retention),
                Optional.empty(),
                Optional.of(TopicPermission.READ_WRITE),
                OptionalInt.of(queueCount),
                OptionalInt.empty());
        return new SpreadTopic(clock.millis(), name, settings, readers);
    }

    private void create(
            Caller caller, String name, int queueCount, TopicType type, Consumer<Outcome<TopicView>> listener) {
        Optional<BrokerError> overQuota = uses.reserve(caller::identity, Resource.TOPIC, name);
        if (overQuota.isPresent()) {
            listener.accept(new Outcome.Refused<>(overQuota.get()));
            return;
        }
        proposals.propose(
                creation(name, queueCount, type),
                TopicOutcome.class,
                outcome -> listener.accept(outcome.then(result -> {
                    if (result instanceof TopicOutcome.Created created) {
                        deleted.created(created.topic());
                        return open(created.topic());
                    }
                    return result instanceof TopicOutcome.Exists exists
                            ? open(exists.topic())
                            : new Outcome.Refused<>(new BrokerError(
                                    ErrorCode.FORBIDDEN,
                                    "topic " + name + " cannot be created: the group has too many queues"));
                })));
    }
}
