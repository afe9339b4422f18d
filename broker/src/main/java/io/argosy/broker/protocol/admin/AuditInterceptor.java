package io.argosy.broker.protocol.admin;

import com.google.protobuf.Message;
import io.argosy.broker.leader.core.LogWriteMeter;
import io.argosy.broker.leader.core.MonotonicScheduler;
import io.argosy.broker.leader.quota.UserQuotaRegistry;
import io.argosy.broker.protocol.admin.AuditEventFormatter.AuditText;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.ChangeNote;
import io.argosy.proto.v1.ChangeOutcome;
import io.argosy.proto.v1.NoteChangeResponse;
import io.grpc.Context;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A gRPC interceptor that records an audit event before an admin change is executed, and the outcome afterwards. The
 * replica that first receives a request records it, so forwarded requests are not recorded again. That replica also
 * charges the change to the user's quota.
 */
final class AuditInterceptor implements ServerInterceptor {

    private static final Logger log = LoggerFactory.getLogger(AuditInterceptor.class);

    /** The estimated size of the entries for an event, its command and its outcome. The first two also repeat the request. */
    private static final int CHANGE_OVERHEAD_BYTES = 256;

    private final AuditRecorder auditRecorder;
    private final AuditEventDeduplicator deduplicator = new AuditEventDeduplicator();
    private final AdminRpcTable rpcTable;
    private final AuditEventFormatter formatter;
    private final ServerInterceptor threadPoolInterceptor;
    private final MonotonicScheduler timers;
    private final UserQuotaRegistry quotas;

    /**
     * Creates the interceptor.
     *
     * @param threadPoolInterceptor an interceptor that moves a call to the admin thread pool, where both auditing and execution run
     */
    AuditInterceptor(
            AuditRecorder auditRecorder,
            AdminRpcTable rpcTable,
            AuditEventFormatter formatter,
            ServerInterceptor threadPoolInterceptor,
            AdminDependencies dependencies) {
        this.auditRecorder = auditRecorder;
        this.rpcTable = rpcTable;
        this.formatter = formatter;
        this.threadPoolInterceptor = threadPoolInterceptor;
        this.timers = dependencies.leader().timers();
        this.quotas = dependencies.quotas().quotas();
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        AdminCaller operator = AdminCaller.current();
        if (operator.isForwarded()
                || !rpcTable.policyOf(call.getMethodDescriptor()).audit().isMutating()
                || !auditRecorder.isEnabled()) {
            return threadPoolInterceptor.interceptCall(call, headers, next);
        }
        // The call is dispatched to the admin thread pool twice: first to record the audit event, and then to execute
        // the command.
        return threadPoolInterceptor.interceptCall(
                call, headers, (taken, same) -> startAuditedCall(operator, taken, same, next));
    }

    private <Q, A> ServerCall.Listener<Q> startAuditedCall(
            AdminCaller operator, ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        OutcomeRecordingCall<Q, A> recording = new OutcomeRecordingCall<>(call, operator.user());
        return new SimpleForwardingServerCallListener<>(threadPoolInterceptor.interceptCall(recording, headers, next)) {
            private @Nullable Q request;
            private int requestBytes;

            @Override
            public void onMessage(Q message) {
                request = message;
                requestBytes = ((Message) message).getSerializedSize();
                super.onMessage(message);
            }

            @Override
            public void onHalfClose() {
                Optional<AuditText> text = request == null
                        ? Optional.empty() // The handler rejects a call without a request.
                        : formatter.toAuditText(
                                rpcTable.policyOf(call.getMethodDescriptor()).audit(), request);
                if (text.isEmpty()) {
                    super.onHalfClose();
                    return;
                }
                Runnable change = Context.current().wrap(super::onHalfClose);
                String caller = operator.origin().toString();
                AuditedChange running = new AuditedChange(caller, text.get());
                List<Long> reused =
                        deduplicator.onChangeStarted(caller, text.get().deduplicationKey(), timers.nanoTime());
                recording.eventNumbers.addAll(reused);
                Context context = Context.current();
                Runnable start = () -> {
                    quotas.charge(operator.user(), LogWriteMeter.Kind.ADMIN, CHANGE_OVERHEAD_BYTES + 2L * requestBytes);
                    recordRemainingEventsAndExecute(operator, recording, running, change);
                };
                quotas.quotaOf(operator.user())
                        .ifPresentOrElse(
                                quota -> quota.runWithinQuota(
                                        LogWriteMeter.Kind.ADMIN,
                                        timers,
                                        drop -> context.addListener(cancelled -> drop.run(), Runnable::run),
                                        start),
                                start);
            }
        };
    }

    /** Records, in order, the audit events that the call does not have yet, and then executes the change. */
    private void recordRemainingEventsAndExecute(
            AdminCaller operator, OutcomeRecordingCall<?, ?> call, AuditedChange audited, Runnable change) {
        int part = call.eventNumbers.size();
        if (part == audited.text.details().size()) {
            call.runningChange = Optional.of(audited);
            change.run();
            return;
        }
        ChangeNote note = auditEvent(operator, call.getMethodDescriptor(), audited.text, part);
        var _ = auditRecorder.recordForwarded(note).thenAccept(response -> {
            if (response.getStatus().getCode() == AdminCode.ADMIN_CODE_OK) {
                call.eventNumbers.add(response.getNumber());
                recordRemainingEventsAndExecute(operator, call, audited, change);
            } else if (audited.text.auditOptional()) {
                log.warn(
                        "an administrative change is recorded only in the broker log, not in the audit log cause={}",
                        response.getStatus().getMessage());
                AuditRecorder.logEvent(0, note);
                change.run();
            } else {
                reject(call, response);
            }
        });
    }

    private static ChangeNote auditEvent(
            AdminCaller operator, MethodDescriptor<?, ?> method, AuditText text, int part) {
        return ChangeNote.newBuilder()
                .setKind(AuditEventFormatter.kind(method))
                .setBy(operator.origin())
                .setAction(text.action())
                .setResource(text.resource())
                .setDetails(text.details().get(part))
                .build();
    }

    /** Rejects a request that could not be audited, in the RPC's normal response so that the caller can retry. */
    private static <A> void reject(ServerCall<?, A> call, NoteChangeResponse reason) {
        call.sendHeaders(new Metadata());
        call.sendMessage(AdminResponses.of(call.getMethodDescriptor(), reason.getStatus()));
        call.close(Status.OK, new Metadata());
    }

    /** An admin change that is being executed and whose audit event is already recorded. */
    private record AuditedChange(String caller, AuditText text) {}

    /** A server call wrapper that adds the status of the response to the request's audit events, as their outcome. */
    private final class OutcomeRecordingCall<Q, A> extends SimpleForwardingServerCall<Q, A> {
        private volatile Optional<AuditedChange> runningChange = Optional.empty();
        private final List<Long> eventNumbers = new CopyOnWriteArrayList<>();
        private AdminStatus status = AdminResponses.OK;

        private final String user;

        OutcomeRecordingCall(ServerCall<Q, A> call, String user) {
            super(call);
            this.user = user;
        }

        @Override
        public void sendMessage(A response) {
            status = AuditEventFormatter.outcome((Message) response);
            if (runningChange.isPresent()) {
                // The response has the text of the outcome, and grows with the number of changed queues.
                quotas.charge(user, LogWriteMeter.Kind.ADMIN, ((Message) response).getSerializedSize());
            }
            super.sendMessage(response);
        }

        @Override
        public void close(Status end, Metadata trailers) {
            AdminStatus outcome = end.isOk()
                    ? status
                    : AdminResponses.status(AdminCode.ADMIN_CODE_INTERNAL, String.valueOf(end.getDescription()));
            runningChange
                    .filter(change -> outcome.getCode() != AdminCode.ADMIN_CODE_OK || change.text.isRedrive())
                    .ifPresent(change -> deduplicator.allowEventReuse(
                            change.caller, change.text.deduplicationKey(), eventNumbers, timers.nanoTime()));
            for (long about : eventNumbers) {
                var _ = auditRecorder.recordOutcome(about, outcome(outcome)).thenAccept(response -> {
                    if (response.getStatus().getCode() != AdminCode.ADMIN_CODE_OK) {
                        log.warn(
                                "cannot record the outcome of an administrative change in the audit log change={}"
                                        + " outcome={} cause={}",
                                about,
                                outcome.getCode(),
                                response.getStatus().getMessage());
                    }
                });
            }
            super.close(end, trailers);
        }

        private static ChangeOutcome outcome(AdminStatus status) {
            String reason = status.getMessage();
            return ChangeOutcome.newBuilder()
                    .setCode(status.getCode())
                    .setMessage(
                            reason.length() <= AuditEventFormatter.CHARS_MAX
                                    ? reason
                                    : reason.substring(0, AuditEventFormatter.CHARS_MAX))
                    .build();
        }
    }
}
