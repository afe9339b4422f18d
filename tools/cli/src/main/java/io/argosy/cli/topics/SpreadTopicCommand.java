package io.argosy.cli.topics;

import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.BrokerGroupFanOut.GroupResult;
import io.argosy.admin.CliExitCodes;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.change.AlterTopic;
import io.argosy.admin.change.CreateTopic;
import io.argosy.admin.change.TopicConsequences;
import io.argosy.admin.change.TopicRouteWaiter;
import io.argosy.admin.query.DescribeTopic;
import io.argosy.admin.query.ListTopics;
import io.argosy.admin.query.ListTopics.Row;
import io.argosy.admin.query.TopicSettingsByBrokerGroup;
import io.argosy.broker.state.topic.TopicLimits;
import io.argosy.cli.connection.ConsequenceReview;
import io.argosy.cli.connection.MultiBrokerGroupCommand;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.client.internal.admin.BrokerGroupChooser;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.name.ShellQuoting;
import io.argosy.wire.route.OrderedTopics;
import io.argosy.wire.route.TopicPlacementPolicy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code argosy topic spread}: adds queues for a topic to the broker groups that do not host it yet. */
@Command(
        name = "spread",
        description = {
            "Adds queues for a topic to every broker group that does not host it yet. Existing messages are not"
                    + " moved.",
            "Consumer groups of the topic receive all messages in the new queues. FIFO topics cannot be spread,"
                    + " and a compacted topic must be pinned first.",
            "For a pinned topic, the command lets the broker groups host future partitions. It adds partitions only with"
                    + " --queues, because that moves keys. They go to the broker groups with the fewest. --all skips pinned topics.",
            "RocketMQ gRPC clients may store a retried send twice if the topic spans several broker groups.",
            "All broker groups must be reachable. Exits with code 5 if the command succeeded only in"
                    + " part. In that case, run the command again."
        },
        footer = {"argosy topic spread orders", "argosy topic spread --all"})
final class SpreadTopicCommand extends MultiBrokerGroupCommand {
    @Parameters(arity = "0..1", paramLabel = "TOPIC", description = "Name of the topic")
    private String name = "";

    @Option(
            names = "--all",
            description = "Spread all topics that can be spread, and list the topics that received new queues")
    private boolean allTopics;

    @Option(
            names = {"-q", "--queues"},
            paramLabel = "N",
            description = "Number of queues to create in each additional broker group. By default, this is the"
                    + " largest number of queues that the topic has in any one broker group")
    private @Nullable Integer queues;

    @Option(names = "--dry-run", description = "Show the consequences of the change without making it")
    private boolean dryRun;

    @Mixin
    private final ConsequenceReview consequences = new ConsequenceReview();

    @Override
    protected void validateArgs() {
        CommandFailure.throwUsageErrorIf(allTopics != name.isEmpty(), "specify either a topic or --all");
        CommandFailure.throwUsageErrorIf(queues != null && queues < 1, "--queues must be 1 or more");
    }

    @Override
    protected void run(AdminClient admin, BrokerGroupFanOut fanOut) {
        List<String> wanted = fanOut.groups(admin).stream().map(Group::name).toList();
        List<GroupResult<List<TopicInfo>>> lists = fanOut.query(
                admin,
                admin.groups(),
                brokerGroup -> allTopics
                        ? admin.forGroup(brokerGroup).topics()
                        : CreateTopic.find(admin, brokerGroup, name).stream().toList());
        Map<String, List<GroupResult<TopicInfo>>> topics = new TreeMap<>();
        lists.forEach(list -> list.response()
                .forEach(topic -> topics.computeIfAbsent(topic.getName(), first -> new ArrayList<>())
                        .add(new GroupResult<>(list.group(), topic))));
        if (!allTopics && topics.isEmpty()) {
            fanOut.requireAllAvailable("no other broker group has topic " + name);
            throw CommandFailure.notFound("there is no topic " + name + "; 'argosy topic list' lists the topics");
        }
        List<Group> reachable = lists.stream().map(GroupResult::group).toList();
        List<Group> selected = reachable.stream()
                .filter(group -> wanted.contains(group.name()))
                .toList();
        List<Group> targets = selected.stream()
                .filter(BrokerGroupChooser.nonDrainingGroups(reachable)::contains)
                .toList();
        CommandFailure.rejectIfPresent(
                targets.isEmpty() && !selected.isEmpty(),
                "the selected broker groups are being drained; select another one, or run 'argosy broker-group undrain'");
        var named = new TopicSettingsByBrokerGroup(topics.getOrDefault(name, List.of()));
        if (named.isPinned()) {
            spreadPinned(admin, fanOut, named, targets);
            return;
        }
        List<String> gettingSecondHost = topics.values().stream()
                .filter(hosts -> hosts.size() == 1)
                .map(hosts -> hosts.get(0))
                .filter(host -> !List.of(host.group()).containsAll(targets))
                .map(GroupResult::response)
                .filter(topic -> ResourceNames.creatableBySend(topic.getName())
                        && reasonToStay(topic).isEmpty())
                .map(TopicInfo::getName)
                .toList();
        consequences.review(connection, TopicConsequences.ofSecondHost(gettingSecondHost), dryRun);
        List<Row> rows = new ArrayList<>();
        for (List<GroupResult<TopicInfo>> parts : topics.values()) {
            List<GroupResult<TopicInfo>> added =
                    spreadToBrokerGroups(admin, fanOut, new TopicSettingsByBrokerGroup(parts), targets);
            if (!allTopics && !dryRun) {
                added.forEach(place -> TopicRouteWaiter.awaitRoute(connection.config(), name, place));
            }
            if (!allTopics || !added.isEmpty()) {
                parts.addAll(added);
                rows.addAll(new TopicSettingsByBrokerGroup(parts).rows());
            }
        }
        print(rows);
    }

    /** Returns why {@code --all} does not select the topic. */
    private static Optional<String> reasonToStay(TopicInfo topic) {
        Optional<String> singleHost = TopicPlacementPolicy.singleHostReason(topic);
        return singleHost.isEmpty() && topic.getOrdered()
                ? Optional.of(OrderedTopics.fixedHostsText(topic.getName()))
                : singleHost;
    }

    private void print(List<Row> rows) {
        connection.output().printList("Topic", rows, ListTopics.FIELDS);
        if (dryRun) {
            connection.printNote("dry run: nothing was changed");
        }
    }

    private void spreadPinned(
            AdminClient admin, BrokerGroupFanOut fanOut, TopicSettingsByBrokerGroup topic, List<Group> targets) {
        List<String> added = targets.stream()
                .filter(group -> !topic.groups().contains(group))
                .map(Group::name)
                .toList();
        var everywhere = new BrokerGroupFanOut(connection::printNote);
        if (!added.isEmpty()) {
            long count = queues == null ? 0 : topic.totalQueueCount() + (long) queues * added.size();
            var change = new AlterTopic(
                    AlterTopicRequest.newBuilder()
                            .setName(name)
                            .addAllPartitionGroups(added)
                            .setQueueCount((int) Math.min(count, TopicLimits.QUEUES_MAX))
                            .build(),
                    false);
            consequences.review(connection, change.consequences(admin, everywhere), dryRun);
            if (!dryRun) {
                change.apply(admin, everywhere);
            }
            if (queues == null) {
                connection.printNote("note: topic " + name + " is pinned, so only added partitions use "
                        + String.join(", ", added) + ". To add some, run: argosy topic alter --queues +N "
                        + ShellQuoting.quoteLastArgument(name));
            }
        }
        print(new DescribeTopic(name).run(admin, everywhere).topic().rows());
        if (everywhere.exitCode() != CliExitCodes.OK) {
            fanOut.markResultPartial();
        }
    }

    private List<GroupResult<TopicInfo>> spreadToBrokerGroups(
            AdminClient admin, BrokerGroupFanOut fanOut, TopicSettingsByBrokerGroup topic, List<Group> targets) {
        List<Group> without = targets.stream()
                .filter(group -> !topic.groups().contains(group))
                .toList();
        if (without.isEmpty()) {
            return List.of();
        }
        TopicInfo settings = topic.newestSettings();
        if (allTopics && !ResourceNames.creatableBySend(settings.getName())) {
            return List.of();
        }
        Optional<String> reason = reasonToStay(settings);
        if (allTopics && reason.isPresent()) {
            connection.printNote("note: topic " + settings.getName() + " was not spread: " + reason.get());
            return List.of();
        }
        try {
            OptionalInt count = queues == null ? OptionalInt.empty() : OptionalInt.of(queues);
            return TopicBrokerGroupSpreader.spread(
                    admin, fanOut, settings.getName(), topic.groups(), without, count, dryRun);
        } catch (CommandFailure e) {
            if (!allTopics || !e.isRejected()) {
                throw e;
            }
            fanOut.reportSkipped("topic " + settings.getName(), e);
            return List.of();
        }
    }
}
