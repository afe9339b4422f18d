package io.argosy.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.leader.access.NamespaceReserves;
import io.argosy.broker.leader.retention.TrimFixture;
import io.argosy.broker.log.HistoryDirectory;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.backup.BackupState;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.RaiseFeatureLevel;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.group.ConsumerGroupViews.QueueView;
import io.argosy.broker.state.group.ExpiredCounts;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.pending.PendingEnqueueBatcher;
import io.argosy.broker.state.pending.PendingMessage;
import io.argosy.broker.state.pending.PendingMessageTable;
import io.argosy.broker.state.queue.ConsecutiveMessageRange;
import io.argosy.broker.state.queue.MessageEntry;
import io.argosy.broker.state.queue.MessageRowCursor;
import io.argosy.broker.state.queue.StoredMessage;
import io.argosy.broker.state.records.RecordBatch;
import io.argosy.broker.state.records.RecordCursor;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.broker.state.transaction.TransactionalProducer;
import io.argosy.client.ArgosyClient;
import io.argosy.client.ReceivedMessage;
import io.argosy.client.SimpleConsumer;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.RaiseFeaturesRequest;
import io.argosy.proto.v2.Message;
import io.argosy.raft.EntryType;
import io.argosy.raft.RaftConfig.FlushMode;
import io.argosy.raft.storage.FileSystemDisk;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.rocketmq.client.apis.producer.Producer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Data directories of earlier releases ({@link GoldenWriter}) must have their recorded contents and stay usable. */
final class GoldenDataDirectoriesTest {

    enum GoldenVersion {
        LEVEL_1_FSYNC("level-1/fsync", FlushMode.FSYNC),
        LEVEL_1_ASYNC("level-1/async", FlushMode.ASYNC),
        LEVEL_5("level-5/fsync", FlushMode.FSYNC),
        LEVEL_7("level-7/fsync", FlushMode.FSYNC),
        LEVEL_10("level-10/fsync", FlushMode.FSYNC),
        LEVEL_13("level-13/fsync", FlushMode.FSYNC),
        LEVEL_14("level-14/fsync", FlushMode.FSYNC),
        LEVEL_15("level-15/fsync", FlushMode.FSYNC),
        LEVEL_16("level-16/fsync", FlushMode.FSYNC),
        LEVEL_16_WITH_BACKUP("level-16/with-backup", FlushMode.FSYNC, "2026-12-28T05:00:00Z"),
        LEVEL_17("level-17/fsync", FlushMode.FSYNC, "2026-12-28T09:00:00Z"),
        LEVEL_18("level-18/fsync", FlushMode.FSYNC, "2026-12-29T06:00:00Z"),
        LEVEL_19("level-19/with-backup", FlushMode.FSYNC, "2026-12-29T20:00:00Z"),
        LEVEL_20("level-20/fsync", FlushMode.FSYNC, "2026-12-29T23:30:00Z"),
        LEVEL_20_WITH_BACKUP("level-20/with-backup", FlushMode.FSYNC, "2026-12-30T21:00:00Z"),
        LEVEL_21("level-21/with-backup", FlushMode.FSYNC, "2027-01-01T02:00:00Z"),
        LEVEL_21_RELEASE("level-21/release-with-backup", FlushMode.FSYNC, "2027-01-02T06:00:00Z"),
        LEVEL_22("level-22/with-backup"),
        LEVEL_23("level-23/with-backup");

        private final String name;
        private final FlushMode flush;

        /**
         * The replicas' time when they are reopened. It must be later than the end of every lease in their data, and, for
         * {@link GoldenApplications}, between an hour and a day after the last entry.
         */
        private final Instant reopenedAt;

        GoldenVersion(String name) {
            this(
                    name,
                    FlushMode.FSYNC,
                    new GoldenFile(name).writtenAt().plus(Duration.ofHours(3)).toString());
        }

        GoldenVersion(String name, FlushMode flush) {
            this(name, flush, "2026-12-27T09:15:00Z");
        }

        GoldenVersion(String name, FlushMode flush, String reopenedAt) {
            this.reopenedAt = Instant.parse(reopenedAt);
            this.name = name;
            this.flush = flush;
        }

        boolean isAtLeast(GoldenVersion other) {
            return compareTo(other) >= 0;
        }
    }

    /** The ordinary run starts clusters on the data of this version, and only reads that of the others. */
    private static final GoldenVersion LAST_RELEASE = GoldenVersion.LEVEL_22;

    private static final Pattern DERIVED_PROGRESS = Pattern.compile("^(progress .*) base \\d+ above \\d+(.*) lag \\d+");

    @TempDir
    private Path directory;

    /** The replay shows that replicas of both releases store the same bytes while they run side by side. */
    @ParameterizedTest
    @EnumSource(GoldenVersion.class)
    void dataOfAnEarlierReleaseIsFullyReadableAndItsLogReplaysToIdenticalRows(GoldenVersion written) throws Exception {
        boolean readsAll = LongRun.ENABLED || written.isAtLeast(LAST_RELEASE) || written.flush == FlushMode.ASYNC;
        for (int id : readsAll ? List.of(1, 2, 3) : List.of(2)) {
            try (StoppedReplica replica = unzipAndOpen(written, id)) {
                assertThat(replica.log()).isEqualTo(readExpectedLines("log-" + id));
                assertThat(replica.dumpStoreRows()).isEqualTo(readExpectedLines("rows-" + id));
                assertThat(persistedState(replica.dumpState()))
                        .isEqualTo(persistedState(readExpectedLines("view-" + id)));
                assertThat(Instant.ofEpochMilli(replica.replicated().machine().entryTimeMillis()))
                        .isBefore(written.reopenedAt);
                assertThat(replica.hasSnapshot()).isEqualTo(written.flush == FlushMode.ASYNC && id == 3);
                if (id == 2 && written.flush == FlushMode.FSYNC) {
                    assertThat(GoldenWriter.stateRowsAfterReplaying(replica.entries()))
                            .isEqualTo(readExpectedLines("replayed"));
                }
            }
        }
    }

    /**
     * Without what a release works out of the progress for operators; the rows of the progress are compared to the
     * byte.
     */
    private static List<String> persistedState(List<String> view) {
        return view.stream()
                .map(line -> DERIVED_PROGRESS.matcher(line).replaceFirst("$1$2"))
                .toList();
    }

    @ParameterizedTest
    @EnumSource(
            value = GoldenVersion.class,
            names = {"LEVEL_5", "LEVEL_7"})
    void pendingMessagesOfAnEarlierReleaseAreDeliveredOnceAfterAFeatureLevelUpgrade(GoldenVersion written)
            throws Exception {
        try (StoppedReplica replica = unzipAndOpen(written, 2)) {
            replica.dumpState();
            replica.apply(new RaiseFeatureLevel(1, Feature.LEVEL_SUPPORTED));
            ReplicatedState state = replica.replicated();
            List<PendingMessageTable.DueTicket> dues = new ArrayList<>();
            state.pending().scanHalfMessages(0, Long.MAX_VALUE, dues::add);
            state.pending().scan(0, Long.MAX_VALUE, dues::add);
            List<PendingMessage> waiting = dues.stream()
                    .flatMap(due -> state.pending().find(due.ticket()).stream())
                    .filter(PendingMessage::isPending)
                    .toList();
            List<String> bodies = new ArrayList<>();
            for (PendingMessage message : waiting) {
                bodies.add(Message.parseFrom(message.bytes()).getBody().toStringUtf8());
            }
            long before = state.queues().appendedCount();

            for (int times = 0; times < 2; times++) {
                PendingEnqueueBatcher releases =
                        new PendingEnqueueBatcher(1, (release, messages) -> replica.apply(release));
                waiting.forEach(releases::add);
                releases.flush();
            }

            assertThat(bodies).containsExactly("open", "after PT24H");
            assertThat(state.queues().appendedCount()).isEqualTo(before + 2);
            assertThat(state.pending().totals()).isEqualTo(new PendingMessageTable.Totals(0, 0));
        }
    }

    @Test
    void featureLevel10DataKeepsInFlightLeasesAndSoftDeletedTopics() throws Exception {
        try (StoppedReplica replica = unzipAndOpen(GoldenVersion.LEVEL_10, 2)) {
            replica.dumpState();
            replica.apply(new RaiseFeatureLevel(1, Feature.LEVEL_SUPPORTED));
            ReplicatedState state = replica.replicated();

            assertThat(state.consumerGroups()
                            .group("parcels-couriers")
                            .orElseThrow()
                            .queues())
                    .extracting(QueueView::inFlight)
                    .containsExactly(5L);
            assertThat(state.consumerGroups()
                            .group("stops-couriers")
                            .orElseThrow()
                            .queues())
                    .extracting(QueueView::inFlight)
                    .containsExactly(2L);
            assertThat(state.topics().softDeletedTopics())
                    .extracting(TopicView::name)
                    .containsExactly("drafts");
        }
    }

    @Test
    void featureLevel13DataKeepsAckTimeoutsRedrivenMessagesAndTenantLimits() throws Exception {
        try (StoppedReplica replica = unzipAndOpen(GoldenVersion.LEVEL_13, 2)) {
            List<String> view = replica.dumpState();
            ReplicatedState state = replica.replicated();

            assertThat(state.features().current()).isEqualTo(13);
            assertThat(state.consumerGroups().settings("clerks").ackTimeout())
                    .contains(GoldenLevel13Features.ACK_TIMEOUT);
            assertThat(view)
                    .filteredOn(line -> line.startsWith("message claims"))
                    .hasSize(2);
            assertThat(ClusterSettings.parseFrom(
                                    state.settings().current().orElseThrow().content())
                            .getUsersList())
                    .anyMatch(
                            user -> user.getTopics() == 5 && user.getGroups() == 6 && user.getRemotingAdminDisabled());
        }
    }

    @Test
    void featureLevel14DataKeepsMultiQueueEntriesBufferedIndexRowsAndConsumerMetadata() throws Exception {
        try (StoppedReplica replica = unzipAndOpen(GoldenVersion.LEVEL_14, 1)) {
            assertThat(replica.dumpStoreRows())
                    .as("index journal")
                    .anyMatch(row -> row.startsWith("queue-index ffffffff"));
            List<String> view = replica.dumpState();
            ReplicatedState state = replica.replicated();

            assertThat(state.features().current()).isEqualTo(14);
            assertThat(replica.entries())
                    .filteredOn(entry -> entry.type() == EntryType.COMMAND)
                    .extracting(entry -> Command.kindOf(entry.payload()))
                    .contains(Command.Kind.PUBLISH_MULTI, Command.Kind.RECORD_CONSUMERS);
            assertThat(view)
                    .filteredOn(line -> line.startsWith("message sensors"))
                    .hasSize(GoldenLevel14Features.QUEUES * GoldenLevel14Features.SEND_ROUNDS + 1);
            assertThat(state.consumers().get(GoldenLevel14Features.CONSUMER_METADATA_CHANGE.keyDigest()))
                    .isEqualTo(GoldenLevel14Features.CONSUMER_METADATA_CHANGE.value());
        }
    }

    static List<GoldenVersion> restoredVersions() {
        return Stream.of(GoldenVersion.values())
                .filter(version -> LongRun.ENABLED || version.isAtLeast(LAST_RELEASE))
                .filter(version -> version.name.endsWith("with-backup"))
                .toList();
    }

    @ParameterizedTest
    @MethodSource("restoredVersions")
    void encryptedBackupOfAnEarlierReleaseIsFullyRestored(GoldenVersion written) throws Exception {
        unzip(written, name -> !name.startsWith("broker-"));

        Path restored =
                new GoldenBackup(directory).restore(written.reopenedAt, written.isAtLeast(GoldenVersion.LEVEL_22));

        try (StoppedReplica replica =
                StoppedReplica.open(LocalCluster.dataDir(restored, 1), GoldenWriter.storage(written.flush))) {
            assertThat(replica.dumpStoreRows()).isEqualTo(readExpectedLines("rows-restored"));
            assertThat(replica.dumpState())
                    .containsAll(readExpectedLines("view-2").stream()
                            .filter(line -> line.matches("(topic|message|change|user) .*"))
                            .toList())
                    .anyMatch(line ->
                            line.endsWith(RocketMqGrpcOrders.orderBody(GoldenBackup.ORDER_NUMBER_AFTER_CHECKPOINT)));
            if (written.isAtLeast(GoldenVersion.LEVEL_19)) {
                // From level 21 on, a restore removes the members.
                assertHasKafkaState(
                        replica, GoldenLevel19Features.NEXT_SEQUENCE + 1, !written.isAtLeast(GoldenVersion.LEVEL_21));
            }
            if (written.isAtLeast(GoldenVersion.LEVEL_22)) {
                GoldenLevel22Features.assertStoredIn(replica);
                GoldenLevel22Features.assertHasClusterSettings(replica.replicated());
            }
            if (written.isAtLeast(GoldenVersion.LEVEL_23)) {
                GoldenLevel23Features.assertStoredIn(replica);
            }
        }
        if (servedVersions().contains(written)) {
            try (LocalCluster cluster = reopen(written, restored, 1)) {
                assertApplicationsResume(written, cluster, /* isRestored= */ true);
            }
        }
    }

    @ParameterizedTest
    @EnumSource(
            value = GoldenVersion.class,
            names = {"LEVEL_16", "LEVEL_16_WITH_BACKUP"})
    void featureLevel16DataKeepsMessagesSavedFromRetentionAndTopicReserveBytes(GoldenVersion written) throws Exception {
        try (StoppedReplica replica = unzipAndOpen(written, 1)) {
            assertThat(replica.dumpStoreRows())
                    .filteredOn(row -> row.startsWith("saved "))
                    .hasSize(2);
            List<String> view = replica.dumpState();
            ReplicatedState state = replica.replicated();
            TopicView topic = state.topics().topic(GoldenLevel16Features.TOPIC).orElseThrow();

            assertThat(topic.reserveBytes()).isEqualTo(GoldenLevel16Features.RESERVE_BYTES);
            assertThat(state.queues().minOffset(topic.topicId(), 0)).isEqualTo(1);
            assertThat(state.queues().firstOffsetInLog(topic.topicId(), 0)).isEqualTo(3);
            assertThat(view)
                    .filteredOn(line -> line.startsWith("message bookings"))
                    .hasSize(2);
        }
    }

    @Test
    void featureLevel17DataKeepsDeletedAndPendingCountsQueueQuotasAndBackupGracePeriod() throws Exception {
        try (StoppedReplica replica = unzipAndOpen(GoldenVersion.LEVEL_17, 1)) {
            ReplicatedState state = replica.replicated();
            int reminders = state.topics().topic("reminders").orElseThrow().topicId();
            int salvaged = state.topics()
                    .topic(GoldenLevel17Features.TOPIC)
                    .orElseThrow()
                    .topicId();

            assertThat(state.consumerGroups()
                            .group(GoldenLevel17Features.GROUP)
                            .orElseThrow()
                            .queues())
                    .extracting(QueueView::deletedUnreadCount)
                    .containsExactly(2L);
            assertThat(state.pending().totalsByTopic()).containsKey(reminders).doesNotContainKey(salvaged);
            assertThat(state.backup().current().expirySuspendedUntilMillis()).isPositive();
        }
        try (StoppedReplica replica = unzipAndOpen(GoldenVersion.LEVEL_17, 2)) {
            replica.dumpState();

            var stored = replica.replicated().settings().current().orElseThrow();
            assertThat(ClusterSettings.parseFrom(stored.content()).getUsersList())
                    .anyMatch(user -> user.getQueues() == 70);
        }
    }

    @Test
    void featureLevel18DataKeepsPrioritiesDeadlinesAndExpiredCounts() throws Exception {
        try (StoppedReplica replica = unzipAndOpen(GoldenVersion.LEVEL_18, 1)) {
            ReplicatedState state = replica.replicated();
            TopicView topic = state.topics().topic(GoldenLevel18Features.TOPIC).orElseThrow();
            var range = state.queues().rangeAt(topic.topicId(), 1, 0).orElseThrow();

            assertThat(topic.isPriority()).isTrue();
            assertThat(state.queues().maxOffset(topic.topicId(), 1)).isEqualTo(4);
            assertThat(range.deadlineMillis(0)).isEqualTo(range.timestampMillis() + 1);
            assertThat(range.deadlineMillis(1))
                    .isEqualTo(range.timestampMillis() + GoldenLevel18Features.DEFAULT_TTL.toMillis());
            assertThat(state.consumerGroups().expiredCounts("keepers")).containsValue(new ExpiredCounts(1, 0));
            assertThat(state.consumerGroups().expiredCounts("discarders")).containsValue(new ExpiredCounts(0, 1));
        }
    }

    @Test
    void featureLevel19DataKeepsKafkaBatchesProducersAndGenerations() throws Exception {
        try (StoppedReplica replica = unzipAndOpen(GoldenVersion.LEVEL_19, 1)) {
            assertHasKafkaState(replica, GoldenLevel19Features.NEXT_SEQUENCE, true);
        }
    }

    @Test
    void featureLevel21DataKeepsRestorePointsCommitEpochsAndKafkaGroupNames() throws Exception {
        try (StoppedReplica replica = unzipAndOpen(GoldenVersion.LEVEL_21_RELEASE, 1)) {
            ReplicatedState state = replica.replicated();

            assertThat(state.restores().points().firstIndexAfter(0)).isPresent();
            assertThat(state.consumerGroups().committedOffset(GoldenLevel21Features.COMMITTED_QUEUE))
                    .contains(GoldenLevel21Features.COMMIT);
            assertThat(state.consumerGroups().groups()).contains(GoldenLevel21Features.GROUP);
        }
    }

    @Test
    void featureLevel21DataKeepsCompactionSettingsAndTransactions() throws Exception {
        try (StoppedReplica replica = unzipAndOpen(GoldenVersion.LEVEL_21_RELEASE, 1)) {
            ReplicatedState state = replica.replicated();
            TopicView topic =
                    state.topics().topic(GoldenLevel21Features.COMPACTED_TOPIC).orElseThrow();

            assertThat(topic.compaction()).isEqualTo(GoldenLevel21Features.COMPACTION);
            assertThat(state.queues().locate(topic.topicId(), 0, 3, 10))
                    .map(ConsecutiveMessageRange::isAborted)
                    .containsExactly(false, true);
            assertThat(state.transactions().open().values())
                    .map(TransactionalProducer::transactionalId)
                    .containsExactlyInAnyOrder(
                            GoldenLevel21Features.TRANSACTIONAL_ID, GoldenKafkaTopics.TRANSACTIONAL_ID);
            assertThat(state.transactions().hasStagedOffset(GoldenLevel21Features.TRANSACTION_QUEUE))
                    .isTrue();
            assertThat(state.consumerGroups().committedOffset(GoldenLevel21Features.TRANSACTION_QUEUE))
                    .contains(new CommittedOffset(0, "m"));
            assertThat(state.consumerGroups().generation(GoldenLevel21Features.ASSIGNED_GROUP))
                    .isEqualTo(GoldenLevel21Features.ASSIGNED_GENERATION);
        }
    }

    @Test
    void featureLevel21DataKeepsGapsATruncationInsideABatchAndATransactionThatCanCommit() throws Exception {
        try (StoppedReplica replica = unzipAndOpen(GoldenVersion.LEVEL_21_RELEASE, 1)) {
            GoldenKafkaTopics.assertStoredIn(replica);
        }
    }

    @Test
    void featureLevel21DataKeepsStartOffsetsHistoryFilesAndRetentionSettings() throws Exception {
        try (StoppedReplica replica = unzipAndOpen(GoldenVersion.LEVEL_21_RELEASE, 2)) {
            List<String> view = replica.dumpState();
            ReplicatedState state = replica.replicated();
            TopicView topic = state.topics().topic(GoldenLevel21Features.TOPIC).orElseThrow();

            assertThat(topic.retainsForever()).isTrue();
            assertThat(topic.sizeLimit()).isEqualTo(GoldenLevel21Features.SIZE_LIMIT);
            assertThat(state.queues().storedStartOffset(topic.topicId(), 0)).isOne();
            assertThat(NamespaceReserves.of(state.settings().current().orElseThrow())
                            .storageLimits())
                    .containsValue(GoldenLevel21Features.STORAGE_LIMIT_BYTES);
            int bookings = state.topics()
                    .topic(GoldenLevel16Features.TOPIC)
                    .orElseThrow()
                    .topicId();
            assertThat(state.history().endOffset(bookings, 0)).isEqualTo(3);
            assertThat(state.savedMessages().queues()).isEmpty();
            assertThat(view)
                    .filteredOn(line -> line.startsWith("message bookings"))
                    .hasSize(2);
        }
    }

    @Test
    void featureLevel22DataKeepsCutsLimitsAndSparseRows() throws Exception {
        try (StoppedReplica replica = unzipAndOpen(GoldenVersion.LEVEL_22, 1)) {
            GoldenLevel22Features.assertStoredIn(replica);
            GoldenBranches.assertStoredIn(replica);
            GoldenKafkaTopics.assertStoredIn(replica);
        }
        // Replica 1 was stopped before the cluster settings were stored.
        try (StoppedReplica replica = unzipAndOpen(GoldenVersion.LEVEL_22, 2)) {
            replica.dumpState();
            GoldenLevel22Features.assertHasClusterSettings(replica.replicated());
        }
    }

    @Test
    void featureLevel23DataKeepsItsAdditions() throws Exception {
        try (StoppedReplica replica = unzipAndOpen(GoldenVersion.LEVEL_23, 2)) {
            replica.dumpState();
            GoldenLevel23Features.assertStoredIn(replica);
            GoldenLevel23Features.assertShareConsumerHoldsItsMessage(replica);
        }
    }

    @ParameterizedTest
    @EnumSource(value = GoldenVersion.class, from = "LEVEL_16", to = "LEVEL_20_WITH_BACKUP")
    void savedMessagesOfAnEarlierReleaseMoveToHistoryFilesAndAllMessagesStayReadable(GoldenVersion written)
            throws Exception {
        try (StoppedReplica replica = unzipAndOpen(written, 2)) {
            LeaderFixture leader = replica.asLeader();
            leader.nowMillis.set(written.reopenedAt.toEpochMilli());
            List<List<StoredMessage>> before = messagesByQueue(leader);
            assertThat(leader.state.savedMessages().queues()).isNotEmpty();

            leader.commit(new RaiseFeatureLevel(leader.nowMillis.get(), Feature.HISTORY_FILES.level()));
            TrimFixture.checkAsTheBrokerDoes(leader.retention(1 << 30, 1 << 20, (losses, full, then) -> then.run()));

            assertThat(leader.state.savedMessages().queues()).isEmpty();
            assertThat(messagesByQueue(leader)).isEqualTo(before);
            TrimFixture.moveAndTrimWholeLog(leader);
            assertThat(messagesByQueue(leader)).isEqualTo(before);
        }
    }

    private static List<List<StoredMessage>> messagesByQueue(LeaderFixture leader) {
        return leader.topics.allIncludingDeleted().stream()
                .flatMap(topic -> IntStream.range(0, topic.queueCount())
                        .mapToObj(queueId -> leader.messages(topic.topicId(), queueId)))
                .toList();
    }

    @Test
    void featureLevel20DataKeepsKeylessMarksTheDirectoryAndOnlyTheMembersOfItsEpoch() throws Exception {
        try (StoppedReplica replica = unzipAndOpen(GoldenVersion.LEVEL_20, 1)) {
            var groups = replica.replicated().consumerGroups();
            assertThat(replica.entries())
                    .filteredOn(entry -> entry.type() == EntryType.COMMAND
                            && Command.kindOf(entry.payload()) == Command.Kind.PUBLISH_RECORDS)
                    .extracting(entry -> MessageEntry.of(entry, 0)
                            .recordBatch()
                            .orElseThrow()
                            .mayHaveKeys())
                    .containsOnlyOnce(false);
            assertThat(groups.coordinatorEpoch()).isEqualTo(GoldenLevel20Features.EPOCH);
            assertThat(groups.generation(GoldenLevel20Features.GROUP)).isEqualTo(GoldenLevel19Features.GENERATION);
            assertThat(groups.generation(GoldenLevel19Features.GROUP).members()).isEmpty();
        }
    }

    private static void assertHasKafkaState(StoppedReplica replica, int nextSequence, boolean hasMembers)
            throws IOException {
        int topicId = GoldenLevel19Features.TOPIC_ID;
        String group = GoldenLevel19Features.GROUP;
        RecordBatch sent = GoldenLevel19Features.inexactRecord().build();
        ReplicatedState state = replica.replicated();

        assertThat(replica.dumpState())
                .filteredOn(line -> line.matches("message shop.clicks/1/(\\d) .*: click \\1"))
                .hasSize(nextSequence);
        assertThat(state.topics().topic(topicId).orElseThrow().pinned()).isTrue();
        String groupWithMembers = state.consumerGroups().coordinatorEpoch() == GoldenLevel20Features.EPOCH
                ? GoldenLevel20Features.GROUP
                : group;
        var generation = state.consumerGroups().generation(groupWithMembers);
        if (hasMembers) {
            assertThat(generation).isEqualTo(GoldenLevel19Features.GENERATION);
        } else {
            assertThat(generation.number()).isEqualTo(GoldenLevel19Features.GENERATION.number());
            assertThat(generation.members()).isEmpty();
        }
        assertThat(state.consumerGroups().committedOffset(new GroupQueueKey(group, topicId, 0)))
                .contains(GoldenLevel19Features.OFFSET);
        assertThat(state.queues().rangeAt(topicId, 0, 1).orElseThrow().maxRecordTimeMillis())
                .isEqualTo(1000);
        assertThat(state.queues().rangeAt(topicId, 0, 1).orElseThrow().highestRecordTimeSoFarMillis())
                .isEqualTo(5000);
        var first = state.queues().rangeAt(topicId, 0, 0).orElseThrow();
        var copy = new MessageRowCursor(state.queues(), topicId, 0, List.of(first), 1).rowOf(first);
        assertThat(MessageEntry.of(copy.orElseThrow().payload())
                        .recordBatch()
                        .orElseThrow()
                        .bytes())
                .isEqualTo(sent.bytes());

        int dlqId = state.topics().topic("%DLQ%counters").orElseThrow().topicId();
        var range = state.queues().rangeAt(dlqId, 0, 0).orElseThrow();
        var entry = replica.entries().stream()
                .filter(each -> each.index() == range.logIndex())
                .findFirst()
                .orElseThrow();
        RecordCursor deadLetter = RecordBatch.of(
                        MessageEntry.of(entry, 0).toRecordBatch(range, 0).batch())
                .cursor();
        RecordCursor original = sent.cursor();
        assertThat(deadLetter.next() && original.next()).isTrue();
        assertThat(deadLetter.key()).isEqualTo(original.key());

        // Only the producer's row lets the replica drop the retry, and accept the batch after it.
        replica.apply(GoldenLevel19Features.idempotentBatch(1, nextSequence - 1));
        replica.apply(GoldenLevel19Features.idempotentBatch(1, nextSequence));
        assertThat(state.queues().maxOffset(topicId, 1)).isEqualTo(nextSequence + 1);
    }

    @Test
    void featureLevel15DataKeepsTheBackupStateOfARestoredBrokerGroup() throws Exception {
        try (StoppedReplica replica = unzipAndOpen(GoldenVersion.LEVEL_15, 2)) {
            replica.dumpState();
            BackupState backup = replica.replicated().backup().current();

            assertThat(replica.entries())
                    .filteredOn(entry -> entry.type() == EntryType.COMMAND)
                    .extracting(entry -> Command.kindOf(entry.payload()))
                    .contains(
                            Command.Kind.RESTORED,
                            Command.Kind.CONFIGURE_BACKUP,
                            Command.Kind.BACKUP_TIMELINE,
                            Command.Kind.BACKUP_PROGRESS);
            assertThat(backup.mode()).isEqualTo(BackupState.Mode.ON);
            assertThat(backup.restoreWindow()).isEqualTo(GoldenLevel15Features.RESTORE_WINDOW);
            assertThat(backup.timeline().orElseThrow().id()).isEqualTo(GoldenLevel15Features.TIMELINE);
            assertThat(backup.parent().orElseThrow().timeline()).isEqualTo(GoldenLevel15Features.PARENT_TIMELINE);
            assertThat(backup.progress().detectedCorruption()).isEqualTo(GoldenLevel15Features.CORRUPTION_TEXT);
            assertThat(backup.gaps()).singleElement().matches(gap -> !gap.isOpen());
        }
    }

    private static void assertApplicationsResume(GoldenVersion written, LocalCluster cluster, boolean isRestored)
            throws Exception {
        try (ArgosyClient client = GoldenFeatures.superuserClient(cluster)) {
            GoldenApplications applications = new GoldenApplications(cluster, client);
            assertThat(applications.receiveBodies("travellers", GoldenLevel16Features.TOPIC, 2))
                    .as("saved messages")
                    .containsExactly("booking 1", "booking 2");
            if (written.isAtLeast(GoldenVersion.LEVEL_20_WITH_BACKUP)) {
                applications.assertWorkResumes();
            }
        }
        if (written.isAtLeast(GoldenVersion.LEVEL_21_RELEASE)) {
            var login = KafkaAdminClient.loginSettings(
                    cluster.broker(cluster.awaitLeader()), GoldenFeatures.USER, GoldenFeatures.SECRET);
            new GoldenKafkaTopics(login).assertWorkResumes(isRestored);
        }
    }

    private static void raiseFeatureLevel(LocalCluster cluster) {
        await().until(() -> {
            int leader = cluster.awaitLeader();
            var _ = cluster.admin(leader).raiseFeatures(RaiseFeaturesRequest.getDefaultInstance());
            return cluster.broker(leader).isAtLatestFeatureLevel();
        });
    }

    private static void assertLeasedAndDelayedMessagesAreDeliveredWhenDue(LocalCluster cluster) {
        cluster.advanceTime(Duration.ofDays(2));
        try (ArgosyClient client = GoldenFeatures.superuserClient(cluster)) {
            assertThat(consume(client, "parcels-couriers", "parcels", 5))
                    .containsExactlyInAnyOrder("parcel 1", "parcel 2", "parcel 3", "parcel 4", "parcel 5");
            assertThat(consume(client, "stops-couriers", "stops", 5))
                    .containsExactlyInAnyOrder("stop 1", "stop 2", "stop 3", "stop 4", "stop 5")
                    .containsSubsequence("stop 1", "stop 3", "stop 5")
                    .containsSubsequence("stop 2", "stop 4");
            assertThat(consume(client, "inspectors", "faulty", 1)).containsExactly("a faulty part");
            assertThat(consume(client, "sleepers", "reminders", 3))
                    .containsExactlyInAnyOrder("after PT0.2S", "after PT24H", "copied");
        }
    }

    /** Receives and acknowledges at least so many messages, and returns their bodies. */
    private static List<String> consume(ArgosyClient client, String group, String topic, int count) {
        List<String> bodies = new ArrayList<>();
        try (SimpleConsumer consumer =
                client.simpleConsumer(group).subscribe(topic).build()) {
            while (bodies.size() < count) {
                for (ReceivedMessage message : GoldenFeatures.receive(consumer, 1)) {
                    bodies.add(new String(message.body(), StandardCharsets.UTF_8));
                    consumer.ack(message);
                }
            }
        }
        return bodies;
    }

    static List<GoldenVersion> servedVersions() {
        return Stream.of(GoldenVersion.values())
                .filter(version -> LongRun.ENABLED || version == LAST_RELEASE)
                .toList();
    }

    @ParameterizedTest
    @MethodSource("servedVersions")
    void brokerGroupKeepsServingOnDataOfAnEarlierRelease(GoldenVersion written) throws Exception {
        unzip(written, name -> true);
        try (LocalCluster cluster = reopen(written, directory, 3)) {
            RocketMqGrpcOrders orders = written.isAtLeast(GoldenVersion.LEVEL_7)
                    ? new RocketMqGrpcOrders(cluster.endpoints(), GoldenFeatures.USER, GoldenFeatures.SECRET)
                    : new RocketMqGrpcOrders(cluster.endpoints());
            try (Producer producer = orders.producer()) {
                orders.send(producer, 1000, 1010);
            }
            Set<String> unread = readExpectedLines("view-2").stream()
                    .filter(line -> line.startsWith("message " + RocketMqGrpcOrders.TOPIC))
                    .map(line -> line.replaceFirst(".*: ", ""))
                    .collect(Collectors.toCollection(HashSet::new));
            readExpectedLines("acked").forEach(unread::remove);
            for (int i = 1000; i < 1010; i++) {
                unread.add(RocketMqGrpcOrders.orderBody(i));
            }

            assertThat(orders.receive(unread.size())).containsExactlyInAnyOrderElementsOf(unread);
            if (written == GoldenVersion.LEVEL_10 || written.isAtLeast(GoldenVersion.LEVEL_20_WITH_BACKUP)) {
                // Replica 2 has the highest priority, and would otherwise take over during a delivery.
                cluster.transferLeadership(2);
                raiseFeatureLevel(cluster);
                if (written.isAtLeast(GoldenVersion.LEVEL_20_WITH_BACKUP)) {
                    GoldenApplications.assertKafkaMemberKeepsItsAssignment(cluster);
                    assertApplicationsResume(written, cluster, /* isRestored= */ false);
                }
                assertLeasedAndDelayedMessagesAreDeliveredWhenDue(cluster);
            }
            awaitConvergence(cluster);
        }
        List<String> old = new ArrayList<>(readExpectedLines("view-2"));
        old.removeIf(line -> !line.startsWith("topic") && !line.startsWith("message"));
        // Advancing the clock has made a compaction of this topic due.
        old.removeIf(line -> line.startsWith("message " + GoldenLevel21Features.COMPACTED_TOPIC));
        for (int id = 1; id <= 3; id++) {
            copyHistoryFiles(id % 3 + 1, id);
            try (StoppedReplica replica = open(id, written.flush)) {
                assertThat(replica.dumpState())
                        .containsAll(old)
                        .anyMatch(line -> line.endsWith(RocketMqGrpcOrders.orderBody(1009)));
            }
        }
    }

    /** A job can commit its file just before the cluster stops. Only a majority has the file then, which any two replicas overlap. */
    private void copyHistoryFiles(int fromId, int toId) throws IOException {
        var disk = new FileSystemDisk();
        Path from = LocalCluster.dataDir(directory, fromId).resolve(HistoryDirectory.NAME);
        Path to = Files.createDirectories(LocalCluster.dataDir(directory, toId).resolve(HistoryDirectory.NAME));
        for (String name : disk.list(from)) {
            Files.copy(from.resolve(name), to.resolve(name), StandardCopyOption.REPLACE_EXISTING);
        }
    }

    /** Also with the older log, where a replica began with a snapshot. */
    private static void awaitConvergence(LocalCluster cluster) {
        await().until(() -> {
            Set<Long> applied = new HashSet<>();
            for (int id = 1; id <= 3; id++) {
                var status = cluster.broker(id).node().status();
                applied.add(status.backfilling() ? -1 : status.appliedIndex());
            }
            return applied.size() == 1 && !applied.contains(-1L);
        });
    }

    private static LocalCluster reopen(GoldenVersion written, Path directory, int replicas) throws Exception {
        return LocalCluster.reopen(
                directory, replicas, GoldenWriter.storage(written.flush), GoldenWriter.disk(), written.reopenedAt);
    }

    private StoppedReplica unzipAndOpen(GoldenVersion written, int id) throws Exception {
        unzip(written, name -> name.startsWith("broker-" + id) || name.startsWith("expected"));
        return open(id, written.flush);
    }

    private StoppedReplica open(int id, FlushMode flush) throws IOException {
        return StoppedReplica.open(LocalCluster.dataDir(directory, id), GoldenWriter.storage(flush));
    }

    private List<String> readExpectedLines(String name) throws IOException {
        return GoldenWriter.readExpectedLines(directory, name);
    }

    private void unzip(GoldenVersion written, Predicate<String> fileNames) throws Exception {
        new GoldenFile(written.name).unzip(directory, fileNames);
    }
}
