package io.argosy.broker.leader.metadata;

import io.argosy.broker.api.Caller;
import io.argosy.broker.leader.access.AccessAuditor;
import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.leader.core.MonotonicScheduler;
import io.argosy.broker.state.command.ConfigureTopic;
import io.argosy.broker.state.command.RecordAuditEvent;
import io.argosy.broker.state.command.TopicSettings;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.ChangeNote;
import io.argosy.proto.v1.ChangeOutcome;
import io.argosy.proto.v1.PassedOnBy;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Proposes the pin of a topic, and records it in the audit log. Thread-safe. */
public final class TopicPinner {
    private static final Logger log = LoggerFactory.getLogger(TopicPinner.class);

    /** Clients cause pins, so their events have a separate limit and cannot evict the changes of operators. */
    private static final String AUDIT_BUCKET = "pin";

    private static final int AUDIT_EVENTS_MAX = 10_000;

    /** Keeps every read from proposing while the log accepts no entries. */
    static final Duration RETRY_DELAY = Duration.ofSeconds(1);

    private final CommandProposer proposer;
    private final BiConsumer<Long, ChangeNote> auditLogger;
    private final MonotonicScheduler timers;
    private final InstantSource clock;
    private final Map<Integer, CompletableFuture<Void>> attemptsByTopicId = new ConcurrentHashMap<>();

    /** @param auditLogger writes an audit event with its number to the broker's log file */
    public TopicPinner(
            CommandProposer proposer,
            BiConsumer<Long, ChangeNote> auditLogger,
            MonotonicScheduler timers,
            InstantSource clock) {
        this.proposer = proposer;
        this.auditLogger = auditLogger;
        this.timers = timers;
        this.clock = clock;
    }

    static PassedOnBy describe(Caller caller) {
        return AccessAuditor.callerOf(caller.identity(), caller.address());
    }

    /** Returns a future that completes when the attempt has ended, with or without a pin. */
    CompletableFuture<Void> pin(PassedOnBy client, TopicView topic) {
        var command = new ConfigureTopic(clock.millis(), topic.name(), TopicSettings.PIN);
        return attempt(client, topic, ended -> proposer.propose(command, outcome -> ended.accept(outcome.isDone())));
    }

    /** Like {@link #pin}, for a spread topic. {@code mapping} stores its partition map, or finishes an earlier attempt. */
    CompletableFuture<Void> map(PassedOnBy client, TopicView topic, Supplier<CompletableFuture<?>> mapping) {
        return attempt(client, topic, ended -> {
            var _ = mapping.get().whenComplete((result, failure) -> {
                if (failure != null) {
                    log.info(
                            "a spread topic has no partition map yet topic={} cause={}",
                            topic.name(),
                            failure.toString());
                }
                ended.accept(failure == null);
            });
        });
    }

    /** @param change reports whether it has succeeded */
    private CompletableFuture<Void> attempt(PassedOnBy client, TopicView topic, Consumer<Consumer<Boolean>> change) {
        if (proposer.fence().closedReason().isPresent()) {
            return CompletableFuture.completedFuture(null);
        }
        CompletableFuture<Void> attempt = new CompletableFuture<>();
        CompletableFuture<Void> earlier = attemptsByTopicId.putIfAbsent(topic.topicId(), attempt);
        if (earlier != null) {
            return earlier;
        }
        // The event precedes the pin in the log, so that a failover cannot leave a pin without its event.
        // A map that is only being finished has its event already.
        CompletableFuture<Long> eventNumber = topic.pinned() ? new CompletableFuture<>() : recordEvent(client, topic);
        change.accept(succeeded -> {
            if (succeeded) {
                attemptsByTopicId.remove(topic.topicId());
                var _ = eventNumber.thenAccept(this::recordSuccess);
            } else {
                timers.schedule(RETRY_DELAY.toNanos(), () -> attemptsByTopicId.remove(topic.topicId()));
            }
            attempt.complete(null);
        });
        return attempt;
    }

    /** Returns a future of the event's number, which completes only if the event is stored. */
    private CompletableFuture<Long> recordEvent(PassedOnBy client, TopicView topic) {
        ChangeNote note = ChangeNote.newBuilder()
                .setBy(client)
                .setAction("pin topic")
                .setResource("topic:" + topic.name())
                .setDetails("a Kafka client uses the topic")
                .build();
        var event = new RecordAuditEvent(
                clock.millis(),
                RecordAuditEvent.NEW_EVENT_NUMBER,
                AUDIT_BUCKET,
                AUDIT_EVENTS_MAX,
                note.toByteString().asReadOnlyByteBuffer());
        CompletableFuture<Long> number = new CompletableFuture<>();
        proposer.propose(event, Long.class, outcome -> {
            if (outcome instanceof CommandProposer.Outcome.Done<Long> done) {
                auditLogger.accept(done.result(), note);
                number.complete(done.result());
            }
        });
        return number;
    }

    /** If this entry is lost, the audit log shows the outcome as unknown. */
    private void recordSuccess(long eventNumber) {
        ChangeOutcome success =
                ChangeOutcome.newBuilder().setCode(AdminCode.ADMIN_CODE_OK).build();
        proposer.propose(
                new RecordAuditEvent(
                        clock.millis(), eventNumber, success.toByteString().asReadOnlyByteBuffer()),
                outcome -> {});
    }
}
