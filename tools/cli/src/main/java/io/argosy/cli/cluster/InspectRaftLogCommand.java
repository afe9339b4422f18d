package io.argosy.cli.cluster;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.CliExitCodes;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.format.TextFormatting;
import io.argosy.broker.state.command.BeginBackupTimeline;
import io.argosy.broker.state.command.CancelPendingMessage;
import io.argosy.broker.state.command.ChangeImport;
import io.argosy.broker.state.command.ChangePart;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.CompactionPolicy;
import io.argosy.broker.state.command.ConditionalEnqueue;
import io.argosy.broker.state.command.ConfigureBackup;
import io.argosy.broker.state.command.ConfigureConsumerGroup;
import io.argosy.broker.state.command.ConfigureTopic;
import io.argosy.broker.state.command.CopyPendingToStore;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.DeleteTopic;
import io.argosy.broker.state.command.ExpirePendingOutcomes;
import io.argosy.broker.state.command.ExtendTopicToBrokerGroup;
import io.argosy.broker.state.command.MarkLost;
import io.argosy.broker.state.command.MarkRestored;
import io.argosy.broker.state.command.MergeDirectory;
import io.argosy.broker.state.command.PendingReleaseCondition;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.PublishRecords;
import io.argosy.broker.state.command.RaiseFeatureLevel;
import io.argosy.broker.state.command.RecordAuditEvent;
import io.argosy.broker.state.command.RecordBackupProgress;
import io.argosy.broker.state.command.RecordPeerTopics;
import io.argosy.broker.state.command.ReleaseSavedMessages;
import io.argosy.broker.state.command.ReplaceClusterSettings;
import io.argosy.broker.state.command.RestoreOrPurgeDeleted;
import io.argosy.broker.state.command.RetainedFilter;
import io.argosy.broker.state.command.SaveMessages;
import io.argosy.broker.state.command.SetBrokerGroupStage;
import io.argosy.broker.state.command.SetBrokerNameCount;
import io.argosy.broker.state.command.SettingsVersion;
import io.argosy.broker.state.command.StoreConsumerFilters;
import io.argosy.broker.state.command.TopicSettings;
import io.argosy.broker.state.command.TrimLog;
import io.argosy.broker.state.command.UpdateConsumerMetadata;
import io.argosy.broker.state.group.DeleteConsumerGroup;
import io.argosy.broker.state.group.DeleteTopicProgress;
import io.argosy.broker.state.group.StoreGeneration;
import io.argosy.broker.state.group.StoreMembers;
import io.argosy.broker.state.history.AddHistoryFile;
import io.argosy.broker.state.history.CommitHistoryFiles;
import io.argosy.broker.state.history.DeleteBefore;
import io.argosy.broker.state.history.DropHistoryFile;
import io.argosy.broker.state.history.Offloading;
import io.argosy.broker.state.history.SetOffloading;
import io.argosy.broker.state.history.SetStorageLimit;
import io.argosy.broker.state.message.ProtoMessageValidator;
import io.argosy.broker.state.message.RecordBatchExpander;
import io.argosy.broker.state.offsetcopy.UpdateOffsetCopy;
import io.argosy.broker.state.queue.MessageEntry;
import io.argosy.broker.state.records.RecordBatch;
import io.argosy.broker.state.records.RecordCursor;
import io.argosy.broker.state.transaction.BranchCommand;
import io.argosy.broker.state.transaction.TransactionCommand;
import io.argosy.cli.basics.ParentCommand;
import io.argosy.cli.output.OfflineCommand;
import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.Membership;
import io.argosy.raft.storage.FileSystemDisk;
import io.argosy.raft.storage.SegmentDump;
import io.argosy.wire.batch.CompactBatch;
import io.argosy.wire.batch.CompactBatchCursor;
import io.argosy.wire.protocol.TopicRetention;
import io.argosy.wire.text.Durations;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code argosy log}: inspects the Raft log files of a replica. */
@picocli.CommandLine.Command(
        name = "log",
        description = "Inspects the log files of a replica.",
        subcommands = InspectRaftLogCommand.Dump.class,
        footer = "argosy log dump /var/lib/argosy/data")
public final class InspectRaftLogCommand extends ParentCommand {

    @picocli.CommandLine.Command(
            name = "dump",
            description = {
                "Prints the entries of one log segment, or of all segments in a directory. Works offline and changes"
                        + " nothing.",
                "Exits with code 5 if it finds corruption. With -o json, prints one object per line."
            },
            footer = "argosy log dump /var/lib/argosy/data --from 100 --to 200 --messages")
    static final class Dump extends OfflineCommand implements Callable<Integer> {
        private static final Pattern SEGMENT_NAME = Pattern.compile("(^|/)\\d{20}\\.log$");

        @Parameters(paramLabel = "FILE", description = "Segment file (*.log), or the data directory of a replica")
        private Path file = Path.of("");

        @Option(names = "--from", paramLabel = "INDEX", description = "First log index to print (default: all)")
        private long fromIndex;

        @Option(names = "--to", paramLabel = "INDEX", description = "Last log index to print (default: all)")
        private long toIndex = Long.MAX_VALUE;

        @Option(names = "--messages", description = "Also print the individual messages of each batch")
        private boolean showMessages;

        private boolean corruptionFound;
        private long lastIndex;

        @Override
        public Integer call() {
            List<Path> segments = segments();
            CommandFailure.throwUsageErrorIf(segments.isEmpty(), "there is no segment (*.log) in " + file);
            for (Path segment : segments) {
                try {
                    SegmentDump.read(new FileSystemDisk(), segment.toAbsolutePath(), item -> print(segment, item));
                } catch (IOException e) {
                    throw CommandFailure.failed("cannot read " + segment + ": " + e.getMessage());
                }
            }
            if (lastIndex > 0 && fromIndex > lastIndex) {
                outputOptions.printNote(
                        "nothing to print: the log ends at index " + lastIndex + ", but --from is " + fromIndex);
            }
            return corruptionFound ? CliExitCodes.PARTIAL : CliExitCodes.OK;
        }

        private List<Path> segments() {
            if (!Files.isDirectory(file)) {
                if (!Files.isReadable(file)) {
                    throw CommandFailure.usage("cannot read " + file + "; specify a segment file or its directory");
                }
                return List.of(file);
            }
            try (Stream<Path> all = Files.walk(file, 3)) {
                return all.filter(path -> SEGMENT_NAME.matcher(path.toString()).find())
                        .sorted()
                        .toList();
            } catch (IOException e) {
                throw CommandFailure.failed("cannot list " + file + ": " + e.getMessage());
            }
        }

        private void print(Path segment, SegmentDump.DumpItem item) {
            ObjectNode body = JsonDocuments.newObject().put("position", item.position());
            switch (item) {
                case SegmentDump.FileHeader head -> {
                    body.put("item", "segment")
                            .put("file", segment.toString())
                            .put("firstIndex", head.firstIndex())
                            .put("prevTerm", head.prevTerm());
                    printItem(
                            body, segment + ": first index " + head.firstIndex() + ", term before " + head.prevTerm());
                }
                case SegmentDump.RecordHead _ -> {
                    return; // Not printed: how entries are batched on disk does not matter to the user.
                }
                case SegmentDump.Truncation cut -> {
                    body.put("item", "truncation").put("fromIndex", cut.fromIndex());
                    printItem(
                            body,
                            positionPrefix(item) + "truncated: entries from " + cut.fromIndex()
                                    + " onward are discarded");
                }
                case SegmentDump.CorruptData bad -> {
                    if (bad.position() == 0
                            && !SEGMENT_NAME.matcher(segment.toString()).find()) {
                        throw CommandFailure.usage(segment
                                + " is not a segment file; specify a *.log file of the Raft log, or its directory");
                    }
                    corruptionFound = true;
                    body.put("item", "damage").put("detail", bad.detail());
                    printItem(body, "!!" + positionPrefix(item) + "CORRUPTION: " + bad.detail());
                }
                case SegmentDump.TrailingData _ -> {
                    body.put("item", "rest");
                    printItem(
                            body,
                            positionPrefix(item)
                                    + "no valid record from here on: a torn write, or old contents of a reused file");
                }
                case SegmentDump.IntactEntry found -> {
                    LogEntry entry = found.entry();
                    lastIndex = Math.max(lastIndex, entry.index());
                    if (entry.index() >= fromIndex && entry.index() <= toIndex) {
                        printEntry(body, entry, item);
                    }
                }
            }
        }

        private void printEntry(ObjectNode body, LogEntry entry, SegmentDump.DumpItem item) {
            body.put("item", "entry")
                    .put("index", entry.index())
                    .put("term", entry.term())
                    .put("type", entry.type().name())
                    .put("payloadBytes", entry.payloadBytes());
            String text;
            try {
                text = describe(body, entry);
            } catch (IllegalArgumentException e) {
                corruptionFound = true;
                body.put("problem", e.getMessage());
                text = "!! cannot be decoded: " + e.getMessage();
            }
            printItem(
                    body, positionPrefix(item) + entry.index() + "@" + entry.term() + " " + entry.type() + " " + text);
        }

        private String describe(ObjectNode body, LogEntry entry) {
            if (entry.type() == EntryType.NOOP) {
                return "start of the term";
            }
            if (entry.type() == EntryType.CONFIG) {
                String membership = Membership.decode(entry.payload()).toString();
                body.put("membership", membership);
                return membership;
            }
            ByteBuffer payload = entry.payload();
            Command.Kind kind = Command.kindOf(payload);
            Instant time = Instant.ofEpochMilli(Command.timestampMillisOf(payload));
            body.put("command", kind.name()).put("time", time.toString());
            String details = switch (kind) {
                case PUBLISH, PUBLISH_COMPACT, HOLD, HOLD_COMPACT -> describePublish(body, MessageEntry.of(entry, 0));
                case PUBLISH_MULTI, PUBLISH_RECORDS -> describePublish(body, MessageEntry.allOf(entry));
                case CREATE_TOPIC -> {
                    if (ExtendTopicToBrokerGroup.isEncodedIn(payload)) {
                        ExtendTopicToBrokerGroup spread = ExtendTopicToBrokerGroup.decode(payload);
                        body.put("topic", spread.name());
                        yield spread.name() + " " + describe(spread.settings()) + " readers="
                                + spread.subscribers().size();
                    }
                    CreateTopic topic = CreateTopic.decode(payload);
                    body.put("topic", topic.name())
                            .put("queues", topic.queueCount())
                            .put(
                                    "retentionMillis",
                                    TopicRetention.toShownMillis(
                                            topic.retention().toMillis()));
                    yield topic.name() + " queues=" + topic.queueCount() + " retention="
                            + Durations.format(topic.retention())
                            + (topic.compaction().equals(CompactionPolicy.NONE) ? "" : " " + topic.compaction());
                }
                case DELETE_TOPIC -> {
                    DeleteTopic topic = DeleteTopic.decode(payload);
                    body.put("topic", topic.name());
                    yield topic.name() + (topic.restorableUntilMillis() == 0 ? "" : " restorable for 24 hours");
                }
                case DELETED_TOPIC, DELETED_GROUP -> {
                    RestoreOrPurgeDeleted after = RestoreOrPurgeDeleted.decode(payload);
                    String resource = kind == Command.Kind.DELETED_TOPIC ? "topic" : "group";
                    body.put(resource + "Id", after.id())
                            .put("step", after.action().name());
                    yield resource + "=" + after.id() + " " + after.action() + " " + after.name();
                }
                case TRIM_LOG -> {
                    TrimLog trim = TrimLog.decode(payload);
                    body.put("upToIndex", trim.upToIndex());
                    yield "up to " + trim.upToIndex();
                }
                case CONSUME -> entry.payloadBytes() + " bytes of consumer offsets";
                case CONFIGURE -> {
                    if (SetBrokerGroupStage.isEncodedIn(payload)) {
                        String stage =
                                SetBrokerGroupStage.decode(payload).stage().name();
                        body.put("stage", stage);
                        yield "broker group " + stage;
                    }
                    if (SetBrokerNameCount.isEncodedIn(payload)) {
                        int count = SetBrokerNameCount.decode(payload).count();
                        body.put("brokerNames", count);
                        yield "broker names of new topics: " + count;
                    }
                    if (ChangePart.isEncodedIn(payload)) {
                        ChangePart change = ChangePart.decode(payload);
                        body.put("topic", change.part().name());
                        yield change.part().name() + " part " + change.action() + " " + change.map();
                    }
                    ConfigureTopic change = ConfigureTopic.decode(payload);
                    body.put("topic", change.name());
                    yield change.name() + " " + describe(change.settings());
                }
                case RELEASE -> {
                    ConditionalEnqueue release = ConditionalEnqueue.decode(payload);
                    if (release.cause() instanceof ConditionalEnqueue.AtomicSend atomicSend) {
                        var places = body.putArray("places");
                        atomicSend
                                .targets()
                                .forEach(place -> places.addObject()
                                        .put("topicId", place.topicId())
                                        .put("queueId", place.queueId())
                                        .put("messages", place.messageCount()));
                        body.put("acknowledged", atomicSend.ackedMessages().size());
                        yield "atomic send of "
                                + TextFormatting.formatCount(release.messages().count(), "message") + ", for "
                                + atomicSend.targets() + ", acknowledging "
                                + atomicSend.ackedMessages().size();
                    }
                    if (release.cause() instanceof ConditionalEnqueue.Imported imported) {
                        body.put("firstOffset", imported.firstOffset());
                        yield "imported at offset " + imported.firstOffset() + ": "
                                + describePublish(body, release.messages());
                    }
                    if (release.cause() instanceof ConditionalEnqueue.Expired expired) {
                        String group = expired.originals().get(0).group();
                        body.put("consumerGroup", group);
                        yield "expired messages of " + group + ": " + describePublish(body, release.messages());
                    }
                    if (release.cause().deadLetteredOrRedrivenMessage().isEmpty()) {
                        yield "due now: " + describePublish(body, release.messages());
                    }
                    ConditionalEnqueue.LeasedMessage cause =
                            release.cause().deadLetteredOrRedrivenMessage().get();
                    body.put("consumerGroup", cause.group())
                            .put("fromTopicId", cause.topicId())
                            .put("fromQueueId", cause.queueId())
                            .put("fromOffset", cause.offset());
                    yield "dead letter of " + cause.group() + " from topic=" + cause.topicId() + " queue="
                            + cause.queueId() + " offset=" + cause.offset() + " "
                            + describePublish(body, release.messages());
                }
                case RELEASE_COMPACT -> "due now: " + describePublish(body, MessageEntry.of(entry, 0));
                case WITHDRAW -> {
                    long ticket = CancelPendingMessage.decode(payload).ticket();
                    body.put("ofEntry", ticket >>> 16);
                    yield "of entry " + (ticket >>> 16);
                }
                case FORGET -> {
                    int count = ExpirePendingOutcomes.decode(payload).tickets().size();
                    body.put("messages", count);
                    yield "outcomes of " + TextFormatting.formatCount(count, "pending message");
                }
                case KEEP -> {
                    int count = CopyPendingToStore.decode(payload).messageCount();
                    body.put("messages", count);
                    yield TextFormatting.formatCount(count, "pending message") + " moved to the state store";
                }
                case SAVE -> {
                    SaveMessages save = SaveMessages.decode(payload);
                    body.put("messages", save.count())
                            .put("queues", save.queues().size());
                    yield TextFormatting.formatCount(save.count(), "unread message") + " of "
                            + TextFormatting.formatCount(save.queues().size(), "queue") + " saved in the state store";
                }
                case DELETE_BEFORE -> {
                    DeleteBefore deletion = DeleteBefore.decode(payload);
                    int queues = deletion.offsets().size();
                    body.put("queues", queues);
                    yield deletion.cause() == DeleteBefore.Cause.ACKNOWLEDGED
                            ? "acknowledged messages of " + TextFormatting.formatCount(queues, "queue") + " deleted"
                            : "start offsets of " + TextFormatting.formatCount(queues, "queue") + " raised";
                }
                case ADD_FILE -> {
                    AddHistoryFile add = AddHistoryFile.decode(payload);
                    body.put("fileBytes", add.sizeBytes())
                            .put("extents", add.extents().size());
                    yield "history file with "
                            + TextFormatting.formatCount(add.extents().size(), "extent") + " staged";
                }
                case PRODUCER_TRANSACTION -> {
                    TransactionCommand step = TransactionCommand.decode(payload);
                    body.put("step", step.step().name())
                            .put("transactionalId", step.transactionalId())
                            .put("offsets", step.offsets().size());
                    yield step.step() + " of the Kafka transactional ID " + step.transactionalId();
                }
                case BRANCH -> {
                    BranchCommand step = BranchCommand.decode(payload);
                    body.put("step", step.step().name())
                            .put("transactionalId", step.claim().transactionalId())
                            .put("brokerGroup", step.brokerGroup());
                    yield step.step() + " of a branch of the Kafka transactional ID "
                            + step.claim().transactionalId();
                }
                case COMMIT_FILES -> {
                    CommitHistoryFiles commit = CommitHistoryFiles.decode(payload);
                    body.put("movedIndex", commit.movedIndex())
                            .put("files", commit.stagedIds().size())
                            .put("retiredFiles", commit.retiredIds().size());
                    yield "messages up to entry " + commit.movedIndex() + " are in history files; "
                            + TextFormatting.formatCount(commit.stagedIds().size(), "new file");
                }
                case OFFSET_COPY -> {
                    UpdateOffsetCopy update = UpdateOffsetCopy.decode(payload);
                    body.put("brokerGroupUuid", update.host().toString())
                            .put("changes", update.changes().size());
                    yield TextFormatting.formatCount(update.changes().size(), "change")
                            + " of the offset copy of broker group " + update.host();
                }
                case IMPORT -> {
                    ChangeImport change = ChangeImport.decode(payload);
                    body.put("topicId", change.topicId());
                    yield "topic=" + change.topicId() + " " + change.step();
                }
                case PEER_TOPICS -> {
                    RecordPeerTopics change = RecordPeerTopics.decode(payload);
                    yield "broker group " + change.brokerGroup() + (change.hosted() ? " hosts " : " no longer hosts ")
                            + TextFormatting.formatCount(change.topics().size(), "immovable topic");
                }
                case STORAGE_LIMIT -> {
                    long limitBytes = SetStorageLimit.decode(payload).limitBytes();
                    body.put("limitBytes", limitBytes);
                    yield "storage limit of " + limitBytes + " bytes";
                }
                case OFFLOADING -> {
                    Offloading offloading = SetOffloading.decode(payload).offloading();
                    body.put("enabled", offloading.enabled())
                            .put("limitBytes", offloading.limitBytes())
                            .put("localLogBytes", offloading.localLogBytes());
                    yield offloading.enabled() ? "offloading on" : "offloading off";
                }
                case DROP_FILE -> {
                    DropHistoryFile drop = DropHistoryFile.decode(payload);
                    body.put("fileId", drop.fileId()).put("lost", drop.lost());
                    yield "history file " + drop.fileId() + (drop.lost() ? " lost" : " dropped");
                }
                case RELEASE_SAVED -> {
                    ReleaseSavedMessages release = ReleaseSavedMessages.decode(payload);
                    body.put("messages", release.messageCount())
                            .put("queues", release.releases().size());
                    yield TextFormatting.formatCount(release.messageCount(), "saved message") + " of "
                            + TextFormatting.formatCount(release.releases().size(), "queue") + " deleted";
                }
                case LOST -> {
                    MarkLost lost = MarkLost.decode(payload);
                    yield "entries " + lost.firstIndex() + " to " + lost.lastIndex() + " were lost in a damaged backup";
                }
                case CONFIGURE_GROUP -> {
                    ConfigureConsumerGroup change = ConfigureConsumerGroup.decode(payload);
                    body.put("consumerGroup", change.name());
                    yield change.name() + " " + change.settings();
                }
                case DELETE_GROUP -> {
                    String group = DeleteConsumerGroup.decode(payload).name();
                    body.put("consumerGroup", group);
                    yield group;
                }
                case MERGE_DIRECTORY ->
                    MergeDirectory.decode(payload).directory().listings().size() + " broker groups";
                case STORE_GENERATION -> {
                    StoreGeneration stored = StoreGeneration.decode(payload);
                    yield "group=" + stored.group() + " generation="
                            + stored.generation().number() + " phase="
                            + stored.generation().phase() + " members="
                            + stored.generation().members().size();
                }
                case STORE_MEMBERS -> {
                    StoreMembers stored = StoreMembers.decode(payload);
                    yield "group=" + stored.changed().group() + " epoch="
                            + stored.changed().generation().number() + " changed="
                            + stored.changed().generation().members().size() + " removed="
                            + stored.removedIds().size();
                }
                case RECORD_CONSUMERS ->
                    UpdateConsumerMetadata.decode(payload).changes().size() + " consumer records";
                case CONFIGURE_BACKUP ->
                    ConfigureBackup.decode(payload).action().name();
                case BACKUP_PROGRESS ->
                    "archivedIndex="
                            + RecordBackupProgress.decode(payload).progress().archivedIndex();
                case BACKUP_TIMELINE ->
                    "timeline=" + BeginBackupTimeline.decode(payload).timeline().id();
                case RESTORED -> {
                    MarkRestored restored = MarkRestored.decode(payload);
                    yield restored.continuedTimeline()
                            .map(timeline -> "take-over of timeline=" + timeline)
                            .orElse(restored.forcedRecovery() ? "forced recovery" : "copy");
                }
                case FORGET_TOPIC -> {
                    DeleteTopicProgress forget = DeleteTopicProgress.decode(payload);
                    body.put("consumerGroup", forget.group()).put("topicId", forget.topicId());
                    yield forget.group() + " topic=" + forget.topicId();
                }
                case KEEP_FILTERS -> {
                    StoreConsumerFilters filters = StoreConsumerFilters.decode(payload);
                    body.put("consumerGroup", filters.group()).put("topicId", filters.topicId());
                    var list = body.putArray("filters");
                    filters.filters().forEach(filter -> list.add(filter.expression()));
                    yield filters.group() + " topic=" + filters.topicId() + " "
                            + filters.filters().stream()
                                    .map(RetainedFilter::expression)
                                    .collect(Collectors.joining("; "));
                }
                case REPLACE_SETTINGS -> {
                    SettingsVersion version =
                            ReplaceClusterSettings.decode(payload).version();
                    body.put("home", version.ownerGroup()).put("version", version.version());
                    yield "version=" + version.version() + " home=" + version.ownerGroup();
                }
                case NOTE_CHANGE -> {
                    long about = RecordAuditEvent.decode(payload).eventNumber();
                    if (about == RecordAuditEvent.NEW_EVENT_NUMBER) {
                        yield "audit event for an operator's change";
                    }
                    body.put("change", about);
                    yield "outcome of change " + about;
                }
                case RAISE_LEVEL -> {
                    int level = RaiseFeatureLevel.decode(payload).level();
                    body.put("level", level);
                    yield "to " + level;
                }
            };
            return kind + " " + time + " " + details;
        }

        private static String describeConditions(ObjectNode body, List<PendingReleaseCondition> conditions) {
            var dues = body.putArray("due");
            conditions.forEach(
                    condition -> dues.add(Instant.ofEpochMilli(condition.code()).toString()));
            return conditions.get(0) instanceof PendingReleaseCondition.Time due
                    ? "from " + Instant.ofEpochMilli(due.millis()) + " on: "
                    : "once its transaction is committed: ";
        }

        private static String describe(TopicSettings settings) {
            return settings.toString().replace(TopicRetention.FOREVER.toString(), "forever");
        }

        private String describePublish(ObjectNode body, List<MessageEntry> multi) {
            var batches = body.putArray("batches");
            StringBuilder text = new StringBuilder("batches=" + multi.size());
            for (MessageEntry batch : multi) {
                text.append(System.lineSeparator()).append("  ").append(describePublish(batches.addObject(), batch));
            }
            return text.toString();
        }

        private String describePublish(ObjectNode body, MessageEntry entry) {
            List<PendingReleaseCondition> conditions = entry.releaseConditions();
            StringBuilder text = new StringBuilder(conditions.isEmpty() ? "" : describeConditions(body, conditions));
            entry.visit(
                    batch -> text.append(describePublish(body, batch)),
                    batch -> text.append(describePublish(body, batch)),
                    records -> text.append(describePublish(body, records)));
            return text.toString();
        }

        private String describePublish(ObjectNode body, CompactBatch batch) {
            body.put("topicId", batch.topicId())
                    .put("queueId", batch.queueId())
                    .put("count", batch.count())
                    .put("producer", Long.toHexString(batch.producerId()))
                    .put("sequence", batch.sequence())
                    .put("codec", batch.codec().name());
            StringBuilder text = new StringBuilder("topic=" + batch.topicId() + " queue=" + batch.queueId()
                    + " messages=" + batch.count() + " producer=" + Long.toHexString(batch.producerId()) + " sequence="
                    + batch.sequence());
            if (showMessages) {
                var list = body.putArray("messages");
                CompactBatchCursor cursor = batch.cursor();
                while (cursor.next()) {
                    String id = batch.messageId(cursor.ordinal());
                    list.addObject().put("messageId", id).put("bodyBytes", cursor.bodyLength());
                    text.append(formatMessageLine(id, cursor.bodyLength()));
                }
            }
            return text.toString();
        }

        private String describePublish(ObjectNode body, PublishRecords records) {
            RecordBatch batch = records.batch();
            body.put("topicId", records.topicId())
                    .put("queueId", records.queueId())
                    .put("count", batch.count())
                    .put("codec", batch.codec().name());
            StringBuilder text = new StringBuilder(
                    "topic=" + records.topicId() + " queue=" + records.queueId() + " messages=" + batch.count());
            if (batch.isIdempotent()) {
                // Kafka clients log the producer ID as a decimal number.
                body.put("producerId", Long.toString(batch.producerId()))
                        .put("epoch", batch.producerEpoch())
                        .put("sequence", batch.baseSequence());
                text.append(" producerId=" + batch.producerId() + " epoch=" + batch.producerEpoch() + " sequence="
                        + batch.baseSequence());
            }
            if (showMessages) {
                var list = body.putArray("messages");
                for (RecordCursor cursor = batch.cursor(); cursor.next(); ) {
                    String id = RecordBatchExpander.messageId(records, cursor.index());
                    int bodyBytes = Math.max(0, cursor.valueBytes());
                    list.addObject().put("messageId", id).put("bodyBytes", bodyBytes);
                    text.append(formatMessageLine(id, bodyBytes));
                }
            }
            return text.toString();
        }

        private String describePublish(ObjectNode body, PublishBatch batch) {
            body.put("topicId", batch.topicId()).put("queueId", batch.queueId()).put("count", batch.count());
            StringBuilder text = new StringBuilder(
                    "topic=" + batch.topicId() + " queue=" + batch.queueId() + " messages=" + batch.count());
            if (showMessages) {
                var list = body.putArray("messages");
                ProtoMessageValidator scan = new ProtoMessageValidator();
                for (int i = 0; i < batch.count(); i++) {
                    if (!scan.scan(batch.message(i))) {
                        throw new IllegalArgumentException("message " + i + ": " + scan.problem());
                    }
                    ObjectNode message = list.addObject()
                            .put("messageId", scan.messageId())
                            .put("topic", scan.topic())
                            .put("bodyBytes", scan.bodyLength());
                    scan.tag().ifPresent(tag -> message.put("tag", tag));
                    text.append(formatMessageLine(scan.messageId() + " topic=" + scan.topic(), scan.bodyLength()));
                }
            }
            return text.toString();
        }

        private static String formatMessageLine(String message, int bodyBytes) {
            return System.lineSeparator() + "      " + message + " body=" + bodyBytes + " bytes";
        }

        private static String positionPrefix(SegmentDump.DumpItem item) {
            return TextFormatting.format("%12d  ", item.position());
        }

        private void printItem(ObjectNode body, String line) {
            outputOptions.output().printStreamItem("LogItem", body, () -> line + System.lineSeparator());
        }
    }
}
