package io.argosy.cli.topics;

import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.BrokerGroupFanOut.GroupResult;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.format.TextFormatting;
import io.argosy.admin.format.TimeArgumentParser;
import io.argosy.admin.query.Partitions;
import io.argosy.cli.connection.MultiBrokerGroupCommand;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.proto.v1.PlanTruncationRequest;
import io.argosy.proto.v1.PlanTruncationResponse;
import io.argosy.wire.route.TopicPlacementPolicy;
import java.io.Console;
import java.time.Instant;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code argosy topic truncate}: permanently deletes the oldest messages of a topic, or all of them. */
@Command(
        name = "truncate",
        description = {
            "Permanently deletes the oldest messages of a topic, or all of them, even if they are unread.",
            "In a compacted topic, this deletes the current values of keys. To delete single keys, send tombstones.",
            "The topic keeps its settings, its offsets and its pending delayed and transactional messages. The command"
                    + " shows what it will delete and asks first. Messages that arrive while it asks are kept."
        },
        footer = {
            "argosy topic truncate orders --before 7d",
            "argosy topic truncate orders --queue 2 --before 1500 --yes"
        })
final class TruncateTopicCommand extends MultiBrokerGroupCommand {

    @Parameters(paramLabel = "TOPIC", description = "Name of the topic")
    private String name = "";

    @Option(
            names = "--before",
            paramLabel = "OFFSET|TIME",
            description = "Delete only the messages below this offset in each queue, or those stored before this time: "
                    + TimeArgumentParser.EXAMPLES)
    private @Nullable String before;

    @Option(
            names = "--queue",
            paramLabel = "N",
            description = "Truncate only this queue. If several broker groups host the topic, also pass --broker-group")
    private @Nullable Integer queueId;

    @Option(
            names = "--partition",
            paramLabel = "N",
            description = "Truncate only this Kafka partition of a pinned topic")
    private @Nullable Integer partition;

    @Option(names = "--yes", description = "Delete without asking. Required if the command does not run in a terminal")
    private boolean confirmed;

    private boolean isCompacted;
    private final PlanTruncationRequest.Builder request = PlanTruncationRequest.newBuilder();

    @Override
    protected void validateArgs() {
        request.setName(name);
        if (queueId != null) {
            CommandFailure.throwUsageErrorIf(queueId < 0, "--queue must be 0 or more");
            CommandFailure.throwUsageErrorIf(partition != null, "specify either --queue or --partition");
            request.setQueueId(queueId);
        }
        if (before != null && before.matches("\\d{1,18}")) {
            request.setOffset(Long.parseLong(before));
        } else if (before != null) {
            request.setTimeMillis(TimeArgumentParser.tryParse(before)
                    .orElseThrow(() -> CommandFailure.usage("invalid --before '" + before
                            + "': use an offset, or a time such as " + TimeArgumentParser.EXAMPLES))
                    .toEpochMilli());
        }
    }

    @Override
    protected void run(AdminClient admin, BrokerGroupFanOut fanOut) {
        if (partition == null) {
            truncate(admin, fanOut);
        } else {
            GroupResult<Integer> queue = Partitions.locate(admin, fanOut, name, partition);
            request.setQueueId(queue.response());
            truncate(admin, fanOut.narrowTo(queue.group()));
        }
    }

    private void truncate(AdminClient admin, BrokerGroupFanOut fanOut) {
        List<Group> hosts = fanOut.groupsHosting(admin, name);
        CommandFailure.throwUsageErrorIf(
                queueId != null && hosts.size() > 1,
                "each broker group of topic " + name
                        + " numbers its queues from 0; select one with --broker-group, or use --partition");
        PlanTruncationRequest question = request.build();
        Map<Group, PlanTruncationResponse> plans = new LinkedHashMap<>();
        fanOut.query(admin, hosts, host -> admin.request(host, stub -> stub.planTruncation(question)))
                .forEach(plan -> plans.put(plan.group(), plan.response()));
        fanOut.requireAllAvailable("so nothing was deleted");
        PlanTruncationResponse planned = sum(plans.values());
        isCompacted = planned.getMessages() > 0 && isCompacted(admin, hosts.get(0));
        if (!confirmed && planned.getMessages() > 0) {
            confirm(planned);
        }
        List<GroupResult<PlanTruncationResponse>> done =
                fanOut.applyChange(admin, List.copyOf(plans.keySet()), host -> {
                    PlanTruncationResponse plan = Objects.requireNonNull(plans.get(host));
                    if (plan.getMessages() > 0) {
                        admin.request(host, stub -> stub.truncateTopic(plan.getTruncation()));
                    }
                    return plan;
                });
        PlanTruncationResponse deleted =
                sum(done.stream().map(GroupResult::response).toList());
        connection.printOneLineResult(
                "TopicTruncated",
                JsonDocuments.newObject()
                        .put("name", name)
                        .put("brokerGroup", BrokerGroupFanOut.formatGroupNames(done))
                        .put("messages", deleted.getMessages())
                        .put("bytes", deleted.getBytes())
                        .put("hasGaps", deleted.getHasGaps()),
                "deleted " + describe(deleted));
    }

    private boolean isCompacted(AdminClient admin, Group host) {
        return TopicPlacementPolicy.isCompacted(
                admin.forGroup(host).describeTopic(name, false).getTopic().getCompaction());
    }

    private void confirm(PlanTruncationResponse plan) {
        String consequence = "this permanently deletes " + describe(plan);
        Console console = connection.isTerminal() ? System.console() : null;
        if (console == null) {
            // A relative or missing time would select more messages when the command is run again.
            String options = request.hasOffset()
                    ? "add --yes"
                    : "run it with --before " + Instant.ofEpochMilli(plan.getNewestMillis() + 1) + " --yes";
            throw CommandFailure.usage(
                    consequence + "; " + options + " to confirm this for " + connection.clusterLabel());
        }
        String answer = console.readLine("%s%nContinue for %s? [y/N] ", consequence, connection.clusterLabel());
        CommandFailure.throwUsageErrorIf(answer == null || !answer.strip().matches("(?i)y|yes"), "nothing was deleted");
    }

    private static PlanTruncationResponse sum(Collection<PlanTruncationResponse> plans) {
        var sum = PlanTruncationResponse.newBuilder();
        for (PlanTruncationResponse plan : plans) {
            sum.setMessages(sum.getMessages() + plan.getMessages())
                    .setBytes(sum.getBytes() + plan.getBytes())
                    .setHasGaps(sum.getHasGaps() || plan.getHasGaps())
                    .setNewestMillis(Math.max(sum.getNewestMillis(), plan.getNewestMillis()));
            plan.getUnreadByGroupMap()
                    .forEach((group, unread) ->
                            sum.putUnreadByGroup(group, sum.getUnreadByGroupOrDefault(group, 0) + unread));
        }
        return sum.build();
    }

    private String describe(PlanTruncationResponse plan) {
        String unread = new TreeMap<>(plan.getUnreadByGroupMap())
                .entrySet().stream()
                        .map(group -> TextFormatting.format(
                                "%,d by %s",
                                group.getValue(),
                                group.getKey().isEmpty()
                                        ? "a consumer group that you may not describe"
                                        : "consumer group " + group.getKey()))
                        .collect(Collectors.joining(", "));
        return (plan.getHasGaps() ? "at most " : "") + TextFormatting.formatCount(plan.getMessages(), "message")
                + (plan.getHasGaps() ? " (about " : " (")
                + TextFormatting.formatSize(plan.getBytes()) + ") of topic " + name
                + (isCompacted ? ", including current values of keys, because the topic is compacted" : "")
                + (unread.isEmpty() ? "" : "; unread: " + (plan.getHasGaps() ? "at most " : "") + unread);
    }
}
