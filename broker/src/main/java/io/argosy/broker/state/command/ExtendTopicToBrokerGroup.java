package io.argosy.broker.state.command;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The command that adds queues in this broker group to a topic that is already hosted elsewhere in the cluster. It has
 * no effect if a topic of that name exists here. The package documentation specifies the layout.
 *
 * <p>The topic's existing consumer groups must not miss a message in the new queues. The same log entry therefore sets
 * their offsets to the first message, even if they are configured to start at the latest offset.
 *
 * @param settings the topic's settings, which must include the queue count, retention, full-log policy and permission
 */
public record ExtendTopicToBrokerGroup(
        long timestampMillis, String name, TopicSettings settings, List<Subscriber> subscribers) implements Command {
    /** Distinguishes this command from a plain topic creation, which also has the kind CREATE_TOPIC. */
    private static final byte VERSION = 3;

    public ExtendTopicToBrokerGroup {
        subscribers = List.copyOf(subscribers);
    }

    /**
     * A consumer group that already reads the topic in other broker groups.
     *
     * @param usesPullOffsets whether its consumers commit offsets instead of acknowledging messages
     * @param filters the filters that apply while its consumers are offline
     */
    public record Subscriber(String group, boolean usesPullOffsets, List<RetainedFilter> filters) {
        public Subscriber {
            filters = List.copyOf(filters);
        }
    }

    /** Returns whether a CREATE_TOPIC payload has the layout version of this command. */
    public static boolean isEncodedIn(ByteBuffer payload) {
        return payload.remaining() >= HEADER_BYTES && Command.versionOf(payload) == VERSION;
    }

    @Override
    public Kind kind() {
        return Kind.CREATE_TOPIC;
    }

    @Override
    public ByteBuffer encode() {
        ByteArrayOutputStream body = new ByteArrayOutputStream();
        body.writeBytes(CommandStringCodec.encode(name));
        body.writeBytes(settings.encode());
        body.writeBytes(ByteBuffer.allocate(4).putInt(subscribers.size()).array());
        for (Subscriber reader : subscribers) {
            body.writeBytes(CommandStringCodec.encode(reader.group));
            body.write(reader.usesPullOffsets ? 1 : 0);
            body.writeBytes(StoreConsumerFilters.encode(reader.filters));
        }
        return CommandCodec.allocate(this, VERSION, body.size())
                .put(body.toByteArray())
                .flip();
    }

    /** @throws IllegalArgumentException if the bytes are not a CREATE_TOPIC command of version 3 */
    public static ExtendTopicToBrokerGroup decode(ByteBuffer payload) {
        return CommandCodec.decode(payload, Kind.CREATE_TOPIC, VERSION, (timestampMillis, rest) -> {
            String name = CommandStringCodec.get(rest);
            TopicSettings settings = TopicSettings.decode(rest);
            List<Subscriber> readers = new ArrayList<>();
            for (int left = rest.getInt(); left > 0; left--) {
                readers.add(new Subscriber(
                        CommandStringCodec.get(rest), rest.get() != 0, StoreConsumerFilters.decodeList(rest)));
            }
            return new ExtendTopicToBrokerGroup(timestampMillis, name, settings, readers);
        });
    }
}
