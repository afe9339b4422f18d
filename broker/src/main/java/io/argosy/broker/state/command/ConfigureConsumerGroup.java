package io.argosy.broker.state.command;

import java.nio.ByteBuffer;

/**
 * The command that changes a consumer group's settings, creating the group if necessary. The package documentation
 * specifies the layout.
 *
 * @param copiedFromOtherBrokerGroup whether these are the complete settings from another broker group, which replace the local ones only if
 *     newer; from feature level 8 on
 */
public record ConfigureConsumerGroup(
        long timestampMillis, String name, ConsumerGroupSettings settings, boolean copiedFromOtherBrokerGroup)
        implements Command {
    /** Creates the command for an operator's change, as opposed to a copy from another broker group. */
    public ConfigureConsumerGroup(long timestampMillis, String name, ConsumerGroupSettings settings) {
        this(timestampMillis, name, settings, false);
    }

    @Override
    public Kind kind() {
        return Kind.CONFIGURE_GROUP;
    }

    @Override
    public ByteBuffer encode() {
        byte[] nameBytes = CommandStringCodec.encode(name);
        byte[] attributes = settings.encode();
        return CommandCodec.allocate(
                        this,
                        CommandCodec.settingsLayoutVersion(copiedFromOtherBrokerGroup),
                        nameBytes.length + 1 + attributes.length)
                .put(nameBytes)
                .put((byte) settings.attributeCount())
                .put(attributes)
                .flip();
    }

    /** @throws IllegalArgumentException if the bytes are not a CONFIGURE_GROUP command of a known version */
    public static ConfigureConsumerGroup decode(ByteBuffer payload) {
        boolean copy = CommandCodec.isSettingsFromOtherBrokerGroup(payload);
        return CommandCodec.decode(
                payload, Kind.CONFIGURE_GROUP, CommandCodec.settingsLayoutVersion(copy), (timestampMillis, rest) -> {
                    String name = CommandStringCodec.get(rest);
                    ConsumerGroupSettings settings = ConsumerGroupSettings.NONE;
                    for (int left = rest.get(); left > 0; left--) {
                        settings = settings.withAttribute(rest.get(), rest, rest.getShort());
                    }
                    return new ConfigureConsumerGroup(timestampMillis, name, settings, copy);
                });
    }
}
