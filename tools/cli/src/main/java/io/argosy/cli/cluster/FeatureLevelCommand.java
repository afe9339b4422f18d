package io.argosy.cli.cluster;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.AdminClient;
import io.argosy.admin.AdminClient.ReplicaResult;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.BrokerGroupFanOut.GroupResult;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.ColumnLayout;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.format.OutputFields;
import io.argosy.broker.state.feature.Feature;
import io.argosy.cli.connection.MultiBrokerGroupCommand;
import io.argosy.cli.output.TerminalTable;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.proto.v1.DescribeReplicaResponse;
import io.argosy.proto.v1.HoldFeaturesRequest;
import io.argosy.proto.v1.HoldFeaturesResponse;
import io.argosy.proto.v1.MemberInfo;
import io.argosy.proto.v1.RaiseFeaturesRequest;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code argosy raft features}: shows, caps or raises the feature level of each broker group. */
@Command(
        name = "features",
        description = {
            "Shows the feature level (the data format version) of each broker group. Also shows the"
                    + " replicas that prevent the level from rising.",
            "Older versions cannot read data in newer formats, so a broker group enables new features only when"
                    + " all its replicas support them.",
            "The feature level rises 10 minutes after the last replica is upgraded.",
            "You can downgrade replicas only until the level rises.",
            "Exits with code 5 if a replica is unreachable or, without --hold, if one prevents the level from rising."
        },
        footer = {"argosy raft features", "argosy raft features --raise"})
final class FeatureLevelCommand extends MultiBrokerGroupCommand {

    /** Earlier versions discard a hold at the highest level that they support. */
    private static final int STORED_HOLD_LEVEL = 23;

    @ArgGroup
    private @Nullable LevelChangeOptions change;

    private static final class LevelChangeOptions {
        @Option(
                names = "--raise",
                description = "Raise the feature level immediately to the highest level that all replicas support. This"
                        + " also cancels --hold")
        private boolean raise;

        @Option(
                names = "--hold",
                paramLabel = "N",
                description = "Keep the feature level at N, so that you can still downgrade the replicas. To cancel the"
                        + " hold, use --raise")
        private @Nullable Integer levelCap;
    }

    @Override
    protected void run(AdminClient admin, BrokerGroupFanOut fanOut) {
        for (GroupResult<GroupStatus> part :
                fanOut.applyChange(admin, fanOut.groups(admin), group -> changeAndDescribe(admin, group))) {
            List<ReplicaFeatureLevel> replicas = printLevels(part.response().group, part.response().replicas);
            if (replicas.stream().anyMatch(this::makesResultPartial)) {
                fanOut.markResultPartial();
            }
        }
    }

    /** A hold is meant to keep the level from rising, so only a replica that may have missed the hold is a failure. */
    private boolean makesResultPartial(ReplicaFeatureLevel replica) {
        boolean holds = change != null && change.levelCap != null;
        return holds ? !replica.responds() : !replica.problem.isEmpty();
    }

    private record GroupStatus(DescribeReplicaResponse group, List<DescribeReplicaResponse> replicas) {}

    private GroupStatus changeAndDescribe(AdminClient admin, Group group) {
        if (change != null && change.levelCap != null) {
            capFeatureLevel(admin, group, change.levelCap);
            warnIfHoldIsDiscarded(admin, group, change.levelCap);
        } else if (change != null && change.raise) {
            capFeatureLevel(admin, group, Integer.MAX_VALUE);
            admin.request(group, stub -> stub.raiseFeatures(RaiseFeaturesRequest.getDefaultInstance()));
        }
        return new GroupStatus(admin.describeBrokerGroup(group), admin.describeRespondingReplicas(group));
    }

    /**
     * Keeps the broker group's feature level (its data format version) from rising above {@code level}. The limit is
     * sent to every reachable replica. A single replica that has the limit blocks the rise, so the limit must later be
     * removed from all replicas.
     */
    private static void capFeatureLevel(AdminClient admin, Group group, int level) {
        CommandFailure.throwUsageErrorIf(
                level < Feature.LEVEL_FIRST, "--hold must be a feature level, " + Feature.LEVEL_FIRST + " or more");
        HoldFeaturesRequest request =
                HoldFeaturesRequest.newBuilder().setLevel(level).build();
        List<ReplicaResult<HoldFeaturesResponse>> results =
                admin.requestEachReplica(group, stub -> stub.holdFeatures(request));
        List<CommandFailure> failures =
                results.stream().flatMap(result -> result.failure().stream()).toList();
        for (CommandFailure failure : failures) {
            if (!failure.isUnreachable() || failures.size() == results.size()) {
                throw failure;
            }
        }
    }

    private void warnIfHoldIsDiscarded(AdminClient admin, Group group, int level) {
        List<String> discarding = admin.describeRespondingReplicas(group).stream()
                .filter(replica -> replica.getFeatureLevelOfProgram() < STORED_HOLD_LEVEL
                        && replica.getFeatureLevelOfProgram() <= level)
                .map(replica -> "replica " + replica.getReplicaId())
                .sorted()
                .toList();
        if (!discarding.isEmpty()) {
            connection.printNote("warning: in broker group " + group.name() + ", the version of "
                    + String.join(", ", discarding)
                    + " does not store this hold. Repeat the command after you upgrade each replica");
        }
    }

    /** Prints the feature levels, and returns those of the replicas. */
    private List<ReplicaFeatureLevel> printLevels(
            DescribeReplicaResponse status, List<DescribeReplicaResponse> responses) {
        Map<Integer, DescribeReplicaResponse> byId = new TreeMap<>();
        responses.forEach(response -> byId.put(response.getReplicaId(), response));
        int activeLevel = Math.max(Feature.LEVEL_FIRST, status.getFeatureLevelInForce());
        int newest = responses.stream()
                .mapToInt(DescribeReplicaResponse::getFeatureLevelOfProgram)
                .max()
                .orElse(activeLevel);
        List<ReplicaFeatureLevel> replicas = status.getMembersList().stream()
                .map(MemberInfo::getReplicaId)
                .map(id -> ReplicaFeatureLevel.of(id, Optional.ofNullable(byId.get(id)), newest))
                .toList();
        ObjectNode body = JsonDocuments.newObject()
                .put("group", status.getGroupName())
                .put("level", activeLevel)
                .put("kafkaSkipDeleted", status.getKafkaSkipDeleted())
                .put("kafkaMaxMessageBytes", status.getKafkaMaxMessageBytes())
                .put("risesInMillis", status.getFeatureRiseMillis());
        body.set("replicas", REPLICA_FIELDS.toJsonArray(replicas));
        OutputFields<Feature> features = new OutputFields<Feature>()
                .json("name", Feature::jsonName)
                .column("FEATURE", Feature::label, ColumnLayout.PLAIN.wrapped())
                .columnAndJson("LEVEL", "level", Feature::level)
                .json("on", feature -> feature.level() <= activeLevel)
                .column("STATE", feature -> feature.level() <= activeLevel ? "on" : "off");
        List<Feature> all = List.of(Feature.values());
        body.set("features", features.toJsonArray(all));
        String newline = System.lineSeparator();
        connection.printResult(
                "Features",
                body,
                () -> "broker group " + status.getGroupName() + " is at feature level " + activeLevel
                        + nextLevelIncreaseText(status) + newline + TerminalTable.render(REPLICA_FIELDS, replicas)
                        + newline
                        + TerminalTable.render(features, all) + newline
                        + "topic.kafkaSkipDeleted: " + status.getKafkaSkipDeleted() + newline
                        + "topic.kafkaMaxMessageBytes: " + status.getKafkaMaxMessageBytes() + newline);
        return replicas;
    }

    /** @param level the highest supported feature level, or 0 if the replica does not respond */
    private record ReplicaFeatureLevel(int id, String version, int level, String problem) {

        static ReplicaFeatureLevel of(int id, Optional<DescribeReplicaResponse> response, int newest) {
            int level = response.map(status -> Math.max(Feature.LEVEL_FIRST, status.getFeatureLevel()))
                    .orElse(0);
            String version = response.map(DescribeReplicaResponse::getVersion).orElse("?");
            return new ReplicaFeatureLevel(
                    id, version, level, FeatureLevelCommand.problem(id, response, level, newest));
        }

        boolean responds() {
            return level != 0;
        }
    }

    private static final OutputFields<ReplicaFeatureLevel> REPLICA_FIELDS = new OutputFields<ReplicaFeatureLevel>()
            .columnAndJson("REPLICA", "replicaId", ReplicaFeatureLevel::id)
            .columnAndJson("VERSION", "version", ReplicaFeatureLevel::version, ColumnLayout.PLAIN.withHideOrder(1))
            .json("level", ReplicaFeatureLevel::level)
            .column("SUPPORTS", replica -> replica.responds() ? replica.level : "?")
            .columnAndJson("PROBLEM", "problem", ReplicaFeatureLevel::problem, ColumnLayout.PLAIN.wrapped());

    private static String nextLevelIncreaseText(DescribeReplicaResponse status) {
        long millis = status.getFeatureRiseMillis();
        return millis == 0
                ? ""
                : "; the level rises in " + Duration.ofMillis(millis).toMinutes() + " min "
                        + Duration.ofMillis(millis).toSecondsPart() + " s, or immediately with --raise";
    }

    private static String problem(int id, Optional<DescribeReplicaResponse> response, int known, int newest) {
        if (response.isEmpty()) {
            return "unreachable: start it, or run 'argosy raft remove --replica " + id + "'";
        }
        if (known >= newest) {
            return "";
        }
        return known < response.get().getFeatureLevelOfProgram()
                ? "held at " + known + ": use --raise to cancel the hold"
                : "older version: upgrade it";
    }
}
