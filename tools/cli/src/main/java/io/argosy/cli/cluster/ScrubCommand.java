package io.argosy.cli.cluster;

import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.BrokerGroupFanOut.GroupResult;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.KnownOutages;
import io.argosy.admin.ParallelRequests;
import io.argosy.admin.Sleeper;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.format.TextFormatting;
import io.argosy.admin.health.ClusterHealth;
import io.argosy.cli.connection.MultiBrokerGroupCommand;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.client.ClusterDescription.Replica;
import io.argosy.proto.v1.DescribeReplicaResponse;
import io.argosy.proto.v1.ScrubRequest;
import io.argosy.proto.v1.ScrubResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code argosy raft scrub}: makes replicas verify all stored checksums and repair corruption from their peers. */
@Command(
        name = "scrub",
        description = {
            "Verifies the checksums of all stored data, and repairs corrupted data by copying it from"
                    + " the other replicas.",
            "Replicas also run this check automatically, at the interval set by raft.scrubInterval.",
            "Exits with code 5 if corruption remains or a replica could not be queried."
        },
        footer = {"argosy raft scrub", "argosy raft scrub --replica 2 --rate 50"})
final class ScrubCommand extends MultiBrokerGroupCommand {

    private static final Duration POLL_INTERVAL = Duration.ofMillis(500);
    private static final long REPORT_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(2);

    @Option(
            names = "--replica",
            paramLabel = "N",
            converter = ReplicaIdConverter.class,
            description = "Scrub only this replica (default: all)")
    private int id;

    @Option(
            names = "--rate",
            paramLabel = "MIB",
            description = "Read rate for each replica, in MiB per second (default: raft.scrubBytesPerSecond)")
    private @Nullable Long mebibytesPerSecond;

    @Option(
            names = "--wait",
            paramLabel = "DURATION",
            defaultValue = "60s",
            description = "Maximum time to wait for repairs after the scan (default: ${DEFAULT-VALUE})")
    private Duration waitTimeout = Duration.ZERO;

    /**
     * A scrub (a checksum verification of all stored data) that was started on one replica.
     *
     * @param scrubCountBefore the replica's count of completed scrubs at the start; this scrub is finished once the count is
     *     higher
     */
    private record StartedScrub(Replica replica, long scrubCountBefore) {}

    @Override
    protected void validateArgs() {
        var _ = bytesPerSecond();
    }

    @Override
    protected void run(AdminClient admin, BrokerGroupFanOut fanOut) {
        List<Group> all = fanOut.groups(admin);
        List<Group> groups = id == 0 ? all : List.of(AdminClient.requireSingleGroup(all));
        for (GroupResult<ScrubResults> part :
                fanOut.query(admin, groups, group -> scrub(admin, group, groupLabel(group, groups)))) {
            ScrubResults found = part.response();
            printScrubResults(part.group(), groupLabel(part.group(), groups), found.responses, found.failures);
            if (!found.failures.isEmpty() || found.responses.values().stream().anyMatch(s -> s.getOpenCount() > 0)) {
                fanOut.markResultPartial();
            }
        }
    }

    /** Returns the prefix of a replica ID, such as "replica g1/". Omits the broker group if it is the only one. */
    private static String groupLabel(Group group, List<Group> groups) {
        return groups.size() == 1 ? "replica " : "replica " + group.name() + "/";
    }

    /** The scrub results and errors of one broker group, by replica ID. */
    private record ScrubResults(Map<Integer, ScrubResponse> responses, Map<Integer, String> failures) {}

    private ScrubResults scrub(AdminClient admin, Group group, String label) {
        List<Replica> selected = KnownOutages.replicasOf(group).stream()
                .filter(replica -> id == 0 || replica.replicaId() == id)
                .toList();
        CommandFailure.rejectIfPresent(
                selected.isEmpty(),
                "broker group " + group.name() + " has no replica " + id + ": 'argosy raft status' lists its replicas");
        Map<Integer, String> failures = new TreeMap<>();
        Map<Integer, StartedScrub> asked = new TreeMap<>();
        var begun = ParallelRequests.start(
                selected, replica -> new StartedScrub(replica, startScrub(admin, replica, bytesPerSecond())));
        for (int i = 0; i < selected.size(); i++) {
            int replica = selected.get(i).replicaId();
            try {
                asked.put(replica, begun.get(i).get());
            } catch (CommandFailure e) {
                failures.put(replica, String.valueOf(e.getMessage()));
            }
        }
        Map<Integer, ScrubResponse> responses = awaitScrubs(admin, label, asked, failures);
        if (!failures.isEmpty()) {
            List<DescribeReplicaResponse> others = admin.describeRespondingReplicas(group);
            failures.replaceAll((replica, problem) -> ClusterHealth.stopReason(replica, others)
                    .map(stopped -> "it shut itself down, exit code " + stopped.getExitCode() + ": "
                            + stopped.getReason() + ". Start it again")
                    .orElse(problem));
        }
        return new ScrubResults(responses, failures);
    }

    /** Returns the {@code --rate} in bytes per second, or 0 to use the replica's configured rate. */
    private long bytesPerSecond() {
        if (mebibytesPerSecond == null) {
            return 0;
        }
        CommandFailure.throwUsageErrorIf(
                mebibytesPerSecond <= 0 || mebibytesPerSecond > Long.MAX_VALUE >> 20, "--rate must be positive");
        return mebibytesPerSecond << 20;
    }

    private static long startScrub(AdminClient admin, Replica replica, long bytesPerSecond) {
        ScrubRequest request = ScrubRequest.newBuilder()
                .setBegin(true)
                .setBytesPerSecond(bytesPerSecond)
                .build();
        return admin.sendRequestTo(replica.adminAddress(), stub -> stub.scrub(request))
                .getFinished();
    }

    /**
     * Polls the replicas until all have finished verifying their data. If a replica found corruption, also waits for
     * the repair, for at most {@code --wait}.
     */
    private Map<Integer, ScrubResponse> awaitScrubs(
            AdminClient admin, String label, Map<Integer, StartedScrub> asked, Map<Integer, String> failures) {
        Map<Integer, ScrubResponse> responses = new TreeMap<>();
        Map<Integer, Long> readNanos = new TreeMap<>();
        long nextLineNanos = System.nanoTime() + REPORT_INTERVAL_NANOS;
        while (true) {
            boolean waiting = false;
            for (StartedScrub scrub : asked.values()) {
                int replica = scrub.replica.replicaId();
                if (failures.containsKey(replica)) {
                    continue;
                }
                try {
                    ScrubResponse now = admin.sendRequestTo(
                            scrub.replica.adminAddress(), stub -> stub.scrub(ScrubRequest.getDefaultInstance()));
                    responses.put(replica, now);
                    boolean read = now.getFinished() > scrub.scrubCountBefore;
                    if (read) {
                        readNanos.putIfAbsent(replica, System.nanoTime());
                    }
                    waiting |= !read
                            || (now.getOpenCount() > 0
                                    && System.nanoTime() - readNanos.getOrDefault(replica, 0L) < waitTimeout.toNanos());
                } catch (CommandFailure e) {
                    failures.put(replica, String.valueOf(e.getMessage()));
                }
            }
            if (!waiting) {
                return responses;
            }
            if (System.nanoTime() - nextLineNanos >= 0) {
                nextLineNanos = System.nanoTime() + REPORT_INTERVAL_NANOS;
                responses.forEach((replica, now) -> connection.printNote(formatProgress(label + replica, now)));
            }
            Sleeper.sleep(POLL_INTERVAL);
        }
    }

    private static String formatProgress(String replica, ScrubResponse now) {
        return TextFormatting.format(
                "%s: %,d of %,d bytes read, %d damaged, %d repaired",
                replica, now.getDoneBytes(), now.getTotalBytes(), now.getDamaged(), now.getRepaired());
    }

    private void printScrubResults(
            Group group, String label, Map<Integer, ScrubResponse> responses, Map<Integer, String> failures) {
        var body = JsonDocuments.newObject().put("group", group.name());
        var list = body.putArray("replicas");
        StringBuilder text = new StringBuilder();
        responses.forEach((replica, now) -> {
            var node = list.addObject()
                    .put("replicaId", replica)
                    .put("readBytes", now.getDoneBytes())
                    .put("damaged", now.getDamaged())
                    .put("repaired", now.getRepaired())
                    .put("problem", failures.getOrDefault(replica, ""));
            var open = node.putArray("open");
            now.getOpenList().forEach(open::add);
            text.append(formatProgress(label + replica, now))
                    .append(" since it started")
                    .append(System.lineSeparator());
            now.getOpenList()
                    .forEach(place ->
                            text.append("  STILL DAMAGED ").append(place).append(System.lineSeparator()));
        });
        failures.forEach((replica, problem) -> {
            if (!responses.containsKey(replica)) {
                list.addObject().put("replicaId", replica).put("problem", problem);
            }
            text.append(label).append(replica).append(": ").append(problem).append(System.lineSeparator());
        });
        connection.printResult("Scrubbed", body, text::toString);
    }
}
