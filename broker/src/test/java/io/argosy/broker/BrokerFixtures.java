package io.argosy.broker;

import io.argosy.broker.api.CallContext;
import io.argosy.broker.leader.core.ResourceAuthorizer;
import io.argosy.broker.leader.publish.WriteGate;
import io.argosy.broker.state.command.CleanupPolicy;
import io.argosy.broker.state.command.CompactionPolicy;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.FullLogPolicy;
import io.argosy.broker.state.command.PublishSettings;
import io.argosy.broker.state.command.RetentionGracePeriod;
import io.argosy.broker.state.command.RetentionSizeLimit;
import io.argosy.broker.state.command.StoredQueueList;
import io.argosy.broker.state.command.TopicPermission;
import io.argosy.broker.state.command.TopicSettings;
import io.argosy.broker.state.command.TopicType;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.CompactionSettings;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.wire.access.AuthenticationResult;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;

/** Default values for tests that do not depend on access control or on most topic settings. */
public final class BrokerFixtures {

    /** Allows every client to do everything. */
    public static final ResourceAuthorizer ALLOW_ALL = (caller, action, resource, name) -> true;

    /** Accepts new messages for every topic. */
    public static final WriteGate OPEN_WRITE_GATE = Optional::empty;

    private BrokerFixtures() {}

    /** Returns the context of an unauthenticated request that has just arrived. */
    public static CallContext anonymousContext(
            String clientId,
            String language,
            String clientVersion,
            String namespace,
            String userAgent,
            long deadlineNanos) {
        return new CallContext(
                clientId,
                AuthenticationResult.NONE,
                "",
                language,
                clientVersion,
                namespace,
                userAgent,
                deadlineNanos,
                0);
    }

    /** Returns settings with only the values that feature level 2 supports. */
    public static TopicSettings retentionSettings(Optional<FullLogPolicy> whenFull, Optional<Duration> retention) {
        return TestSettings.topic(whenFull, retention, Optional.empty(), Optional.empty(), OptionalInt.empty());
    }

    /** Returns the change that sets only the cleanup policy. {@link CompactionPolicy#of} sets all values. */
    public static CompactionPolicy cleanupPolicy(CleanupPolicy cleanup) {
        return new CompactionPolicy(
                Optional.of(cleanup), Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty(), 0, 0);
    }

    /** Returns the command that creates a topic with compaction settings and the default retention. */
    public static CreateTopic compactedTopic(long nowMillis, String name, int queueCount, CompactionPolicy compaction) {
        return new CreateTopic(
                nowMillis,
                name,
                queueCount,
                CreateTopic.RETENTION_DEFAULT,
                FullLogPolicy.DELETE_OLDEST,
                TopicType.NORMAL,
                0,
                Optional.empty(),
                PublishSettings.NONE,
                Optional.empty(),
                compaction);
    }

    /** Returns the admin request that creates a topic with the cleanup policy {@code compact}. */
    public static CreateTopicRequest.Builder compactedTopicRequest(String name, int queueCount) {
        return CreateTopicRequest.newBuilder()
                .setName(name)
                .setQueueCount(queueCount)
                .setCompaction(CompactionSettings.newBuilder()
                        .setCleanupPolicy(io.argosy.proto.v1.CleanupPolicy.CLEANUP_POLICY_COMPACT));
    }

    /** Returns the view of a topic with default settings. */
    public static TopicView topicView(String name, int topicId, int queueCount, Duration retention) {
        return topicView(name, topicId, queueCount, retention, FullLogPolicy.DELETE_OLDEST);
    }

    /** Returns the view of a topic with default settings, except for the policy for a full log. */
    public static TopicView topicView(
            String name, int topicId, int queueCount, Duration retention, FullLogPolicy whenFull) {
        return topicView(name, topicId, queueCount, retention, whenFull, TopicPermission.READ_WRITE);
    }

    /** Returns the view of a topic with default settings, except for its permission. */
    public static TopicView topicView(String name, int topicId, int queueCount, TopicPermission permission) {
        return topicView(name, topicId, queueCount, Duration.ofDays(3), FullLogPolicy.DELETE_OLDEST, permission);
    }

    private static TopicView topicView(
            String name,
            int topicId,
            int queueCount,
            Duration retention,
            FullLogPolicy whenFull,
            TopicPermission permission) {
        return new TopicView(
                name,
                topicId,
                queueCount,
                retention,
                whenFull,
                TopicType.NORMAL,
                permission,
                0,
                0,
                RetentionGracePeriod.NONE,
                0,
                0,
                PublishSettings.NONE,
                /* pinned= */ false,
                RetentionSizeLimit.NONE,
                CompactionPolicy.NONE,
                StoredQueueList.NONE,
                Optional.empty(),
                /* importEndIndex= */ 0,
                TopicSettings.NONE);
    }
}
