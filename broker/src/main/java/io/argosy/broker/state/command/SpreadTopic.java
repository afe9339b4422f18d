package io.argosy.broker.state.command;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Creates a topic that lies in other broker groups already, unless one of that name exists. The consumer groups that
 * read it there begin with its first message here, also those that begin at the end of what they never read: as one
 * entry, no message comes between. Layout: see the package.
 *
 * @param settings with queues, retention, when-full and permission
 */
public record SpreadTopic(long timestampMillis, String name, TopicSettings settings, List<Reader> readers)
        implements Command {
    /** Of CREATE_TOPIC. */
    private static final byte VERSION = 3;

    public SpreadTopic {
        readers = List.copyOf(readers);
    }

    /**
     * @param pulls its consumers commit offsets, and acknowledge no messages
     * @param filters that count while their consumers are away
     */
    public record Reader(String group, boolean pulls, List<KeptFilter> filters) {
        public Reader {
            filters = List.copyOf(filters);
        }
    }

    /** Whether a CREATE_TOPIC command is one of these. */
    public static boolean isIn(ByteBuffer payload) {
        return payload.remaining() >= HEADER_BYTES && Command.versionOf(payload) == VERSION;
    }

    @Override
    public Kind kind() {
        return Kind.CREATE_TOPIC;
    }

    @Override
    public ByteBuffer encode() {
        ByteArrayOutputStream body = new ByteArrayOutputStream();
        body.writeBytes(text(name));
        body.writeBytes(settings.encode());
        body.writeBytes(ByteBuffer.allocate(4).putInt(readers.size()).array());
        for (Reader reader : readers) {
            body.writeBytes(text(reader.group));
            body.write(reader.pulls ? 1 : 0);
            body.writeBytes(KeepFilters.encode(reader.filters));
        }
        return Fixed.begin(this, VERSION, body.size()).put(body.toByteArray()).flip();
    }

    private static byte[] text(String text) {
        byte[] encoded = Texts.encode(text);
        ByteBuffer bytes = ByteBuffer.allocate(2 + encoded.length);
        Texts.put(bytes, encoded);
        return bytes.array();
    }

    /** @throws IllegalArgumentException if the bytes are not such a command */
    public static SpreadTopic decode(ByteBuffer payload) {
        return Fixed.decode(payload, Kind.CREATE_TOPIC, VERSION, (timestampMillis, rest) -> {
            String name = Texts.get(rest);
            TopicSettings settings = TopicSettings.decode(rest);
            List<Reader> readers = new ArrayList<>();
            for (int left = rest.getInt(); left > 0; left--) {
                readers.add(new Reader(Texts.get(rest), rest.get() != 0, KeepFilters.decodeList(rest)));
            }
            return new SpreadTopic(timestampMillis, name, settings, readers);
        });
    }
}
