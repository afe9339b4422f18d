package io.argosy.broker.state.command;

import java.nio.ByteBuffer;
import java.util.UUID;

/**
 * The command that replaces all cluster-wide settings. It has no effect if the broker group has newer settings. The
 * package documentation specifies the layout.
 *
 * @param baseVersion the version that the change is based on, which must still be current; or {@link #NO_BASE_VERSION} for a copy from
 *     another broker group, which replaces any older version
 * @param content the serialized settings, from position to limit; opaque to the state machine
 */
public record ReplaceClusterSettings(
        long timestampMillis, long baseVersion, SettingsVersion version, ByteBuffer content) implements Command {

    public static final long NO_BASE_VERSION = -1;

    public ReplaceClusterSettings {
        content = content.asReadOnlyBuffer();
    }

    @Override
    public Kind kind() {
        return Kind.REPLACE_SETTINGS;
    }

    @Override
    public ByteBuffer encode() {
        byte[] home = CommandStringCodec.encode(version.ownerGroup());
        ByteBuffer payload = CommandCodec.allocate(this, 8 + 16 + 4 + home.length + 8 + 4 + content.remaining());
        payload.putLong(baseVersion)
                .putLong(version.cluster().getMostSignificantBits())
                .putLong(version.cluster().getLeastSignificantBits())
                .putInt(version.epoch());
        payload.put(home);
        return payload.putLong(version.version())
                .putInt(content.remaining())
                .put(content.duplicate())
                .flip();
    }

    /** @throws IllegalArgumentException if the bytes are not a REPLACE_SETTINGS command of a known version */
    public static ReplaceClusterSettings decode(ByteBuffer payload) {
        return CommandCodec.decode(payload, Kind.REPLACE_SETTINGS, (timestampMillis, rest) -> {
            long changed = rest.getLong();
            SettingsVersion version = new SettingsVersion(
                    new UUID(rest.getLong(), rest.getLong()),
                    rest.getInt(),
                    CommandStringCodec.get(rest),
                    rest.getLong());
            byte[] content = new byte[rest.getInt()];
            rest.get(content);
            return new ReplaceClusterSettings(timestampMillis, changed, version, ByteBuffer.wrap(content));
        });
    }
}
