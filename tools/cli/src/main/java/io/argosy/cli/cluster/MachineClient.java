package io.argosy.cli.cluster;

import io.argosy.admin.AdminClient;
import io.argosy.admin.CliExitCodes;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.ColumnLayout;
import io.argosy.admin.format.ControlCharEscaper;
import io.argosy.admin.format.OutputFields;
import io.argosy.broker.MachineConfig;
import io.argosy.broker.hosts.HostEntry;
import io.argosy.proto.v1.LocalReplicaInfo;
import io.argosy.proto.v1.LocalReplicaState;
import io.argosy.proto.v1.LocalReplicasRequest;
import io.argosy.proto.v1.LocalReplicasResponse;
import io.argosy.proto.v1.MachineGrpc;
import io.argosy.proto.v1.MachineGrpc.MachineBlockingStub;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/** Sends requests to the process that runs all replicas of a machine. */
public record MachineClient(AdminClient admin, String address) {

    public enum Operation {
        LIST,
        STOP,
        START,
        RESTART
    }

    /** A replica of a machine. */
    public record Row(String machine, LocalReplicaInfo info) {

        public String brokerGroup() {
            return info.getBrokerGroup();
        }

        public boolean isReady() {
            return info.getReady();
        }

        public boolean isStopped() {
            return info.getState() == LocalReplicaState.LOCAL_REPLICA_STATE_STOPPED;
        }

        public boolean hasFailed() {
            return info.getState() == LocalReplicaState.LOCAL_REPLICA_STATE_FAILED;
        }

        public String problem() {
            return ControlCharEscaper.escape(info.getProblem());
        }

        public String state() {
            return info.getState().name().replace("LOCAL_REPLICA_STATE_", "").toLowerCase(Locale.ROOT);
        }

        String label() {
            return "the replica of " + brokerGroup() + " on " + machine;
        }
    }

    static final OutputFields<Row> FIELDS = new OutputFields<Row>()
            .columnAndJson("MACHINE", "machine", Row::machine)
            .columnAndJson("BROKER GROUP", "brokerGroup", Row::brokerGroup)
            .columnAndJson("STATE", "state", Row::state)
            .columnAndJson("READY", "ready", Row::isReady, ColumnLayout.PLAIN.withHideOrder(2))
            .column("HEAP MIB", row -> row.info.getHeapBytes() >> 20, ColumnLayout.PLAIN.withHideOrder(1))
            .json("heapBytes", row -> row.info.getHeapBytes())
            .json("dataDirectory", row -> row.info.getDataDirectory())
            .columnAndJson("PROBLEM", "problem", Row::problem, ColumnLayout.SPARSE.wrapped());

    /** @param machine a host, with or without a port */
    public static MachineClient of(AdminClient admin, String machine) {
        try {
            return new MachineClient(
                    admin,
                    HostEntry.parse(machine)
                            .address(0, MachineConfig.ADMIN_PORT_DEFAULT)
                            .toString());
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage("--machines: " + e.getMessage());
        }
    }

    /** @param brokerGroups empty for all */
    public List<Row> list(List<String> brokerGroups) {
        return call(Operation.LIST, brokerGroups, false);
    }

    /** Returns the selected replicas after the operation. */
    public List<Row> call(Operation operation, List<String> brokerGroups, boolean dryRun) {
        var request = LocalReplicasRequest.newBuilder()
                .addAllBrokerGroups(brokerGroups)
                .setDryRun(dryRun)
                .build();
        try {
            LocalReplicasResponse response = admin.sendRequestTo(address, stub -> {
                MachineBlockingStub machine = MachineGrpc.newBlockingStub(stub.getChannel())
                        .withDeadlineAfter(admin.timeout().toMillis(), TimeUnit.MILLISECONDS);
                return switch (operation) {
                    case LIST -> machine.listReplicas(request);
                    case STOP -> machine.stopReplicas(request);
                    case START -> machine.startReplicas(request);
                    case RESTART -> machine.restartReplicas(request);
                };
            });
            return response.getReplicasList().stream()
                    .map(info -> new Row(address, info))
                    .toList();
        } catch (CommandFailure e) {
            if (e.exitCode() == CliExitCodes.NOT_REACHABLE) {
                throw CommandFailure.unreachable(e.getMessage()
                        + ". If admin.host is set, pass that address in --machines. If 'argosy-broker' has exited, its replicas are"
                        + " stopped. Control that service, and 'argosy-broker@NAME', with systemctl");
            }
            if (e.exitCode() == CliExitCodes.REJECTED) {
                throw CommandFailure.rejected(address + ": " + e.getMessage());
            }
            throw e;
        }
    }

    @Override
    public String toString() {
        return address;
    }
}
