package io.argosy.broker.leader.access;

import com.google.protobuf.ByteString;
import io.argosy.broker.state.command.ReplaceClusterSettings;
import io.argosy.broker.state.command.SettingsVersion;
import io.argosy.proto.v1.SettingsStamp;
import io.argosy.proto.v1.SettingsTable;
import io.argosy.wire.route.DescribeClusterService;
import java.nio.ByteBuffer;
import java.util.UUID;

/** Converts cluster settings between their protobuf form and the Raft log command that stores them. */
public final class ClusterSettingsConverter {

    private static final int CLUSTER_ID_BYTES = 2 * Long.BYTES;

    private ClusterSettingsConverter() {}

    /**
     * Returns whether a version stamp of the cluster settings is well formed. A valid stamp has a cluster ID, a
     * positive epoch (called "era") and a positive version number. It also names the broker group that accepts changes
     * to the settings (called "home").
     */
    public static boolean isValid(SettingsStamp stamp) {
        return stamp.getClusterId().size() == CLUSTER_ID_BYTES
                && stamp.getEra() > 0
                && stamp.getVersion() > 0
                && !stamp.getHome().isEmpty();
    }

    /** Converts the stamp without validating it. An empty stamp is older than every valid one. */
    public static SettingsVersion toVersion(SettingsStamp stamp) {
        ByteBuffer cluster = ByteBuffer.allocate(CLUSTER_ID_BYTES);
        if (stamp.getClusterId().size() == CLUSTER_ID_BYTES) {
            stamp.getClusterId().copyTo(cluster);
            cluster.flip();
        }
        return new SettingsVersion(
                new UUID(cluster.getLong(), cluster.getLong()), stamp.getEra(), stamp.getHome(), stamp.getVersion());
    }

    /**
     * Builds the log command that stores the given settings.
     *
     * @param changed the value for {@link ReplaceClusterSettings#baseVersion}
     */
    public static ReplaceClusterSettings toCommand(long timestampMillis, long changed, SettingsTable table) {
        return new ReplaceClusterSettings(
                timestampMillis,
                changed,
                toVersion(table.getStamp()),
                table.getContent().asReadOnlyByteBuffer());
    }

    public static SettingsStamp toProto(SettingsVersion version) {
        return SettingsStamp.newBuilder()
                .setClusterId(DescribeClusterService.uuidToBytes(version.cluster()))
                .setEra(version.epoch())
                .setHome(version.ownerGroup())
                .setVersion(version.version())
                .build();
    }

    public static SettingsTable toProto(ReplaceClusterSettings settings) {
        return SettingsTable.newBuilder()
                .setStamp(toProto(settings.version()))
                .setContent(ByteString.copyFrom(settings.content().duplicate()))
                .build();
    }
}
