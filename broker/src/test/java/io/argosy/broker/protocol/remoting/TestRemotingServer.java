package io.argosy.broker.protocol.remoting;

import com.google.protobuf.ByteString;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.leader.core.OffsetIdTopicNumbers;
import io.argosy.broker.protocol.rocketmq.ForwardingBrokerApi;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessageType;
import io.argosy.server.listener.ClientLimits;
import io.argosy.server.listener.ClientListenerFactory;
import io.argosy.server.listener.TestListeners;
import io.argosy.server.remoting.RemotingAccessControl;
import io.argosy.server.remoting.RemotingAuditLog;
import io.argosy.server.remoting.RemotingDispatcher;
import io.argosy.server.remoting.RemotingFrame;
import io.argosy.server.remoting.RemotingSocket;
import io.argosy.wire.access.AuthenticationResult;
import io.argosy.wire.name.Namespaces;
import io.argosy.wire.protocol.DelayLevels;
import io.argosy.wire.protocol.SettingDefaults;
import io.argosy.wire.route.RouteSource;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** A remoting port that is backed by the services of a test. */
final class TestRemotingServer implements AutoCloseable {

    /** The leader does not accept remoting clients. */
    private static final RouteSource.BrokerGroup GROUP = new RouteSource.BrokerGroup(
            "g1",
            Optional.empty(),
            1,
            Optional.of(1),
            List.of(replica(1, false), replica(2, true), replica(3, true)),
            Optional.empty());

    static final OffsetIdTopicNumbers NO_TOPICS = new OffsetIdTopicNumbers() {
        @Override
        public boolean areEnabled() {
            return false;
        }

        @Override
        public int numberOf(String topic) {
            return UNKNOWN;
        }

        @Override
        public Optional<String> topicOf(int number) {
            return Optional.empty();
        }
    };

    private static final MessageLookupSource NO_MESSAGES = new MessageLookupSource() {
        @Override
        public void find(Query query, Consumer<List<Message>> callback, Consumer<String> failed) {
            callback.accept(List.of());
        }

        @Override
        public void findAt(
                String topic, int queueId, long offset, Consumer<List<Message>> callback, Consumer<String> failed) {
            callback.accept(List.of());
        }
    };

    /** Returns a gate for a server without users and quotas. */
    private static SendAdmission admitAll() {
        byte[] key = new byte[32];
        new SecureRandom().nextBytes(key);
        return new SendAdmission() {
            @Override
            public Optional<BrokerError> sendRejection(String user, String clientId, String address, String topic) {
                return Optional.empty();
            }

            @Override
            public CombiningLimits combiningLimits(String user) {
                return CombiningLimits.MAX;
            }

            @Override
            public Optional<BrokerError> chargeReplyToQuota(String user, int bytes) {
                return Optional.empty();
            }

            @Override
            public List<byte[]> replySigningKeys() {
                return List.of(key);
            }

            @Override
            public boolean signsReplyAddresses() {
                return true;
            }
        };
    }

    private static RouteSource.Replica replica(int id, boolean remoting) {
        return new RouteSource.Replica(id, "b" + id, 10911, "b" + id + ":1", true, 0, remoting, false);
    }

    final List<RemotingAuditLog.Event> auditEvents = new CopyOnWriteArrayList<>();

    /** Each user signs with its name alone. */
    private final RemotingAccessControl accessControl = new RemotingAccessControl() {
        @Override
        public RemotingAuditLog auditLog() {
            return auditEvents::add;
        }

        @Override
        public AuthenticationResult authenticate(
                String accessKey, ByteString signed, String signature, boolean operator) {
            return accessKey.isEmpty() ? AuthenticationResult.NONE : new AuthenticationResult(accessKey, "");
        }

        @Override
        public boolean mayManage(String user, String group) {
            return user.equals("manager");
        }

        @Override
        public boolean mayRead(String user, String topic) {
            return !topic.equals("private") || user.equals("manager");
        }

        @Override
        public boolean mayWrite(String user, String topic) {
            return true;
        }
    };

    final AtomicLong broadcastSkips = new AtomicLong();
    final RemotingDispatcher dispatcher;
    final RemotingClientRegistry clients;
    final ClientLimits limits = ClientLimits.of(32 << 20, 32 << 20, 100);
    volatile Optional<String> closedReason = Optional.empty();
    volatile List<RouteSource.BrokerGroup> otherGroups = List.of();
    /** How far the server's clock is ahead of {@link #time}. */
    volatile Duration clockOffset = Duration.ZERO;

    /** The base clock of the server. The server's time is this time plus {@link #clockOffset}. */
    volatile InstantSource time = InstantSource.system();

    private final Server server;

    private TestRemotingServer(int self, List<ServerServiceDefinition> services, MessageLookupSource finder)
            throws Exception {
        RouteSource routes = new RouteSource() {
            @Override
            public List<BrokerGroup> allBrokerGroups() {
                return Stream.concat(Stream.of(GROUP), otherGroups.stream()).toList();
            }

            @Override
            public List<TopicQueues> queuesPerBrokerGroup(String topic) {

                return topic.equals("t") ? List.of(new TopicQueues(GROUP, 4, List.of(MessageType.NORMAL))) : List.of();
            }
        };
        RemotingDispatcher.Dependencies common = new RemotingDispatcher.Dependencies(
                services,
                routes,
                () -> Namespaces.NONE,
                accessControl,
                () -> time.instant().plus(clockOffset));
        RemotingHandlerWiring handlers = new RemotingHandlerWiring(
                common,
                new RemotingHandlerWiring.Dependencies(
                        self,
                        "g1",
                        (topic, queueId) -> new QueueBoundsLookup.Bounds(0, 0),
                        new TrafficMeters(topic -> 500, TreeMap::new),
                        broadcastSkips::addAndGet,
                        Map::of,
                        NO_TOPICS,
                        finder,
                        group -> group.equals("brief") ? 3 : 17,
                        group -> SettingDefaults.PRIORITY_FACTOR_STRICT,
                        () -> ServerServiceDefinition.builder("none").build(),
                        () -> closedReason,
                        admitAll(),
                        () -> DelayLevels.DEFAULT,
                        new MessageTraces(() -> false, user -> ""),
                        host -> CompletableFuture.completedFuture(List.of()),
                        (topic, queueCount, task) -> task.run(),
                        PullRouter.FORWARDING,
                        () -> CompletableFuture.completedFuture(null)),
                request -> new ForwardingBrokerApi(request, () -> 0),
                () -> 0);
        clients = handlers.clients;
        dispatcher = self == 0 ? new RemotingDispatcher(common, Optional.empty()) : handlers.dispatcher();
        server = ClientListenerFactory.builder(
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                        TestListeners.selfSignedTls(),
                        limits,
                        Optional.of(dispatcher))
                .build()
                .start();
    }

    /** @param services over bytes */
    static TestRemotingServer open(int self, List<ServerServiceDefinition> services) throws Exception {
        return new TestRemotingServer(self, services, NO_MESSAGES);
    }

    static TestRemotingServer open(int self, List<ServerServiceDefinition> services, MessageLookupSource finder)
            throws Exception {
        return new TestRemotingServer(self, services, finder);
    }

    int port() {
        return server.getPort();
    }

    Client connect() throws IOException {
        return new Client(new Socket(InetAddress.getLoopbackAddress(), server.getPort()));
    }

    @Override
    public void close() {
        server.shutdownNow();
    }

    static final class Client implements AutoCloseable {

        final Socket socket;
        private final AtomicInteger requestIds = new AtomicInteger(100);

        private Client(Socket socket) {
            this.socket = socket;
        }

        /** Sends a request, and returns its number. */
        int send(int code, Map<String, String> fields, String text) throws IOException {
            int opaque = requestIds.incrementAndGet();
            ByteString body = ByteString.copyFromUtf8(text);
            socket.getOutputStream()
                    .write(new RemotingFrame(true, code, 0, 409, opaque, 0, "", fields, body).encodePrefixAndHeader());
            socket.getOutputStream().write(body.toByteArray());
            return opaque;
        }

        /** The answer to it; what the server says by itself meanwhile is passed over. */
        RemotingFrame call(int code, Map<String, String> fields, String text) throws IOException {
            int opaque = send(code, fields, text);
            RemotingFrame frame = readFrame();
            while (!frame.isResponse() || frame.opaque() != opaque) {
                frame = readFrame();
            }
            return frame;
        }

        RemotingFrame readFrame() throws IOException {
            return RemotingSocket.read(socket);
        }

        @Override
        public void close() throws IOException {
            socket.close();
        }
    }
}
