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
 * The isolated namespaces, and their limits for the sum of their topics' reserves.
 *
 * @param limits the limit in bytes of each namespace that has one
 */
public record NamespaceReserves(Namespaces namespaces, Map<String, Long> limits) {

    private static final Logger log = LoggerFactory.getLogger(NamespaceReserves.class);

    /** The instance for a cluster without isolated namespaces. */
    public static final NamespaceReserves NONE = new NamespaceReserves(Namespaces.NONE, Map.of());

    public NamespaceReserves {
        limits = Map.copyOf(limits);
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
        return new NamespaceReserves(Namespaces.of(settings.getNamespacesList()), settings.getNamespaceReservesMap());
    }

    /** Returns the limit of the topic's namespace, or {@link TopicReserve#UNLIMITED} if there is none. */
    public long limitBytes(String topic) {
        return limits.getOrDefault(namespaces.isolatedNamespaceOf(topic), TopicReserve.UNLIMITED);
    }
}
