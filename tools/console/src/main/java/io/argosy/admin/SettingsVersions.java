package io.argosy.admin;

import com.google.protobuf.InvalidProtocolBufferException;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.SettingsStamp;
import io.argosy.proto.v1.SettingsTable;
import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Stream;

/** Compares and parses the broker groups' copies of the cluster settings. */
public final class SettingsVersions {

    /** Oldest first. */
    public static final Comparator<SettingsStamp> ORDER = Comparator.comparingInt(SettingsStamp::getEra)
            .thenComparing(SettingsStamp::getHome)
            .thenComparingLong(SettingsStamp::getVersion);

    private SettingsVersions() {}

    public static Optional<SettingsTable> newest(Stream<SettingsTable> copies) {
        return copies.max(Comparator.comparing(SettingsTable::getStamp, ORDER));
    }

    /** Returns the default settings if the cluster has no table yet. */
    public static ClusterSettings parse(Optional<SettingsTable> table) {
        try {
            return table.isEmpty()
                    ? ClusterSettings.getDefaultInstance()
                    : ClusterSettings.parseFrom(table.get().getContent());
        } catch (InvalidProtocolBufferException e) {
            throw CommandFailure.failed("the settings of the cluster cannot be read: " + e.getMessage());
        }
    }
}
