package io.argosy.broker.protocol.admin;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import io.argosy.broker.leader.access.AccessAuditor;
import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.state.audit.AuditLog.AuditEvent;
import io.argosy.broker.state.command.RecordAuditEvent;
import io.argosy.broker.state.feature.Feature;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.ChangeNote;
import io.argosy.proto.v1.ChangeOutcome;
import io.argosy.proto.v1.ListChangesRequest;
import io.argosy.proto.v1.ListChangesResponse;
import io.argosy.proto.v1.NoteChangeRequest;
import io.argosy.proto.v1.NoteChangeResponse;
import io.argosy.proto.v1.NoteKind;
import io.argosy.proto.v1.NotedChange;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records audit events in the replicated audit log, by sending them to the leader. Also writes each event to the
 * broker's log file, and serves the admin request that lists the events.
 */
public final class AuditRecorder {

    /** Logs one line per audit event, for external log collectors. */
    private static final Logger log = LoggerFactory.getLogger("audit");

    /** The events retained per user and event kind. One user's events never evict those of another. */
    private static final int EVENTS_PER_USER = 1_000;

    /**
     * The number of audit events retained in each category that is not limited per user. One such category holds the
     * changes to users and permissions. Callers without a user account, such as holders of the cluster secret, have one
     * such category per kind of event.
     */
    private static final int EVENTS_PER_CATEGORY = 10_000;

    /** A page of events ends once it has this size, so that long events cannot exceed the caller's response limit. */
    private static final int PAGE_BYTES = 768 << 10;

    private final AdminDependencies dependencies;
    private final PeerAdminClient leaderAdmin;
    private final InstantSource clock;
    private final AccessAuditor auditor;

    AuditRecorder(AdminDependencies dependencies, PeerAdminClient leaderAdmin, InstantSource clock) {
        this.dependencies = dependencies;
        this.leaderAdmin = leaderAdmin;
        this.clock = clock;
        this.auditor = dependencies.authorizer().missingPermissionTracker().auditor();
        auditor.setSink(this::recordAccess);
    }

    /** Returns the recorder of audit events other than changes: failed logins, denied requests and message reads. */
    AccessAuditor auditor() {
        return auditor;
    }

    private void recordAccess(ChangeNote note) {
        if (!recordsAccessEvents()) {
            logEvent(0, note);
            return;
        }
        var _ = recordForwarded(note).thenAccept(response -> {
            if (response.getStatus().getCode() != AdminCode.ADMIN_CODE_OK) {
                logEvent(0, note);
            }
        });
    }

    /** Returns whether the audit log is enabled, which requires all replicas to support its command. */
    boolean isEnabled() {
        return dependencies.state().features().isOn(Feature.AUDIT);
    }

    /**
     * Returns whether the audit log also records failed logins, denied requests and message reads. This requires a
     * feature level at which each kind of event has its own retention limit. With one shared limit, these events could
     * push the admin changes out of the audit log.
     */
    boolean recordsAccessEvents() {
        return dependencies.state().features().isOn(Feature.AUDIT_PER_USER);
    }

    /**
     * Records an admin change in the audit log before the change is executed.
     *
     * @return the event number, or the reason why the event was not recorded; never completes exceptionally
     */
    CompletableFuture<NoteChangeResponse> recordForwarded(ChangeNote note) {
        return recordForwarded(RecordAuditEvent.NEW_EVENT_NUMBER, note).thenApply(response -> {
            if (response.getStatus().getCode() == AdminCode.ADMIN_CODE_OK) {
                logEvent(response.getNumber(), note);
            }
            return response;
        });
    }

    /**
     * Adds the outcome of an admin change to the audit event with the given number. The response says whether it was
     * recorded; the future never completes exceptionally.
     */
    CompletableFuture<NoteChangeResponse> recordOutcome(long about, ChangeOutcome outcome) {
        if (outcome.getCode() != AdminCode.ADMIN_CODE_OK) {
            log.info("change={} was not applied code={} why={}", about, outcome.getCode(), outcome.getMessage());
        }
        return recordForwarded(about, outcome);
    }

    /** Writes the event to the broker's log file. Its number is 0 if it is not in the replicated audit log. */
    public static void logEvent(long number, ChangeNote note) {
        log.info(
                "change={} kind={} user={}{} address={} what={} {} details={}",
                number,
                note.getKind().name().replace("NOTE_KIND_", "").toLowerCase(Locale.ROOT),
                note.getBy().getUser().isEmpty() ? "-" : note.getBy().getUser(),
                note.getBy().getSubject().isEmpty()
                        ? ""
                        : " person=" + note.getBy().getPerson().replace(' ', '_') + " subject="
                                + note.getBy().getSubject().replace(' ', '_'),
                note.getBy().getAddress(),
                note.getAction(),
                note.getResource(),
                note.getDetails());
    }

    /**
     * Proposes an audit record, forwarding it to the leader if necessary.
     *
     * @param about the number of the event whose outcome this is, or {@link RecordAuditEvent#NEW_EVENT_NUMBER} for a new event
     */
    private CompletableFuture<NoteChangeResponse> recordForwarded(long about, MessageLite content) {
        NoteChangeRequest request = NoteChangeRequest.newBuilder()
                .setAbout(about)
                .setContent(content.toByteString())
                .build();
        CompletableFuture<NoteChangeResponse> noted = new CompletableFuture<>();
        propose(request, outcome -> {
            if (outcome instanceof Outcome.NotLeader<Long> elsewhere
                    && elsewhere.leader().isPresent()) {
                var _ = leaderAdmin
                        .send(elsewhere.leader().get(), AdminGrpc.getNoteChangeMethod(), request)
                        .whenComplete((response, failure) -> noted.complete(
                                failure == null
                                        ? response
                                        : rejectionResponse(AdminResponses.status(
                                                AdminCode.ADMIN_CODE_NO_LEADER,
                                                "nothing was changed because the leader did not respond: "
                                                        + AdminResponses.cause(failure)))));
            } else {
                noted.complete(toResponse(outcome));
            }
        });
        return noted;
    }

    void recordForwarded(NoteChangeRequest request, AdminCall<NoteChangeResponse> call) {
        propose(request, outcome -> call.respond(toResponse(outcome)));
    }

    private void propose(NoteChangeRequest request, Consumer<Outcome<Long>> listener) {
        dependencies.leader().proposer().propose(toCommand(request), Long.class, listener);
    }

    private RecordAuditEvent toCommand(NoteChangeRequest request) {
        ByteBuffer content = request.getContent().asReadOnlyByteBuffer();
        if (request.getAbout() != RecordAuditEvent.NEW_EVENT_NUMBER || !recordsAccessEvents()) {
            return new RecordAuditEvent(clock.millis(), request.getAbout(), content);
        }
        return newEvent(content, clock.millis());
    }

    /**
     * Returns the commands that record a successful change for which no leader can propose an audit event, such as the
     * promotion that starts a restored broker group. They must be adjacent in the Raft log. Also writes the event to
     * the broker's log file.
     */
    public static List<RecordAuditEvent> commandsOfCompletedChange(ChangeNote note, long nowMillis) {
        logEvent(0, note);
        ChangeOutcome done =
                ChangeOutcome.newBuilder().setCode(AdminCode.ADMIN_CODE_OK).build();
        return List.of(
                newEvent(note.toByteString().asReadOnlyByteBuffer(), nowMillis),
                new RecordAuditEvent(
                        nowMillis,
                        RecordAuditEvent.LATEST_EVENT_NUMBER,
                        done.toByteString().asReadOnlyByteBuffer()));
    }

    private static RecordAuditEvent newEvent(ByteBuffer content, long nowMillis) {
        ChangeNote note = parseEvent(content);
        String user = note.getBy().getUser();
        String room = switch (note.getKind()) {
            case NOTE_KIND_RIGHTS -> "rights";
            case NOTE_KIND_LOGIN -> "login";
            case NOTE_KIND_READ -> "read:" + user;
            case NOTE_KIND_REFUSED -> "refused:" + user;
            case NOTE_KIND_CHANGE, UNRECOGNIZED -> bucketPrefixOfChange(note) + user;
        };
        int kept =
                user.isEmpty() || note.getKind() == NoteKind.NOTE_KIND_RIGHTS ? EVENTS_PER_CATEGORY : EVENTS_PER_USER;
        return new RecordAuditEvent(nowMillis, RecordAuditEvent.NEW_EVENT_NUMBER, room, kept, content);
    }

    /**
     * Applications truncate topics on a schedule, and Kafka Streams purges its repartition topics twice a minute. Neither
     * may evict other changes, and those purges must not evict other truncations.
     */
    private static String bucketPrefixOfChange(ChangeNote note) {
        if (!note.getAction().equals(AuditEventFormatter.TRUNCATE_ACTION)) {
            return "change:";
        }
        return note.getResource().endsWith("-repartition") ? "purge:" : "truncation:";
    }

    /** An event that cannot be parsed comes from a newer version, and is treated as having no user. */
    private static ChangeNote parseEvent(ByteBuffer content) {
        try {
            return ChangeNote.parseFrom(content.duplicate());
        } catch (InvalidProtocolBufferException e) {
            log.debug("cannot parse an audit event", e);
            return ChangeNote.getDefaultInstance();
        }
    }

    private NoteChangeResponse toResponse(CommandProposer.Outcome<Long> outcome) {
        if (outcome instanceof Outcome.Done<Long> done) {
            return NoteChangeResponse.newBuilder()
                    .setStatus(AdminResponses.OK)
                    .setNumber(done.result())
                    .build();
        }
        if (outcome instanceof Outcome.Busy<Long> busy) {
            return rejectionResponse(AdminResponses.temporaryFailure(busy.reason() + "; try again in a moment"));
        }
        return rejectionResponse(AdminResponses.noLeader(dependencies.groupName()));
    }

    private static NoteChangeResponse rejectionResponse(AdminStatus reason) {
        return NoteChangeResponse.newBuilder().setStatus(reason).build();
    }

    void list(ListChangesRequest request, AdminCall<ListChangesResponse> call) {
        int size = AdminResponses.pageSize(request.getLimit());
        List<NoteKind> kinds = request.getKindsCount() == 0
                ? List.of(NoteKind.NOTE_KIND_CHANGE, NoteKind.NOTE_KIND_RIGHTS)
                : request.getKindsList();
        List<AuditEvent> found = dependencies
                .state()
                .auditLog()
                .newestEvents(
                        request.getBefore(),
                        request.getSinceMillis(),
                        size + 1,
                        note -> kinds.contains(parseEvent(note).getKind()));
        var response = ListChangesResponse.newBuilder().setStatus(AdminResponses.OK);
        try {
            for (int i = 0, bytes = 0; i < Math.min(size, found.size()) && bytes < PAGE_BYTES; i++) {
                NotedChange event = toProto(found.get(i));
                bytes += event.getSerializedSize();
                response.addChanges(event);
            }
            response.setMore(found.size() > response.getChangesCount());
        } catch (InvalidProtocolBufferException e) {
            response.clear()
                    .setStatus(
                            AdminResponses.status(AdminCode.ADMIN_CODE_INTERNAL, "cannot parse an audit event: " + e));
        }
        call.respond(response.build());
    }

    private static NotedChange toProto(AuditEvent change) throws InvalidProtocolBufferException {
        NotedChange.Builder told = NotedChange.newBuilder()
                .setNumber(change.number())
                .setAtMillis(change.millis())
                .setNote(ChangeNote.parseFrom(change.details()));
        if (change.outcome().isPresent()) {
            told.setOutcome(ChangeOutcome.parseFrom(change.outcome().get()));
        }
        return told.build();
    }
}
