package io.argosy.cli.migrate.source;

import io.argosy.server.remoting.RemotingFrame;
import io.argosy.server.remoting.RemotingJson;
import io.argosy.server.remoting.RemotingResponseCode;
import io.argosy.server.remoting.RequestCode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Gatherers;

/** A running RocketMQ broker. */
final class RocketMqBroker implements SourceBroker, AutoCloseable {

    private static final SourceRequest LIST_TOPICS = SourceRequest.of(RequestCode.LIST_TOPIC_CONFIGS.number());

    /** Keeps the requests that are sent together far below the capacity of RocketMQ's request queues. */
    private static final int BATCH_QUEUES_MAX = 128;

    private final String cluster;
    private final BrokerChannel channel;
    private final QueueReader reader;

    RocketMqBroker(String cluster, BrokerChannel channel) {
        this.cluster = cluster;
        this.channel = channel;
        this.reader = new QueueReader(channel);
    }

    String cluster() {
        return cluster;
    }

    BrokerChannel channel() {
        return channel;
    }

    QueueReader reader() {
        return reader;
    }

    @Override
    public String name() {
        return channel.name();
    }

    @Override
    public long masterEpoch() {
        return channel.epoch();
    }

    @Override
    public NavigableMap<String, SourceTopic> topics() {
        return topicsOf(channel.call("list the topics", LIST_TOPICS));
    }

    private NavigableMap<String, SourceTopic> topicsOf(RemotingFrame response) {
        RemotingJson json = SourceResponses.json(response);
        RemotingJson table = json.getObject("topicConfigTable");
        Set<String> staticTopics =
                json.getObject("topicQueueMappingDetailMap").members().keySet();
        NavigableMap<String, SourceTopic> topics = new TreeMap<>();
        for (String topic : table.members().keySet()) {
            SourceTopic.Kind kind = staticTopics.contains(topic)
                    ? SourceTopic.Kind.STATIC
                    : SystemTopics.kindOf(topic, cluster, name());
            topics.put(topic, SourceTopic.of(table.getObject(topic), kind));
        }
        return topics;
    }

    boolean hasTopic(String topic) {
        SourceRequest request = SourceRequest.of(RequestCode.GET_TOPIC_OFFSETS.number(), "topic", topic);
        return channel.exchange("look up topic '" + topic + "'", List.of(request))
                        .get(0)
                        .code()
                != RemotingResponseCode.NO_TOPIC;
    }

    @Override
    public NavigableMap<String, SourceConsumerGroup> consumerGroups() {
        RemotingJson table = query("list the consumer groups", RequestCode.LIST_GROUP_CONFIGS.number())
                .getObject("subscriptionGroupTable");
        NavigableMap<String, SourceConsumerGroup> groups = new TreeMap<>();
        for (String group : table.members().keySet()) {
            if (!SystemTopics.isSystemGroup(group)) {
                groups.put(group, SourceConsumerGroup.of(group, table.getObject(group)));
            }
        }
        return groups;
    }

    @Override
    public List<ConsumerOffset> consumerOffsets() {
        return offsetsOf(group -> !SystemTopics.isSystemGroup(group));
    }

    List<ConsumerOffset> offsetsOf(Predicate<String> groups) {
        RemotingJson table = query("read the consumer offsets", SourceRequest.GET_CONSUMER_OFFSETS)
                .getObject("offsetTable");
        List<ConsumerOffset> offsets = new ArrayList<>();
        for (String key : new TreeSet<>(table.members().keySet())) {
            String[] topicAndGroup = key.split("@", -1);
            if (topicAndGroup.length == 2 && groups.test(topicAndGroup[1])) {
                RemotingJson queues = table.getObject(key);
                for (String id : queues.members().keySet()) {
                    SourceQueue queue = new SourceQueue(topicAndGroup[0], Integer.parseInt(id));
                    offsets.add(new ConsumerOffset(topicAndGroup[1], queue, queues.getLong(id)));
                }
            }
        }
        return offsets;
    }

    @Override
    public List<Consumer> consumers(String group) {
        String task = "list the consumers of group '" + group + "'";
        SourceRequest request =
                SourceRequest.of(RequestCode.LIST_CONSUMER_CONNECTIONS.number(), "consumerGroup", group);
        RemotingJson json = channel.retry(task, () -> {
            RemotingFrame response = channel.exchange(task, List.of(request)).get(0);
            if (!SourceResponses.isSuccess(response) && response.code() != RemotingResponseCode.CONSUMER_NOT_ONLINE) {
                throw new IOException(SourceResponses.errorOf(response));
            }
            return SourceResponses.json(response);
        });
        Set<String> topics =
                new TreeSet<>(json.getObject("subscriptionTable").members().keySet());
        topics.removeIf(topic -> topic.startsWith(SystemTopics.RETRY_PREFIX));
        return json.getObjectList("connectionSet").stream()
                .map(connection -> new Consumer(
                        connection.text("clientId").orElse(""),
                        connection.text("clientAddr").orElse(""),
                        topics,
                        json.text("consumeType").orElse("").equals("CONSUME_POP"),
                        json.text("messageModel").orElse("").equals("BROADCASTING")))
                .toList();
    }

    /** An error response means that no request waits, because RocketMQ rejects a POP request in the same cases. */
    @Override
    public boolean hasWaitingPop(String group, List<SourceQueue> queues) {
        // RocketMQ 4 has no POP, and lacks this setting.
        if (queues.isEmpty() || !settings().containsKey("popPollingSize")) {
            return false;
        }
        return queues.stream()
                .map(queue -> SourceRequest.of(
                        SourceRequest.COUNT_WAITING_POPS,
                        "consumerGroup",
                        group,
                        "topic",
                        queue.topic(),
                        "queueId",
                        queue.id()))
                .gather(Gatherers.windowFixed(BATCH_QUEUES_MAX))
                .flatMap(requests ->
                        channel.exchange("look for POP consumers of group '" + group + "'", requests).stream())
                .anyMatch(response ->
                        !response.fields().getOrDefault("pollingNum", "0").equals("0"));
    }

    @Override
    public List<Bounds> bounds(List<SourceQueue> queues) {
        return queues.stream()
                .gather(Gatherers.windowFixed(BATCH_QUEUES_MAX))
                .flatMap(batch -> reader.bounds(batch).stream())
                .toList();
    }

    @Override
    public Bounds bounds(SourceQueue queue) {
        return reader.bounds(queue);
    }

    @Override
    public QueueRead read(SourceQueue queue, long offset, int maxCount) {
        return reader.read(queue, offset, maxCount);
    }

    @Override
    public void updateTopic(SourceTopic topic) {
        // Without the field "attributes", RocketMQ 5 keeps them. It rejects an attempt to set some of them again.
        SourceRequest request = SourceRequest.of(
                RequestCode.CREATE_TOPIC.number(),
                "topic",
                topic.name(),
                "defaultTopic",
                SystemTopics.TEMPLATE,
                "readQueueNums",
                topic.readQueues(),
                "writeQueueNums",
                topic.writeQueues(),
                "perm",
                topic.permission(),
                "topicFilterType",
                topic.filterType(),
                "topicSysFlag",
                topic.systemFlag(),
                "order",
                topic.order());
        channel.call("update topic '" + topic.name() + "'", request);
        // The other replicas copy the master's topics only every ten seconds. Those of RocketMQ 5 also accept the
        // change directly; replicasWithout() reports the rest.
        String master = channel.masterAddress();
        for (String replica : channel.replicas()) {
            if (!replica.equals(master)) {
                var _ = channel.tryReplica(replica, request);
            }
        }
    }

    @Override
    public List<String> replicasWithout(List<SourceTopic> topics) {
        return channel.replicas().stream()
                .filter(replica -> channel.tryReplica(replica, LIST_TOPICS)
                        .map(this::topicsOf)
                        .filter(shown -> topics.stream().allMatch(topic -> shows(shown, topic)))
                        .isEmpty())
                .toList();
    }

    /** Ignores the flag {@code order}, which each replica takes from the name servers. */
    private static boolean shows(Map<String, SourceTopic> shown, SourceTopic wanted) {
        SourceTopic topic = shown.get(wanted.name());
        return topic != null
                && topic.readQueues() == wanted.readQueues()
                && topic.writeQueues() == wanted.writeQueues()
                && topic.permission() == wanted.permission();
    }

    /**
     * No request returns the time. But for a consumer group without an offset, RocketMQ computes the delay as its
     * current time minus the store time -1.
     */
    @Override
    public long clockMillis() {
        SourceRequest request = SourceRequest.of(
                SourceRequest.GET_TIME_SPANS, "topic", SystemTopics.SELF_TEST, "group", SystemTopics.TOOLS_GROUP);
        return SourceResponses.json(channel.call("read the clock", request))
                .getObjectList("consumeTimeSpanSet")
                .stream()
                .map(span -> span.getLong("delayTime") - 1)
                .filter(millis -> millis > 0)
                .findFirst()
                .orElseThrow(() -> new SourceException(
                        SourceException.Reason.UNSUPPORTED,
                        "cannot read the clock of RocketMQ broker '" + name() + "'. A migration needs Apache RocketMQ"
                                + " 4.9 or 5"));
    }

    @Override
    public Map<String, String> settings() {
        Map<String, String> settings = new TreeMap<>();
        channel.call("read the configuration", SourceRequest.of(RequestCode.GET_BROKER_CONFIG.number()))
                .body()
                .toStringUtf8()
                .lines()
                .map(line -> line.split("=", 2))
                .filter(pair -> pair.length == 2)
                .forEach(pair -> settings.put(pair[0], pair[1]));
        return settings;
    }

    /** Waits until the queues show every message that the broker had stored before the call. */
    void awaitIndexing() {
        String task = "wait for the indexing of the commit log";
        RemotingJson first = statistics(task);
        if (number(first, "dispatchBehindBytes") <= 0) {
            return;
        }
        long stored = number(first, "commitLogMaxOffset");
        channel.retry(task, () -> {
            RemotingJson now = statistics(task);
            long behind = number(now, "dispatchBehindBytes");
            if (behind > 0 && number(now, "commitLogMaxOffset") - behind < stored) {
                throw new IOException("its queues lag by " + behind + " bytes");
            }
            return now;
        });
    }

    private RemotingJson statistics(String task) {
        return query(task, RequestCode.GET_BROKER_STATISTICS.number()).getObject("table");
    }

    private static long number(RemotingJson table, String name) {
        return Long.parseLong(table.text(name).orElse("0"));
    }

    RemotingJson query(String task, int code) {
        return SourceResponses.json(channel.call(task, SourceRequest.of(code)));
    }

    @Override
    public PendingMessages pending(Set<String> topics, Set<String> groups) {
        return new RocketMqPendingMessages(this, Set.copyOf(topics), Set.copyOf(groups));
    }

    @Override
    public void close() {
        channel.close();
    }
}
