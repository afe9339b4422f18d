package io.argosy.broker.state.command;

import com.google.protobuf.ByteString;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.TreeMap;

/**
 * The command that records the settings of another broker group's topics. The package documentation specifies the layout.
 *
 * @param settingsByTopic encoded {@link ConfigureTopic} commands; an empty value removes the record
 */
public record RecordPeerSettings(long timestampMillis, String brokerGroup, Map<String, ByteString> settingsByTopic)
        implements Command {

    @Override
    public Kind kind() {
        return Kind.PEER_SETTINGS;
    }

    @Override
    public ByteBuffer encode() {
        var body = new ByteArrayOutputStream();
        body.writeBytes(CommandStringCodec.encode(brokerGroup));
        new TreeMap<>(settingsByTopic).forEach((topic, settings) -> {
            body.writeBytes(CommandStringCodec.encode(topic));
            body.writeBytes(
                    ByteBuffer.allocate(Integer.BYTES).putInt(settings.size()).array());
            body.writeBytes(settings.toByteArray());
        });
        return CommandCodec.allocate(this, body.size()).put(body.toByteArray()).flip();
    }

    /** @throws IllegalArgumentException if the bytes are not a PEER_SETTINGS command of a known version */
    public static RecordPeerSettings decode(ByteBuffer payload) {
        return CommandCodec.decode(payload, Kind.PEER_SETTINGS, (timestampMillis, rest) -> {
            String brokerGroup = CommandStringCodec.get(rest);
            Map<String, ByteString> settingsByTopic = new TreeMap<>();
            while (rest.hasRemaining()) {
                settingsByTopic.put(CommandStringCodec.get(rest), ByteString.copyFrom(rest, rest.getInt()));
            }
            return new RecordPeerSettings(timestampMillis, brokerGroup, settingsByTopic);
        });
    }
}
