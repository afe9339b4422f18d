package io.argosy.broker.leader.cluster;

import com.google.protobuf.ByteString;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.leader.cluster.MetadataLeader.Confirmation;
import io.argosy.broker.state.command.Recall;
import io.argosy.broker.state.command.SettingsVersion;
import io.argosy.broker.state.directory.BrokerGroupDirectory;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.broker.state.transaction.BranchCommand;
import io.argosy.broker.state.transaction.BranchOutcome;
import io.argosy.proto.v1.SettingsTable;
import io.argosy.wire.route.LeaderPlanner;
import io.argosy.wire.route.PartitionMap;
import io.argosy.wire.route.RouteSource.BrokerGroup;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** Calls the admin ports of other broker groups. A future fails within seconds unless the addressed leader responds. */
public interface BrokerGroupNetwork {

    CompletableFuture<Report> survey(String address, Survey survey);

    CompletableFuture<PartHost.Response> changePart(String address, PartHost.Request request);

    /** Any replica forwards this request to its leader. */
    CompletableFuture<TopicSurveyor.TopicReport> describeTopic(String address, String topic);

    CompletableFuture<Void> prepareTopics(String address, TopicPreparation request);

    /** Returns a future of the rejections by topic. */
    CompletableFuture<Map<String, BrokerError>> autoCreate(String address, String user, List<String> topics);

    /** Returns a future of one result for each operation. */
    CompletableFuture<List<ForwardedBatch.Result>> forward(String address, ForwardedBatch batch);

    CompletableFuture<BranchOutcome> executeBranchStep(String address, UUID target, BranchCommand step);

    /** Cancels the copies of a recalled message. Any replica forwards this request to its leader. */
    CompletableFuture<Void> recallCopies(String address, String topic, Recall recall);

    /** Returns a future of the cluster settings, if they are newer than the known ones or of another cluster. Any replica responds. */
    CompletableFuture<Optional<SettingsTable>> describeSettings(String address, Optional<SettingsVersion> known);

    /** Returns a future of one page of the settings of topics and consumer groups. Any replica responds. */
    CompletableFuture<SettingsPage> listSettings(String address, SettingsQuery query);

    /** @param after the previous page's {@code next}; empty for the first page */
    record SettingsQuery(long knownRevision, String after, int featureLevel) {}

    /**
     * @param copies encoded commands; none if the caller knows the revision
     * @param next empty on the last page
     */
    record SettingsPage(long revision, int sharedLevel, List<ByteString> copies, String next) {}

    /**
     * The caller has the topics of {@code knownTerm} and {@code knownTopicsVersion}.
     *
     * @param acceptsChanges false for an older caller, which needs all topics if any has changed
     */
    record Survey(
            UUID target,
            BrokerGroupDirectory directory,
            long knownTerm,
            long knownTopicsVersion,
            boolean acceptsChanges) {}

    /**
     * @param upgraded whether the cluster has run a feature level below 22
     * @param earlierBranches the open branches that began before the latest claim of the directory was stored
     */
    record Report(
            BrokerGroup group,
            Confirmation confirmation,
            BrokerGroupDirectory directory,
            ReportedTopics topics,
            boolean upgraded,
            UUID clusterId,
            Set<String> leaderCandidates,
            int featureLevel,
            List<BranchCommand> earlierBranches) {

        Stream<LeaderPlanner.Group> toPlannerGroup() {
            return group.replicas().stream()
                    .filter(replica -> replica.id() == confirmation.leader().value())
                    .map(leader -> new LeaderPlanner.Group(
                            group.name(), leader.placement().machine(), leaderCandidates));
        }
    }

    /**
     * A topic in one broker group.
     *
     * @param excludesAutomaticMap whether a map would break the topic's message groups or priority levels, or would reject the
     *     RocketMQ producers of a compacted topic
     * @param immovable whether no send may create the topic elsewhere during an outage; false if an older broker reported it
     */
    record HostedTopic(
            int topicId,
            int queueCount,
            boolean pinned,
            Optional<PartitionMap> partitionMap,
            boolean excludesAutomaticMap,
            boolean immovable) {

        public HostedTopic(int topicId, int queueCount, boolean pinned, Optional<PartitionMap> partitionMap) {
            this(topicId, queueCount, pinned, partitionMap, false, false);
        }

        public static HostedTopic of(TopicView topic) {
            return new HostedTopic(
                    topic.topicId(),
                    topic.queueCount(),
                    topic.pinned(),
                    topic.partitionMap(),
                    topic.isFifo() || topic.isPriority() || topic.isCompacted(),
                    topic.isFifo()
                            || topic.isOrdered()
                            || topic.isCompacted()
                            || (topic.pinned() && !topic.isIndependentPart()));
        }
    }
}
