package io.argosy.cli.migrate;

import com.google.protobuf.Message;
import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.query.DescribeNamespaces;
import io.argosy.cli.users.ClusterSettingsEditor;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.client.internal.admin.BrokerGroupAdmin.ListedTopic;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminGrpc.AdminBlockingStub;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.ChangeImportRequest;
import io.argosy.proto.v1.ChangeImportResponse;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.proto.v1.DeleteTopicRequest;
import io.argosy.proto.v1.DescribeImportsRequest;
import io.argosy.proto.v1.DescribeImportsResponse;
import io.argosy.proto.v1.FindMessagesRequest;
import io.argosy.proto.v1.FindMessagesResponse;
import io.argosy.proto.v1.FoundMessage;
import io.argosy.proto.v1.ImportConsumerOffsets;
import io.argosy.proto.v1.ImportMessagesRequest;
import io.argosy.proto.v1.ImportMessagesResponse;
import io.argosy.proto.v1.ImportRecord;
import io.argosy.proto.v1.ImportStartOffset;
import io.argosy.proto.v1.ListTimersRequest;
import io.argosy.proto.v1.ReadImportedRequest;
import io.argosy.proto.v1.ReadImportedResponse;
import io.argosy.proto.v1.RecallTimerRequest;
import io.argosy.proto.v1.TimerInfo;
import io.argosy.proto.v1.TopicPermission;
import io.argosy.proto.v1.TruncateTopicRequest;
import io.argosy.proto.v1.TruncateTopicRequest.QueueStart;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** The requests of a migration to Argosy. Each is safe to repeat, and is retried through a change of leader. Thread-safe. */
final class TargetCluster {

    /** The further delayed messages that a broker group accepts for any topic, and their total size. */
    record PendingLimits(long messages, long bytes) {}

    private final AdminClient admin;
    private volatile Map<String, Group> groups = Map.of();

    TargetCluster(AdminClient admin) {
        this.admin = admin;
    }

    /** Looks up the broker groups and their leaders, and returns their names. */
    Set<String> brokerGroups() {
        Map<String, Group> found = new TreeMap<>();
        admin.groups().forEach(group -> found.put(group.name(), group));
        groups = found;
        return found.keySet();
    }

    /** Returns the names of the broker groups that are being drained now. */
    Set<String> drainingBrokerGroups() {
        return admin.groups().stream().filter(Group::leaving).map(Group::name).collect(Collectors.toSet());
    }

    /** Returns all topics that take part in a migration. */
    MigrationState state() {
        return new MigrationState(describe(List.of()));
    }

    /** Returns the parts of the named topics, whether they are imported or not, by broker group. */
    List<TargetTopic> describe(Collection<String> names) {
        return Workers.map(brokerGroups(), group -> describe(group, names)).stream()
                .flatMap(List::stream)
                .toList();
    }

    Optional<TargetTopic> find(String brokerGroup, String name) {
        return describe(brokerGroup, List.of(name)).stream().findFirst();
    }

    PendingLimits pendingLimits(String brokerGroup) {
        DescribeImportsResponse response =
                call(brokerGroup, stub -> stub.describeImports(DescribeImportsRequest.getDefaultInstance()));
        return new PendingLimits(response.getPendingMessagesAvailable(), response.getPendingBytesAvailable());
    }

    List<ListedTopic> topicsWithSizes(String brokerGroup) {
        return retry(() -> admin.forGroup(groupNamed(brokerGroup)).topics("", /* withFigures= */ true));
    }

    /** Returns the storage limits of the namespaces, and their use in each broker group. */
    List<DescribeNamespaces.Row> namespaces(Consumer<String> notes) {
        return retry(() -> new DescribeNamespaces(new ClusterSettingsEditor(admin, notes).read())
                .run(admin, new BrokerGroupFanOut(notes))
                .items());
    }

    private List<TargetTopic> describe(String brokerGroup, Collection<String> names) {
        var request = DescribeImportsRequest.newBuilder().addAllNames(names).build();
        return call(brokerGroup, stub -> stub.describeImports(request)).getTopicsList().stream()
                .map(topic -> new TargetTopic(brokerGroup, topic))
                .toList();
    }

    /** Creates the topic unless the broker group has it. */
    TargetTopic create(String brokerGroup, CreateTopicRequest topic) {
        return find(brokerGroup, topic.getName()).orElseGet(() -> {
            CommandFailure.emptyOnFailure(
                    failure -> failure.code().equals(Optional.of(AdminCode.ADMIN_CODE_ALREADY_EXISTS)),
                    () -> call(brokerGroup, stub -> stub.createTopic(topic)));
            return find(brokerGroup, topic.getName())
                    .orElseThrow(() -> CommandFailure.failed("topic " + topic.getName() + " was deleted meanwhile"));
        });
    }

    void addQueues(TargetTopic topic, int queueCount) {
        var request = AlterTopicRequest.newBuilder()
                .setName(topic.name())
                .setQueueCount(queueCount)
                .build();
        call(topic.brokerGroup(), stub -> stub.alterTopic(request));
    }

    void setPermission(TargetTopic topic, TopicPermission permission) {
        var request = AlterTopicRequest.newBuilder()
                .setName(topic.name())
                .setPermission(permission)
                .build();
        call(topic.brokerGroup(), stub -> stub.alterTopic(request));
    }

    void delete(TargetTopic topic) {
        var request = DeleteTopicRequest.newBuilder()
                .setName(topic.name())
                .setTopicId(topic.info().getTopicId())
                .setForGood(true)
                .build();
        CommandFailure.emptyIfNotFound(() -> call(topic.brokerGroup(), stub -> stub.deleteTopic(request)));
    }

    /** Returns false if the topic has had messages, or has another number of queues. */
    boolean begin(TargetTopic topic, int queueCount) {
        return !change(topic, ChangeImportRequest.newBuilder().setBeginWithQueues(queueCount))
                .getConflict();
    }

    void open(TargetTopic topic) {
        change(topic, ChangeImportRequest.newBuilder().setOpen(true));
    }

    /** Deletes the messages below the offset, which can be beyond the queue's end. Returns false if the queue ends elsewhere. */
    boolean startAt(TargetTopic topic, int queueId, long endOffset, long offset) {
        if (offset <= endOffset) {
            var request = TruncateTopicRequest.newBuilder()
                    .setName(topic.name())
                    .setTopicId(topic.info().getTopicId())
                    .addQueues(QueueStart.newBuilder().setQueueId(queueId).setOffset(offset))
                    .build();
            call(topic.brokerGroup(), stub -> stub.truncateTopic(request));
            return true;
        }
        var start = ImportStartOffset.newBuilder()
                .setQueueId(queueId)
                .setExpectedEndOffset(endOffset)
                .setOffset(offset);
        return !change(topic, ChangeImportRequest.newBuilder().setStartOffset(start))
                .getConflict();
    }

    /** Returns false if another process has replaced the record since it had the given version. */
    boolean store(TargetTopic topic, ImportRecord record) {
        return !change(topic, ChangeImportRequest.newBuilder().setRecord(record))
                        .getConflict()
                || has(topic, record);
    }

    /** Returns whether a write has succeeded, as that of an attempt whose response was lost. */
    boolean has(TargetTopic topic, ImportRecord written) {
        ImportRecord expected =
                written.toBuilder().setVersion(written.getVersion() + 1).build();
        return find(topic.brokerGroup(), topic.name())
                .filter(now -> now.record(written.getKey()).equals(expected))
                .isPresent();
    }

    /** Returns the offsets that are stored afterwards, by queue ID. */
    Map<Integer, Long> setConsumerOffsets(TargetTopic topic, String group, Map<Integer, Long> offsets) {
        var request = ImportConsumerOffsets.newBuilder().setGroup(group).putAllOffsets(offsets);
        return change(topic, ChangeImportRequest.newBuilder().setConsumerOffsets(request))
                .getConsumerOffsetsMap();
    }

    /** Returns the addresses of a consumer group's connected clients. */
    Set<String> consumerAddresses(String consumerGroup) {
        Set<String> addresses = new TreeSet<>();
        for (String brokerGroup : brokerGroups()) {
            retry(() -> admin.forGroup(groupNamed(brokerGroup)).connectedClients(consumerGroup))
                    .forEach(client -> addresses.add(client.getAddress()));
        }
        return addresses;
    }

    private ChangeImportResponse change(TargetTopic topic, ChangeImportRequest.Builder step) {
        ChangeImportRequest request =
                step.setName(topic.name()).setTopicId(topic.info().getTopicId()).build();
        return call(topic.brokerGroup(), stub -> stub.changeImport(request));
    }

    ImportMessagesResponse importMessages(TargetTopic topic, int queueId, ImportMessagesRequest.Builder messages) {
        ImportMessagesRequest request = messages.setName(topic.name())
                .setTopicId(topic.info().getTopicId())
                .setQueueId(queueId)
                .build();
        return call(topic.brokerGroup(), stub -> stub.importMessages(request));
    }

    /** Stores nothing. A retry topic or dead-letter queue need not exist yet. */
    ImportMessagesResponse validatePending(String brokerGroup, String topic, ImportMessagesRequest.Builder messages) {
        ImportMessagesRequest request = messages.setName(topic).clearCondition().build();
        return call(brokerGroup, stub -> stub.importMessages(request));
    }

    /** Fails if the topic has filled its share of the storage. */
    void requireRoom(TargetTopic topic) {
        var _ = importMessages(topic, 0, ImportMessagesRequest.newBuilder().setFirstOffset(0));
    }

    ReadImportedResponse read(TargetTopic topic, int queueId, long offset, int countMax) {
        var request = ReadImportedRequest.newBuilder()
                .setName(topic.name())
                .setTopicId(topic.info().getTopicId())
                .setQueueId(queueId)
                .setOffset(offset)
                .setCountMax(countMax)
                .build();
        return call(topic.brokerGroup(), stub -> stub.readImported(request));
    }

    /** Returns a topic's messages with this ID, including pending ones. */
    List<FoundMessage> messagesWithId(String brokerGroup, String topic, String id) {
        List<FoundMessage> messages = new ArrayList<>();
        String next = "";
        do {
            var request = FindMessagesRequest.newBuilder()
                    .setTopic(topic)
                    .setMessageId(id)
                    .setNext(next)
                    .build();
            FindMessagesResponse page = call(brokerGroup, stub -> stub.findMessages(request));
            messages.addAll(page.getMessagesList());
            next = page.getNext();
        } while (!next.isEmpty());
        return messages;
    }

    /** Returns as many of a topic's next delayed messages as a broker lists. An empty key selects all. */
    List<TimerInfo> nextTimers(String brokerGroup, String topic, String key) {
        var request = ListTimersRequest.newBuilder()
                .setTopic(topic)
                .setKey(key)
                .setLimit(Integer.MAX_VALUE)
                .build();
        return call(brokerGroup, stub -> stub.listTimers(request)).getTimersList();
    }

    /** Returns false if the message is no longer pending. */
    boolean recall(String brokerGroup, TimerInfo timer) {
        var request = RecallTimerRequest.newBuilder()
                .setRecallHandle(timer.getRecallHandle())
                .build();
        return CommandFailure.emptyIfNotFound(() -> call(brokerGroup, stub -> stub.recallTimer(request)))
                .isPresent();
    }

    private Group groupNamed(String brokerGroup) {
        Group known = groups.get(brokerGroup);
        return known == null ? admin.group(brokerGroup) : known;
    }

    private <R extends Message> R call(String brokerGroup, Function<AdminBlockingStub, R> request) {
        Group group = groupNamed(brokerGroup);
        return retry(() -> admin.requestOnce(group, request));
    }

    private <R> R retry(Supplier<R> request) {
        return admin.withRetries(request, failure -> failure.isRetryable() || failure.isOutcomeUnknown());
    }
}
