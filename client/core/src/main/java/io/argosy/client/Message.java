package io.argosy.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import io.argosy.client.internal.TracePropagator;
import io.argosy.wire.batch.KeyPartitioner;
import io.argosy.wire.name.MessageAttributeRules;
import io.argosy.wire.name.MessageAttributeRules.Violation;
import io.argosy.wire.protocol.KafkaAttributes;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A message to send. It is immutable and may be sent more than once.
 *
 * <p>The body is not copied when the message is built, so do not modify the array or buffer until the send has
 * completed. The body must have at least one byte, except in a {@link #tombstone} or with
 * {@link Builder#kafkaAttributes Kafka attributes}; the maximum size is 4 MiB.
 */
public final class Message {

    private final String topic;
    private final ByteBuffer body;
    private final Optional<String> tag;
    private final List<String> keys;
    private final Map<String, String> properties;
    private final OptionalInt queueId;
    private final Optional<String> partitionKey;
    private final Optional<String> messageGroup;
    private final Optional<Instant> deliverAt;
    private final Optional<Duration> deliverAfter;
    private final OptionalInt priority;
    private final Optional<String> id;
    private final Optional<ByteBuffer> kafkaAttributes;

    private Message(Builder builder) {
        this.topic = builder.topic;
        this.body = builder.body;
        this.tag = Optional.ofNullable(builder.tag);
        this.keys = builder.keys == null ? List.of() : List.copyOf(builder.keys);
        this.properties = builder.properties == null ? Map.of() : orderedCopyOf(builder.properties);
        this.queueId = builder.queueId;
        this.partitionKey = Optional.ofNullable(builder.partitionKey);
        this.messageGroup = Optional.ofNullable(builder.messageGroup);
        this.deliverAt = Optional.ofNullable(builder.deliverAt);
        this.deliverAfter = Optional.ofNullable(builder.deliverAfter);
        this.priority = builder.priority;
        this.id = Optional.ofNullable(builder.id);
        this.kafkaAttributes = Optional.ofNullable(builder.kafkaAttributes);
    }

    /** Kafka consumers see the properties as headers, whose order can matter. */
    private static Map<String, String> orderedCopyOf(Map<String, String> properties) {
        if (properties.size() <= 1) {
            return Map.copyOf(properties);
        }
        Map<String, String> copy = new LinkedHashMap<>();
        properties.forEach((name, value) -> copy.put(Objects.requireNonNull(name), Objects.requireNonNull(value)));
        return Collections.unmodifiableMap(copy);
    }

    /** Returns a message that has only a topic and a body. */
    public static Message of(String topic, byte[] body) {
        return builder(topic, body).build();
    }

    /** Returns a builder for a message with the given body, which is not copied. */
    public static Builder builder(String topic, byte[] body) {
        return new Builder(topic, ByteBuffer.wrap(body).asReadOnlyBuffer());
    }

    /** Returns a builder for a message whose body is the buffer's remaining bytes, which are not copied. */
    public static Builder builder(String topic, ByteBuffer body) {
        return new Builder(topic, body.asReadOnlyBuffer());
    }

    /**
     * Returns a builder for a tombstone, which deletes the key from a compacted topic. It has an empty body, and Kafka
     * consumers see a null value. In a FIFO topic, also set the key as the {@link Builder#messageGroup message group}.
     */
    public static Builder tombstone(String topic, String key) {
        return builder(topic, new byte[0]).keys(key).property(MessageAttributeRules.NULL_PROPERTY, "true");
    }

    /** Returns the name of the destination topic. */
    public String topic() {
        return topic;
    }

    /** Returns a read-only view of the body, with its own position and limit. */
    public ByteBuffer body() {
        return body.duplicate();
    }

    /** Returns the tag, if one was set. */
    public Optional<String> tag() {
        return tag;
    }

    /** Returns the keys by which the message can be searched for, as an unmodifiable list. */
    public List<String> keys() {
        return keys;
    }

    /** Returns the user properties, as an unmodifiable map in the order in which they were set. */
    public Map<String, String> properties() {
        return properties;
    }

    /**
     * Returns a copy of this message with the current distributed tracing context added to its properties. Adds nothing
     * if no trace is active or the application has set {@code traceparent} itself. Tracing fields that would exceed the
     * limits on properties are left out.
     */
    Message withTraceContext() {
        Map<String, String> trace = TracePropagator.INSTANCE.currentTraceHeaders();
        if (trace.isEmpty() || properties.containsKey("traceparent")) {
            return this;
        }
        Map<String, String> all = new LinkedHashMap<>(properties);
        long bytes = tag.map(Message::bytesOf).orElse(0L)
                + keys.stream().mapToLong(Message::bytesOf).sum()
                + properties.entrySet().stream().mapToLong(Message::bytesOf).sum();
        // Add the tracing fields in sorted order, so that the essential traceparent comes before the optional
        // tracestate if only one fits.
        for (Map.Entry<String, String> field : new TreeMap<>(trace).entrySet()) {
            bytes += bytesOf(field);
            if (MessageAttributeRules.checkSizes(all.size() + 1, bytes).isPresent()) {
                break;
            }
            all.put(field.getKey(), field.getValue());
        }
        return new Message(this, all, queueId);
    }

    /**
     * Returns this message as it is sent to a compacted topic: with the queue index of its first key, unless another
     * setting selects the queue.
     *
     * @throws ArgosyException.Refused if a compacted topic does not accept the message
     */
    Message forCompactedTopic(int queues) {
        Optional<ByteString> key = kafkaAttributes
                .flatMap(encoded -> KafkaAttributes.decode(encoded, 0).key())
                .or(() -> keys.isEmpty() ? Optional.empty() : Optional.of(ByteString.copyFromUtf8(keys.get(0))));
        MessageAttributeRules.checkForCompaction(topic, key.isPresent() || messageGroup.isPresent(), ttl().isPresent())
                .ifPresent(Message::reject);
        return messageGroup.isEmpty() && partitionKey.isEmpty() && queueId.isEmpty()
                ? new Message(
                        this,
                        properties,
                        OptionalInt.of(KeyPartitioner.queueOf(key.orElseThrow().asReadOnlyByteBuffer(), queues)))
                : this;
    }

    static void reject(Violation rule) {
        throw new ArgosyException.Refused(
                "the message was rejected: " + rule.code().name() + " (" + rule.reason() + ")",
                rule.code().getNumber());
    }

    private static long bytesOf(Map.Entry<String, String> property) {
        return bytesOf(property.getKey()) + bytesOf(property.getValue());
    }

    private static long bytesOf(String text) {
        return CodedOutputStream.computeStringSizeNoTag(text);
    }

    private Message(Message other, Map<String, String> properties, OptionalInt queueId) {
        this.topic = other.topic;
        this.body = other.body;
        this.tag = other.tag;
        this.keys = other.keys;
        this.properties = Collections.unmodifiableMap(properties);
        this.queueId = queueId;
        this.partitionKey = other.partitionKey;
        this.messageGroup = other.messageGroup;
        this.deliverAt = other.deliverAt;
        this.deliverAfter = other.deliverAfter;
        this.priority = other.priority;
        this.id = other.id;
        this.kafkaAttributes = other.kafkaAttributes;
    }

    /** Returns the index of the chosen queue in {@link ArgosyClient#queues}, if one was set. */
    public OptionalInt queueIndex() {
        return queueId;
    }

    /** Returns the partition key, if one was set. Messages with equal partition keys go to the same queue. */
    public Optional<String> partitionKey() {
        return partitionKey;
    }

    /** Returns the message group, if one was set. Messages of one message group are delivered sequentially. */
    public Optional<String> messageGroup() {
        return messageGroup;
    }

    /** Returns the earliest delivery time, if one was set. */
    public Optional<Instant> deliverAt() {
        return deliverAt;
    }

    /** Returns the delivery delay, measured from the send call, if one was set. */
    public Optional<Duration> deliverAfter() {
        return deliverAfter;
    }

    /** Returns the priority, if one was set. */
    public OptionalInt priority() {
        return priority;
    }

    /** Returns the time to live, if a valid one was set. */
    public Optional<Duration> ttl() {
        long millis =
                MessageAttributeRules.parseTtlMillis(properties.getOrDefault(MessageAttributeRules.TTL_PROPERTY, ""));
        return millis == 0 ? Optional.empty() : Optional.of(Duration.ofMillis(millis));
    }

    /** Returns the message ID, if the application chose one. */
    public Optional<String> id() {
        return id;
    }

    /** Returns the {@link Builder#kafkaAttributes Kafka attributes}, if they were set. */
    public Optional<ByteBuffer> kafkaAttributes() {
        return kafkaAttributes.map(ByteBuffer::duplicate);
    }

    /** Builds a {@link Message}. Not thread-safe. */
    public static final class Builder {
        /**
         * The longest delivery delay that the cluster accepts. The builder checks this limit too, so that adding a huge
         * delay to the current time cannot overflow.
         */
        private static final Duration DELAY_MAX = Duration.ofDays(366);

        private final String topic;
        private final ByteBuffer body;
        private @Nullable String tag;
        private @Nullable List<String> keys;
        private @Nullable Map<String, String> properties;
        private OptionalInt queueId = OptionalInt.empty();
        private @Nullable String partitionKey;
        private @Nullable String messageGroup;
        private @Nullable Instant deliverAt;
        private @Nullable Duration deliverAfter;
        private OptionalInt priority = OptionalInt.empty();
        private @Nullable String id;
        private @Nullable ByteBuffer kafkaAttributes;

        private Builder(String topic, ByteBuffer body) {
            this.topic = topic;
            this.body = body;
        }

        /** Sets the tag, by which consumers can {@link Filter#tags filter} messages. */
        public Builder tag(String value) {
            tag = value;
            return this;
        }

        /**
         * Adds keys by which the message can be looked up. A compacted topic requires a key or a message group, and keeps
         * the newest message of each. There, the first key also selects the queue as Kafka's default partitioner does,
         * unless the message has a queue index, partition key or message group.
         */
        public Builder keys(String... values) {
            if (keys == null) {
                keys = new ArrayList<>();
            }
            keys.addAll(List.of(values));
            return this;
        }

        /** Sets a user property, by which consumers can {@link Filter#sql filter} messages. */
        public Builder property(String name, String value) {
            if (properties == null) {
                properties = new LinkedHashMap<>();
            }
            properties.put(name, value);
            return this;
        }

        /**
         * Sets the {@link ReceivedMessage#kafkaAttributes Kafka attributes} of a received message, which are not copied. If this message
         * also has its keys, properties and body, Kafka consumers and compaction see the same key, headers and value.
         *
         * <p>Messages with this setting are not compressed, and are ordered only among themselves or within their message group. To
         * copy a queue in order, set it on every message, even if the buffer is empty.
         */
        public Builder kafkaAttributes(ByteBuffer encoded) {
            if (encoded.remaining() > KafkaAttributes.ENCODED_BYTES_MAX) {
                throw new IllegalArgumentException(
                        "the Kafka key and headers have " + encoded.remaining() + " bytes, but the maximum is 1 MiB");
            }
            kafkaAttributes = encoded.asReadOnlyBuffer();
            return this;
        }

        /** Selects the queue by its zero-based index in {@link ArgosyClient#queues}. */
        public Builder queueIndex(int index) {
            if (index < 0) {
                throw new IllegalArgumentException("queue index " + index + " is negative");
            }
            queueId = OptionalInt.of(index);
            return this;
        }

        /**
         * Selects the queue by a hash of the key. Equal keys go to the same queue as long as the number of queues does
         * not change.
         */
        public Builder partitionKey(String key) {
            partitionKey = key;
            return this;
        }

        /**
         * Sets the message group, which is an ordering key. Messages of one group are delivered in the order in which a
         * producer accepted them, each only after the previous one was acknowledged. FIFO topics require a message
         * group. The cluster chooses the queue.
         */
        public Builder messageGroup(String name) {
            messageGroup = name;
            return this;
        }

        /**
         * Delays delivery until the given time, at most 366 days from now. A time in the past means immediate delivery.
         * Replaces {@link #deliverAfter}.
         */
        public Builder deliverAt(Instant time) {
            deliverAt = time;
            deliverAfter = null;
            return this;
        }

        /**
         * Delays delivery by the given duration, at most 366 days, measured from the send call. Replaces
         * {@link #deliverAt}.
         */
        public Builder deliverAfter(Duration time) {
            if (time.compareTo(DELAY_MAX) > 0) {
                throw new IllegalArgumentException("deliverAfter must be at most 366 days, not " + time);
            }
            deliverAfter = ArgumentChecks.requireNonNegative(time, "deliverAfter");
            deliverAt = null;
            return this;
        }

        /**
         * Sets the priority, from 0; higher is more urgent. Priority topics require a priority, and other topics reject
         * it. Each queue of such a topic is one level, and priorities above the highest level share that level. A message
         * with a priority cannot have a delay, message group, queue index, partition key or transaction.
         */
        public Builder priority(int value) {
            priority = OptionalInt.of(ArgumentChecks.requireInRange(value, 0, Integer.MAX_VALUE, "priority"));
            return this;
        }

        /**
         * Sets the time to live, from 1 ms to 366 days, in place of the topic's default. It counts from the moment at
         * which the message becomes deliverable, so after its delay or the commit of its transaction. Brokers do not
         * deliver an expired message to push or simple consumers, but a push consumer still processes a message that
         * expires after it was prefetched. The time is sent as the user property {@code ARGOSY_TTL_MS}.
         */
        public Builder ttl(Duration time) {
            if (time.compareTo(Duration.ofMillis(1)) < 0
                    || time.compareTo(Duration.ofMillis(MessageAttributeRules.TTL_MILLIS_MAX)) > 0) {
                throw new IllegalArgumentException("the time to live must be from 1 ms to 366 days, not " + time);
            }
            return property(MessageAttributeRules.TTL_PROPERTY, Long.toString(time.toMillis()));
        }

        /**
         * Sets the message ID, of at most 255 bytes in UTF-8. Only a {@link Producer.Builder#name named producer} can send
         * such a message, and not in a transaction or an atomic send. If a producer of the same name and user has stored
         * this ID in the topic within its deduplication window (10 minutes by default), the send succeeds and stores
         * nothing, even if the content differs.
         *
         * <p>Broker groups do not deduplicate against each other. The message therefore never fails over: its message
         * group, queue index or partition key, or else its ID, selects one of the topic's writable broker groups. The message
         * can be stored twice if the set of writable broker groups changes between two sends, for example after a broker
         * group has been down for two minutes.
         */
        public Builder id(String value) {
            id = ArgumentChecks.requireIdentifier(value, "the message ID");
            return this;
        }

        /**
         * Creates the message. The producer validates its size and attributes when it is sent.
         *
         * @throws IllegalArgumentException if the message has a priority and a setting that excludes one
         */
        public Message build() {
            if (priority.isPresent()
                    && (deliverAt != null
                            || deliverAfter != null
                            || messageGroup != null
                            || partitionKey != null
                            || queueId.isPresent())) {
                throw new IllegalArgumentException(
                        "a message with a priority cannot have a delay, a message group, a queue index or a partition key");
            }
            return new Message(this);
        }
    }
}
