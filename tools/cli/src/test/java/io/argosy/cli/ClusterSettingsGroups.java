package io.argosy.cli;

import com.google.protobuf.InvalidProtocolBufferException;
import io.argosy.broker.leader.access.ClusterSettingsConverter;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.ClusterGrpc;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.DescribeClusterRequest;
import io.argosy.proto.v1.DescribeClusterResponse;
import io.argosy.proto.v1.DescribeSettingsRequest;
import io.argosy.proto.v1.DescribeSettingsResponse;
import io.argosy.proto.v1.GroupView;
import io.argosy.proto.v1.ListClientsRequest;
import io.argosy.proto.v1.ListClientsResponse;
import io.argosy.proto.v1.ListMissingRightsRequest;
import io.argosy.proto.v1.ListMissingRightsResponse;
import io.argosy.proto.v1.ListTopicsRequest;
import io.argosy.proto.v1.ListTopicsResponse;
import io.argosy.proto.v1.ReplaceSettingsRequest;
import io.argosy.proto.v1.ReplaceSettingsResponse;
import io.argosy.proto.v1.ReplicaView;
import io.argosy.proto.v1.SettingsTable;
import io.argosy.wire.auth.ClusterSecret;
import io.argosy.wire.auth.PeerAuthenticator;
import io.argosy.wire.grpc.PeerEndpoints;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.UnaryOperator;

/** Stub broker groups of one replica each that store only users and permissions. Tests can inject faults. */
public final class ClusterSettingsGroups implements AutoCloseable {

    /** The remaining broker groups must respond within this time, although the process may pause for seconds. */
    private static final String OUTAGE_TIMEOUT = "8s";

    final Path secretFile;
    private final ClusterSecret secret;
    private final Server clientServer;
    private final Map<String, Group> groups = new TreeMap<>();

    /** Long at first, for slow first connections. Short during an outage, because commands then use all of it. */
    private String timeout = "60s";

    public ClusterSettingsGroups(Path directory, String... names) throws IOException {
        secretFile = StandaloneNameServer.secretFile(directory);
        secret = ClusterSecret.load(secretFile);
        for (String name : names) {
            groups.put(name, new Group(secret));
        }
        clientServer = NettyServerBuilder.forAddress(anyPort())
                .addService(new Description())
                .build()
                .start();
    }

    private static InetSocketAddress anyPort() {
        return new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    }

    public Group group(String name) {
        return Optional.ofNullable(groups.get(name)).orElseThrow();
    }

    /** Real servers do this every second. */
    void reloadSecretFile() {
        secret.reload();
    }

    private String endpoints() {
        return "127.0.0.1:" + clientServer.getPort();
    }

    public Run run(String... words) {
        return Run.runWithOptions(
                words, "--endpoints", endpoints(), "--secret-file", secretFile.toString(), "--timeout", timeout);
    }

    @Override
    public void close() {
        clientServer.shutdownNow();
        groups.values().forEach(Group::stop);
    }

    private final class Description extends ClusterGrpc.ClusterImplBase {
        @Override
        public void describeCluster(DescribeClusterRequest request, StreamObserver<DescribeClusterResponse> responses) {
            DescribeClusterResponse.Builder cluster = DescribeClusterResponse.newBuilder();
            groups.forEach((name, group) -> cluster.addGroups(GroupView.newBuilder()
                    .setName(name)
                    .addReplicas(ReplicaView.newBuilder()
                            .setReplicaId(1)
                            .setClientAddress(endpoints())
                            .setAdminAddress("127.0.0.1:" + group.port)
                            .setConnected(true))));
            respond(responses, cluster.build());
        }
    }

    private static <T> void respond(StreamObserver<T> responses, T response) {
        responses.onNext(response);
        responses.onCompleted();
    }

    private static AdminStatus status(AdminCode code) {
        return AdminStatus.newBuilder()
                .setCode(code)
                .setMessage(code == AdminCode.ADMIN_CODE_OK ? "" : "no replica leads")
                .build();
    }

    /** One broker group. All broker groups share one lock. */
    public final class Group extends AdminGrpc.AdminImplBase {

        private final Server server;
        private final int port;
        private Optional<SettingsTable> table = Optional.empty();
        private boolean leaderless;
        private boolean missingPermissionsTruncated;
        private volatile boolean enforcesTenantLimits = true;
        private Optional<UnaryOperator<ClusterSettings>> concurrentEdit = Optional.empty();
        private Optional<ReplaceSettingsRequest> pendingRequest = Optional.empty();

        private Group(ClusterSecret secret) throws IOException {
            NettyServerBuilder builder = PeerEndpoints.serverBuilder(anyPort(), 4 << 20);
            new PeerAuthenticator(secret, new SecureRandom(), System::nanoTime).enableTlsAndAuthentication(builder);
            server = builder.addService(this).build().start();
            port = server.getPort();
        }

        public void stop() {
            timeout = OUTAGE_TIMEOUT;
            server.shutdownNow();
        }

        public ClusterSettings settings() {
            synchronized (groups) {
                try {
                    return table.isEmpty()
                            ? ClusterSettings.getDefaultInstance()
                            : ClusterSettings.parseFrom(table.get().getContent());
                } catch (InvalidProtocolBufferException e) {
                    throw new IllegalStateException(e);
                }
            }
        }

        public String owningGroupName() {
            synchronized (groups) {
                return table.map(table -> table.getStamp().getHome()).orElse("");
            }
        }

        /** Makes the broker group reject changes, while it still serves reads. */
        public void loseLeaderPermanently() {
            timeout = OUTAGE_TIMEOUT;
            synchronized (groups) {
                leaderless = true;
            }
        }

        /**
         * Makes the outcome of the next change unknown. That change is applied only when the following request arrives.
         *
         * @param change another operator's change, which is applied between the two
         */
        public void loseLeaderInNextChange(UnaryOperator<ClusterSettings> change) {
            synchronized (groups) {
                concurrentEdit = Optional.of(change);
            }
        }

        /** Makes this broker group report that it does not enforce tenant limits, as below feature level 13. */
        public void ignoreTenantLimits() {
            enforcesTenantLimits = false;
        }

        /** Reports that more permissions were missing than the replica can track. */
        public void truncateMissingPermissions() {
            synchronized (groups) {
                missingPermissionsTruncated = true;
            }
        }

        @Override
        public void listTopics(ListTopicsRequest request, StreamObserver<ListTopicsResponse> responses) {
            respond(
                    responses,
                    ListTopicsResponse.newBuilder()
                            .setStatus(status(AdminCode.ADMIN_CODE_OK))
                            .build());
        }

        @Override
        public void describeSettings(
                DescribeSettingsRequest request, StreamObserver<DescribeSettingsResponse> responses) {
            DescribeSettingsResponse.Builder response = DescribeSettingsResponse.newBuilder()
                    .setStatus(status(AdminCode.ADMIN_CODE_OK))
                    .setReady(true)
                    .setEnforcesTenantLimits(enforcesTenantLimits);
            synchronized (groups) {
                table.ifPresent(response::setTable);
            }
            respond(responses, response.build());
        }

        @Override
        public void replaceSettings(ReplaceSettingsRequest request, StreamObserver<ReplaceSettingsResponse> responses) {
            ReplaceSettingsResponse.Builder response = ReplaceSettingsResponse.newBuilder();
            synchronized (groups) {
                if (leaderless) {
                    response.setStatus(status(AdminCode.ADMIN_CODE_NO_LEADER));
                } else if (concurrentEdit.isPresent() && pendingRequest.isEmpty()) {
                    pendingRequest = Optional.of(request);
                    response.setStatus(status(AdminCode.ADMIN_CODE_UNKNOWN_OUTCOME));
                } else {
                    pendingRequest.ifPresent(this::applyDelayedRequest);
                    response.setStatus(status(AdminCode.ADMIN_CODE_OK)).setOutdated(!apply(request));
                }
            }
            respond(responses, response.build());
        }

        private void applyDelayedRequest(ReplaceSettingsRequest late) {
            apply(late);
            ClusterSettings changed = concurrentEdit.orElseThrow().apply(settings());
            if (!changed.equals(settings())) {
                ReplaceSettingsRequest.Builder next = late.toBuilder().clearChanged();
                next.getTableBuilder().setContent(changed.toByteString());
                next.getTableBuilder()
                        .getStampBuilder()
                        .setVersion(late.getTable().getStamp().getVersion() + 1);
                apply(next.build());
            }
            pendingRequest = Optional.empty();
            concurrentEdit = Optional.empty();
        }

        /** Applies the request like a broker's state machine, and copies the result to the other broker groups. */
        private boolean apply(ReplaceSettingsRequest request) {
            SettingsTable next = request.getTable();
            long known = table.map(table -> table.getStamp().getVersion()).orElse(0L);
            if (leaderless
                    || (request.hasChanged() && request.getChanged() != known)
                    || !isNewerThanStoredSettings(next)) {
                return false;
            }
            table = Optional.of(next);
            ReplaceSettingsRequest copy = request.toBuilder().clearChanged().build();
            groups.values().forEach(group -> group.apply(copy));
            return true;
        }

        private boolean isNewerThanStoredSettings(SettingsTable next) {
            return table.filter(own -> !ClusterSettingsConverter.toVersion(next.getStamp())
                            .isNewerThan(ClusterSettingsConverter.toVersion(own.getStamp())))
                    .isEmpty();
        }

        @Override
        public void listClients(ListClientsRequest request, StreamObserver<ListClientsResponse> responses) {
            respond(responses, ListClientsResponse.getDefaultInstance());
        }

        @Override
        public void listMissingRights(
                ListMissingRightsRequest request, StreamObserver<ListMissingRightsResponse> responses) {
            ListMissingRightsResponse.Builder response =
                    ListMissingRightsResponse.newBuilder().setStatus(status(AdminCode.ADMIN_CODE_OK));
            synchronized (groups) {
                response.setIncomplete(missingPermissionsTruncated);
                missingPermissionsTruncated &= !request.getForget();
            }
            respond(responses, response.build());
        }
    }
}
