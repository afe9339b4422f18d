package io.argosy.broker.restore;

import static io.argosy.broker.protocol.admin.AdminResponses.respond;

import io.argosy.broker.protocol.admin.AdminResponses;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.InspectStandbyRequest;
import io.argosy.proto.v1.PassedOnBy;
import io.argosy.proto.v1.PromoteStandbyRequest;
import io.argosy.proto.v1.PromoteStandbyResponse;
import io.argosy.proto.v1.ReplicaFacts;
import io.argosy.proto.v1.StandbyGrpc;
import io.argosy.proto.v1.SyncStandbyRequest;
import io.argosy.proto.v1.SyncStandbyResponse;
import io.argosy.wire.auth.PeerAuthenticator;
import io.argosy.wire.grpc.DaemonThreads;
import io.argosy.wire.grpc.GracefulGrpcShutdown;
import io.argosy.wire.grpc.GrpcServerStart;
import io.argosy.wire.name.HostPortFormat;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerBuilder;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The admin port of a replica that is being restored. It describes the replica, serves the Standby service, and rejects
 * all other admin requests. Every caller must have the cluster secret.
 */
public final class RestoreListener implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(RestoreListener.class);

    private static final int REQUEST_BYTES_MAX = 1 << 20;
    private static final Duration SHUTDOWN_GRACE = Duration.ofSeconds(1);

    private final RestoringReplica replica;
    private final AtomicBoolean promoting = new AtomicBoolean();
    private final Server server;

    /** @throws IOException if the address cannot be bound */
    public RestoreListener(InetSocketAddress listen, RestoringReplica replica, PeerAuthenticator authenticator)
            throws IOException {
        this.replica = replica;
        ServerBuilder<?> builder = authenticator.serverBuilder(listen, REQUEST_BYTES_MAX);
        server = GrpcServerStart.start(builder.addService(adminService())
                .addService(new StandbyService())
                .build());
    }

    private ServerServiceDefinition adminService() {
        ServerServiceDefinition.Builder service = ServerServiceDefinition.builder(AdminGrpc.getServiceDescriptor());
        service.addMethod(
                AdminGrpc.getDescribeReplicaMethod(),
                ServerCalls.asyncUnaryCall((request, caller) -> respond(
                        caller, replica.describe().setStatus(AdminResponses.OK).build())));
        AdminGrpc.getServiceDescriptor().getMethods().stream()
                .filter(method -> !method.equals(AdminGrpc.getDescribeReplicaMethod()))
                .forEach(method -> reject(service, method));
        return service.build();
    }

    private <Q, A> void reject(ServerServiceDefinition.Builder service, MethodDescriptor<Q, A> method) {
        service.addMethod(method, ServerCalls.asyncUnaryCall((request, caller) -> {
            String reason = "this replica is being restored from a backup, which needs no bootstrap, and accepts"
                    + " only 'argosy backup status --admin' and 'argosy backup promote': " + replica.notServingReason();
            AdminStatus status = AdminResponses.status(AdminCode.ADMIN_CODE_FAILED_PRECONDITION, reason);
            respond(caller, AdminResponses.of(method, status));
        }));
    }

    private final class StandbyService extends StandbyGrpc.StandbyImplBase {

        @Override
        public void sync(SyncStandbyRequest request, StreamObserver<SyncStandbyResponse> caller) {
            respond(caller, replica.handlePeerStateQuery(request.getPause()));
        }

        @Override
        public void inspect(InspectStandbyRequest request, StreamObserver<ReplicaFacts> caller) {
            runInBackground(caller, () -> replica.inspect(request));
        }

        @Override
        public void checkPromotion(PromoteStandbyRequest request, StreamObserver<PromoteStandbyResponse> caller) {
            runExclusively(caller, response -> response.setReport(replica.checkPromotion(request)));
        }

        @Override
        public void promoteChecked(PromoteStandbyRequest request, StreamObserver<PromoteStandbyResponse> caller) {
            promote(request, caller);
        }

        @Override
        public void promote(PromoteStandbyRequest request, StreamObserver<PromoteStandbyResponse> caller) {
            PassedOnBy operator = PassedOnBy.newBuilder()
                    .setPrincipal(Objects.requireNonNullElse(PeerAuthenticator.PRINCIPAL.get(), ""))
                    .setAddress(
                            PeerAuthenticator.REMOTE_ADDRESS.get() instanceof InetSocketAddress remote
                                    ? HostPortFormat.format(remote)
                                    : "")
                    .build();
            log.info(
                    "promotion requested takeOver={} by={} from={}",
                    request.getTakeOver(),
                    operator.getPrincipal(),
                    operator.getAddress());
            runExclusively(caller, response -> response.setPromotion(replica.promote(request, operator)));
        }
    }

    private interface PromotionCall {
        void fillResponse(PromoteStandbyResponse.Builder response) throws PromotionRejectedException, IOException;
    }

    private void runExclusively(StreamObserver<PromoteStandbyResponse> caller, PromotionCall call) {
        if (promoting.compareAndSet(false, true)) {
            runInBackground(caller, () -> run(call));
        } else {
            respond(caller, failure(AdminCode.ADMIN_CODE_NO_LEADER, "an earlier promotion request is still running"));
        }
    }

    private static <A> void runInBackground(StreamObserver<A> caller, Supplier<A> response) {
        Runnable task = () -> {
            try {
                respond(caller, response.get());
            } catch (RuntimeException e) {
                caller.onError(Status.INTERNAL.withDescription(e.toString()).asException());
            }
        };
        DaemonThreads.named("restore-promotion").newThread(task).start();
    }

    private PromoteStandbyResponse run(PromotionCall call) {
        try {
            var response = PromoteStandbyResponse.newBuilder().setStatus(AdminResponses.OK);
            call.fillResponse(response);
            return response.build();
        } catch (PromotionRejectedException e) {
            return failure(AdminCode.ADMIN_CODE_FAILED_PRECONDITION, String.valueOf(e.getMessage()));
        } catch (IOException | RuntimeException e) {
            log.error("the promotion failed", e);
            return failure(
                    AdminCode.ADMIN_CODE_UNKNOWN_OUTCOME,
                    "the promotion did not finish: " + e.getMessage() + ". Run the command again");
        } finally {
            promoting.set(false);
        }
    }

    private static PromoteStandbyResponse failure(AdminCode code, String message) {
        return AdminResponses.of(StandbyGrpc.getPromoteMethod(), AdminResponses.status(code, message));
    }

    @Override
    public void close() {
        GracefulGrpcShutdown.stop(server, SHUTDOWN_GRACE);
    }
}
