package io.argosy.broker.state.command;

import java.nio.ByteBuffer;

/**
 * Changes settings of a consumer group, and creates it if there is none. Layout: see the package.
 *
 * @param copy they are all that another broker group has, and replace those here if they are newer; from feature level
 *     8 on
 */
public record ConfigureGroup(long timestampMillis, String name, GroupSettings settings, boolean copy)
        implements Command {
    /** An operator's change. */
    public ConfigureGroup(long timestampMillis, String name, GroupSettings settings) {
        this(timestampMillis, name, settings, false);
    }

    @Override
    public Kind kind() {
        return Kind.CONFIGURE_GROUP;
    }

    @Override
    public ByteBuffer encode() {
        byte[] nameBytes = Texts.encode(name);
        byte[] attributes = settings.encode();
        ByteBuffer payload = Fixed.begin(this, Fixed.version(copy), 2 + nameBytes.length + 1 + attributes.length);
        Texts.put(payload, nameBytes);
        return payload.put((byte) settings.count()).put(attributes).flip();
    }

    /** @throws IllegalArgumentException if the bytes are not a CONFIGURE_GROUP command of a known version */
    public static ConfigureGroup decode(ByteBuffer payload) {
        boolean copy = Fixed.isCopy(payload);
        return Fixed.decode(payload, Kind.CONFIGURE_GROUP, Fixed.version(copy), (timestampMillis, rest) -> {
            String name = Texts.get(rest);
            GroupSettings settings = GroupSettings.NONE;
            for (int left = rest.get(); left > 0; left--) {
                settings = settings.with(rest.get(), rest, rest.getShort());
            }
            return new ConfigureGroup(timestampMillis, name, settings, copy);
        });
    }
}
