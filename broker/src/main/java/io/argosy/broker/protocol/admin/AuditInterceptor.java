package io.argosy.broker.protocol.admin;

import com.google.protobuf.Message;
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
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A gRPC interceptor that records an audit event before an admin change is executed, and the outcome afterwards. The
 * replica that first receives a request records it, so forwarded requests are not recorded again.
 */
final class AuditInterceptor implements ServerInterceptor {

    private static final Logger log = LoggerFactory.getLogger(AuditInterceptor.class);

    private final AuditRecorder changes;
    private final AuditEventDeduplicator recent = new AuditEventDeduplicator();
    private final AdminRpcTable calls;
    private final AuditEventFormatter words;
    private final ServerInterceptor threads;
    private final LongSupplier nanoClock;

    /**
     * Creates the interceptor.
     *
     * @param threads an interceptor that moves a call to the admin thread pool, where both auditing and execution run
     */
    AuditInterceptor(
            AuditRecorder changes,
            AdminRpcTable calls,
            AuditEventFormatter words,
            ServerInterceptor threads,
            LongSupplier nanoClock) {
        this.changes = changes;
        this.calls = calls;
        this.words = words;
        this.threads = threads;
        this.nanoClock = nanoClock;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        AdminCaller operator = AdminCaller.current();
        if (operator.isForwarded()
                || !calls.row(call.getMethodDescriptor()).note().mayChange()
                || !changes.isEnabled()) {
            return threads.interceptCall(call, headers, next);
        }
        // The call is dispatched to the admin thread pool twice: first to record the audit event, and then to execute
        // the command.
        return threads.interceptCall(call, headers, (taken, same) -> noted(operator, taken, same, next));
    }

    private <Q, A> ServerCall.Listener<Q> noted(
            AdminCaller operator, ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        OutcomeRecordingCall<Q, A> told = new OutcomeRecordingCall<>(call);
        return new SimpleForwardingServerCallListener<>(threads.interceptCall(told, headers, next)) {
            private @Nullable Q request;

            @Override
            public void onMessage(Q message) {
                request = message;
                super.onMessage(message);
            }

            @Override
            public void onHalfClose() {
                Optional<AuditText> what = request == null
                        ? Optional.empty() // The handler rejects a call without a request.
                        : words.of(calls.row(call.getMethodDescriptor()).note(), request);
                if (what.isEmpty()) {
                    super.onHalfClose();
                    return;
                }
                Runnable change = Context.current().wrap(super::onHalfClose);
                String caller = operator.toProto().toString();
                AuditedChange running = new AuditedChange(caller, what.get());
                List<Long> reused = recent.begin(caller, what.get().changeKey(), nanoClock.getAsLong());
                told.numbers.addAll(reused);
                recordRemaining(operator, told, running, change);
            }
        };
    }

    /** Records, in order, the audit events that the call does not have yet, and then executes the change. */
    private void recordRemaining(
            AdminCaller operator, OutcomeRecordingCall<?, ?> call, AuditedChange audited, Runnable change) {
        int part = call.numbers.size();
        if (part == audited.what.details().size()) {
            call.running = Optional.of(audited);
            change.run();
            return;
        }
        ChangeNote note = note(operator, call.getMethodDescriptor(), audited.what, part);
        var unused = changes.note(note).thenAccept(answer -> {
            if (answer.getStatus().getCode() == AdminCode.ADMIN_CODE_OK) {
                call.numbers.add(answer.getNumber());
                recordRemaining(operator, call, audited, change);
            } else if (audited.what.optional()) {
                log.warn(
                        "an administrative change is recorded only in the broker log, not in the audit log cause={}",
                        answer.getStatus().getMessage());
                AuditRecorder.write(0, note);
                change.run();
            } else {
                reject(call, answer);
            }
        });
    }

    private static ChangeNote note(AdminCaller operator, MethodDescriptor<?, ?> method, AuditText what, int part) {
        return ChangeNote.newBuilder()
                .setKind(AuditEventFormatter.kind(method))
                .setBy(operator.toProto())
                .setAction(what.action())
                .setResource(what.resource())
                .setDetails(what.details().get(part))
                .build();
    }

    /**
     * Rejects an admin request whose audit event could not be recorded. The error is sent in the RPC's normal response
     * message, so that the caller can retry where appropriate.
     */
    private static <A> void reject(ServerCall<?, A> call, NoteChangeResponse why) {
        call.sendHeaders(new Metadata());
        call.sendMessage(AdminResponses.of(call.getMethodDescriptor(), why.getStatus()));
        call.close(Status.OK, new Metadata());
    }

    /** An admin change that is being executed and whose audit event is already recorded. */
    private record AuditedChange(String caller, AuditText what) {}

    /** A server call wrapper that adds the status of the response to the request's audit events, as their outcome. */
    private final class OutcomeRecordingCall<Q, A> extends SimpleForwardingServerCall<Q, A> {
        private volatile Optional<AuditedChange> running = Optional.empty();
        private final List<Long> numbers = new CopyOnWriteArrayList<>();
        private AdminStatus status = AdminResponses.OK;

        OutcomeRecordingCall(ServerCall<Q, A> call) {
            super(call);
        }

        @Override
        public void sendMessage(A answer) {
            status = AuditEventFormatter.outcome((Message) answer);
            super.sendMessage(answer);
        }

        @Override
        public void close(Status end, Metadata trailers) {
            AdminStatus outcome = end.isOk()
                    ? status
                    : AdminResponses.status(AdminCode.ADMIN_CODE_INTERNAL, String.valueOf(end.getDescription()));
            running.filter(change -> outcome.getCode() != AdminCode.ADMIN_CODE_OK || change.what.isMultiStep())
                    .ifPresent(change ->
                            recent.allowReuse(change.caller, change.what.changeKey(), numbers, nanoClock.getAsLong()));
            for (long about : numbers) {
                var unused = changes.recordOutcome(about, outcome(outcome)).thenAccept(answer -> {
                    if (answer.getStatus().getCode() != AdminCode.ADMIN_CODE_OK) {
                        log.warn(
                                "cannot record the outcome of an administrative change in the audit log change={}"
                                        + " outcome={} cause={}",
                                about,
                                outcome.getCode(),
                                answer.getStatus().getMessage());
                    }
                });
            }
            super.close(end, trailers);
        }

        private static ChangeOutcome outcome(AdminStatus status) {
            String why = status.getMessage();
            return ChangeOutcome.newBuilder()
                    .setCode(status.getCode())
                    .setMessage(
                            why.length() <= AuditEventFormatter.CHARS_MAX
                                    ? why
                                    : why.substring(0, AuditEventFormatter.CHARS_MAX))
                    .build();
        }
    }
}
