package io.argosy.cli.migrate.source;

import io.argosy.proto.v1.TopicPermission;
import io.argosy.server.remoting.RemotingJson;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The settings of a topic on one RocketMQ broker.
 *
 * @param permission the sum of 4 for reading, 2 for writing and 1 for inheriting
 * @param order RocketMQ's flag {@code order}, which gives the topic an {@code orderTopicConf}
 * @param attributes the attributes of RocketMQ 5, such as {@code message.type}
 */
public record SourceTopic(
        String name,
        Kind kind,
        int readQueues,
        int writeQueues,
        int permission,
        String filterType,
        int systemFlag,
        boolean order,
        Map<String, String> attributes) {

    static final int READABLE = 4;
    static final int WRITABLE = 2;

    public enum Kind {
        /** A topic of applications. */
        USER,
        /** A topic of applications whose logical queues can move between brokers. */
        STATIC,
        RETRY,
        DEAD_LETTER,
        SYSTEM
    }

    public SourceTopic {
        attributes = Collections.unmodifiableMap(new TreeMap<>(attributes));
    }

    /** Returns a readable and writable topic of applications, without attributes. */
    public static SourceTopic of(String name, int queues) {
        return new SourceTopic(name, Kind.USER, queues, queues, READABLE | WRITABLE, "SINGLE_TAG", 0, false, Map.of());
    }

    /** Returns whether applications created the topic, rather than RocketMQ. */
    public boolean isOfApplications() {
        return kind == Kind.USER || kind == Kind.STATIC;
    }

    public TopicPermission clientPermission() {
        return switch (permission & (READABLE | WRITABLE)) {
            case READABLE | WRITABLE -> TopicPermission.TOPIC_PERMISSION_READ_WRITE;
            case READABLE -> TopicPermission.TOPIC_PERMISSION_READ;
            case WRITABLE -> TopicPermission.TOPIC_PERMISSION_WRITE;
            default -> TopicPermission.TOPIC_PERMISSION_NONE;
        };
    }

    /** Returns the attribute {@code message.type}, such as {@code NORMAL} or {@code FIFO}. RocketMQ 4 has none. */
    public Optional<String> messageType() {
        return Optional.ofNullable(attributes.get("message.type"));
    }

    public boolean isFifo() {
        return messageType().equals(Optional.of("FIFO"));
    }

    /** Returns whether the topic accepts messages of every type, with and without a message group. */
    public boolean isMixed() {
        return messageType().equals(Optional.of("MIXED"));
    }

    /** Returns these settings without queues, so that RocketMQ rejects all sends and pulls at once. */
    public SourceTopic sealed() {
        return new SourceTopic(name, kind, 0, 0, READABLE, filterType, systemFlag, order, attributes);
    }

    public boolean isSealed() {
        return readQueues == 0 && writeQueues == 0;
    }

    /** Returns why the topic cannot be migrated, and the remedy if there is one. A seal is not an obstacle. */
    public Optional<String> obstacle() {
        if (kind == Kind.STATIC) {
            return Optional.of("it is a static topic, whose offsets span brokers");
        }
        if (messageType().equals(Optional.of("LITE"))) {
            return Optional.of("it is a lite topic");
        }
        if (messageType().equals(Optional.of("PRIORITY"))) {
            return Optional.of("it is a priority topic");
        }
        if ("COMPACTION".equals(attributes.get("cleanup.policy"))) {
            return Optional.of("it is a compacted topic");
        }
        if ("BatchCQ".equals(attributes.get("queue.type"))) {
            return Optional.of("its queues index batches instead of messages (queue.type=BatchCQ)");
        }
        if (readQueues != writeQueues) {
            return Optional.of("it has " + readQueues + " read queues and " + writeQueues
                    + " write queues; make the counts equal with 'mqadmin updateTopic'");
        }
        return Optional.empty();
    }

    /** Returns one line of JSON, which {@link #decode} reads. */
    public String encode() {
        return "{\"topicName\":" + RemotingJson.quoted(name)
                + ",\"kind\":\"" + kind
                + "\",\"readQueueNums\":" + readQueues
                + ",\"writeQueueNums\":" + writeQueues
                + ",\"perm\":" + permission
                + ",\"topicFilterType\":" + RemotingJson.quoted(filterType)
                + ",\"topicSysFlag\":" + systemFlag
                + ",\"order\":" + order
                + ",\"attributes\":{"
                + RemotingJson.join(
                        attributes.entrySet(),
                        entry -> RemotingJson.quoted(entry.getKey()) + ':' + RemotingJson.quoted(entry.getValue()))
                + "}}";
    }

    /** @throws IllegalArgumentException if {@link #encode} did not write the text */
    public static SourceTopic decode(String text) {
        RemotingJson json = RemotingJson.parse(text);
        return of(json, Kind.valueOf(json.text("kind").orElse("")));
    }

    /** Reads RocketMQ's own JSON of a topic. */
    static SourceTopic of(RemotingJson json, Kind kind) {
        return new SourceTopic(
                json.text("topicName").orElse(""),
                kind,
                (int) json.getLong("readQueueNums"),
                (int) json.getLong("writeQueueNums"),
                (int) json.getLong("perm"),
                json.text("topicFilterType").orElse("SINGLE_TAG"),
                (int) json.getLong("topicSysFlag"),
                json.getBoolean("order"),
                json.getObject("attributes").toStringMap());
    }
}
