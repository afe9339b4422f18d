package io.argosy.broker.state.command;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The settings that Kafka's admin requests have set on a topic, as text (ADR 100). A topic has only values. A command has
 * only the differences, so that concurrent changes of different settings all apply.
 *
 * <p>The encoding is {@code removesAll} (1), the number of values (2), each name and value, the number of removed names
 * (2), and those names. Names are sorted.
 *
 * @param removed the names that a command removes before it sets its values
 */
public record KafkaSettings(Map<String, String> values, Set<String> removed, boolean removesAll) {
    public static final KafkaSettings NONE = of(Map.of());

    /** Enough for all of Kafka's settings. Replicas check it when they apply a command, so a change needs a feature level. */
    public static final int BYTES_MAX = 2048;

    public static final String TOO_LARGE =
            "the names and values of a topic's Kafka settings must not exceed 2 KiB; remove the longest ones";

    public KafkaSettings {
        values = Map.copyOf(values);
        removed = Set.copyOf(removed);
    }

    public static KafkaSettings of(Map<String, String> values) {
        return new KafkaSettings(values, Set.of(), false);
    }

    /** Returns a topic's settings after the change. */
    KafkaSettings mergedWith(KafkaSettings change) {
        Map<String, String> merged = new HashMap<>(change.removesAll ? Map.of() : values);
        merged.keySet().removeAll(change.removed);
        merged.putAll(change.values);
        return merged.isEmpty() ? NONE : of(merged);
    }

    /** Returns one change with the effect of this one and a later one. */
    KafkaSettings followedBy(KafkaSettings later) {
        boolean replacesAll = removesAll || later.removesAll;
        Set<String> allRemoved = new HashSet<>();
        if (!replacesAll) {
            allRemoved.addAll(removed);
            allRemoved.addAll(later.removed);
        }
        return new KafkaSettings(mergedWith(later).values, allRemoved, replacesAll);
    }

    public int sizeBytes() {
        Stream<String> texts =
                Stream.of(values.keySet(), values.values(), removed).flatMap(Collection::stream);
        return 5 + texts.mapToInt(text -> 2 + text.getBytes(UTF_8).length).sum();
    }

    byte[] encode() {
        byte[] bytes = new byte[sizeBytes()];
        ByteBuffer target = ByteBuffer.wrap(bytes).put((byte) (removesAll ? 1 : 0));
        target.putShort((short) values.size());
        new TreeMap<>(values)
                .forEach((name, value) ->
                        target.put(CommandStringCodec.encode(name)).put(CommandStringCodec.encode(value)));
        target.putShort((short) removed.size());
        new TreeSet<>(removed).forEach(name -> target.put(CommandStringCodec.encode(name)));
        return bytes;
    }

    static KafkaSettings decode(ByteBuffer source) {
        boolean removesAll = source.get() != 0;
        Map<String, String> values = new HashMap<>();
        for (int left = source.getShort(); left > 0; left--) {
            values.put(CommandStringCodec.get(source), CommandStringCodec.get(source));
        }
        Set<String> removed = new HashSet<>();
        for (int left = source.getShort(); left > 0; left--) {
            removed.add(CommandStringCodec.get(source));
        }
        return new KafkaSettings(values, removed, removesAll);
    }
}
