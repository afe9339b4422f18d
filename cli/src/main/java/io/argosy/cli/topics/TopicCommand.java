package io.argosy.cli.topics;

import io.argosy.admin.AdminClient;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.EachBrokerGroup;
import io.argosy.admin.EachBrokerGroup.Part;
import io.argosy.admin.change.NewTopic;
import io.argosy.admin.query.DescribeTopic;
import io.argosy.admin.query.ListTopics;
import io.argosy.admin.query.TopicPlaces;
import io.argosy.broker.state.topic.TopicLimits;
import io.argosy.cli.basics.CommandGroup;
import io.argosy.cli.connection.OnEachGroup;
import io.argosy.cli.output.Table;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.client.internal.TopicChange;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.proto.v1.CreateTopicResponse;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.proto.v1.TopicType;
import io.argosy.wire.name.ShownName;
import io.argosy.wire.route.Placement;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code argosy topic}: creates, lists, describes, changes and deletes topics. */
@Command(
        name = "topic",
        description = "Manages topics.",
        subcommands = {
            TopicCommand.Create.class,
            ListTopicsCommand.class,
            TopicCommand.Describe.class,
            DeleteTopicCommand.class,
            UndeleteTopicCommand.class,
            AlterTopicCommand.class,
            SpreadTopicCommand.class
        },
        footer = {"argosy topic create orders --queues 8", "argosy topic list"})
public final class TopicCommand extends CommandGroup {

    /** Returns the topic's settings, or empty if the broker group does not host the topic. */
    static Optional<TopicInfo> find(AdminClient admin, Group where, String name) {
        return CommandFailure.unlessMissing(
                () -> admin.at(where).describeTopic(name, false).getTopic());
    }

    /** {@code argosy topic create}: creates a topic in one or more broker groups. */
    @Command(
            name = "create",
            description = "Creates a topic. By default, one broker group hosts all queues of the topic. To use"
                    + " several broker groups, pass --groups or --broker-group.",
            footer = {"argosy topic create orders --queues 8 --retention 7d", "argosy topic create payments --type fifo"
            })
    static final class Create extends OnEachGroup {
        @Parameters(paramLabel = "TOPIC", description = "Name of the topic")
        private String name = "";

        @Option(
                names = {"-q", "--queues"},
                paramLabel = "N",
                description = "Total number of queues (partitions) across all broker groups, from "
                        + TopicLimits.QUEUES_MIN + " to " + TopicLimits.QUEUES_MAX
                        + " (default: the topic.queues setting of each broker group)")
        private @Nullable Integer queues;

        @Option(
                names = "--groups",
                paramLabel = "N",
                description = "Number of broker groups that host the topic (default: 1, or as many as --broker-group"
                        + " lists). With several broker groups, sends continue while one of them is down. However, a"
                        + " retry by a RocketMQ gRPC client can then store a message twice")
        private @Nullable Integer groups;

        @Option(
                names = "--retention",
                paramLabel = "DURATION",
                description = "Retention period, from 1m to 3660d (default: the broker setting topic.retention)."
                        + " Messages are kept for this long, whether or not they have been read. If the log is full,"
                        + " the oldest messages are deleted earlier; see --when-full")
        private @Nullable Duration retention;

        @Mixin
        private final WhenFullOption whenFull = new WhenFullOption();

        @Option(
                names = "--type",
                paramLabel = "TYPE",
                converter = TopicKinds.TypeConverter.class,
                completionCandidates = TopicKinds.Types.class,
                description = "Topic type: normal (default), or fifo for ordered delivery within each message group")
        private TopicType type = TopicType.TOPIC_TYPE_UNSPECIFIED;

        @Option(
                names = "--if-not-exists",
                description = "Succeed without changing anything if the topic already exists")
        private boolean ifNotExists;

        /** Rejects explicit zeros, which the broker would interpret as "use the default". */
        @Override
        protected void checkWords() {
            CommandFailure.usageIf(queues != null && queues < TopicLimits.QUEUES_MIN, "--queues must be 1 or more");
            CommandFailure.usageIf(retention != null && retention.isZero(), "--retention must be 1m or more");
            CommandFailure.usageIf(groups != null && groups < 1, "--groups must be 1 or more");
        }

        @Override
        protected void run(AdminClient admin, EachBrokerGroup each) {
            List<Group> places = places(admin, each);
            each.doWithoutTheSilent();
            List<Integer> shares = Placement.shares(queues == null ? 0 : queues, places.size());
            List<Part<CreateTopicResponse>> answers =
                    each.change(admin, places, where -> create(admin, where, shares.get(places.indexOf(where))));
            TopicPlaces topic = TopicPlaces.of(answers, CreateTopicResponse::getTopic);
            if (answers.stream().map(Part::answer).allMatch(this::isThereAsWanted)) {
                if (queues != null && queues != topic.queues()) {
                    common.say("argosy: topic " + name + " already exists with " + topic.queues() + " queues, not "
                            + queues);
                }
            } else {
                for (Part<TopicInfo> part : topic.parts()) {
                    whenFull.check(part.answer());
                    CommandFailure.refusedIf(
                            type == TopicType.TOPIC_TYPE_FIFO && part.answer().getType() != type,
                            "topic " + name
                                    + " was created as a normal topic instead of a FIFO topic, because the brokers run an older"
                                    + " version. Upgrade the brokers, then run 'argosy topic alter --type fifo "
                                    + ShownName.last(name) + "'");
                    NewTopic.awaitRoute(
                            common.access(),
                            name,
                            part.group().name(),
                            part.answer().getQueueCount());
                }
            }
            common.show("Topic", topic.json(), () -> Table.of(ListTopics.FIELDS, topic.rows()));
        }

        /**
         * Returns the broker groups that already host the topic, which will report that it exists. Otherwise selects
         * the broker groups for the new topic.
         */
        private List<Group> places(AdminClient admin, EachBrokerGroup each) {
            List<Group> candidates = each.groups(admin);
            int count = groups != null ? groups : brokerGroup.isGiven() ? candidates.size() : 1;
            boolean fifo = type == TopicType.TOPIC_TYPE_FIFO;
            CommandFailure.refusedIf(fifo && count > 1, "a topic of type fifo " + TopicChange.FIFO_IN_ONE);
            CommandFailure.usageIf(
                    queues != null && queues < count,
                    "--queues must be " + count + " or more, because each broker group needs at least one queue");
            if (candidates.size() == 1 && count == 1) {
                return candidates;
            }
            List<Part<Optional<TopicInfo>>> found = each.look(admin, candidates, where -> find(admin, where, name));
            if (found.stream().anyMatch(part -> part.answer().isPresent())) {
                return found.stream()
                        .filter(part -> part.answer().isPresent())
                        .map(Part::group)
                        .toList();
            }
            List<Group> takers = NewTopic.takers(found.stream().map(Part::group).toList());
            if (fifo || takers.size() < count) {
                each.requireAll(
                        fifo
                                ? "may already have the topic, and a FIFO topic in two broker groups would lose its ordering"
                                : "too few other broker groups are available");
            }
            CommandFailure.refusedIf(
                    takers.size() < count,
                    "topic " + name + " cannot span " + count + " broker groups: only " + takers.size()
                            + " can host it. Request fewer broker groups, or start more broker groups");
            return Placement.order(name, takers, Group::name).stream()
                    .sorted(Comparator.comparing(group -> group.leaderId().isEmpty()))
                    .limit(count)
                    .toList();
        }

        /**
         * Creates the topic in one broker group.
         *
         * @param share the number of queues in this broker group; 0 for its default
         */
        private CreateTopicResponse create(AdminClient admin, Group where, int share) {
            CreateTopicRequest.Builder request = CreateTopicRequest.newBuilder()
                    .setName(name)
                    .setQueueCount(share)
                    .setWhenFull(whenFull.wanted())
                    .setType(type);
            Optional.ofNullable(retention).map(Duration::toMillis).ifPresent(request::setRetentionMillis);
            return admin.ask(
                    where,
                    stub -> stub.createTopic(request.build()),
                    created -> isThereAsWanted(created) ? AdminStatus.getDefaultInstance() : created.getStatus());
        }

        private boolean isThereAsWanted(CreateTopicResponse answer) {
            return ifNotExists && answer.getStatus().getCode() == AdminCode.ADMIN_CODE_ALREADY_EXISTS;
        }
    }

    /** {@code argosy topic describe}: shows a topic's queues and their offsets. */
    @Command(
            name = "describe",
            description = {
                "Shows the queues of a topic and their offsets, in all broker groups that host it.",
                "Exits with code 5 if a broker group could not be queried."
            },
            footer = "argosy topic describe orders")
    static final class Describe extends OnEachGroup {
        @Parameters(paramLabel = "TOPIC", description = "Name of the topic")
        private String name = "";

        @Override
        protected void run(AdminClient admin, EachBrokerGroup each) {
            var found = new DescribeTopic(name).run(admin, each);
            common.show(
                    found,
                    () -> Table.of(ListTopics.FIELDS, found.topic().rows())
                            + System.lineSeparator()
                            + Table.of(DescribeTopic.QUEUES, found.queues()));
        }
    }
}
