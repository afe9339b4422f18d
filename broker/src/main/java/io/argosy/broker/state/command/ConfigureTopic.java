package io.argosy.broker.state.command;

import java.nio.ByteBuffer;

/**
 * The CONFIGURE command that changes a topic's settings. It has no effect if the topic does not exist.
 *
 * @param copiedFromOtherBrokerGroup whether the settings were copied from another broker group, in which case they apply only if they are
 *     newer than the local ones; requires feature level 9
 */
public record ConfigureTopic(
        long timestampMillis, String name, TopicSettings settings, boolean copiedFromOtherBrokerGroup)
        implements Command {
    private static final byte TOPIC_TARGET_TYPE_CODE = 1;

    /** Creates the command for an operator's change, as opposed to a copy from another broker group. */
    public ConfigureTopic(long timestampMillis, String name, TopicSettings settings) {
        this(timestampMillis, name, settings, false);
    }

    @Override
    public Kind kind() {
        return Kind.CONFIGURE;
    }

    @Override
    public ByteBuffer encode() {
        byte[] nameBytes = CommandStringCodec.encode(name);
        byte[] attributes = settings.encode();
        ByteBuffer payload = CommandCodec.allocate(
                this,
                CommandCodec.settingsLayoutVersion(copiedFromOtherBrokerGroup),
                1 + nameBytes.length + attributes.length);
        return payload.put(TOPIC_TARGET_TYPE_CODE)
                .put(nameBytes)
                .put(attributes)
                .flip();
    }

    /** @throws IllegalArgumentException if the bytes are not a CONFIGURE command of a topic and of a known version */
    public static ConfigureTopic decode(ByteBuffer payload) {
        boolean copy = CommandCodec.isSettingsFromOtherBrokerGroup(payload);
        return CommandCodec.decode(
                payload, Kind.CONFIGURE, CommandCodec.settingsLayoutVersion(copy), (timestampMillis, rest) -> {
                    byte subject = rest.get();
                    if (subject != TOPIC_TARGET_TYPE_CODE) {
                        throw new IllegalArgumentException("CONFIGURE command of the unknown subject " + subject);
                    }
                    return new ConfigureTopic(
                            timestampMillis, CommandStringCodec.get(rest), TopicSettings.decode(rest), copy);
                });
    }
}
