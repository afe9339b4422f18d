package io.argosy.broker.protocol.registration;

import io.argosy.proto.v1.ListTopicUsesResponse;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Each peer's last report of its topics' uses. A report applies only during the Raft term in which it was requested, because another
 * leader may have received a newer one. Thread-safe.
 */
final class PeerReports {

    private record Report(long term, Map<String, ListTopicUsesResponse.Topic> usesByTopic) {}

    private final LongSupplier currentTerm;
    private final Map<String, Report> reportsByPeer = new ConcurrentHashMap<>();

    PeerReports(LongSupplier currentTerm) {
        this.currentTerm = currentTerm;
    }

    /** Returns the uses by topic name; null if the peer has not reported in this term. */
    @Nullable
    Map<String, ListTopicUsesResponse.Topic> get(String peerName) {
        Report report = reportsByPeer.get(peerName);
        return report == null || report.term != currentTerm.getAsLong() ? null : report.usesByTopic;
    }

    void put(String peerName, long requestTerm, Map<String, ListTopicUsesResponse.Topic> usesByTopic) {
        reportsByPeer.put(peerName, new Report(requestTerm, usesByTopic));
    }

    void remove(String peerName) {
        reportsByPeer.remove(peerName);
    }

    void retainPeers(Collection<String> peerNames) {
        reportsByPeer.keySet().retainAll(peerNames);
    }
}
