package io.argosy.server.remoting;

import static io.argosy.server.remoting.RemotingResponseCode.NOT_FOUND;
import static io.argosy.server.remoting.RemotingResponseCode.SUCCESS;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.argosy.proto.v2.Resource;
import io.argosy.proto.v2.Status;
import io.argosy.server.listener.ByteBudget;
import io.argosy.wire.error.ErrorReason;
import io.argosy.wire.error.ErrorReasons;
import io.argosy.wire.protocol.ClientBehavior;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A request of a remoting client, from the arrival of its frame until its response is written. Any thread may respond
 * to it, and only the first response is sent.
 */
public final class RemotingRequest {

    private static final Logger log = LoggerFactory.getLogger(RemotingRequest.class);

    /**
     * The maximum size of a request's JSON body. It leaves room for large heartbeats, which take about 300 bytes for
     * each topic of each consumer group.
     */
    public static final int JSON_BODY_BYTES_MAX = 512 << 10;

    /**
     * The special response that tells RocketMQ's C++ client that looking up a committed offset has failed. The client
     * then retries in its next rebalance. An error code would not work, because the client takes any error or timeout
     * to mean "no offset is committed".
     */
    private static final Map<String, String> CPP_CLIENT_OFFSET_FAILURE_FIELDS = Map.of("offset", "-2");

    /**
     * The requests for which RocketMQ's Go client mistakes an error response for success. Depending on the request, the
     * client would then skip a failed message, stop reading all its queues, or report a topic as created or deleted.
     * Only a timeout reports a failure.
     */
    private static final Set<RequestCode> REQUESTS_IGNORING_RESPONSE_CODE = Set.of(
            RequestCode.SEND_BACK, RequestCode.LIST_CONSUMER_IDS, RequestCode.CREATE_TOPIC, RequestCode.DELETE_TOPIC);

    private static final String HAS_NAMESPACE_FIELD = "nsd";
    private static final String NAMESPACE_FIELD = "ns";
    private static final Set<String> NAMESPACE_FIELDS = Set.of(HAS_NAMESPACE_FIELD, NAMESPACE_FIELD);

    public final RemotingConnection connection;
    public final RemotingFrame frame;

    /** The header fields of the request, with one-letter field names expanded to their full names. */
    public final Map<String, String> fields;

    /** This request's estimated memory. Counts against the connection's limit until the response is written. */
    final long retainedBytes;

    /** The user of the request's access key or of the connection's certificate; empty if there is none. */
    public volatile String user = "";

    /**
     * The time since which the user's credential is known to be valid, for revocation checks. For an access key, that
     * is when the key was verified. For a client certificate, it is when the certificate was issued.
     */
    volatile long credentialValidSinceMillis;

    private final List<Runnable> writeCallbacks = new ArrayList<>(1);
    /** Whether the response has been written or the connection has closed. Guarded by {@code whenResponseWritten}. */
    private boolean isResponseWritten;

    private final AtomicBoolean answered = new AtomicBoolean();

    /** Receives the reason if an in-process gRPC call for this request ends without a response. */
    private volatile Consumer<String> failureHandler = reason -> respond(RemotingResponseCode.ERROR, reason);

    /**
     * The action to run if an in-process gRPC call for this request is rejected for invalid credentials or missing
     * permissions. It receives the reason.
     */
    private volatile Consumer<String> onDenied = reason -> respond(RemotingResponseCode.NO_PERMISSION, reason);

    /** Whether an in-process gRPC call has responded. The metrics have then counted its rejection already. */
    private volatile boolean inProcessGrpcCallResponded;

    /** The other requests that this request's in-process calls serve. */
    private volatile List<RemotingRequest> requestsSharingCalls = List.of();

    private volatile boolean cancelled;
    private volatile Runnable cancelAction = () -> {};

    RemotingRequest(RemotingConnection connection, RemotingFrame frame) {
        this.connection = connection;
        this.frame = frame;
        this.retainedBytes = frame.retainedBytes();
        this.fields = frame.headerFieldsWithExpandedNames();
    }

    // ---- Reading the request's header fields ----

    public Optional<String> findField(String name) {
        return Optional.ofNullable(fields.get(name));
    }

    public String stringField(String name) {
        return findField(name)
                .orElseThrow(() -> RemotingResponseCode.invalidRequestError("the field " + name + " is missing"));
    }

    public String stringFieldOr(String name, String other) {
        return findField(name).orElse(other);
    }

    public long longField(String name) {
        return longField(name, stringField(name));
    }

    public long longFieldOr(String name, long other) {
        String text = fields.get(name);
        return text == null || text.equals("null") ? other : longField(name, text);
    }

    private static long longField(String name, String text) {
        try {
            return Long.parseLong(text);
        } catch (NumberFormatException e) {
            throw RemotingResponseCode.invalidRequestError("the field " + name + " is not a number: " + text);
        }
    }

    public boolean booleanField(String name) {
        return findField(name).filter("true"::equalsIgnoreCase).isPresent();
    }

    public RemotingJson body() {
        if (frame.body().size() > JSON_BODY_BYTES_MAX) {
            throw RemotingResponseCode.invalidRequestError("the body has "
                    + frame.body().size() + " bytes; " + JSON_BODY_BYTES_MAX + " are allowed in this request");
        }
        try {
            return RemotingJson.parse(frame.body().toStringUtf8());
        } catch (IllegalArgumentException e) {
            throw RemotingResponseCode.invalidRequestError("the body cannot be read: " + e.getMessage());
        }
    }

    /**
     * Returns the namespace that the client sent in a header field, or an empty string if it sent none. RocketMQ 4.x
     * clients prefix topic and group names with the namespace instead.
     */
    public String namespace() {
        return booleanField(HAS_NAMESPACE_FIELD) ? stringFieldOr(NAMESPACE_FIELD, "") : "";
    }

    /** Returns a topic or group name that the client sent, qualified with the client's namespace where one applies. */
    public String namespacedName(String name) {
        return connection.dispatcher().namespaces().fullName(namespace(), name);
    }

    /**
     * Returns the client's namespace if that namespace is isolated, which means that it has its own topics and consumer
     * groups. Otherwise returns an empty string.
     */
    public String isolatedNamespace() {
        return connection.dispatcher().namespaces().namespaceIfIsolated(namespace());
    }

    /**
     * Returns the client ID under which the server acts for the given producer group or consumer group. The server
     * sends that ID in the internal gRPC calls into which it translates this request.
     */
    public String clientId(String group) {
        return connection.state().clientId(group);
    }

    /** Checks the credential again, for a request that has waited since its authentication. */
    public boolean hasValidCredential() {
        return connection.dispatcher().hasValidCredential(this);
    }

    /** Returns the client's address, as {@code host:port}. */
    public String clientAddress() {
        return connection.client().address();
    }

    /** Returns the gRPC headers that identify the client of this request. */
    public Metadata grpcHeaders(String clientId) {
        return connection.dispatcher().grpcHeaders(this, clientId);
    }

    public static Resource toGrpcResource(String name) {
        return Resource.newBuilder().setName(name).build();
    }

    // ---- responses ----

    public void respond(int code, String reason) {
        respond(code, reason, Map.of(), ByteString.EMPTY);
    }

    public void respond(int code, ErrorReason reason, String cause) {
        respond(code, reason, cause, Map.of(), ByteString.EMPTY);
    }

    public void respondOk() {
        respondOk(Map.of());
    }

    public void respondOk(Map<String, String> fields) {
        respond(SUCCESS, "", fields, ByteString.EMPTY);
    }

    public void respondOk(String body) {
        respond(SUCCESS, "", Map.of(), ByteString.copyFromUtf8(body));
    }

    public void respond(int code, String cause, Map<String, String> fields, ByteString body) {
        respond(code, ErrorReason.OTHER, cause, fields, body);
    }

    private void respond(int code, ErrorReason reason, String cause, Map<String, String> fields, ByteString body) {
        if (!answered.compareAndSet(false, true)) {
            return;
        }
        if (code != SUCCESS && !inProcessGrpcCallResponded && RequestCode.isSend(frame)) {
            String label = RemotingResponseCode.toStatusCode(code).name();
            connection.client().limits().countRejectedSend("SendMessage", label);
        }
        if (RequestCode.GET_COMMITTED_OFFSET.matches(frame) && code != SUCCESS && code != NOT_FOUND) {
            // The lookup of a committed offset has failed, but do not send an error code. RocketMQ clients up to 4.9.8
            // take any error to mean that no offset is committed, and would skip unread messages.
            log.debug(
                    "cannot return the committed offset to a remoting consumer group={} address={} reason={}",
                    stringFieldOr("consumerGroup", ""),
                    clientAddress(),
                    cause);
            if (frame.client().has(ClientBehavior.FAILS_ON_MISSING_FIELD)) {
                connection.respond(this, frame.response(SUCCESS, cause, Map.of(), ByteString.EMPTY));
            } else if (frame.client().has(ClientBehavior.RETRIES_INVALID_OFFSET)) {
                connection.respond(
                        this, frame.response(SUCCESS, cause, CPP_CLIENT_OFFSET_FAILURE_FIELDS, ByteString.EMPTY));
            } else {
                connection.closeImmediately();
            }
        } else if (code != SUCCESS
                && frame.client().has(ClientBehavior.IGNORES_RESPONSE_CODES)
                && REQUESTS_IGNORING_RESPONSE_CODE.stream().anyMatch(ignoring -> ignoring.matches(frame))) {
            log.debug(
                    "a failed request of a Go client gets no response code={} address={} reason={}",
                    frame.code(),
                    clientAddress(),
                    cause);
            connection.dropRequest(this);
        } else {
            int sent = RequestCode.isSend(frame) ? RemotingResponseCode.toSendResponseCode(code, reason) : code;
            connection.respond(this, frame.response(sent, cause, fields, body));
        }
    }

    public void respondWith(Status status) {
        respond(RemotingResponseCode.of(status), ErrorReasons.of(status), status.getMessage());
    }

    /** Cancels the most recent in-process call for this request, because its result is no longer needed. */
    public void cancel() {
        cancelled = true;
        cancelAction.run();
    }

    public boolean isCancelled() {
        return cancelled;
    }

    /** Sets the action with which {@code cancel()} stops the work in progress. It must tolerate running twice. */
    public void onCancel(Runnable action) {
        cancelAction = action;
        if (cancelled) {
            action.run();
        }
    }

    /** Fails this request because one of its in-process calls returned no usable response. */
    public void fail(String reason) {
        failureHandler.accept(reason);
        requestsSharingCalls.forEach(other -> other.fail(reason));
    }

    /** Declares that this request's in-process calls also serve the other requests, which then fail with it. */
    public void shareCallsWith(List<RemotingRequest> others) {
        requestsSharingCalls = others;
    }

    private void deny(String reason) {
        (isAnswered() ? failureHandler : onDenied).accept(reason);
        requestsSharingCalls.forEach(other -> other.deny(reason));
    }

    /**
     * Returns a copy of this request for background work that continues after the response has been sent. The copy
     * keeps only the client's identity, so that it can make gRPC calls for that client. It never sends a response.
     */
    public RemotingRequest copyForBackgroundWork(Consumer<String> failed) {
        RemotingRequest beside = new RemotingRequest(connection, frame.withOnlyHeaderFields(NAMESPACE_FIELDS));
        beside.user = user;
        beside.credentialValidSinceMillis = credentialValidSinceMillis;
        beside.answered.set(true);
        beside.onResponseWritten(); // A detached request has no response to write.
        beside.failureHandler = failed;
        return beside;
    }

    public boolean isAnswered() {
        return answered.get();
    }

    /** Called when the connection has written the response, or has closed. */
    void onResponseWritten() {
        List<Runnable> actions;
        synchronized (writeCallbacks) {
            isResponseWritten = true;
            actions = List.copyOf(writeCallbacks);
            writeCallbacks.clear();
        }
        actions.forEach(Runnable::run);
    }

    /**
     * Overrides how this request is answered if the admin service rejects the client's credentials or permissions. By
     * default, the client gets a permission error.
     */
    public void onDenied(Consumer<String> action) {
        onDenied = action;
    }

    // ---- In-process gRPC calls that handle the request ----

    /** Makes an in-process gRPC call that has one response; see {@link #startInProcessStreamingCall}. */
    public <A> void callGrpcMethod(
            MethodDescriptor<?, A> method,
            String clientId,
            MessageLite message,
            Duration timeout,
            Consumer<A> answered) {
        startInProcessStreamingCall(method, clientId, message, timeout, responses -> {
            answered.accept(method.parseResponse(responses.get(0).newInput()));
        });
    }

    /**
     * Makes an in-process gRPC call on behalf of this request. The call goes through the same access checks, memory
     * limits and routing as a call from the network. If the call ends without a response, this request {@link #fail
     * fails}.
     *
     * @param answered receives all responses when the call has ended
     */
    public void startInProcessStreamingCall(
            MethodDescriptor<?, ?> method,
            String clientId,
            MessageLite message,
            Duration timeout,
            Consumer<List<ByteString>> answered) {
        startInProcessStreamingCall(method, clientId, message.toByteString(), timeout, answered);
    }

    /** Makes an in-process gRPC call whose request is already serialized. */
    public void startInProcessStreamingCall(
            MethodDescriptor<?, ?> method,
            String clientId,
            ByteString message,
            Duration timeout,
            Consumer<List<ByteString>> answered) {
        List<ByteString> messages = new ArrayList<>(2);
        InProcessServerCall[] call = new InProcessServerCall[1];
        InProcessServerCall started = connection.newCall(method, new InProcessServerCall.ResponseListener() {
            @Override
            public void onResponse(ByteString response) {
                messages.add(response);
            }

            @Override
            public void onEnd(io.grpc.Status status) {
                connection.calls.remove(call[0]);
                inProcessGrpcCallResponded = status.getCode() != io.grpc.Status.Code.DEADLINE_EXCEEDED;
                for (RemotingRequest other : requestsSharingCalls) {
                    other.inProcessGrpcCallResponded = inProcessGrpcCallResponded;
                }
                String reason = String.valueOf(status.getDescription());
                switch (status.getCode()) {
                    case OK -> {
                        whenResponseWritten(call[0]::onResponsesRead);
                        runOrFail(() -> answered.accept(messages));
                    }
                    case PERMISSION_DENIED, UNAUTHENTICATED -> deny(reason);
                    case DEADLINE_EXCEEDED -> fail("no leader responded in time");
                    default -> fail(reason);
                }
            }
        });
        call[0] = started;

        connection.calls.add(started);
        started.start(grpcHeaders(clientId), timeout.toNanos());
        started.send(message);
        started.halfClose();
        onCancel(() -> started.cancel(io.grpc.Status.CANCELLED));
    }

    /** Runs the action, and turns an exception into an error response. */
    public void runOrFail(Runnable action) {
        try {
            action.run();
        } catch (RemotingResponseCode.RejectedException rejected) {
            respond(rejected.code, rejected.reason());
        } catch (RuntimeException e) {
            log.error("a request of a remoting client failed code={} address={}", frame.code(), clientAddress(), e);
            fail("see the server's log");
        }
    }

    /**
     * Schedules the action on the connection's thread, so that it runs after the calling code has returned. Use this
     * from a callback that must not propose a Raft log entry itself; the scheduled action may do so.
     */
    public void runLater(Runnable action) {
        connection.schedule(0, () -> runOrFail(action));
    }

    /** Counts the bytes against the memory limit for responses until this request's response has been written. */
    public void chargeMemory(long bytes) {
        ByteBudget responses = connection.responseMemoryBudget();
        responses.forceReserve(bytes);
        whenResponseWritten(() -> responses.release(bytes));
    }

    /** Runs the action when the response is written or the connection closes, or immediately if that has happened. */
    public void whenResponseWritten(Runnable action) {
        synchronized (writeCallbacks) {
            if (!isResponseWritten) {
                writeCallbacks.add(action);
                return;
            }
        }
        action.run();
    }
}
