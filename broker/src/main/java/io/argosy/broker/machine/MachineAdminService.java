package io.argosy.broker.machine;

import io.argosy.broker.protocol.admin.AdminResponses;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.LocalReplicaInfo;
import io.argosy.proto.v1.LocalReplicaState;
import io.argosy.proto.v1.LocalReplicasRequest;
import io.argosy.proto.v1.LocalReplicasResponse;
import io.argosy.proto.v1.MachineGrpc;
import io.argosy.wire.auth.PeerAuthenticator;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Serves {@code argosy replica}. Its methods block, so they must not run on a network thread. */
final class MachineAdminService extends MachineGrpc.MachineImplBase {

    private static final Logger log = LoggerFactory.getLogger(MachineAdminService.class);

    private final MachineReplicas replicas;

    MachineAdminService(MachineReplicas replicas) {
        this.replicas = replicas;
    }

    @Override
    public void listReplicas(LocalReplicasRequest request, StreamObserver<LocalReplicasResponse> caller) {
        respond(caller, () -> {
            replicas.forgetRetired();
            return describe(request);
        });
    }

    @Override
    public void stopReplicas(LocalReplicasRequest request, StreamObserver<LocalReplicasResponse> caller) {
        respond(caller, () -> {
            if (request.getDryRun()) {
                replicas.select(request.getBrokerGroupsList()).forEach(LocalReplica::requireNoOtherProcess);
            } else {
                logChange("stop", request);
                replicas.stop(request.getBrokerGroupsList()).join();
            }
            return describe(request);
        });
    }

    @Override
    public void startReplicas(LocalReplicasRequest request, StreamObserver<LocalReplicasResponse> caller) {
        respond(caller, () -> start(request, false));
    }

    @Override
    public void restartReplicas(LocalReplicasRequest request, StreamObserver<LocalReplicasResponse> caller) {
        respond(caller, () -> start(request, true));
    }

    private Map<String, LocalReplicaInfo> start(LocalReplicasRequest request, boolean restart) {
        List<ReplicaDefinition> definitions = replicas.checkedDefinitions(request.getBrokerGroupsList(), restart);
        if (!request.getDryRun()) {
            logChange(restart ? "restart" : "start", request);
            replicas.start(definitions, restart).join();
        }
        Map<String, LocalReplicaInfo> described = describe(request);
        // A dry run also lists the replicas that the start would add.
        definitions.forEach(definition -> described.putIfAbsent(
                definition.brokerGroup(),
                describe(definition)
                        .setState(LocalReplicaState.LOCAL_REPLICA_STATE_STOPPED)
                        .build()));
        return described;
    }

    private static void logChange(String change, LocalReplicasRequest request) {
        log.info(
                "an operator requests a {} of replicas groups={} from={}",
                change,
                request.getBrokerGroupsCount() == 0 ? "all" : request.getBrokerGroupsList(),
                PeerAuthenticator.REMOTE_ADDRESS.get());
    }

    private Map<String, LocalReplicaInfo> describe(LocalReplicasRequest request) {
        Map<String, LocalReplicaInfo> described = new TreeMap<>();
        for (LocalReplica replica : replicas.select(request.getBrokerGroupsList())) {
            Map<String, String> problems = MachineStatus.problemsOf(replica);
            described.put(
                    replica.brokerGroup(),
                    describe(replica.definition())
                            .setState(toProto(replica.condition().state()))
                            .setReady(problems.isEmpty())
                            .setProblem(String.join("; ", problems.values()))
                            .setHeapBytes(replica.heapBytes())
                            .build());
        }
        return described;
    }

    private static LocalReplicaInfo.Builder describe(ReplicaDefinition definition) {
        return LocalReplicaInfo.newBuilder()
                .setBrokerGroup(definition.brokerGroup())
                .setDataDirectory(definition.dataDir().toAbsolutePath().toString());
    }

    private static LocalReplicaState toProto(LocalReplica.State state) {
        return switch (state) {
            case STARTING -> LocalReplicaState.LOCAL_REPLICA_STATE_STARTING;
            case RUNNING -> LocalReplicaState.LOCAL_REPLICA_STATE_RUNNING;
            case STOPPED -> LocalReplicaState.LOCAL_REPLICA_STATE_STOPPED;
            case FAILED -> LocalReplicaState.LOCAL_REPLICA_STATE_FAILED;
        };
    }

    private static void respond(
            StreamObserver<LocalReplicasResponse> caller, Supplier<Map<String, LocalReplicaInfo>> operation) {
        var response = LocalReplicasResponse.newBuilder();
        try {
            response.addAllReplicas(operation.get().values()).setStatus(AdminResponses.OK);
        } catch (RuntimeException e) {
            Throwable cause = e instanceof CompletionException && e.getCause() != null ? e.getCause() : e;
            if (cause instanceof ReplicaControlException) {
                response.setStatus(AdminResponses.status(
                        AdminCode.ADMIN_CODE_FAILED_PRECONDITION, String.valueOf(cause.getMessage())));
            } else {
                log.error("a request about the replicas failed", cause);
                response.setStatus(AdminResponses.status(AdminCode.ADMIN_CODE_INTERNAL, cause.toString()));
            }
        }
        AdminResponses.respond(caller, response.build());
    }
}
