package io.argosy.cli.cluster;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.KnownOutages;
import io.argosy.admin.change.TopicConsequences;
import io.argosy.admin.format.ControlCharEscaper;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.format.TextFormatting;
import io.argosy.admin.query.BrokerGroupDrainStatus;
import io.argosy.admin.query.ListBrokerGroups;
import io.argosy.admin.query.ListResult;
import io.argosy.cli.basics.ConfirmationOption;
import io.argosy.cli.basics.ParentCommand;
import io.argosy.cli.connection.ClusterClientCommand;
import io.argosy.cli.connection.ConsequenceReview;
import io.argosy.cli.output.TerminalTable;
import io.argosy.cli.topics.TopicBrokerGroupSpreader;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.BrokerGroupStage;
import io.argosy.proto.v1.ChangeStageRequest;
import io.argosy.proto.v1.ChangeStageResponse;
import io.argosy.proto.v1.ForgetBrokerGroupRequest;
import io.argosy.proto.v1.Left;
import io.argosy.proto.v1.ListTransactionsRequest;
import io.argosy.wire.route.OrderedTopics;
import io.argosy.wire.route.TopicPlacementPolicy;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code argosy broker-group}: lists, drains and removes broker groups. */
@Command(
        name = "broker-group",
        description = "Lists broker groups, and decommissions them without losing messages.",
        subcommands = {
            BrokerGroupCommand.ListAll.class,
            BrokerGroupCommand.Drain.class,
            BrokerGroupCommand.Undrain.class,
            BrokerGroupCommand.Remove.class,
            BrokerGroupCommand.Forget.class
        },
        footer = "argosy broker-group list")
public final class BrokerGroupCommand extends ParentCommand {

    @Command(
            name = "list",
            description = "Lists all broker groups. For a broker group that is being drained, also shows the data"
                    + " that it still holds.",
            footer = "argosy broker-group list")
    static final class ListAll extends ClusterClientCommand implements Callable<Integer> {
        @Override
        public Integer call() {
            BrokerGroupFanOut fanOut = new BrokerGroupFanOut(connection::printNote);
            var groups = connection.run(new ListBrokerGroups(), fanOut);
            connection.output().printList(groups, () -> formatGroups(groups));
            return fanOut.exitCode();
        }

        private static String formatGroups(ListResult<ListBrokerGroups.Row> groups) {
            StringBuilder text = new StringBuilder(TerminalTable.render(groups.fields(), groups.items()));
            for (ListBrokerGroups.Row row : groups.items()) {
                row.drainStatus()
                        .ifPresent(drainStatus -> text.append(
                                drainStatus.remainingItems().isEmpty()
                                        ? "%nNothing is left in %s: argosy broker-group remove %<s%n"
                                                .formatted(drainStatus.brokerGroup())
                                        : "%nLeft in %s:%n%s%n"
                                                .formatted(drainStatus.brokerGroup(), drainStatus.text())));
            }
            return text.toString();
        }
    }

    /** The base class of commands that change the lifecycle stage (serving, draining, removed) of one broker group. */
    abstract static class StageChangeCommand extends ClusterClientCommand implements Runnable {
        @Parameters(paramLabel = "BROKER_GROUP", description = "Name of the broker group")
        String name = "";

        @Override
        public final void run() {
            try (AdminClient admin = connection.openAdminClient()) {
                run(admin.group(name), admin);
            }
        }

        abstract void run(Group group, AdminClient admin);

        /** Marks the broker group as draining or as serving again. */
        final void setDraining(Group group, boolean draining, AdminClient admin) {
            var stage = draining
                    ? BrokerGroupStage.BROKER_GROUP_STAGE_LEAVING
                    : BrokerGroupStage.BROKER_GROUP_STAGE_SERVING;
            admin.request(group, stub -> stub.changeStage(buildRequest(stage)));
            awaitRoutes(admin, name, listed -> listed.leaving() != draining);
        }

        static ChangeStageRequest buildRequest(BrokerGroupStage stage) {
            return ChangeStageRequest.newBuilder().setStage(stage).build();
        }
    }

    @Command(
            name = "drain",
            description = {
                "Stops routing new messages and new topics to a broker group, so that consumers can empty"
                        + " it before you remove it.",
                "If a topic is hosted only on this broker group, the command first adds queues for the"
                        + " topic on another broker group. FIFO, compacted and pinned topics cannot be moved this way."
            },
            footer = "argosy broker-group drain g2")
    static final class Drain extends StageChangeCommand {

        @Option(names = "--dry-run", description = "Show the consequences of the change without making it")
        private boolean dryRun;

        @Mixin
        private final ConsequenceReview consequences = new ConsequenceReview();

        @Override
        void run(Group group, AdminClient admin) {
            List<Group> all = admin.groups();
            List<Group> staying = all.stream()
                    .filter(other -> !other.leaving() && !other.name().equals(name))
                    .toList();
            if (staying.isEmpty()) {
                throw CommandFailure.rejected(
                        "cannot drain the last active broker group; start another broker group first. To move this"
                                + " broker group to other machines, use 'argosy raft replace'");
            }
            requireNoImport(group, admin);
            List<Group> draining =
                    all.stream().filter(other -> !staying.contains(other)).toList();
            ObjectNode body = JsonDocuments.newObject().put("name", name);
            var spread = body.putArray("spread");
            List<Left> remaining =
                    BrokerGroupDrainStatus.fetch(group, all, admin).remainingItems();
            List<String> moving = remaining.stream()
                    .filter(left -> left.getKind() == Left.Kind.ONLY_PLACE)
                    .map(Left::getTopic)
                    .toList();
            consequences.review(connection, TopicConsequences.ofSecondHost(moving), dryRun);
            for (Left drainStatus : remaining) {
                switch (drainStatus.getKind()) {
                    case ONLY_PLACE -> {
                        Group to = TopicPlacementPolicy.rankGroups(drainStatus.getTopic(), staying, Group::name)
                                .get(0);
                        TopicBrokerGroupSpreader.spread(
                                admin,
                                new BrokerGroupFanOut(connection::printNote),
                                drainStatus.getTopic(),
                                draining,
                                List.of(to),
                                OptionalInt.empty(),
                                dryRun);
                        spread.addObject().put("topic", drainStatus.getTopic()).put("brokerGroup", to.name());
                    }
                    case PINNED_TOPIC ->
                        connection.printNote("note: " + TopicPlacementPolicy.pinnedTopicText(drainStatus.getTopic()));
                    case ORDERED_TOPIC ->
                        connection.printNote("note: " + OrderedTopics.fixedHostsText(drainStatus.getTopic()));
                    default -> {}
                }
            }
            if (dryRun) {
                String plan =
                        TextFormatting.formatCount(spread.size(), "topic") + " would get queues in other broker groups";
                connection.printOneLineResult("BrokerGroupDrainPlan", body, "dry run: nothing was changed; " + plan);
                return;
            }
            setDraining(group, true, admin);
            connection.printOneLineResult(
                    "BrokerGroupDrained",
                    body,
                    "broker group " + name + " is being drained"
                            + (spread.isEmpty()
                                    ? ""
                                    : ", and " + TextFormatting.formatCount(spread.size(), "topic")
                                            + " got queues in other broker groups")
                            + "; 'argosy broker-group list' shows what is left in it");
        }

        /** Nobody can consume a copy, and it never expires, so the drain could not end. */
        private void requireNoImport(Group group, AdminClient admin) {
            CommandFailure.rejectIfPresent(admin.forGroup(group).topics("", /* withFigures= */ false).stream()
                    .filter(topic -> topic.settings().getImporting())
                    .findFirst()
                    .map(topic -> "cannot drain broker group " + name + " while topic "
                            + topic.settings().getName()
                            + " is being copied to it from RocketMQ; first run 'argosy migrate rocketmq cut-over' or"
                            + " 'argosy migrate rocketmq abandon'"));
        }
    }

    @Command(
            name = "undrain",
            description = "Cancels the draining of a broker group, so that it accepts new messages again.",
            footer = "argosy broker-group undrain g2")
    static final class Undrain extends StageChangeCommand {
        @Override
        void run(Group group, AdminClient admin) {
            setDraining(group, false, admin);
            connection.printOneLineResult(
                    "BrokerGroupUndrained",
                    JsonDocuments.newObject().put("name", name),
                    "broker group " + name + " is active again; queues that were added to other broker groups remain");
        }
    }

    @Command(
            name = "remove",
            description = {
                "Permanently removes a drained broker group from the cluster. Stop the replicas of that"
                        + " broker group afterwards.",
                "If data remains in the broker group, the command lists it and exits with code 4."
            },
            footer = "argosy broker-group remove g2 --yes")
    static final class Remove extends StageChangeCommand {
        /** A concurrent log write, such as an offset commit, makes a removal attempt fail. */
        private static final int ATTEMPTS_MAX = 20;

        @Mixin
        private final ConfirmationOption confirmation = new ConfirmationOption();

        @Override
        void run(Group group, AdminClient admin) {
            for (int attempt = 1; ; attempt++) {
                BrokerGroupDrainStatus drainStatus = BrokerGroupDrainStatus.fetch(group, admin.groups(), admin);
                if (attempt == 1) {
                    drainStatus.activeProducersWarning().ifPresent(connection::printNote);
                }
                requireEmpty(drainStatus);
                ChangeStageResponse response = admin.request(
                        group,
                        stub -> stub.changeStage(buildRequest(BrokerGroupStage.BROKER_GROUP_STAGE_GONE)),
                        said -> said.getOvertaken() ? AdminStatus.getDefaultInstance() : said.getStatus());
                if (!response.getOvertaken()) {
                    connection.printOneLineResult(
                            "BrokerGroupRemoved",
                            JsonDocuments.newObject().put("name", name).put("messages", drainStatus.retainedMessages()),
                            "removed broker group " + name + "; run 'argosy replica stop " + name
                                    + "' on its machines, and delete it from brokers.yaml");
                    return;
                }
                if (attempt == ATTEMPTS_MAX) {
                    throw CommandFailure.rejected(response.getStatus().getMessage());
                }
            }
        }

        private void requireEmpty(BrokerGroupDrainStatus drainStatus) {
            if (!drainStatus.draining()) {
                throw CommandFailure.rejected(
                        "broker group " + name + " has not been drained; first run: argosy broker-group drain " + name);
            }
            if (!drainStatus.remainingItems().isEmpty()) {
                throw CommandFailure.rejected(
                        "broker group " + name + " is not empty yet:" + System.lineSeparator() + drainStatus.text());
            }
            drainStatus
                    .describeDataLoss()
                    .ifPresent(loss -> confirmation.requireConfirmed(connection.clusterLabel(), () -> loss));
            if (!drainStatus.producersStillSending().isEmpty()) {
                confirmation.requireConfirmed(
                        connection.clusterLabel(),
                        () -> "after the broker group is removed, the producers that still send to it will fail");
            }
        }
    }

    @Command(
            name = "forget",
            description = {
                "Tells the other broker groups that a broker group is permanently lost.",
                "Until then, Kafka clients cannot use new topics, and commands such as export and topic delete fail, because the lost broker group may host their topics. If it coordinated the Kafka consumer groups, another broker group takes over.",
                "The other broker groups abort their parts of the Kafka transactions that it has not ended. Such a transaction can be partial,"
                        + " but its commit is never acknowledged. Make sure that the broker group is stopped: while it cannot reach the others,"
                        + " it still commits transactions on its own partitions."
            },
            footer = "argosy broker-group forget g2 --yes")
    static final class Forget extends ClusterClientCommand implements Runnable {

        @Parameters(paramLabel = "BROKER_GROUP", description = "Name of the broker group")
        private String name = "";

        @Mixin
        private final ConfirmationOption confirmation = new ConfirmationOption();

        @Override
        public void run() {
            try (AdminClient admin = connection.openAdminClient()) {
                Group other = AdminClient.withoutAbsent(admin.groups()).stream()
                        .filter(group -> !group.name().equals(name))
                        .min(Comparator.comparing(group -> group.leader().isEmpty()))
                        .orElseThrow(() ->
                                CommandFailure.rejected("broker group " + name + " is the only one in the cluster"));
                confirmation.requireConfirmed(
                        connection.clusterLabel(),
                        () -> "the topics of broker group " + name
                                + " can then be created elsewhere, where their offsets start again at 0."
                                + " A topic that also has other broker groups keeps the lost partitions, which are unavailable"
                                + " until you start a new broker group of this name. Its Kafka consumer groups continue on the other"
                                + " partitions. They wait instead if they use assign() or commit offsets in transactions, or if the"
                                + " coordinator has moved during the outage, as it does now if " + name
                                + " is the coordinator"
                                + splitWarning(admin));
                admin.request(
                        other,
                        stub -> stub.forgetBrokerGroup(ForgetBrokerGroupRequest.newBuilder()
                                .setName(name)
                                .build()));
                awaitRoutes(admin, name, KnownOutages::isAbsent);
            }
            connection.printNote("note: ordered topics and partition maps keep the queues of " + name
                    + ", so that no key moves. To give up those queues, run"
                    + " 'argosy topic alter' with --reset-queue-list or --unpin");
            connection.printOneLineResult(
                    "BrokerGroupForgotten", JsonDocuments.newObject().put("name", name), "forgot broker group " + name);
        }

        private String splitWarning(AdminClient admin) {
            var request = ListTransactionsRequest.newBuilder().setLimit(1000).build();
            List<String> ids = admin.groups().stream()
                    .filter(group ->
                            !group.name().equals(name) && group.leader().isPresent())
                    .flatMap(group ->
                            admin
                                    .request(group, stub -> stub.listTransactions(request))
                                    .getKafkaTransactionsList()
                                    .stream())
                    .filter(open -> open.getCoordinator().equals(name)
                            || open.getParticipantsList().contains(name))
                    .map(open -> ControlCharEscaper.escape(open.getTransactionalId()))
                    .distinct()
                    .toList();
            return ids.isEmpty()
                    ? ""
                    : ". The Kafka transactions of these IDs then end without it. Their commits fail, and they can be partial: "
                            + String.join(", ", ids);
        }
    }

    /** Waits until the endpoint shows a stored change of a broker group, so that the user's next command sees it. */
    private static void awaitRoutes(AdminClient admin, String name, Predicate<Group> isOutdated) {
        admin.withRetries(
                () -> {
                    if (admin.groups().stream()
                            .anyMatch(group -> group.name().equals(name) && isOutdated.test(group))) {
                        throw CommandFailure.failed(
                                "the change of broker group " + name
                                        + " is stored, but the name servers do not show it yet. If this persists, upgrade the name servers");
                    }
                    return true;
                },
                failure -> true);
    }
}
