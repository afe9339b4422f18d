package io.argosy.client.internal;

import static io.argosy.proto.v2.MessagingServiceGrpc.getTelemetryMethod;

import io.argosy.proto.v2.Address;
import io.argosy.proto.v2.AddressScheme;
import io.argosy.proto.v2.ClientType;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.Endpoints;
import io.argosy.proto.v2.HeartbeatRequest;
import io.argosy.proto.v2.HeartbeatResponse;
import io.argosy.proto.v2.Language;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.NotifyClientTerminationRequest;
import io.argosy.proto.v2.NotifyClientTerminationResponse;
import io.argosy.proto.v2.RecoverOrphanedTransactionCommand;
import io.argosy.proto.v2.Settings;
import io.argosy.proto.v2.Status;
import io.argosy.proto.v2.TelemetryCommand;
import io.argosy.proto.v2.ThreadStackTrace;
import io.argosy.proto.v2.UA;
import io.argosy.proto.v2.VerifyMessageCommand;
import io.argosy.proto.v2.VerifyMessageResult;
import io.argosy.wire.protocol.ProtoTimes;
import io.grpc.CallOptions;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps one producer or consumer registered with each broker group that it uses. Such a registration is called a
 * session. Thread-safe.
 *
 * <p>The client sends its settings on RocketMQ's bidirectional Telemetry gRPC stream, and reopens that stream after a
 * failure. It also sends a heartbeat every 10 s, and a termination notice on close. No operation waits for a session:
 * the client uses defaults until the broker's settings arrive.
 */
@SuppressWarnings("FutureReturnValueIgnored") // Safe: failures are handled in whenComplete callbacks.
public final class BrokerSessions implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(BrokerSessions.class);

    private static final Duration HEARTBEAT_INTERVAL = Duration.ofSeconds(10);
    private static final Duration SETTINGS_SYNC_INTERVAL = Duration.ofMinutes(5);
    private static final long REOPEN_DELAY_MILLIS = 1_000;
    private static final Pattern IPV4 = Pattern.compile("\\d{1,3}(\\.\\d{1,3}){3}");

    /** The producer or consumer that owns the sessions. */
    public interface Owner {

        ClientType type();

        /** Returns the consumer group, or empty for a producer. */
        default Optional<String> group() {
            return Optional.empty();
        }

        /** Returns this producer's or consumer's own settings, such as topics. The caller adds the common fields. */
        Settings.Builder settings();

        /** Applies the settings that the server sent. Called on a network thread. */
        void onSettings(Settings settings);

        /** Passes the broker's test message to the consumer's listener, and returns the listener's result. */
        default CompletableFuture<Status> verifyConsumption(VerifyMessageCommand command) {
            return CompletableFuture.completedFuture(
                    Status.newBuilder().setCode(Code.NOT_IMPLEMENTED).build());
        }

        /** Handles a transaction status check from a broker group. Called on a network thread. */
        default void onTransactionCheck(String brokerGroup, RecoverOrphanedTransactionCommand command) {}
    }

    private final ClusterLink link;
    private final RequestHeaderSigner signer;
    private final Owner owner;
    private final Map<String, GroupSession> sessionsByBrokerGroup = new ConcurrentHashMap<>();
    private final Runnable stopHeartbeats;
    private final Runnable stopSettingsSync;
    private final Runnable stopWatchingConnections;
    private volatile boolean closed;

    public BrokerSessions(ClusterLink link, RequestHeaderSigner signer, Owner owner) {
        this.link = link;
        this.signer = signer;
        this.owner = owner;
        this.stopHeartbeats = link.schedulePeriodic(HEARTBEAT_INTERVAL, this::heartbeat);
        this.stopSettingsSync = link.schedulePeriodic(SETTINGS_SYNC_INTERVAL, this::resendSettings);
        this.stopWatchingConnections = link.addConnectionLossListener(this::onConnectionLost);
    }

    /**
     * The broker's disconnect timeout can be shorter than the heartbeat interval, and a push consumer with a full cache
     * sends no other requests. The delay ensures that the broker sees the heartbeat after the disconnect.
     */
    private void onConnectionLost() {
        if (owner.type() == ClientType.PUSH_CONSUMER) {
            link.trySchedule(REOPEN_DELAY_MILLIS, this::heartbeat);
        }
    }

    /** Opens a session with the broker group, unless one exists. */
    public void ensureSession(String brokerGroup) {
        if (!closed && !sessionsByBrokerGroup.containsKey(brokerGroup)) {
            GroupSession stream = new GroupSession(brokerGroup);
            if (sessionsByBrokerGroup.putIfAbsent(brokerGroup, stream) == null) {
                stream.open();
            }
        }
    }

    /** Resends the settings on every session, for example because the list of topics has changed. */
    public void resendSettings() {
        sessionsByBrokerGroup.values().forEach(GroupSession::sendSettings);
    }

    private void heartbeat() {
        if (closed) {
            return;
        }
        HeartbeatRequest.Builder request = HeartbeatRequest.newBuilder().setClientType(owner.type());
        owner.group().ifPresent(name -> request.setGroup(RouteQueue.resource(signer.namespace(), name)));
        sessionsByBrokerGroup.values().forEach(GroupSession::open);
        for (String brokerGroup : sessionsByBrokerGroup.keySet()) {
            link.request(
                            new RequestTarget.Group(brokerGroup),
                            MessagingServiceGrpc.getHeartbeatMethod(),
                            request.build(),
                            signer,
                            "heartbeat",
                            link.settings().requestTimeout(),
                            HeartbeatResponse::getStatus)
                    .whenComplete((done, failure) -> {
                        if (failure != null) {
                            log.debug("heartbeat failed group={} reason={}", brokerGroup, failure.getMessage());
                        }
                    });
        }
    }

    /** Notifies the brokers, so that they promptly redeliver unacknowledged messages, and closes all sessions. */
    @Override
    public void close() {
        if (closed) {
            return;
        }
        closed = true;
        stopHeartbeats.run();
        stopSettingsSync.run();
        stopWatchingConnections.run();
        NotifyClientTerminationRequest.Builder request = NotifyClientTerminationRequest.newBuilder();
        owner.group().ifPresent(name -> request.setGroup(RouteQueue.resource(signer.namespace(), name)));

        CompletableFuture<?>[] farewells = sessionsByBrokerGroup.keySet().stream()
                .filter(brokerGroup -> !link.isBrokerGroupDown(brokerGroup))
                .map(brokerGroup -> link.request(
                                new RequestTarget.Group(brokerGroup),
                                MessagingServiceGrpc.getNotifyClientTerminationMethod(),
                                request.build(),
                                signer,
                                "closing the session",
                                Duration.ofSeconds(1),
                                NotifyClientTerminationResponse::getStatus)
                        .exceptionally(failure -> {
                            log.debug(
                                    "termination notice failed group={} reason={}", brokerGroup, failure.getMessage());
                            return NotifyClientTerminationResponse.getDefaultInstance();
                        }))
                .toArray(CompletableFuture<?>[]::new);
        CompletableFuture.allOf(farewells)
                .orTimeout(1, TimeUnit.SECONDS)
                .handle((ignored, failure) -> true)
                .join();
        sessionsByBrokerGroup.values().forEach(GroupSession::closeStream);
    }

    /** Converts the configured bootstrap addresses to the protocol's {@code Endpoints} message. */
    static Endpoints bootstrapEndpoints(ClientSettings settings) {
        boolean literal = settings.accessPoints().stream()
                .allMatch(point -> IPV4.matcher(point.host()).matches());
        var endpoints = Endpoints.newBuilder().setScheme(literal ? AddressScheme.IPv4 : AddressScheme.DOMAIN_NAME);
        for (HostPort point : settings.accessPoints()) {
            endpoints.addAddresses(Address.newBuilder().setHost(point.host()).setPort(point.port()));
        }
        return endpoints.build();
    }

    private Settings fullSettings() {
        return owner.settings()
                .setClientType(owner.type())
                .setAccessPoint(bootstrapEndpoints(link.settings()))
                .setRequestTimeout(ProtoTimes.toProto(link.settings().requestTimeout()))
                .setUserAgent(UA.newBuilder()
                        .setLanguage(Language.JAVA)
                        .setVersion(RequestHeaderSigner.VERSION)
                        .setPlatform(System.getProperty("os.name", ""))
                        .setHostname(HostName.LOCAL))
                .build();
    }

    /**
     * The session with one broker group, carried by a bidirectional Telemetry gRPC stream. If the stream ends, it is
     * reopened after a short delay, or at the next heartbeat.
     */
    private final class GroupSession {
        private final String brokerGroup;

        // The open Telemetry stream, or null if there is none. Guarded by this object's monitor.
        private @Nullable TelemetryCall call;
        private boolean ended;

        GroupSession(String brokerGroup) {
            this.brokerGroup = brokerGroup;
        }

        /** Opens the Telemetry stream and sends the client's settings, unless it is open with the newest token. */
        void open() {
            synchronized (this) {
                if (call != null && call.call.hasOutdatedToken()) {
                    call.call.cancel(io.grpc.Status.CANCELLED.withDescription("the client has a new token"));
                    call = null;
                }
                if (call != null || ended || link.isClosed()) {
                    return;
                }
                Optional<HostPort> server = link.pickServer(new RequestTarget.Group(brokerGroup), Set.of());
                if (server.isEmpty()) {
                    link.trySchedule(REOPEN_DELAY_MILLIS, this::open);
                    return;
                }
                call = new TelemetryCall(server.get(), this);
            }
            sendSettings();
        }

        private synchronized void closed(TelemetryCall which, io.grpc.Status status) {
            if (which.equals(call)) {
                call = null;
                log.debug("telemetry stream ended group={} status={}", brokerGroup, status);
                link.trySchedule(REOPEN_DELAY_MILLIS, this::open);
            }
        }

        void sendSettings() {
            send(TelemetryCommand.newBuilder().setSettings(fullSettings()).build());
        }

        private synchronized void send(TelemetryCommand command) {
            if (call != null) {
                call.call.send(command);
            }
        }

        private void onCommand(TelemetryCommand command) {
            switch (command.getCommandCase()) {
                case SETTINGS -> owner.onSettings(command.getSettings());
                case PRINT_THREAD_STACK_TRACE_COMMAND ->
                    send(TelemetryCommand.newBuilder()
                            .setStatus(Status.newBuilder().setCode(Code.OK))
                            .setThreadStackTrace(ThreadStackTrace.newBuilder()
                                    .setNonce(command.getPrintThreadStackTraceCommand()
                                            .getNonce())
                                    .setThreadStackTrace(threadDump()))
                            .build());
                case VERIFY_MESSAGE_COMMAND ->
                    owner.verifyConsumption(command.getVerifyMessageCommand())
                            .thenAccept(status -> send(TelemetryCommand.newBuilder()
                                    .setStatus(status)
                                    .setVerifyMessageResult(VerifyMessageResult.newBuilder()
                                            .setNonce(command.getVerifyMessageCommand()
                                                    .getNonce()))
                                    .build()));
                case RECOVER_ORPHANED_TRANSACTION_COMMAND ->
                    owner.onTransactionCheck(brokerGroup, command.getRecoverOrphanedTransactionCommand());
                default -> {
                    if (command.hasStatus() && command.getStatus().getCode() != Code.OK) {
                        log.warn(
                                "server rejected the session group={} code={} message={}",
                                brokerGroup,
                                command.getStatus().getCode(),
                                command.getStatus().getMessage());
                    }
                }
            }
        }

        synchronized void closeStream() {
            ended = true;
            if (call != null) {
                call.call.halfClose();
                call.call.cancel(io.grpc.Status.CANCELLED.withDescription("client closed"));
                call = null;
            }
        }
    }

    /** One Telemetry stream, which carries the client's settings and the broker's commands. */
    private final class TelemetryCall implements GrpcCall.Listener<TelemetryCommand> {
        private final GroupSession session;
        private final GrpcCall<TelemetryCommand, TelemetryCommand> call;

        TelemetryCall(HostPort server, GroupSession session) {
            this.session = session;
            var spec = new GrpcCall.Spec<>(server, getTelemetryMethod(), CallOptions.DEFAULT, signer);
            this.call = new GrpcCall<>(link, spec, this);
            call.start(1);
        }

        @Override
        public void onResponse(TelemetryCommand command) {
            call.requestNextResponse();
            session.onCommand(command);
        }

        @Override
        public void onClosed(io.grpc.Status status) {
            session.closed(this, status);
        }
    }

    private static String threadDump() {
        return Arrays.stream(ManagementFactory.getThreadMXBean().dumpAllThreads(false, false))
                .map(ThreadInfo::toString)
                .collect(Collectors.joining());
    }
}
