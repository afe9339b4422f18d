package io.argosy.broker.leader.cluster;

import io.argosy.wire.route.RouteSource.BrokerGroup;
import io.argosy.wire.route.RouteSource.TopicQueues;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The last report of a name server about the other broker groups, which may be stale or incomplete. Thread-safe. */
public interface NameServerView {

    /** Returns the other broker groups, sorted by name. */
    List<BrokerGroup> groups();

    /** Returns a name server's view of this broker group; empty if it is unregistered or none has responded. */
    Optional<BrokerGroup> ownRoute();

    /** Returns the consumer groups that start at the latest offset, and read the topic in a broker group that has failed. */
    List<String> formerConsumerGroups(String topic);

    /** Returns the topic's locations in other broker groups, sorted by name. */
    List<TopicQueues> placements(String topic);

    /** Returns the FIFO, ordered, compacted and pinned topics of another broker group. */
    Set<String> immovableTopicsOf(String group);

    /** Returns whether the latest request succeeded, and showed that this leader is running and has this version of the topics. */
    boolean confirms(String group, MetadataLeader.Confirmation confirmation);

    /** Returns whether the latest request succeeded, and showed that the broker group is unavailable or unregistered. */
    boolean confirmsOutageOf(String group);

    /** Returns the other broker groups that may store cluster settings; empty while no name server has responded yet. */
    Optional<List<BrokerGroup>> possibleClusterSettingsSources();

    /** Runs the task after the next name server request succeeds or fails, or at once without name servers. */
    void refresh(Runnable task);
}
