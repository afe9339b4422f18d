package io.argosy.broker.state;

import io.argosy.broker.log.HistoryDirectory;
import io.argosy.broker.state.audit.AuditLog;
import io.argosy.broker.state.backup.BackupTable;
import io.argosy.broker.state.directory.DirectoryTable;
import io.argosy.broker.state.directory.PeerTopicTable;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.feature.FeatureLevel;
import io.argosy.broker.state.group.ConsumerGroupTable;
import io.argosy.broker.state.group.ConsumerMetadataTable;
import io.argosy.broker.state.group.DeletionCounts;
import io.argosy.broker.state.history.HistoryTable;
import io.argosy.broker.state.history.LocalHistory;
import io.argosy.broker.state.migration.ImportTable;
import io.argosy.broker.state.offsetcopy.OffsetCopyTable;
import io.argosy.broker.state.pending.PendingMessageTable;
import io.argosy.broker.state.queue.CompactBatchApplier;
import io.argosy.broker.state.queue.PublishApplier;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.queue.RecordBatchApplier;
import io.argosy.broker.state.release.ConditionalEnqueueApplier;
import io.argosy.broker.state.restore.RestoreApplier;
import io.argosy.broker.state.saved.SavedMessageTable;
import io.argosy.broker.state.settings.ClusterSettingsApplier;
import io.argosy.broker.state.store.BrokerStateMachine;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.topic.RetryTopics;
import io.argosy.broker.state.topic.TopicTable;
import io.argosy.broker.state.transaction.ProducerTransactionTable;
import java.util.List;

/**
 * The broker's state machine and all components that apply its commands. The real server and the test simulator both
 * build the state through this class, so the simulator tests the production wiring.
 */
public record ReplicatedState(
        BrokerStateMachine machine,
        FeatureLevel features,
        TopicTable topics,
        QueueIndex queues,
        PublishApplier publishApplier,
        CompactBatchApplier compactBatchApplier,
        ConsumerGroupTable consumerGroups,
        ConditionalEnqueueApplier enqueueApplier,
        PendingMessageTable pending,
        ClusterSettingsApplier settings,
        DirectoryTable directory,
        PeerTopicTable peerTopics,
        OffsetCopyTable offsetCopies,
        ImportTable imports,
        AuditLog auditLog,
        ConsumerMetadataTable consumers,
        BackupTable backup,
        RestoreApplier restores,
        ProducerTransactionTable transactions,
        LocalHistory localHistory) {

    public SavedMessageTable savedMessages() {
        return queues.savedMessages();
    }

    public RetryTopics retryTopics() {
        return new RetryTopics(topics, features::isOn);
    }

    public HistoryTable history() {
        return queues.history();
    }

    /** Creates a state whose messages in history files cannot be read. */
    public static ReplicatedState of(StateStore store) {
        return of(store, HistoryDirectory.empty());
    }

    /** Creates all appliers and loads their persisted state from the store. */
    public static ReplicatedState of(StateStore store, HistoryDirectory historyDirectory) {
        FeatureLevel features = new FeatureLevel(store);
        TopicTable topics = new TopicTable(store);
        QueueIndex queues = new QueueIndex(store, topics, historyDirectory);
        LocalHistory localHistory = new LocalHistory(queues.history(), historyDirectory);
        PendingMessageTable pendingTable = new PendingMessageTable(store, features);
        queues.setTrimLimiter(pendingTable::maxTrimIndex);
        PublishApplier publishApplier = new PublishApplier(store, topics, queues, pendingTable, features);
        CompactBatchApplier compact = new CompactBatchApplier(store, topics, queues, pendingTable, features);
        ConsumerGroupTable progress = new ConsumerGroupTable(
                store,
                topicId -> topics.topicIncludingDeleted(topicId).isPresent(),
                topicId -> topics.topic(topicId).isPresent(),
                queues,
                new DeletionCounts(topics, queues, () -> features.isOn(Feature.DELETION_COUNTS)),
                features::isOn);
        features.onEnable(Feature.DELETION_COUNTS, progress::restartDeletionCounts);
        queues.setExactExpiryCondition(() -> features.isOn(Feature.DELETION_COUNTS));
        queues.beforeDeletion(progress::beforeDeletion);
        queues.cutOffsets().setLossCounter(() -> features.isOn(Feature.SKIP_FLOORS), progress::startOfCountedLoss);
        progress.setRetryTopics(new RetryTopics(topics, features::isOn));
        topics.onDelete(progress::onTopicDeleted);
        topics.onRestore((topicId, renamed, entryTimeMillis) -> progress.onTopicRestored(topicId, entryTimeMillis));
        topics.onTopicExtended(progress::onTopicExtendedToBrokerGroup);
        topics.parts().connect(features::isOn, progress::onCopyAdopted);
        var enqueueApplier =
                new ConditionalEnqueueApplier(topics, queues, progress, pendingTable, publishApplier, features);
        ImportTable imports = new ImportTable(store, topics, queues, pendingTable);
        publishApplier.setImportCursors(imports::store);
        ClusterSettingsApplier settings = new ClusterSettingsApplier(store);
        DirectoryTable directory = new DirectoryTable(store);
        PeerTopicTable peerTopics = new PeerTopicTable(store);
        progress.setCoordinatorEpoch(directory::ownCoordinatorEpoch);
        AuditLog changes = new AuditLog(store);
        ConsumerMetadataTable consumers = new ConsumerMetadataTable(store);
        BackupTable backup = new BackupTable(store, features);
        queues.onTrim(backup::onLogTrimmed);
        var transactions = new ProducerTransactionTable(store, queues, progress);
        var offsetCopies = new OffsetCopyTable(store, directory::ownCoordinatorEpoch);
        directory.setCoordinatorListener((logIndex, entryTimeMillis) -> {
            transactions.abortAndForgetAll(logIndex, entryTimeMillis);
            offsetCopies.clear();
        });
        directory.setClaimListener(logIndex -> {
            if (features.isOn(Feature.COORDINATOR_FENCING)) {
                transactions.branches().fence(logIndex);
            }
        });
        RestoreApplier restores = new RestoreApplier(store, topics, progress, backup, queues, transactions, features);
        transactions.branches().setLossMillis(restores::lossMillis);
        directory.setReplacementListener(restores::onReplacement);
        pendingTable.setTicketNumbering(restores::tickets);
        queues.suspendExpiryWhile(restores::suspendsExpiry);
        BrokerStateMachine machine = new BrokerStateMachine(
                store,
                List.of(
                        features,
                        topics,
                        queues.history(),
                        queues,
                        publishApplier,
                        compact,
                        new RecordBatchApplier(
                                store, topics, queues, features, compact.storedMessageCounters(), transactions),
                        progress,
                        transactions,
                        enqueueApplier,
                        pendingTable,
                        settings,
                        directory,
                        peerTopics,
                        offsetCopies,
                        imports,
                        changes,
                        consumers,
                        backup,
                        restores),
                localHistory);
        return new ReplicatedState(
                machine,
                features,
                topics,
                queues,
                publishApplier,
                compact,
                progress,
                enqueueApplier,
                pendingTable,
                settings,
                directory,
                peerTopics,
                offsetCopies,
                imports,
                changes,
                consumers,
                backup,
                restores,
                transactions,
                localHistory);
    }
}
