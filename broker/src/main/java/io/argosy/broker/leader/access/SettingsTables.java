package io.argosy.broker.leader.access;

import com.google.protobuf.ByteString;
import io.argosy.broker.state.command.ReplaceSettings;
import io.argosy.broker.state.command.SettingsVersion;
import io.argosy.proto.v1.SettingsStamp;
import io.argosy.proto.v1.SettingsTable;
import java.nio.ByteBuffer;
import java.util.UUID;

/** The settings of a cluster between the wire and the log. */
public final class SettingsTables {

    private static final int CLUSTER_BYTES = 2 * Long.BYTES;

    private SettingsTables() {}

    /** Whether it says of which cluster the settings are, and how new. */
    public static boolean isWhole(SettingsStamp stamp) {
        return stamp.getClusterId().size() == CLUSTER_BYTES
                && stamp.getEra() > 0
                && stamp.getVersion() > 0
                && !stamp.getHome().isEmpty();
    }

    /** As it stands; what is not whole is older than all others. */
    public static SettingsVersion version(SettingsStamp stamp) {
        ByteBuffer cluster = ByteBuffer.allocate(CLUSTER_BYTES);
        if (stamp.getClusterId().size() == CLUSTER_BYTES) {
            stamp.getClusterId().copyTo(cluster);
            cluster.flip();
        }
        return new SettingsVersion(
                new UUID(cluster.getLong(), cluster.getLong()), stamp.getEra(), stamp.getHome(), stamp.getVersion());
    }

    /** @param changed as the command has it */
    public static ReplaceSettings command(long timestampMillis, long changed, SettingsTable table) {
        return new ReplaceSettings(
                timestampMillis,
                changed,
                version(table.getStamp()),
                table.getContent().asReadOnlyByteBuffer());
    }

    public static SettingsStamp told(SettingsVersion version) {
        ByteBuffer cluster = ByteBuffer.allocate(CLUSTER_BYTES)
                .putLong(version.cluster().getMostSignificantBits())
                .putLong(version.cluster().getLeastSignificantBits())
                .flip();
        return SettingsStamp.newBuilder()
                .setClusterId(ByteString.copyFrom(cluster))
                .setEra(version.era())
                .setHome(version.home())
                .setVersion(version.version())
                .build();
    }

    public static SettingsTable told(ReplaceSettings settings) {
        return SettingsTable.newBuilder()
                .setStamp(told(settings.version()))
                .setContent(ByteString.copyFrom(settings.content().duplicate()))
                .build();
    }
}
