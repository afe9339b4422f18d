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
import java.time.Duration;
import java.time.InstantSource;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;

/** Proposes the pin of a topic, and records it in the audit log. Thread-safe. */
public final class TopicPinner {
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

    /** Returns a future that completes when the attempt has ended, with or without a pin. */
    CompletableFuture<Void> pin(Caller caller, TopicView topic) {
        if (proposer.fence().closedReason().isPresent()) {
            return CompletableFuture.completedFuture(null);
        }
        CompletableFuture<Void> attempt = new CompletableFuture<>();
        CompletableFuture<Void> earlier = attemptsByTopicId.putIfAbsent(topic.topicId(), attempt);
        if (earlier != null) {
            return earlier;
        }
        // The event precedes the pin in the log, so that a failover cannot leave a pin without its event.
        CompletableFuture<Long> eventNumber = recordEvent(caller, topic);
        proposer.propose(new ConfigureTopic(clock.millis(), topic.name(), TopicSettings.PIN), outcome -> {
            if (outcome.isDone()) {
                attemptsByTopicId.remove(topic.topicId());
                var unused = eventNumber.thenAccept(this::recordSuccess);
            } else {
                timers.schedule(RETRY_DELAY.toNanos(), () -> attemptsByTopicId.remove(topic.topicId()));
            }
            attempt.complete(null);
        });
        return attempt;
    }

    /** Returns a future of the event's number, which completes only if the event is stored. */
    private CompletableFuture<Long> recordEvent(Caller caller, TopicView topic) {
        ChangeNote note = ChangeNote.newBuilder()
                .setBy(AccessAuditor.callerOf(caller.identity(), caller.address()))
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
