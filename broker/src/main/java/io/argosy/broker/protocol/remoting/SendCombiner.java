package io.argosy.broker.protocol.remoting;

import io.argosy.broker.api.Publisher.MessageResult;
import io.argosy.broker.api.Publisher.SendRequest;
import io.argosy.broker.protocol.remoting.SendAdmission.CombiningLimits;
import io.argosy.server.remoting.RemotingConnection;
import io.argosy.server.remoting.RemotingRequest;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Passes the sends of one connection to the broker API, in order for each topic, and combines single sends into one call
 * (ADR 117). Used only on the connection's thread.
 *
 * <p>Sends normally collect only until the thread has handled its current input. While many sends of the connection are in
 * flight, they collect until those are answered, but for at most {@link #WAIT_NANOS_MAX}.
 */
final class SendCombiner {

    /** The number of sends in flight from which later ones wait. Few producers with blocking sends reach it. */
    static final int BUSY_SENDS = 32;

    /** Longer than a commit under load, so that it ends a wait only if the earlier sends are throttled or stalled. */
    private static final long WAIT_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(20);

    /** A call has the earliest deadline of its sends, so this is the most time that a send can lose. */
    private static final long DEADLINE_SPREAD_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(50);

    /**
     * A single send or a batch.
     *
     * @param topic the name of the topic in the messages
     * @param fullTopic the name of the topic, including its namespace
     * @param onResults receives the results of the messages, on any thread; must not refer to {@code content}
     */
    record Send(
            RemotingRequest request,
            String producerGroup,
            String topic,
            String fullTopic,
            Duration timeout,
            SendRequest content,
            Consumer<List<MessageResult>> onResults) {

        private boolean hasSameCallerAndTopic(Send other) {
            return content.senderId() == other.content.senderId()
                    && topic.equals(other.topic)
                    && producerGroup.equals(other.producerGroup)
                    && request.user.equals(other.request.user)
                    && request.namespace().equals(other.request.namespace())
                    && request.frame.hasSameClientLibrary(other.request.frame);
        }
    }

    /** The sends of one API call, before it starts. */
    private static final class PendingCall {
        final List<Send> sends = new ArrayList<>();
        long bytes;
        long earliestDeadlineNanos;
        long latestDeadlineNanos;

        PendingCall(long deadlineNanos) {
            earliestDeadlineNanos = deadlineNanos;
            latestDeadlineNanos = deadlineNanos;
        }

        boolean accepts(Send send, long sendBytes, long deadlineNanos, CombiningLimits limits) {
            return sends.size() < limits.sends()
                    && bytes + sendBytes <= limits.bytes()
                    && deadlineNanos - earliestDeadlineNanos <= DEADLINE_SPREAD_NANOS_MAX
                    && latestDeadlineNanos - deadlineNanos <= DEADLINE_SPREAD_NANOS_MAX
                    && send.hasSameCallerAndTopic(sends.get(0));
        }

        void add(Send send, long sendBytes, long deadlineNanos) {
            sends.add(send);
            bytes += sendBytes;
            if (deadlineNanos - earliestDeadlineNanos < 0) {
                earliestDeadlineNanos = deadlineNanos;
            } else if (deadlineNanos - latestDeadlineNanos > 0) {
                latestDeadlineNanos = deadlineNanos;
            }
        }
    }

    private final RemotingConnection connection;
    private final LongSupplier nanoClock;

    /** By the full name of the topic. Together, they stay below {@link CombiningLimits#MAX}. */
    private final Map<String, PendingCall> pendingCalls = new LinkedHashMap<>();

    private int pendingSends;
    private long pendingBytes;
    private int sendsInFlight;
    private boolean startScheduled;

    /** Ends the wait of the pending calls. It is cancelled with the last of them, so that later sends get a full wait. */
    private @Nullable Future<?> waitTimer;

    SendCombiner(RemotingConnection connection, LongSupplier nanoClock) {
        this.connection = connection;
        this.nanoClock = nanoClock;
    }

    /** @param limits {@link CombiningLimits#NONE} for a batch, which always has its own call */
    void add(Send send, CombiningLimits limits) {
        long deadlineNanos = nanoClock.getAsLong() + send.timeout.toNanos();
        long bytes = 0;
        for (ByteBuffer message : send.content.messages()) {
            bytes += message.remaining();
        }
        PendingCall call = pendingCalls.get(send.fullTopic);
        if (call != null && !call.accepts(send, bytes, deadlineNanos, limits)) {
            start(call);
            call = null;
        }
        if (call == null) {
            call = new PendingCall(deadlineNanos);
            pendingCalls.put(send.fullTopic, call);
            // A client may disconnect without waiting for the responses, while its sends collect.
            send.request.whenResponseWritten(connection.client().deferClose(connection::execute));
        }
        call.add(send, bytes, deadlineNanos);
        pendingSends++;
        pendingBytes += bytes;
        if (limits.areReachedBy(call.sends.size(), call.bytes)) {
            start(call);
        } else if (CombiningLimits.MAX.areReachedBy(pendingSends, pendingBytes)) {
            startPendingCalls();
        } else {
            scheduleStart();
        }
    }

    private void scheduleStart() {
        if (sendsInFlight < BUSY_SENDS && !startScheduled) {
            startScheduled = true;
            connection.execute(() -> {
                startScheduled = false;
                startPendingCalls();
            });
        } else if (!startScheduled && waitTimer == null) {
            waitTimer = connection.scheduleCancellable(WAIT_NANOS_MAX, this::startPendingCalls);
        }
    }

    void startPendingCalls() {
        List.copyOf(pendingCalls.values()).forEach(this::start);
    }

    private void start(PendingCall call) {
        Send first = call.sends.get(0);
        int count = call.sends.size();
        pendingCalls.remove(first.fullTopic);
        if (pendingCalls.isEmpty() && waitTimer != null) {
            waitTimer.cancel(false);
            waitTimer = null;
        }
        pendingSends -= count;
        pendingBytes -= call.bytes;
        sendsInFlight += count;

        // The callbacks must not refer to the messages. Those would stay in memory without counting toward the memory
        // limit, which covers only the serialized request.
        List<RemotingRequest> requests = new ArrayList<>(count);
        List<Consumer<List<MessageResult>>> listeners = new ArrayList<>(count);
        for (Send send : call.sends) {
            requests.add(send.request);
            listeners.add(send.onResults);
        }
        SendRequest content = count == 1 ? first.content : combine(call.sends);
        first.request.shareCallsWith(requests.subList(1, count));
        first.request.whenResponseWritten(() -> connection.execute(() -> onCallEnded(count)));
        RemotingApiCall apiCall = new RemotingApiCall(
                first.request,
                RemotingClientSessions.producerSessionKey(first.producerGroup),
                Duration.ofNanos(call.earliestDeadlineNanos - nanoClock.getAsLong()),
                error -> requests.forEach(request -> RemotingApiCall.reject(request, error)));
        first.request.runOrFail(() ->
                apiCall.invoke(BrokerApi::send, content, result -> distribute(result.messages(), requests, listeners)));
    }

    private static SendRequest combine(List<Send> sends) {
        List<ByteBuffer> messages = new ArrayList<>(sends.size());
        for (Send send : sends) {
            messages.add(send.content.messages().get(0));
        }
        SendRequest first = sends.get(0).content;
        return new SendRequest(messages, first.senderId(), first.queueSelection(), first.producerName(), true);
    }

    private static void distribute(
            List<MessageResult> results,
            List<RemotingRequest> requests,
            List<Consumer<List<MessageResult>>> listeners) {
        if (listeners.size() == 1) {
            listeners.get(0).accept(results);
            return;
        }
        requests.get(0).shareCallsWith(List.of()); // The call has succeeded, so each send now fails alone.
        for (int i = 0; i < listeners.size(); i++) {
            int index = i;
            requests.get(index).runOrFail(() -> listeners.get(index).accept(List.of(results.get(index))));
        }
    }

    private void onCallEnded(int sendCount) {
        sendsInFlight -= sendCount;
        if (sendsInFlight < BUSY_SENDS) {
            startPendingCalls();
        }
    }
}
