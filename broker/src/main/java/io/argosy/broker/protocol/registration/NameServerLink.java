package io.argosy.broker.protocol.registration;

import static io.argosy.broker.protocol.registration.NameServerState.RegistrationStatus.UNREACHABLE;
import static java.net.InetSocketAddress.createUnresolved;

import io.argosy.broker.protocol.registration.NameServerState.RegistrationStatus;
import io.argosy.proto.v1.Delta;
import io.argosy.proto.v1.GroupFence;
import io.argosy.proto.v1.RegistrationAck;
import io.argosy.proto.v1.RegistrationGrpc;
import io.argosy.proto.v1.RegistrationHeartbeat;
import io.argosy.proto.v1.RegistrationUpdate;
import io.argosy.server.config.HostPort;
import io.argosy.wire.auth.PeerProver;
import io.argosy.wire.grpc.StatusDescription;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The registration stream to one name server. While the stream is down, each heartbeat reconnects over a new gRPC
 * channel. The failed channel is not reused, because it backs off for up to two minutes and keeps its old DNS result.
 */
final class NameServerLink {

    private static final Logger log = LoggerFactory.getLogger(NameServerLink.class);
    private static final int ACK_BYTES_MAX = 1 << 20;

    /** The number of unacknowledged registration updates after which the name server counts as unresponsive. */
    private static final int UNACKED_UPDATES_MAX = 30;

    private final HostPort address;
    private final PeerProver prover;
    private final Executor executor;
    private final Supplier<Optional<RegistrationUpdate>> fullRegistration;
    private final Runnable onRegistrationAccepted;

    private Optional<ConnectionAttempt> attempt = Optional.empty();
    private String lastLoggedFailure = "";
    private volatile NameServerState state;

    /**
     * Creates a link that is not connected yet.
     *
     * @param executor the executor that owns this object and runs its network callbacks
     * @param onRegistrationAccepted called for each update that the name server accepts
     */
    NameServerLink(
            HostPort address,
            PeerProver prover,
            Executor executor,
            Supplier<Optional<RegistrationUpdate>> fullRegistration,
            Runnable onRegistrationAccepted) {
        this.address = address;
        this.prover = prover;
        this.executor = executor;
        this.fullRegistration = fullRegistration;
        this.onRegistrationAccepted = onRegistrationAccepted;
        this.state = new NameServerState(address, UNREACHABLE, "not contacted yet", Status.OK);
    }

    /** Returns the registration state. Callable from any thread. */
    NameServerState state() {
        return state;
    }

    /** Returns whether this replica is registered, but this version of the topic list is not acknowledged yet. */
    boolean isLagging(long topicsVersion) {
        return state.status() == RegistrationStatus.REGISTERED
                && attempt.filter(current -> !current.unresponsive && current.acknowledgedVersion < topicsVersion)
                        .isPresent();
    }

    /** If a response is outstanding, makes {@link #isLagging} false until the name server responds again. */
    void markUnresponsive() {
        attempt.ifPresent(current -> current.unresponsive = !current.versionsInFlight.isEmpty());
    }

    /** Sends a heartbeat, or reconnects if the stream is down. */
    void heartbeat(TopicChangeHistory history, GroupFence fence) {
        if (attempt.isEmpty()) {
            connect();
            return;
        }
        attempt.get().sendHeartbeat(history, fence);
    }

    /**
     * Sends the topic changes since the last update, unless an update is in flight. The registrar calls this method
     * again when that update is accepted. A burst of changes therefore cannot make a healthy name server look
     * unresponsive.
     */
    void sendChanges(TopicChangeHistory history, GroupFence fence) {
        attempt.filter(current -> current.versionsInFlight.isEmpty())
                .ifPresent(current -> current.sendUnsentChanges(history, fence));
    }

    /** Makes the next registration update contain all topics and replicas, instead of only the changes. */
    void requestFullUpdate() {
        attempt.ifPresent(current -> current.needsFullUpdate = true);
    }

    /** Closes the stream because this replica has nothing to register, or no longer uses the name server. */
    void disconnect() {
        if (attempt.isPresent()) {
            log.info("no longer registered with name server address={}", address);
            lastLoggedFailure = "";
            state = new NameServerState(address, UNREACHABLE, "nothing is registered", Status.OK);
            close();
            attempt = Optional.empty();
        }
    }

    void close() {
        attempt.ifPresent(ConnectionAttempt::closeChannel);
    }

    private void connect() {
        ManagedChannel channel = prover.connect(createUnresolved(address.host(), address.port()), ACK_BYTES_MAX);
        ConnectionAttempt begun = new ConnectionAttempt(channel);
        attempt = Optional.of(begun);
        var _ = prover.authenticate(channel)
                .whenComplete((proved, failure) -> executor.execute(() -> {
                    if (failure == null) {
                        begun.open();
                    } else {
                        begun.onStreamError(failure);
                    }
                }));
    }

    /** One connection attempt and the stream that it opens. */
    private final class ConnectionAttempt implements StreamObserver<RegistrationAck> {

        private final ManagedChannel channel;
        private Optional<StreamObserver<RegistrationUpdate>> stream = Optional.empty();
        private long sentVersion;
        private boolean needsFullUpdate = true;
        private long acknowledgedVersion = -1;
        private boolean unresponsive;

        /** The topic list version of each unanswered registration update, oldest first. */
        private final Queue<Long> versionsInFlight = new ArrayDeque<>();

        ConnectionAttempt(ManagedChannel channel) {
            this.channel = channel;
        }

        void open() {
            if (isCurrentAttempt()) {
                stream = Optional.of(RegistrationGrpc.newStub(channel).register(this));
                sendFullRegistration();
            }
        }

        void sendHeartbeat(TopicChangeHistory history, GroupFence fence) {
            if (stream.isEmpty()) {
                return;
            }
            if (versionsInFlight.size() >= UNACKED_UPDATES_MAX) {
                onStreamError(Status.DEADLINE_EXCEEDED
                        .withDescription(versionsInFlight.size() + " updates without a response")
                        .asRuntimeException());
                return;
            }
            if (!sendUnsentChanges(history, fence)) {
                send(RegistrationUpdate.newBuilder()
                        .setHeartbeat(RegistrationHeartbeat.newBuilder()
                                .setFence(fence)
                                .setTopicsVersion(sentVersion))
                        .build());
            }
        }

        /** Sends the unsent registration changes, and returns whether there were any. */
        boolean sendUnsentChanges(TopicChangeHistory history, GroupFence fence) {
            if (stream.isEmpty() || !(needsFullUpdate || history.hasNewerThan(sentVersion))) {
                return false;
            }
            Optional<Delta> delta = needsFullUpdate ? Optional.empty() : history.changesSince(sentVersion, fence);
            if (delta.isEmpty()) {
                sendFullRegistration();
                return true;
            }
            sentVersion = delta.get().getTopicsVersion();
            send(RegistrationUpdate.newBuilder().setDelta(delta.get()).build());
            return true;
        }

        void onAck(RegistrationAck ack) {
            unresponsive = false;
            long version = Objects.requireNonNullElse(versionsInFlight.poll(), acknowledgedVersion);
            if (ack.getNotYet()) {
                if (!lastLoggedFailure.equals(ack.getReason())) {
                    lastLoggedFailure = ack.getReason();
                    state = new NameServerState(address, UNREACHABLE, ack.getReason(), Status.OK);
                    log.info("registration is pending address={} reason={}", address, ack.getReason());
                }
            } else if (!ack.getOk()) {
                reportFailure(RegistrationStatus.REFUSED, "rejected: " + ack.getReason(), Status.OK);
            } else if (ack.getSendFull()) {
                sendFullRegistration();
            } else {
                acknowledgedVersion = version;
                onRegistrationAccepted.run();
                if (state.status() != RegistrationStatus.REGISTERED) {
                    log.info("registered with name server address={}", address);
                }
                lastLoggedFailure = "";
                state = new NameServerState(address, RegistrationStatus.REGISTERED, "", Status.OK, ack.getEncryption());
            }
        }

        void onStreamError(Throwable failure) {
            if (isCurrentAttempt()) {
                Status status = Status.fromThrowable(failure);
                reportFailure(
                        UNREACHABLE,
                        status.getCode() + " " + StatusDescription.of(status).orElse(""),
                        status);
                closeChannel();
                attempt = Optional.empty();
            }
        }

        void closeChannel() {
            channel.shutdownNow();
        }

        @Override
        public void onNext(RegistrationAck ack) {
            executor.execute(() -> onAck(ack));
        }

        @Override
        public void onError(Throwable failure) {
            executor.execute(() -> onStreamError(failure));
        }

        @Override
        public void onCompleted() {
            onError(Status.UNAVAILABLE
                    .withDescription("name server is stopping")
                    .asRuntimeException());
        }

        private boolean isCurrentAttempt() {
            return attempt.isPresent() && attempt.get() == this;
        }

        private void sendFullRegistration() {
            fullRegistration.get().ifPresent(full -> {
                sentVersion = full.getFull().getTopicsVersion();
                needsFullUpdate = false;
                send(full);
            });
        }

        private void send(RegistrationUpdate update) {
            versionsInFlight.add(sentVersion);
            stream.ifPresent(open -> open.onNext(update));
        }

        /** Records a failure, and logs it only if it differs from the previous one. */
        private void reportFailure(RegistrationStatus status, String what, Status streamStatus) {
            if (!what.equals(lastLoggedFailure)) {
                lastLoggedFailure = what;
                state = new NameServerState(address, status, what, streamStatus);
                log.warn("not registered with name server address={} reason={}", address, what);
            }
        }
    }
}
