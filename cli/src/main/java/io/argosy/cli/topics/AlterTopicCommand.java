package io.argosy.cli.topics;

import io.argosy.admin.AdminClient;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.EachBrokerGroup;
import io.argosy.admin.EachBrokerGroup.Part;
import io.argosy.admin.format.Durations;
import io.argosy.admin.format.Words;
import io.argosy.admin.query.Deleted;
import io.argosy.admin.query.ListTopics;
import io.argosy.admin.query.TopicPlaces;
import io.argosy.cli.connection.OnEachGroup;
import io.argosy.cli.output.Table;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.client.internal.TopicChange;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.AlterTopicResponse;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.proto.v1.TopicPermission;
import io.argosy.proto.v1.TopicType;
import io.argosy.wire.name.ShownName;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code argosy topic alter}: changes a topic's retention, queue count, type, permission or full-log policy. */
@Command(
        name = "alter",
        description = {
            "Changes the settings of a topic. Settings that you omit keep their values.",
            "The Argosy Java client starts using added queues within 1 second. RocketMQ gRPC clients"
                    + " start using them within 30 seconds."
        },
        footer = {"argosy topic alter orders --retention 7d", "argosy topic alter orders --queues +4"})
final class AlterTopicCommand extends OnEachGroup {

    @Parameters(paramLabel = "TOPIC", description = "Name of the topic")
    private String name = "";

    @Option(
            names = "--retention",
            paramLabel = "DURATION",
            description = "Retention period, from 1m to 3660d. If you shorten the period, the change takes effect"
                    + " after one hour, so that you can undo a mistake")
    private @Nullable Duration retention;

    @Option(
            names = "--at-once",
            description = "Apply a shorter --retention immediately instead of after one hour. Messages that are"
                    + " deleted as a result cannot be restored")
    private boolean atOnce;

    @Option(
            names = {"-q", "--queues"},
            paramLabel = "N",
            description =
                    "New total number of queues across all broker groups, or +N to add N queues. The number can only"
                            + " increase")
    private String queues = "";

    @Option(
            names = "--type",
            paramLabel = "TYPE",
            converter = TopicKinds.TypeConverter.class,
            completionCandidates = TopicKinds.Types.class,
            description = "Topic type: normal, or fifo for ordered delivery within each message group")
    private TopicType type = TopicType.TOPIC_TYPE_UNSPECIFIED;

    @Option(
            names = "--permission",
            paramLabel = "PERMISSION",
            converter = TopicKinds.PermissionConverter.class,
            completionCandidates = TopicKinds.Permissions.class,
            description = "What clients may do with the topic: read-write, read, write or none")
    private TopicPermission permission = TopicPermission.TOPIC_PERMISSION_UNSPECIFIED;

    @Mixin
    private final WhenFullOption whenFull = new WhenFullOption();

    private final AlterTopicRequest.Builder request = AlterTopicRequest.newBuilder();

    @Override
    protected void checkWords() {
        CommandFailure.usageIf(
                !queues.isEmpty() && !queues.matches("\\+?[1-9]\\d{0,5}"),
                "--queues must be a number, or +N to add N queues, but was " + queues);
        request.setWhenFull(whenFull.wanted())
                .setQueueCount(queues.isEmpty() ? 0 : Integer.parseInt(queues))
                .setType(type)
                .setPermission(permission);
        if (retention != null) {
            CommandFailure.usageIf(retention.isZero(), "--retention must be 1m or more");
            request.setRetentionMillis(retention.toMillis());
        }
        CommandFailure.usageIf(
                request.build().equals(AlterTopicRequest.getDefaultInstance()),
                "nothing to change: specify --retention, --when-full, --queues, --type or --permission");
        CommandFailure.usageIf(atOnce && retention == null, "--at-once requires --retention");
        request.setName(name).setAtOnce(atOnce);
    }

    @Override
    protected void run(AdminClient admin, EachBrokerGroup each) {
        List<Group> groups = each.groups(admin);
        Map<Group, AlterTopicRequest> requests = groups.size() == 1 && !queues.startsWith("+")
                ? Map.of(groups.get(0), request.build())
                : requests(
                        places(admin, each, groups),
                        request.build(),
                        queues.startsWith("+"),
                        System.currentTimeMillis());
        List<Part<AlterTopicResponse>> answers = each.change(
                admin,
                List.copyOf(requests.keySet()),
                where -> admin.ask(where, stub -> stub.alterTopic(requests.get(where))));
        TopicPlaces after = TopicPlaces.of(answers, AlterTopicResponse::getTopic);
        if (TopicChange.isCopied(request.build())) {
            each.leaveTheSilentToCopy(after.newest().getChangedMillis());
        }
        common.show("Topic", after.json(), () -> Table.of(ListTopics.FIELDS, after.rows()));
        if (retention != null) {
            sayWhatGoesLater(answers.stream().map(Part::answer).toList());
        }
    }

    private void sayWhatGoesLater(List<AlterTopicResponse> answers) {
        long tooOld =
                answers.stream().mapToLong(AlterTopicResponse::getTooOldThen).sum();
        answers.stream()
                .map(AlterTopicResponse::getTopic)
                .filter(topic -> topic.getOldRetentionUntilMillis() != 0)
                .min(Comparator.comparingLong(TopicInfo::getOldRetentionUntilMillis))
                .ifPresent(topic -> common.say(Words.format(
                        "note: the retention period of topic %s becomes %s at %s. Messages that will then be deleted: %,d;"
                                + " to keep them, run 'argosy topic alter --retention %s %s'",
                        name,
                        Durations.format(topic.getRetentionMillis()),
                        Deleted.time(topic.getOldRetentionUntilMillis()),
                        tooOld,
                        Durations.format(topic.getOldRetentionMillis()),
                        ShownName.last(name))));
    }

    private TopicPlaces places(AdminClient admin, EachBrokerGroup each, List<Group> groups) {
        List<Part<TopicInfo>> places = each.look(
                admin,
                groups,
                where -> admin.at(where).describeTopic(name, false).getTopic());
        if (!TopicChange.isCopied(request.build())) {
            each.requireAll("may have queues of topic " + name + ", so nothing was changed");
        }
        return new TopicPlaces(places);
    }

    /**
     * Splits the change into one request for each broker group that hosts the topic.
     *
     * @param more whether the queue count is added to the current count instead of replacing it
     */
    static Map<Group, AlterTopicRequest> requests(
            TopicPlaces topic, AlterTopicRequest change, boolean more, long nowMillis) {
        SortedMap<String, TopicInfo> places = new TreeMap<>();
        topic.parts().forEach(place -> places.put(place.group().name(), place.answer()));
        int queues = change.getQueueCount() + (more ? topic.queues() : 0);
        TopicChange whole =
                new TopicChange(change.toBuilder().setQueueCount(queues).build(), places);
        CommandFailure.refusedIf(whole.problem());
        Map<String, AlterTopicRequest> byName = whole.requests(nowMillis);
        Map<Group, AlterTopicRequest> requests = new LinkedHashMap<>();
        topic.groups().forEach(group -> requests.put(group, byName.get(group.name())));
        return requests;
    }
}
