package io.argosy.broker.leader.access;

import com.google.protobuf.InvalidProtocolBufferException;
import io.argosy.broker.state.command.ReplaceClusterSettings;
import io.argosy.broker.state.command.TopicReserve;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.wire.name.Namespaces;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The isolated namespaces, and their limits for the sum of their topics' reserves and for their stored messages.
 *
 * @param limits the limit for reserves, in bytes, of each namespace that has one
 * @param storageLimits the limit for stored messages, in bytes, of each namespace that has one
 */
public record NamespaceReserves(Namespaces namespaces, Map<String, Long> limits, Map<String, Long> storageLimits) {

    private static final Logger log = LoggerFactory.getLogger(NamespaceReserves.class);

    /** The instance for a cluster without isolated namespaces. */
    public static final NamespaceReserves NONE = new NamespaceReserves(Namespaces.NONE, Map.of());

    public NamespaceReserves {
        limits = Map.copyOf(limits);
        storageLimits = Map.copyOf(storageLimits);
    }

    /** Creates namespaces without storage limits. */
    public NamespaceReserves(Namespaces namespaces, Map<String, Long> limits) {
        this(namespaces, limits, Map.of());
    }

    /** Reads the cluster settings. Unreadable settings count as having no namespaces. */
    public static NamespaceReserves of(ReplaceClusterSettings settings) {
        try {
            return of(ClusterSettings.parseFrom(settings.content()));
        } catch (InvalidProtocolBufferException e) {
            log.error("cannot read the reserves of namespaces version={}", settings.version(), e);
            return NONE;
        }
    }

    public static NamespaceReserves of(ClusterSettings settings) {
        return new NamespaceReserves(
                Namespaces.of(settings.getNamespacesList()),
                settings.getNamespaceReservesMap(),
                settings.getNamespaceStorageLimitsMap());
    }

    /** Returns the limit of the topic's namespace, or {@link TopicReserve#UNLIMITED} if there is none. */
    public long limitBytes(String topic) {
        return limits.getOrDefault(namespaces.isolatedNamespaceOf(topic), TopicReserve.UNLIMITED);
    }

    /** Returns the most bytes that the namespace's topics may keep, or {@link Long#MAX_VALUE} if there is no limit. */
    public long storageLimitBytes(String namespace) {
        return storageLimits.getOrDefault(namespace, Long.MAX_VALUE);
    }
}
