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

/**
 * {@code argosy raft features}: shows, caps or raises the feature level of each broker group. The feature level
 * determines which newer broker features are enabled.
 */
@Command(
        name = "features",
        description = {
            "Shows the feature level (the data format version) of each broker group. Also shows the"
                    + " replicas that prevent the level from rising.",
            "Older versions cannot read data in newer formats, so a broker group enables new features only when"
                    + " all its replicas support them.",
            "The feature level rises 10 minutes after the last replica is upgraded.",
            "You can downgrade replicas only until the level rises.",
            "Exits with code 5 if a replica is unreachable or supports a lower level than the others."
        },
        footer = {"argosy raft features", "argosy raft features --raise"})
final class FeatureLevelCommand extends MultiBrokerGroupCommand {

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
        private @Nullable Integer hold;
    }

    @Override
    protected void run(AdminClient admin, BrokerGroupFanOut each) {
        for (GroupResult<GroupStatus> part :
                each.change(admin, each.groups(admin), group -> changeAndDescribe(admin, group))) {
            if (!show(part.answer().group, part.answer().replicas)) {
                each.markPartial();
            }
        }
    }

    private record GroupStatus(DescribeReplicaResponse group, List<DescribeReplicaResponse> replicas) {}

    private GroupStatus changeAndDescribe(AdminClient admin, Group group) {
        if (change != null && change.hold != null) {
            hold(admin, group, change.hold);
        } else if (change != null && change.raise) {
            hold(admin, group, Integer.MAX_VALUE);
            admin.ask(group, stub -> stub.raiseFeatures(RaiseFeaturesRequest.getDefaultInstance()));
        }
        return new GroupStatus(admin.describe(group), admin.describeAll(group));
    }

    /**
     * Keeps the broker group's feature level (its data format version) from rising above {@code level}. The limit is
     * sent to every reachable replica. A single replica that has the limit blocks the rise, so the limit must later be
     * removed from all replicas.
     */
    private static void hold(AdminClient admin, Group group, int level) {
        CommandFailure.usageIf(
                level < Feature.LEVEL_FIRST, "--hold must be a feature level, " + Feature.LEVEL_FIRST + " or more");
        HoldFeaturesRequest request =
                HoldFeaturesRequest.newBuilder().setLevel(level).build();
        List<ReplicaResult<HoldFeaturesResponse>> said =
                admin.askEach(group.replicas(), stub -> stub.holdFeatures(request));
        List<CommandFailure> failures =
                said.stream().flatMap(each -> each.failure().stream()).toList();
        for (CommandFailure failure : failures) {
            if (!failure.isUnreachable() || failures.size() == said.size()) {
                throw failure;
            }
        }
    }

    /** Prints the feature levels, and returns true if no replica prevents the level from rising. */
    private boolean show(DescribeReplicaResponse seen, List<DescribeReplicaResponse> answers) {
        Map<Integer, DescribeReplicaResponse> byId = new TreeMap<>();
        answers.forEach(answer -> byId.put(answer.getReplicaId(), answer));
        int inForce = Math.max(Feature.LEVEL_FIRST, seen.getFeatureLevelInForce());
        int newest = answers.stream()
                .mapToInt(DescribeReplicaResponse::getFeatureLevelOfProgram)
                .max()
                .orElse(inForce);
        List<ReplicaFeatureLevel> replicas = seen.getMembersList().stream()
                .map(MemberInfo::getReplicaId)
                .map(id -> ReplicaFeatureLevel.of(id, Optional.ofNullable(byId.get(id)), newest))
                .toList();
        ObjectNode body = JsonDocuments.object()
                .put("group", seen.getGroupName())
                .put("level", inForce)
                .put("risesInMillis", seen.getFeatureRiseMillis());
        body.set("replicas", REPLICAS.array(replicas));
        OutputFields<Feature> features = new OutputFields<Feature>()
                .json("name", Feature::jsonName)
                .column("FEATURE", Feature::label, ColumnLayout.PLAIN.wrapped())
                .both("LEVEL", "level", Feature::level)
                .json("on", feature -> feature.level() <= inForce)
                .column("STATE", feature -> feature.level() <= inForce ? "on" : "off");
        List<Feature> all = List.of(Feature.values());
        body.set("features", features.array(all));
        String newline = System.lineSeparator();
        common.show(
                "Features",
                body,
                () -> "broker group " + seen.getGroupName() + " is at feature level " + inForce + next(seen) + newline
                        + TerminalTable.of(REPLICAS, replicas) + newline + TerminalTable.of(features, all));
        return replicas.stream().allMatch(replica -> replica.problem.isEmpty());
    }

    /**
     * The software version of one replica, and the highest feature level that it supports.
     *
     * @param level the supported feature level, or 0 if the replica does not respond
     */
    private record ReplicaFeatureLevel(int id, String version, int level, String problem) {

        static ReplicaFeatureLevel of(int id, Optional<DescribeReplicaResponse> answer, int newest) {
            int level = answer.map(own -> Math.max(Feature.LEVEL_FIRST, own.getFeatureLevel()))
                    .orElse(0);
            String version = answer.map(DescribeReplicaResponse::getVersion).orElse("?");
            return new ReplicaFeatureLevel(id, version, level, FeatureLevelCommand.problem(id, answer, level, newest));
        }
    }

    private static final OutputFields<ReplicaFeatureLevel> REPLICAS = new OutputFields<ReplicaFeatureLevel>()
            .both("REPLICA", "replicaId", ReplicaFeatureLevel::id)
            .both("VERSION", "version", ReplicaFeatureLevel::version, ColumnLayout.PLAIN.leftOut(1))
            .json("level", ReplicaFeatureLevel::level)
            .column("SUPPORTS", replica -> replica.level == 0 ? "?" : replica.level)
            .both("PROBLEM", "problem", ReplicaFeatureLevel::problem, ColumnLayout.PLAIN.wrapped());

    private static String next(DescribeReplicaResponse seen) {
        long millis = seen.getFeatureRiseMillis();
        return millis == 0
                ? ""
                : "; the level rises in " + Duration.ofMillis(millis).toMinutes() + " min "
                        + Duration.ofMillis(millis).toSecondsPart() + " s, or immediately with --raise";
    }

    private static String problem(int id, Optional<DescribeReplicaResponse> answer, int known, int newest) {
        if (answer.isEmpty()) {
            return "unreachable: start it, or run 'argosy raft remove --replica " + id + "'";
        }
        if (known >= newest) {
            return "";
        }
        return known < answer.get().getFeatureLevelOfProgram()
                ? "held at " + known + ": use --raise to cancel the hold"
                : "older version: upgrade it";
    }
}
