package io.argosy.broker.state.command;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The command that stores a consumer group's filters for a topic, so that matching messages are not skipped while their
 * consumers are offline. It has no effect if the consumer group does not exist. The package documentation specifies the
 * layout.
 *
 * @param filters the filters to add, update or remove; other stored filters are unchanged
 */
public record StoreConsumerFilters(long timestampMillis, String group, int topicId, List<RetainedFilter> filters)
        implements Command {

    public StoreConsumerFilters {
        filters = List.copyOf(filters);
    }

    @Override
    public Kind kind() {
        return Kind.KEEP_FILTERS;
    }

    @Override
    public ByteBuffer encode() {
        byte[] name = CommandStringCodec.encode(group);
        byte[] list = encode(filters);
        ByteBuffer payload = CommandCodec.allocate(this, name.length + 4 + list.length);
        return payload.put(name).putInt(topicId).put(list).flip();
    }

    /** Encodes a list of filters in the format that commands and the state store share. */
    public static byte[] encode(List<RetainedFilter> filters) {
        List<byte[]> expressions = filters.stream()
                .map(filter -> CommandStringCodec.encode(filter.expression()))
                .toList();
        int bytes = expressions.stream()
                .mapToInt(expression -> 9 + expression.length)
                .sum();
        ByteBuffer list = ByteBuffer.allocate(2 + bytes).putShort((short) filters.size());
        for (int i = 0; i < filters.size(); i++) {
            list.putLong(filters.get(i).lastUsedMillis())
                    .put((byte) (filters.get(i).sql() ? 1 : 0));
            list.put(expressions.get(i));
        }
        return list.array();
    }

    /**
     * Decodes a list of filters.
     *
     * @throws BufferUnderflowException if the bytes are truncated
     */
    public static List<RetainedFilter> decodeList(ByteBuffer source) {
        List<RetainedFilter> filters = new ArrayList<>();
        for (int left = source.getShort() & 0xffff; left > 0; left--) {
            long usedMillis = source.getLong();
            boolean sql = source.get() != 0;
            filters.add(new RetainedFilter(sql, CommandStringCodec.get(source), usedMillis));
        }
        return filters;
    }

    /** @throws IllegalArgumentException if the bytes are not a KEEP_FILTERS command of a known version */
    public static StoreConsumerFilters decode(ByteBuffer payload) {
        return CommandCodec.decode(
                payload,
                Kind.KEEP_FILTERS,
                (timestampMillis, rest) -> new StoreConsumerFilters(
                        timestampMillis, CommandStringCodec.get(rest), rest.getInt(), decodeList(rest)));
    }
}
