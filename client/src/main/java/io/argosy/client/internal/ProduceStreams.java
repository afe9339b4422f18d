package io.argosy.client.internal;

import io.argosy.client.internal.CallFailure.Kind;
import io.argosy.proto.v1.ProduceOutcome;
import io.argosy.proto.v1.ProduceResponse;
import io.argosy.proto.v2.Code;
import io.argosy.wire.batch.CompactBatchBuilder.Sealed;
import io.argosy.wire.bulk.BatchIn;
import io.argosy.wire.bulk.BatchOut;
import io.argosy.wire.bulk.BulkMethods;
import io.grpc.CallOptions;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Delivers one producer's batches to the broker group leaders, over one lazily opened stream per server. A batch is in
 * flight to one server at a time. If that server fails, is unresponsive or names another leader, the batch is resent
 * unchanged, so that it is deduplicated, until its deadline. Thread-safe.
 *
 * <p>{@link #open} owns each batch from {@link #send} until its outcome; streams only carry batches. A batch that is on
 * no stream waits in that set for its next attempt, so detaching it from a stream is enough to have it resent, and
 * {@link #look} sees every batch. All decisions are made under the lock. It is safe to use a {@link Call} there,
 * because its methods run no callbacks. Outcomes are reported outside the lock.
 */
public final class ProduceStreams implements AutoCloseable {

    /** The interval at which batches in flight are checked. No timer runs while there are none. */
    private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private final ClusterLink link;
    private final ClientIdentity identity;
    private final Sweep sweep;

    // Guarded by this.
    private final Set<Delivery> open = new LinkedHashSet<>();
    private final Map<HostPort, Stream> streams = new HashMap<>();
    private boolean closed;

    public ProduceStreams(ClusterLink link, ClientIdentity identity) {
        this.link = link;
        this.identity = identity;
        this.sweep = new Sweep(link, this::look);
    }

    /** Receives a batch's single outcome, on a network thread or the timer thread, never inside a caller's call. */
    public interface Outcome {

        /**
         * Called when the batch is stored.
         *
         * @param baseOffset the offset of the first message, or its ticket if it is delayed or transactional; -1 if it
         *     is no longer known
         * @param topicId the topic's ID in the broker group, for delayed and transactional messages
         * @param untouched whether the first attempt succeeded, so that no stream still reads the batch's arrays
         */
        void stored(long baseOffset, int topicId, boolean untouched);

        /**
         * Follows {@link #stored} on the same thread, after all batches of the response have their outcome, so that they
         * can be completed together.
         */
        default void responseEnded() {}

        void failed(CallFailure failure);

        /** Returns whether the batch should fail as if it had timed out. Polled periodically with the lock held. */
        default boolean givesUp() {
            return false;
        }
    }

    /**
     * A batch to send.
     *
     * @param batch seals the batch; called once, inside {@link #send}, and the batch fails if it throws
     * @param deadlineNanos the deadline, in the time of {@link ClusterLink#nanoTime}
     */
    public record Parcel(Queue queue, Supplier<Sealed> batch, long deadlineNanos, Outcome outcome) {}

    /**
     * Sends batches in one request. Each batch that needs a retry is resent on its own.
     *
     * @param together 1 to {@link BatchIn#BATCHES_MAX} batches for queues of one topic in one broker group
     */
    public void send(List<Parcel> together) {
        long now = link.nanoTime();
        List<Delivery> deliveries = new ArrayList<>(together.size());
        for (Parcel parcel : together) {
            try {
                deliveries.add(new Delivery(parcel, parcel.batch.get(), now));
            } catch (RuntimeException | LinkageError e) {
                // Compression may need a library that is not on the class path.
                CallFailure failure = new CallFailure(
                        Kind.REFUSED,
                        0,
                        "sending to topic " + parcel.queue.topic() + " failed: the messages could not be encoded: "
                                + e);
                link.later(0, () -> parcel.outcome.failed(failure));
            }
        }
        if (deliveries.isEmpty()) {
            return;
        }
        synchronized (this) {
            open.addAll(deliveries);
            if (!link.isClosed()) {
                dispatch(deliveries);
            }
        }
        sweep.within(link.isClosed() ? 0 : LOOK_NANOS);
    }

    /** Closes the streams once the batches in flight have their outcomes. */
    @Override
    public synchronized void close() {
        closed = true;
        finishIfOver();
    }

    private void finishIfOver() {
        if (closed && open.isEmpty()) {
            streams.values().forEach(stream -> stream.call.finish());
        }
    }

    /** A batch that has no outcome yet. Guarded by the lock of the enclosing class. */
    private static final class Delivery {
        private final Parcel parcel;
        private final Sealed batch;
        private final Target.Group target;
        private final Set<HostPort> tried = new HashSet<>(4);
        private int attempts;
        private int round;
        private boolean maybeDone;
        private @Nullable CallFailure last;

        /** The stream that carries the batch. If it is null, the batch waits until {@link #dueNanos}. */
        private @Nullable Stream stream;

        /** The batch's correlation ID on its stream. */
        private long correlation;

        private long sentNanos;
        private long dueNanos;

        Delivery(Parcel parcel, Sealed batch, long nowNanos) {
            this.parcel = parcel;
            this.batch = batch;
            this.target = new Target.Group(parcel.queue.group());
            this.dueNanos = nowNanos;
        }

        String what() {
            return "sending to topic " + parcel.queue.topic();
        }
    }

    // --- Called with the lock held.

    /** Sends waiting batches of one broker group to a server, or backs off if all servers were tried. */
    private void dispatch(List<Delivery> together) {
        Delivery first = together.get(0);
        Optional<HostPort> server = link.pick(first.target, first.tried);
        if (server.isPresent()) {
            carry(server.get(), together);
        } else {
            together.forEach(this::waitLonger);
        }
    }

    private void carry(HostPort server, List<Delivery> together) {
        streams.computeIfAbsent(server, Stream::new).carry(together);
    }

    private void waitLonger(Delivery delivery) {
        delivery.tried.clear();
        long waitNanos = TimeUnit.MILLISECONDS.toNanos(link.backoffMillis(delivery.round++));
        delivery.dueNanos = link.nanoTime() + waitNanos;
        sweep.within(waitNanos);
    }

    /** Takes the batch off its stream and removes it. The caller must report the outcome, because no other code can. */
    private Outcome settle(Delivery delivery) {
        if (delivery.stream != null) {
            delivery.stream.putDown(delivery);
        }
        if (!open.remove(delivery)) {
            throw new IllegalStateException("a batch has two outcomes");
        }
        finishIfOver();
        return delivery.parcel.outcome;
    }

    /** Removes the batch, and reports its failure asynchronously on the timer thread. */
    private void fail(Delivery delivery, CallFailure failure) {
        Outcome outcome = settle(delivery);
        link.later(0, () -> outcome.failed(failure));
    }

    // --- Events.

    /** Fails expired batches, resends those that are due, and closes streams whose server is unresponsive. */
    private synchronized long look() {
        long now = link.nanoTime();
        long patienceNanos = link.settings().requestTimeout().toNanos();
        List<Delivery> due = new ArrayList<>();
        long nextNanos = LOOK_NANOS;
        for (Delivery delivery : List.copyOf(open)) {
            if (link.isClosed()) {
                fail(delivery, new CallFailure(Kind.CLOSED, 0, delivery.what() + " ended: the client was closed"));
            } else if (now - delivery.parcel.deadlineNanos >= 0 || delivery.parcel.outcome.givesUp()) {
                delivery.maybeDone |= delivery.stream != null;
                fail(
                        delivery,
                        CallFailure.expired(delivery.what(), delivery.maybeDone, delivery.last, "no server responded"));
            } else if (delivery.stream == null && now - delivery.dueNanos >= 0) {
                due.add(delivery);
            } else if (delivery.stream == null) {
                nextNanos = Math.min(nextNanos, delivery.dueNanos - now);
            }
        }
        for (Stream stream : streams.values()) {
            if (stream.isSilent(now, patienceNanos)) {
                stream.call.end(Status.DEADLINE_EXCEEDED.withDescription("no response in time"));
            }
        }
        due.forEach(delivery -> dispatch(List.of(delivery)));
        return open.isEmpty() ? Sweep.NEVER : nextNanos;
    }

    /**
     * Handles the result of one batch, with the lock held. Returns the action that reports the outcome, if it is final.
     *
     * @param stored the list to which the batch's callback is added if the batch is stored
     */
    private Optional<Runnable> answered(Stream stream, ProduceOutcome answer, List<Outcome> stored) {
        Delivery delivery = stream.underWay.get(answer.getCorrelation());
        if (delivery != null) {
            stream.putDown(delivery);
        }
        stream.heard();
        if (delivery == null) {
            return Optional.empty(); // The batch has already timed out.
        }
        if (answer.getCode() == Code.OK_VALUE) {
            boolean untouched = delivery.attempts == 1;
            Outcome outcome = settle(delivery);
            stored.add(outcome);
            Queue queue = delivery.parcel.queue;
            return Optional.of(() -> {
                if (answer.getQueueCount() > 0) {
                    link.routes().hasQueues(queue.topic(), queue.group(), answer.getQueueCount());
                }
                outcome.stored(answer.getBaseOffset(), answer.getTopicId(), untouched);
            });
        }
        var status = io.argosy.proto.v2.Status.newBuilder()
                .setCodeValue(answer.getCode())
                .setMessage(answer.getMessage())
                .build();
        CallFailure failure = StatusCodes.failure(status, delivery.what());
        if (!StatusCodes.isRetryable(status.getCode())) {
            Outcome outcome = settle(delivery);
            CallFailure rejection = failure.following(delivery.maybeDone);
            return Optional.of(() -> outcome.failed(rejection));
        }
        delivery.maybeDone |= StatusCodes.isUnknownOutcome(status.getCode());
        delivery.last = failure;
        link.doubtLeader(delivery.target);
        Optional<HostPort> leader =
                answer.getLeader().isEmpty() ? Optional.empty() : Optional.of(HostPort.parse(answer.getLeader()));
        if (leader.isPresent() && !delivery.tried.contains(leader.get())) {
            carry(leader.get(), List.of(delivery));
        } else {
            waitLonger(delivery);
        }
        return Optional.empty();
    }

    private synchronized void ended(Stream stream, Status status) {
        streams.remove(stream.server, stream);
        stream.forgive();
        List<Delivery> carried = List.copyOf(stream.underWay.values());
        carried.stream()
                .map(delivery -> delivery.target)
                .distinct()
                .forEach(group -> link.distrust(group, stream.server));
        CallFailure why = link.notReachable(stream.server, status);
        for (Delivery delivery : carried) {
            stream.putDown(delivery);
            delivery.last = why;
            Kind ifRefused = delivery.maybeDone ? Kind.UNKNOWN_OUTCOME : Kind.REFUSED;
            delivery.maybeDone |= !Explain.neverConnected(status);
            switch (status.getCode()) {
                case UNIMPLEMENTED, UNAUTHENTICATED, PERMISSION_DENIED, INVALID_ARGUMENT ->
                    fail(
                            delivery,
                            new CallFailure(ifRefused, 0, delivery.what() + " was rejected: " + why.getMessage()));
                case RESOURCE_EXHAUSTED -> waitLonger(delivery);
                default -> dispatch(List.of(delivery));
            }
        }
    }

    /** The stream to one server. It stays in {@link #streams} until it ends. Its fields are guarded by the lock. */
    private final class Stream implements Call.User<ProduceResponse> {
        private final HostPort server;
        private final Call<BatchOut, ProduceResponse> call;
        private final Map<Long, Delivery> underWay = new LinkedHashMap<>();
        private long correlations;

        /** Present while a response is outstanding, even for batches that have timed out in the meantime. */
        private Optional<SilenceWatch.Open> owed = Optional.empty();

        private long owedSinceNanos;

        Stream(HostPort server) {
            this.server = server;
            this.call = new Call<>(
                    link, new Call.Spec<>(server, BulkMethods.PRODUCE_CLIENT, CallOptions.DEFAULT, identity), this);
            call.start(Integer.MAX_VALUE);
        }

        void carry(List<Delivery> together) {
            long now = link.nanoTime();
            if (owed.isEmpty()) {
                owed = Optional.of(link.silence().began(together.get(0).target.name(), server, this::leave));
                owedSinceNanos = now;
            }
            long first = correlations + 1;
            for (Delivery delivery : together) {
                delivery.tried.add(server);
                delivery.attempts++;
                delivery.sentNanos = now;
                delivery.stream = this;
                delivery.correlation = ++correlations;
                underWay.put(delivery.correlation, delivery);
            }
            List<Sealed> batches =
                    together.stream().map(delivery -> delivery.batch).toList();
            call.send(new BatchOut(first, together.get(0).parcel.queue.topic(), batches));
        }

        void putDown(Delivery delivery) {
            underWay.remove(delivery.correlation);
            delivery.stream = null;
            delivery.dueNanos = link.nanoTime();
        }

        void heard() {
            owedSinceNanos = link.nanoTime();
            if (underWay.isEmpty()) {
                forgive();
            }
        }

        void forgive() {
            owed.ifPresent(link.silence()::ended);
            owed = Optional.empty();
        }

        /** Returns whether one batch has exceeded the timeout, or the server has sent no response for that long. */
        boolean isSilent(long now, long patienceNanos) {
            return (owed.isPresent() && now - owedSinceNanos >= patienceNanos)
                    || underWay.values().stream().anyMatch(delivery -> now - delivery.sentNanos >= patienceNanos);
        }

        /** Abandons the stream, because the server is unresponsive and another replica has become the leader. */
        private void leave() {
            call.end(Status.CANCELLED.withDescription("another replica is the leader"));
        }

        @Override
        public void answered(ProduceResponse answer) {
            link.silence().heard(server);
            List<Runnable> reports = new ArrayList<>(answer.getOutcomesCount());
            List<Outcome> stored = new ArrayList<>(answer.getOutcomesCount());
            try {
                synchronized (ProduceStreams.this) {
                    for (ProduceOutcome outcome : answer.getOutcomesList()) {
                        ProduceStreams.this.answered(this, outcome, stored).ifPresent(reports::add);
                    }
                }
            } finally {
                // Report even after a malformed outcome, because no other code knows the batches that were settled
                // before it.
                reports.forEach(Runnable::run);
                stored.forEach(Outcome::responseEnded);
            }
        }

        @Override
        public void ended(Status status) {
            ProduceStreams.this.ended(this, status);
        }
    }
}
