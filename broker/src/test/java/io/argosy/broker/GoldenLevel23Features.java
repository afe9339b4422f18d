package io.argosy.broker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.command.CancelPendingMessage;
import io.argosy.broker.state.command.ConfigureTopic;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.Recall;
import io.argosy.broker.state.command.RecordPeerTopics;
import io.argosy.broker.state.command.TopicSettings;
import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.Lease;
import io.argosy.broker.state.group.ProgressChange;
import io.argosy.broker.state.group.QueueProgress;
import io.argosy.broker.state.group.UpdateConsumerProgress;
import io.argosy.broker.state.group.UpdateConsumerProgress.QueueChange;
import io.argosy.broker.state.history.DeleteBefore;
import io.argosy.broker.state.offsetcopy.CopiedOffset;
import io.argosy.broker.state.offsetcopy.CopyOrigin;
import io.argosy.broker.state.offsetcopy.OffsetCopyChange;
import io.argosy.broker.state.offsetcopy.UpdateOffsetCopy;
import io.argosy.client.ArgosyClient;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.Grant;
import io.argosy.proto.v1.GrantedAction;
import io.argosy.proto.v1.ScramCredential;
import io.argosy.proto.v1.TokenIssuer;
import io.argosy.proto.v1.User;
import io.argosy.wire.access.AccessTable;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * The data that level 23 has added, for {@link GoldenWriter}: an issuer with all options, a user that Kafka's requests have
 * created, the deletion of an acknowledged message behind an unread one, an offset reset before such a gap, a deletion that
 * lists its gaps, a recall, two imports from RocketMQ, and the leases of a share consumer.
 */
final class GoldenLevel23Features {

    private static final String PARTIALLY_CHANGED = "partially-changed";
    private static final TopicSettings PARTIAL_CHANGE = TopicSettings.NONE
            .withRetention(GoldenWriter.LONG_RETENTION.multipliedBy(2))
            .withChangeTime(7);

    /** {@link GoldenFeatures} stores it with the other cluster settings. */
    static final TokenIssuer ISSUER = GoldenLevel22Features.ISSUER.toBuilder()
            .setUrl(GoldenLevel22Features.ISSUER.getUrl() + "-addresses")
            .setAssumeEmailVerified(true)
            .addClients("shop-app")
            .addAliases("http://adfs.example/adfs/services/trust")
            .setSubjectClaim("client_id")
            .setKeysUrl(GoldenLevel22Features.ISSUER.getUrl() + "/keys")
            .build();

    static final User KAFKA_USER = User.newBuilder()
            .setName("declared")
            .setCreatedByKafka(true)
            .setBytesIn(1 << 20)
            .setBytesOut(2 << 20)
            .addScramCredentials(credential(256, 4096))
            .addScramCredentials(credential(512, 8192))
            .build();

    /** One permission for each operation of Kafka's ACLs. */
    static final List<Grant> KAFKA_GRANTS = List.of(
            grant(GrantedAction.GRANTED_ACTION_KAFKA_READ, "group:pay*"),
            grant(GrantedAction.GRANTED_ACTION_KAFKA_WRITE, "topic:bills"),
            grant(GrantedAction.GRANTED_ACTION_KAFKA_CREATE, "topic:new-*"),
            grant(GrantedAction.GRANTED_ACTION_KAFKA_DELETE, "topic:old-*"),
            grant(GrantedAction.GRANTED_ACTION_KAFKA_ALTER, "topic:growing"),
            grant(GrantedAction.GRANTED_ACTION_KAFKA_DESCRIBE, "topic:*"),
            grant(GrantedAction.GRANTED_ACTION_KAFKA_DESCRIBE_CONFIGS, "topic:shown"),
            grant(GrantedAction.GRANTED_ACTION_KAFKA_ALTER_CONFIGS, "topic:tuned"),
            grant(GrantedAction.GRANTED_ACTION_KAFKA_IDEMPOTENT_WRITE, "cluster"),
            grant(GrantedAction.GRANTED_ACTION_KAFKA_ALL, "transaction:billing"));

    private static final String TOPIC = "retried";
    private static final String CUT_TOPIC = "cut-with-a-gap";
    private static final String GROUP = "retriers";
    private static final UUID COPIED_HOST = new UUID(9, 9);
    private static final CopiedOffset.Key COPIED_PARTITION = new CopiedOffset.Key(new UUID(9, 1), 2);
    private static final CopiedOffset COPIED = CopiedOffset.pendingAfter(
            "remote",
            new CommittedOffset(5, "confirmed", 1),
            new CopiedOffset.Pending(new CommittedOffset(8, "pending"), "shop", "127.0.0.1:1"));

    private static final Recall RECALL = new Recall(new UUID(9, 2), new UUID(9, 3), 4_000_000_000_000L);

    private static final String SHARED_TOPIC = "shared-jobs";
    private static final String SHARE_GROUP = "sharers";
    private static final Lease SHARED = new Lease(2, 4_000_000_000_000L, 7, "sharer", 0, Lease.Kind.SHARE, "");
    private static final Lease REJECTED = SHARED.asRejected(4_000_000_000_000L);

    private GoldenLevel23Features() {}

    private static ScramCredential credential(int hashBits, int iterations) {
        return ScramCredential.newBuilder()
                .setHashBits(hashBits)
                .setIterations(iterations)
                .setSalt(ByteString.copyFromUtf8("salt of " + hashBits))
                .setStoredKey(ByteString.copyFromUtf8("a".repeat(hashBits / 8)))
                .setServerKey(ByteString.copyFromUtf8("b".repeat(hashBits / 8)))
                .build();
    }

    private static Grant grant(GrantedAction action, String resource) {
        return Grant.newBuilder()
                .setUser(KAFKA_USER.getName())
                .setAction(action)
                .setResource(resource)
                .build();
    }

    static void writeSampleData(GoldenWriter writer, LocalCluster cluster) throws Exception {
        copyOffsets(writer, cluster);
        writer.commit(new RecordPeerTopics(GoldenWriter.now(), "g9", true, List.of("deleted", "steps")));
        writer.commit(new RecordPeerTopics(GoldenWriter.now(), "g9", false, List.of("deleted")));
        writer.commit(new CreateTopic(GoldenWriter.now(), PARTIALLY_CHANGED, 1, GoldenWriter.LONG_RETENTION));
        writer.commit(new ConfigureTopic(GoldenWriter.now(), PARTIALLY_CHANGED, PARTIAL_CHANGE.asPartial()));
        int topicId = createTopicWithThreeMessages(writer, cluster, TOPIC);
        writer.commit(new CancelPendingMessage(
                GoldenWriter.now(), CancelPendingMessage.NO_TICKET, topicId, Optional.of(RECALL), 0));
        var queue = new GroupQueueKey(GROUP, topicId, 0);
        writer.commit(new UpdateConsumerProgress(
                GoldenWriter.now(),
                List.of(GROUP),
                List.of(
                        new QueueChange(queue, new ProgressChange.Opened(0)),
                        new QueueChange(queue, new ProgressChange.Acked(1, 2)))));
        var end = new DeleteBefore.StartOffset(topicId, 0, 2);
        writer.commit(new DeleteBefore(GoldenWriter.now(), List.of(end), DeleteBefore.Cause.ACKNOWLEDGED));
        writer.commit(new UpdateConsumerProgress(
                GoldenWriter.now(),
                List.of(GROUP),
                List.of(new QueueChange(queue, new ProgressChange.OffsetReset(0, 1, 2)))));

        int cutId = createTopicWithThreeMessages(writer, cluster, CUT_TOPIC);
        writer.commit(new DeleteBefore(
                GoldenWriter.now(),
                List.of(new DeleteBefore.StartOffset(cutId, 0, 2)),
                DeleteBefore.Cause.SPACE,
                List.of(new DeleteBefore.Gap(cutId, 0, 1, 2)),
                List.of(cutId)));
        leaseToAShareConsumer(writer, cluster);
        GoldenImports.write(
                writer, cluster.broker(cluster.awaitLeader()).leader().state());
        GoldenBranches.writeDiscarded(
                writer, cluster.broker(cluster.awaitLeader()).leader().state());
    }

    private static void leaseToAShareConsumer(GoldenWriter writer, LocalCluster cluster) throws Exception {
        var queue = new GroupQueueKey(SHARE_GROUP, createTopicWithThreeMessages(writer, cluster, SHARED_TOPIC), 0);
        writer.commit(new UpdateConsumerProgress(
                GoldenWriter.now(),
                List.of(SHARE_GROUP),
                List.of(
                        new QueueChange(queue, new ProgressChange.Opened(0)),
                        new QueueChange(queue, new ProgressChange.Leased(0, 1, SHARED)),
                        new QueueChange(queue, new ProgressChange.Leased(1, 1, REJECTED)))));
    }

    /** A partition map of level 22 has partitions under the host's name, so the coordinator keeps this copy. */
    private static void copyOffsets(GoldenWriter writer, LocalCluster cluster) throws Exception {
        Broker leader = cluster.broker(cluster.awaitLeader());
        long epoch = leader.leader().state().consumerGroups().coordinatorEpoch();
        writer.commit(new UpdateOffsetCopy(
                GoldenWriter.now(),
                leader.node().status().term(),
                epoch,
                COPIED_HOST,
                List.of(
                        new OffsetCopyChange.Begin(new CopyOrigin("g1", 0, epoch, 0)),
                        new OffsetCopyChange.Loaded(),
                        new OffsetCopyChange.Confirm(
                                GROUP,
                                COPIED_PARTITION,
                                COPIED.topic(),
                                COPIED.confirmed().orElseThrow()),
                        new OffsetCopyChange.Mark(GROUP),
                        new OffsetCopyChange.Defer(
                                GROUP,
                                COPIED_PARTITION,
                                COPIED.topic(),
                                COPIED.pending().orElseThrow()))));
    }

    private static int createTopicWithThreeMessages(GoldenWriter writer, LocalCluster cluster, String topic)
            throws Exception {
        writer.commit(new CreateTopic(GoldenWriter.now(), topic, 1, GoldenWriter.LONG_RETENTION));
        try (ArgosyClient client = cluster.client();
                Producer producer = client.producer().build()) {
            for (int i = 0; i < 3; i++) {
                producer.send(Message.of(topic, ("job " + i).getBytes(UTF_8)));
            }
        }
        return idOf(cluster.broker(cluster.awaitLeader()).leader().state(), topic);
    }

    private static int idOf(ReplicatedState state, String topic) {
        return state.topics().topic(topic).orElseThrow().topicId();
    }

    private static QueueProgress shareGroupProgress(ReplicatedState state) {
        return state.consumerGroups()
                .copyProgress(new GroupQueueKey(SHARE_GROUP, idOf(state, SHARED_TOPIC), 0))
                .orElseThrow();
    }

    /** A restore ends this lease. */
    static void assertShareConsumerHoldsItsMessage(StoppedReplica replica) {
        assertThat(shareGroupProgress(replica.replicated()).lease(0)).contains(SHARED);
    }

    /** Checks a replica that has applied its whole log, or a restored one. */
    static void assertStoredIn(StoppedReplica replica) throws IOException {
        ReplicatedState state = replica.replicated();
        var settings = ClusterSettings.parseFrom(
                state.settings().current().orElseThrow().content());

        assertThat(state.features().current()).isEqualTo(23);
        assertThat(state.offsetCopies().offset(COPIED_HOST, GROUP, COPIED_PARTITION))
                .contains(COPIED);
        assertThat(state.peerTopics().topicsOf("g9")).containsExactly("steps");
        assertThat(state.topics().topic(PARTIALLY_CHANGED).orElseThrow().partialChanges())
                .isEqualTo(PARTIAL_CHANGE);
        assertThat(state.pending().recalls().find(idOf(state, TOPIC), RECALL.dueMillis(), RECALL.id()))
                .contains(RECALL);
        assertThat(settings.getTokenIssuersList()).contains(ISSUER);
        assertThat(settings.getUsersList()).contains(KAFKA_USER);
        assertThat(settings.getGrantsList()).containsAll(KAFKA_GRANTS);
        assertThat(KAFKA_GRANTS)
                .allMatch(grant -> AccessTable.toPermission(grant).isPresent());
        assertThat(state.queues().minOffset(idOf(state, TOPIC), 0)).isZero();
        assertThat(state.queues().contiguousStart(idOf(state, TOPIC), 0)).isEqualTo(2);
        var progress = state.consumerGroups()
                .copyProgress(new GroupQueueKey(GROUP, idOf(state, TOPIC), 0))
                .orElseThrow();
        assertThat(List.of(0L, 1L, 2L)).map(progress::isAcked).containsExactly(false, true, false);
        assertThat(state.consumerGroups().messagesDeletedWithoutConsumerGroup(idOf(state, CUT_TOPIC)))
                .isOne();
        assertThat(shareGroupProgress(state).lease(1)).contains(REJECTED);
        GoldenImports.assertStoredIn(state);
        GoldenBranches.assertDiscardedIn(state);
    }
}
