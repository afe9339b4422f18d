package io.argosy.broker.simulation.leader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.fail;

import io.argosy.broker.simulation.checker.Rule;
import io.argosy.raft.mutants.SourceChange;
import io.argosy.wire.testing.LongRun;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Plants small faults in the broker, at least one for each rule, and checks that the history checker finds them. */
class PlantedBugDetectionTest {

    /** The budget for one fault. A search ends at the first seed that finds the fault. */
    private static final int SEEDS_MAX = 2_000;

    /**
     * One place of the sources with a fault.
     *
     * @param file below {@code io/argosy/broker}
     * @param originalCode the text to replace, which must occur exactly once
     * @param firstSeed the seed to try first. An outdated hint only makes the search longer
     */
    record Fault(Rule rule, String description, String file, String originalCode, String faultyCode, long firstSeed) {
        SourceChange sourceChange() {
            return new SourceChange("io.argosy.broker.", file, originalCode, faultyCode);
        }

        @Override
        public String toString() {
            return rule + ": " + description;
        }
    }

    static List<Fault> faults() {
        return List.of(
                new Fault(
                        Rule.FIFO_ORDER,
                        "a lease is released although the consumer's cache holds its message",
                        "protocol/rocketmq/LeaseHandlers.java",
                        "exact ? size : CacheReport.UNKNOWN",
                        "exact ? 100 : CacheReport.UNKNOWN",
                        929),
                new Fault(
                        Rule.SENT_IN_ORDER,
                        "Kafka: an unknown producer may begin at any sequence number",
                        "state/records/IdempotentProducerTable.java",
                        "batch.baseSequence() != 0",
                        "false",
                        42),
                new Fault(
                        Rule.RESTORED,
                        "Kafka: a restore keeps the members of consumer groups",
                        "state/restore/RestoreApplier.java",
                        "groupTable.removeKafkaMembers();",
                        "",
                        106),
                new Fault(
                        Rule.RESTORED,
                        "Kafka: batches have no leader epoch",
                        "protocol/kafka/FetchedBatchEncoder.java",
                        "batch.writeTo(target, leaderEpoch)",
                        "batch.writeTo(target, -1)",
                        106),
                new Fault(
                        Rule.RESTORED,
                        "Kafka: an undone offset is committed",
                        "state/restore/RestorePoints.java",
                        "Math.min(commit.offset(), end)",
                        "commit.offset()",
                        106),
                new Fault(
                        Rule.RESTORED,
                        "Kafka: a committed offset loses its leader epoch",
                        "protocol/kafka/OffsetFetchHandler.java",
                        "offset.epoch(),",
                        "-1,",
                        106),
                new Fault(
                        Rule.REJECTED,
                        "Kafka: an unknown outcome is reported as not stored",
                        "protocol/kafka/ProduceHandler.java",
                        "end(KafkaError.REQUEST_TIMED_OUT,",
                        "end(KafkaError.NOT_LEADER_OR_FOLLOWER,",
                        6_092_842),
                new Fault(
                        Rule.CURRENT_OFFSETS,
                        "Kafka: an offset is out of range without a quorum round",
                        "leader/consume/RecordFetch.java",
                        "hasErrors && !confirmed",
                        "false",
                        42),
                new Fault(
                        Rule.CURRENT_OFFSETS,
                        "Kafka: the end offset is listed without a quorum round",
                        "leader/consume/RecordReadService.java",
                        "confirmLeadership(confirmed -> {",
                        "CompletableFuture.completedFuture(true).thenAccept(confirmed -> {",
                        42),
                new Fault(
                        Rule.CURRENT_OFFSETS,
                        "Kafka: a committed offset is looked up without a quorum round",
                        "leader/group/kafka/LocalOffsetService.java",
                        "progress.runAfterLeadershipConfirmed(completion, lookUp);",
                        "lookUp.run();",
                        1_792_042),
                new Fault(
                        Rule.DEPOSED,
                        "an entry that is appended before a request and applied after it confirms the leadership",
                        "leader/core/ProposalTracker.java",
                        "new Commit(number,",
                        "new Commit(lastNumber.incrementAndGet(),",
                        1_344_002),
                new Fault(
                        Rule.DEPOSED,
                        "a backlog is delivered without a quorum round",
                        "leader/consume/DeliveryLeadershipCheck.java",
                        "return subscriptions.leadershipConfirmation();",
                        "return CompletableFuture.completedFuture(null);",
                        92),
                new Fault(
                        Rule.NO_REDELIVERY,
                        "an acknowledgement succeeds before its shared commit",
                        "leader/consume/ReceiveAndAckService.java",
                        "shared.replicator().onSharedCommit(commitListener(() -> completion.complete(invalid), completion));",
                        "completion.complete(invalid);",
                        3_136_002),
                new Fault(
                        Rule.AT_LEAST_ONCE,
                        "a partly leased batch is delivered as stored",
                        "state/queue/MessageEntry.java",
                        "batch.count() != range.count() || sizeBytes > bytesMax",
                        "sizeBytes > bytesMax",
                        806_450),
                new Fault(
                        Rule.COUNTED,
                        "the acknowledgement of a range includes the next message",
                        "leader/leases/LeaseTable.java",
                        "ack(first, count);",
                        "ack(first, count + 1);",
                        448_026),
                new Fault(
                        Rule.AT_LEAST_ONCE,
                        "removing a part of a stored range drops the leases above it",
                        "state/group/LeaseRanges.java",
                        "if (range.end > end) {",
                        "if (false) {",
                        806_404),
                new Fault(
                        Rule.PRIORITY,
                        "a receive starts at the lowest level",
                        "leader/leases/PriorityOrder.java",
                        "level -> -level",
                        "level -> level",
                        26),
                new Fault(
                        Rule.PRIORITY,
                        "a receive that finds several levels passes over the highest",
                        "leader/leases/PriorityOrder.java",
                        "queues.addAll(sorted);",
                        "queues.addAll(sorted.subList(sorted.size() > 1 ? 1 : 0, sorted.size()));",
                        179_226),
                new Fault(
                        Rule.EXPIRED,
                        "messages do not expire after a restore",
                        "state/queue/QueueAppender.java",
                        "expiringTopics = new ExpiringTopics(store);",
                        "if (expiringTopics == null) expiringTopics = new ExpiringTopics(store);",
                        179_229),
                new Fault(
                        Rule.EXPIRED,
                        "a message with its own time to live gets the default of its topic",
                        "state/queue/MessageTtls.java",
                        "ttlMillis(ordinal) == 0 ? defaultMillis : ttlMillis(ordinal)",
                        "defaultMillis",
                        89_629),
                new Fault(
                        Rule.EXPIRED,
                        "applied entries do not overrule a slow clock",
                        "state/store/BrokerStateMachine.java",
                        "applyListeners.add(0, entries -> listener.accept(entryTimeMillis));",
                        "",
                        704_285),
                new Fault(
                        Rule.NOT_EXPIRED,
                        "messages expire ten seconds early",
                        "leader/leases/MessageDeadlines.java",
                        "> nowMillis",
                        "> nowMillis + 10_000",
                        179_229),
                new Fault(
                        Rule.CHOSEN_ID,
                        "a chosen ID is remembered for half of the window",
                        "state/queue/ChosenIdTable.java",
                        "window.toMillis()",
                        "window.toMillis() / 2",
                        30),
                new Fault(
                        Rule.CHOSEN_ID,
                        "producers with different names suppress each other's messages",
                        "leader/publish/MessagePublisher.java",
                        "request.producerName())",
                        "\"shared\")",
                        30),
                new Fault(
                        Rule.LATE_ACK,
                        "the handle of a range names its last message",
                        "protocol/rocketmq/RangeResponseEncoder.java",
                        ".apply(stored.offset())",
                        ".apply(stored.offset() + range.messages().size() - 1)",
                        448_026),
                new Fault(
                        Rule.NO_REDELIVERY,
                        "the acknowledgement of a range omits its last message",
                        "protocol/rocketmq/LeaseHandlers.java",
                        "Math.max(1, RangeDelivery.count(entry))",
                        "Math.max(1, RangeDelivery.count(entry) - 1)",
                        1_612_804),
                new Fault(
                        Rule.NO_REDELIVERY,
                        "splitting a range ends the lease of its first part",
                        "leader/leases/UnackedRange.java",
                        "new UnackedRange(queue, offset, end, lease)",
                        "new UnackedRange(queue, offset, end, lease.withVisibleAt(1))",
                        26),
                new Fault(
                        Rule.BACKUP_PREFIX,
                        "entries of earlier leaders are archived with the term of the writer",
                        "leader/backup/ChunkReader.java",
                        "entry.term(),",
                        "context.term,",
                        28),
                new Fault(
                        Rule.BACKUP_RETAINED,
                        "a trim by size ignores the backup",
                        "leader/retention/LogRetention.java",
                        "Math.max(target.deletableIndex(), queues.trimIndex())",
                        "Long.MAX_VALUE",
                        4_121_660),
                new Fault(
                        Rule.BACKUP_NO_WAIT,
                        "retention waits for the backup even when the log is full",
                        "leader/retention/TrimTarget.java",
                        "passesBackup ? bySize : archivedIndex",
                        "archivedIndex",
                        358_428),
                new Fault(
                        Rule.BACKUP_GAP,
                        "later trims do not extend a gap",
                        "state/backup/BackupTable.java",
                        "new Gap(open.firstIndex(), upToIndex,",
                        "new Gap(open.firstIndex(), open.lastIndex(),",
                        89_628),
                new Fault(
                        Rule.BACKUP_RESUMES,
                        "the journal never records a gap, so archiving waits for deleted entries",
                        "leader/backup/ArchiveSession.java",
                        "pipeline.mustRecordLogGap()",
                        "pipeline.mustRecordLogGap() && uploaded.size() > 0",
                        89_628),
                new Fault(
                        Rule.BACKUP_RESUMES,
                        "a writer takes its own retried record for another history",
                        "leader/backup/ArchiveSession.java",
                        "if (matches) {",
                        "if (matches && journalHead.isEmpty()) {",
                        28),
                new Fault(
                        Rule.BACKUP_WINDOW,
                        "expiry ignores the window",
                        "leader/backup/BackupMaintenance.java",
                        "context.state().restoreWindow().toMillis()",
                        "0",
                        28),
                new Fault(
                        Rule.BACKUP_HAND_OVER,
                        "a hand-over does not wait for the upload",
                        "leader/backup/ArchiveSession.java",
                        ">= handOverIndex.getAsLong()",
                        ">= 0",
                        1_612_828),
                new Fault(
                        Rule.BACKUP_HAND_OVER,
                        "commands pass the fence",
                        "leader/core/BackupFence.java",
                        "return EXEMPT_COMMANDS.contains(kind);",
                        "return true;",
                        179_228),
                new Fault(
                        Rule.BACKUP_FENCED,
                        "an idle broker group does not look for a seal",
                        "leader/backup/ArchiveSession.java",
                        "writer.refresh().recordNumber() == number",
                        "writer.head().recordNumber() == number",
                        806_428),
                new Fault(
                        Rule.FULL_SPEED,
                        "a success does not end the backoff",
                        "leader/leases/FailingConsumerBackoff.java",
                        "if (!failedMessages.isEmpty()) {",
                        "if (failedMessages.size() < 0) {",
                        1_254_422),
                new Fault(
                        Rule.ATOMIC,
                        "an atomic send stores its output although its lease was lost",
                        "state/release/ConditionalEnqueueApplier.java",
                        "!together.ackedMessages().stream().allMatch(groupTable::hasLease)",
                        "false",
                        179_201),
                new Fault(
                        Rule.ENDED,
                        "the withdrawal of a committed message reports success",
                        "state/pending/PendingMessageTable.java",
                        "? CancelResult.COMMITTED : CancelResult.AGAIN",
                        "? CancelResult.AGAIN : CancelResult.AGAIN",
                        358_402),
                new Fault(
                        Rule.DELIVERED_LATER,
                        "a release stores a message that was recalled after the release was proposed",
                        "state/release/ConditionalEnqueueApplier.java",
                        "}\n                first = i + 1;",
                        "} first = i;",
                        18),
                new Fault(
                        Rule.DELIVERED_LATER,
                        "the applier lets a trim delete waiting messages",
                        "state/pending/PendingMessageTable.java",
                        "return entries.firstPendingLogIndex(trimmedIndex + 1, wantedIndex + 1).orElse(wantedIndex + 1) - 1;",
                        "return wantedIndex;",
                        2),
                new Fault(
                        Rule.LOST_RESPONSE,
                        "a consumer that renews gets the acknowledgement timeout as its first lease",
                        "leader/consume/ReceiveOperation.java",
                        "leaseMillis = LeaseRenewalTerms.LEASE_DURATION.toMillis();",
                        "leaseMillis = shared.deliverySettings().ackTimeout(group, topic.isFifo()).toMillis();",
                        5_107_201),
                new Fault(
                        Rule.LOST_RESPONSE,
                        "the acknowledgement timeout lasts twice as long",
                        "leader/consume/ReceiveOperation.java",
                        "shared.deliverySettings().ackTimeout(",
                        "2 * shared.deliverySettings().ackTimeout(",
                        89_601),
                new Fault(
                        Rule.NO_REDELIVERY,
                        "a renewal does not extend the lease",
                        "leader/leases/PushLeaseAdjuster.java",
                        "delivery.lease.renewed(untilMillis)",
                        "delivery.lease.renewed(nowMillis)",
                        896_001),
                new Fault(
                        Rule.LATE_ACK,
                        "a late acknowledgement is rejected",
                        "leader/leases/LeaseTable.java",
                        "if (!handle.autoRenew() || !wasIssuedAfterLastOffsetReset(handle)) {",
                        "if (handle.autoRenew() || !wasIssuedAfterLastOffsetReset(handle)) {",
                        358_401),
                new Fault(
                        Rule.FIFO_ORDER,
                        "a late acknowledgement unblocks a message group that another consumer works on",
                        "leader/leases/LeaseTable.java",
                        "if (redelivered.isPresent()) {",
                        "if (redelivered.isPresent() && !fifo) {",
                        17_113_601),
                new Fault(
                        Rule.DURABLE,
                        "a send whose outcome is unknown is acknowledged",
                        "leader/publish/MessagePublisher.java",
                        "outcomeUnknown = true",
                        "outcomeUnknown = false",
                        985_613),
                new Fault(
                        Rule.REJECTED,
                        "a stored message is reported as rejected",
                        "leader/publish/MessagePublisher.java",
                        "onCommitted(part, topic, done.result(), first);",
                        "reject(part.messages, BrokerError.retryLater(\"busy\"));",
                        1),
                new Fault(
                        Rule.ONCE,
                        "a message that is sent again is stored again",
                        "state/queue/PublishApplier.java",
                        "duplicateFlags[i] = dedupWindow.find(hashes.hashHigh(), hashes.hashLow());",
                        "duplicateFlags[i] = false;",
                        89_665),
                new Fault(
                        Rule.SENT_IN_ORDER,
                        "the messages of a request are stored from the last to the first",
                        "leader/publish/MessagePublisher.java",
                        "messages.add(message);",
                        "messages.add(0, message);",
                        1),
                new Fault(
                        Rule.NOT_EARLY,
                        "delayed messages come ten seconds early",
                        "leader/timer/DelayedMessageScheduler.java",
                        "pendingTable.scan(scanStart, nowMillis + 1,",
                        "pendingTable.scan(scanStart, nowMillis + 10_000,",
                        2),
                new Fault(
                        Rule.DELIVERED_LATER,
                        "a delayed message that the log refused once waits for the next leader",
                        "leader/timer/DelayedMessageScheduler.java",
                        "about.forEach(this::rewindScanTo);",
                        "",
                        2),
                new Fault(
                        Rule.DELIVERED_LATER,
                        "a delayed message is lost when the log is trimmed before its time",
                        "state/pending/PendingMessageTable.java",
                        "add(message.withPayload(kept.tagHash(), kept.bytes()));",
                        "if (message.state() == State.HALF) add(message.withPayload(kept.tagHash(), kept.bytes()));",
                        6),
                new Fault(
                        Rule.ENDED,
                        "the row of an entry takes a rollback for a commit",
                        "state/pending/PendingEntryRow.java",
                        "ended.state() == State.COMMITTED ? STATUS_COMMITTED : STATUS_CANCELLED",
                        "STATUS_COMMITTED",
                        2),
                new Fault(
                        Rule.NOT_EARLY,
                        "below level 9 a delayed message is due when it comes",
                        "state/pending/PendingMessageTable.java",
                        "condition instanceof PendingReleaseCondition.Time time ? time.millis() : entryTimeMillis,",
                        "entryTimeMillis,",
                        7),
                new Fault(
                        Rule.COMMITTED,
                        "a rollback delivers",
                        "leader/timer/TransactionResolver.java",
                        "propose(found.get().cancelCommand(nowMillis), List.of(decision));",
                        "commits.add(pendingReader.loadPayload(found.get()).orElseThrow()); respond(decision, EndResult.DONE);",
                        2),
                new Fault(
                        Rule.ENDED,
                        "a rollback is reported as a commit",
                        "leader/timer/TransactionResolver.java",
                        "return committed == commit ? EndResult.DONE",
                        "return committed && commit ? EndResult.DONE",
                        2),
                new Fault(
                        Rule.ENDED,
                        "a rollback that is retried the next day is rejected",
                        "state/pending/PendingMessage.java",
                        "TimeUnit.DAYS.toMillis(1)",
                        "TimeUnit.HOURS.toMillis(1)",
                        2_176),
                new Fault(
                        Rule.COMMITTED,
                        "a batch that is committed whole brings along what was rolled back",
                        "state/queue/CompactBatchApplier.java",
                        "!pendingTable.markEnqueued(release.firstTicket() + i, entryTimeMillis)",
                        "(!pendingTable.markEnqueued(release.firstTicket() + i, entryTimeMillis) && i < 0)",
                        448_047),
                new Fault(
                        Rule.NOT_EARLY,
                        "a batch that is sent again waits twice",
                        "state/queue/CompactBatchApplier.java",
                        "return row >= 0 && batch.sequence()",
                        "return row >= 0 && !batch.hasDelayedOrHalfMessages() && batch.sequence()",
                        89_647),
                new Fault(
                        Rule.STATUS_CHECK,
                        "the leader does not ask about open transactions",
                        "leader/timer/TransactionCheckScheduler.java",
                        "if (leaderView.isLeader()) {",
                        "if (!leaderView.isLeader()) {",
                        448_008),
                new Fault(
                        Rule.FIFO_ORDER,
                        "a failover shortens a lease that was confirmed",
                        "leader/leases/PushLeaseAdjuster.java",
                        "if (known.lease.isDeliveryUnconfirmed()) {",
                        "if (known.lease.autoRenew()) {",
                        27_955_201),
                new Fault(
                        Rule.AT_LEAST_ONCE,
                        "some messages are not redelivered when their lease expires",
                        "leader/leases/LeaseTable.java",
                        "delivery.queue.redeliverable.put(delivery.offset, delivery);",
                        "if (delivery.offset % 5 != 3) delivery.queue.redeliverable.put(delivery.offset, delivery);",
                        4),
                new Fault(
                        Rule.ACKNOWLEDGED,
                        "messages of added queues cannot be acknowledged",
                        "leader/consume/ConsumeService.java",
                        "} else if (change instanceof TopicCatalog.Change.Altered altered) {",
                        "} else if (change instanceof TopicCatalog.Change.Altered altered && altered.topic().isFifo()) {",
                        6_988_804),
                new Fault(
                        Rule.FIFO_ORDER,
                        "a message group continues while one of its messages is in flight",
                        "leader/leases/FifoDeliveryScheduler.java",
                        "return group.inFlightCount == 0 && ",
                        "return ",
                        1),
                new Fault(
                        Rule.FIFO_ORDER,
                        "after a seek, a message group does not wait for its in-flight message",
                        "leader/consume/ConsumerGroupAdmin.java",
                        "} else if (known != null && inOrder) {",
                        "} else if (known != null && inOrder && false) {",
                        89_601),
                new Fault(
                        Rule.FIFO_PROGRESS,
                        "a message group stays blocked after a message is dead-lettered",
                        "leader/leases/LeaseTable.java",
                        "apply(queue, new ProgressChange.Acked(delivery.offset, delivery.count()));",
                        "new ProgressChange.Acked(delivery.offset, delivery.count()).applyTo(queue.progress);",
                        1),
                new Fault(
                        Rule.MAX_ATTEMPTS,
                        "a message becomes a dead letter one attempt too early",
                        "leader/leases/DeliverySettingsResolver.java",
                        "OptionalInt.of(groupTable",
                        "OptionalInt.of(-1 + groupTable",
                        2),
                new Fault(
                        Rule.MAX_ATTEMPTS,
                        "a message becomes a dead letter three attempts too late",
                        "leader/leases/DeliverySettingsResolver.java",
                        "OptionalInt.of(groupTable",
                        "OptionalInt.of(3 + groupTable",
                        2),
                new Fault(
                        Rule.DLQ_ONCE,
                        "a dead-lettered message is redelivered",
                        "state/group/ConsumerGroupTable.java",
                        "queue.get().apply(new ProgressChange.Acked(settled.offset(), 1));",
                        "",
                        4),
                new Fault(
                        Rule.FILTERED,
                        "consumers get what their filter leaves out",
                        "leader/leases/QueueLeaser.java",
                        "next.getValue();\n            if (wanted.test(delivery.offset)",
                        "next.getValue();\n            if (true",
                        3_225_602),
                new Fault(
                        Rule.FIFO_ORDER,
                        "a redrive always uses the first queue",
                        "leader/deadletter/DeadLetterMover.java",
                        "Math.min(queueId, origin.queueCount() - 1)",
                        "0",
                        448_011),
                new Fault(
                        Rule.ENDED,
                        "a retried commit is rejected if the transaction was open for long",
                        "state/pending/PendingMessageTable.java",
                        "found.withOutcome(State.COMMITTED, entryTimeMillis)",
                        "found.withOutcome(State.COMMITTED, found.dueMillis())",
                        179),
                new Fault(
                        Rule.START_POSITION,
                        "a group that begins with new messages gets the old ones",
                        "leader/leases/LeaderSubscriptions.java",
                        "long start = startsAtEnd ? end : ",
                        "long start = startsAtEnd && end < 0 ? end : ",
                        4),
                new Fault(
                        Rule.OFFSET_RESET,
                        "a backward seek goes too far",
                        "state/group/QueueProgress.java",
                        "acked = new AckedOffsets(base);\n        }",
                        "acked = new AckedOffsets(base / 2);\n        }",
                        2_150_405),
                new Fault(
                        Rule.PAUSED,
                        "a pause begins when it should end",
                        "leader/leases/DeliverySettingsResolver.java",
                        ".filter(pause -> nowMillis < pause.untilMillis())",
                        ".filter(pause -> nowMillis > pause.untilMillis())",
                        6),
                new Fault(
                        Rule.BACKOFF,
                        "a group in which everything fails gets one message after the other",
                        "leader/leases/FailingConsumerBackoff.java",
                        "nextProbeMillis = monotonicMillis.getAsLong() + PROBE_INTERVAL_MILLIS;",
                        "nextProbeMillis = monotonicMillis.getAsLong();",
                        22),
                new Fault(
                        Rule.BACKOFF,
                        "a nack counts as an attempt during a backoff",
                        "leader/leases/LeaseTable.java",
                        "rejected && backoff.isActive() ? handle.attempt() - 1 : handle.attempt();",
                        "handle.attempt();",
                        22),
                new Fault(
                        Rule.KEPT,
                        "messages are deleted while half of the log is free",
                        "leader/retention/LogRetention.java",
                        "return status.logBytes()",
                        "return 2 * status.logBytes()",
                        70),
                new Fault(
                        Rule.PROTECTED,
                        "a trim ignores protection",
                        "leader/retention/legacy/SavingRetention.java",
                        "deletesUnexpired && canSave ? kept : List.of()",
                        "List.of()",
                        12),
                new Fault(
                        Rule.PROTECTED,
                        "a trim follows a saving that was not applied",
                        "leader/retention/PreTrimCopier.java",
                        "!(outcome instanceof Outcome.Done<Object> done) || Boolean.FALSE.equals(done.result())",
                        "outcome instanceof Outcome.Done<Object> done && Boolean.FALSE.equals(done.result())",
                        652),
                new Fault(
                        Rule.PROTECTED,
                        "saved messages are released before they are read",
                        "leader/retention/legacy/SavedMessageReleaser.java",
                        "return first < queue.firstOffset() ? Long.MAX_VALUE : first;",
                        "return first < queue.firstOffset() ? Long.MAX_VALUE : first + 1;",
                        12),
                new Fault(
                        Rule.READABLE,
                        "the applier lets a trim pass the saved messages of a queue",
                        "state/queue/QueueIndex.java",
                        "savedMessages.maxTrimIndex(requested)",
                        "requested",
                        524),
                new Fault(
                        Rule.READABLE,
                        "the applier lets a trim pass messages that are not moved",
                        "state/queue/QueueIndex.java",
                        "Math.min(requested, movedIndex())",
                        "requested",
                        229),
                new Fault(
                        Rule.READABLE,
                        "a reader skips the messages that it cannot read from a history file",
                        "state/queue/QueueReader.java",
                        "return restartIfOutdated(e);\n            } catch (CorruptEntryException e) {",
                        "return restartIfOutdated(e); } catch (CorruptEntryException e) { if (++nextIndex < ranges.size()) return start();",
                        101),
                new Fault(
                        Rule.FILE_MAJORITY,
                        "a job commits its files without a majority",
                        "leader/history/QuorumWait.java",
                        "> voters.size() / 2",
                        "> 0",
                        1_523_429),
                new Fault(
                        Rule.FILE_STORED,
                        "a job commits its files before their upload",
                        "leader/history/HistoryJob.java",
                        "if (uploads.isEmpty()) {",
                        "if (uploads.size() >= 0) {",
                        2_560),
                new Fault(
                        Rule.FILE_MAJORITY,
                        "a replica confirms a file whose name is not durable",
                        "log/HistoryDirectory.java",
                        "disk.syncDirectory(path);",
                        "disk.list(path);",
                        5),
                new Fault(
                        Rule.REVIVED,
                        "a replica that returns has forgotten which topics are compacted",
                        "state/history/HistoryTable.java",
                        "compactions.put(progress.topicId(), progress);",
                        "",
                        1_166_382),
                new Fault(
                        Rule.REVIVED,
                        "a pass removes tombstones, but skips the oldest file",
                        "leader/history/CompactionPass.java",
                        "extent.firstLogIndex() <= dirty.endIndex()",
                        "extent.firstLogIndex() <= dirty.endIndex() && extent.firstOffset() > 0",
                        46),
                new Fault(
                        Rule.TOMBSTONE_KEPT,
                        "the expiry of older tombstones also removes newer ones",
                        "leader/history/CompactionPass.java",
                        "range.logIndex() <= expiredTombstoneIndex",
                        "expiredTombstoneIndex > 0",
                        46),
                new Fault(
                        Rule.TOMBSTONE_KEPT,
                        "the delete retention begins before the older values are removed",
                        "leader/history/CompactionPass.java",
                        "before.tombstoneMillis() : nowMillis",
                        "before.tombstoneMillis() : Math.min(nowMillis, dirty.oldestMillis())",
                        46),
                new Fault(
                        Rule.COMPACTION_ENDS,
                        "tombstones stay in a topic without new messages",
                        "leader/history/Compactor.java",
                        "policy.deleteRetention()) > 0",
                        "policy.deleteRetention()) < 0",
                        46),
                new Fault(
                        Rule.COMPACTED,
                        "a pass ignores the minimum lag",
                        "leader/history/DirtySection.java",
                        "topic.compaction().minLag().toMillis()",
                        "0",
                        46),
                new Fault(
                        Rule.COMPACTED,
                        "the newest value of a key replaces itself",
                        "leader/history/CompactionPass.java",
                        "map.get(key) > offset",
                        "map.get(key) >= offset",
                        46),
                new Fault(
                        Rule.GAP_PASSED,
                        "a fetch stalls behind a batch whose last records were removed",
                        "leader/consume/QueueBatches.java",
                        "(i == 0 || ranges.get(i - 1).endOffset() == end)",
                        "ranges.get(i).baseOffset() == end",
                        46),
                new Fault(
                        Rule.GAP_PASSED,
                        "a consumer group does not skip the gap that it has leased",
                        "leader/consume/ReceiveResponder.java",
                        "if (gaps.isPresent())",
                        "if (gaps.isPresent() && false)",
                        110),
                new Fault(
                        Rule.FILES_CONVERGE,
                        "dropped files stay on the disk",
                        "state/history/LocalHistory.java",
                        "directory.delete(name);",
                        "",
                        179_205),
                new Fault(
                        Rule.RETAINED,
                        "a lack of space deletes from a forever topic",
                        "leader/retention/SpacePolicy.java",
                        "Math.max(reserveOf(backlog), backlog.undeletableBytes())",
                        "reserveOf(backlog)",
                        896_581),
                new Fault(
                        Rule.RETAINED,
                        "messages are deleted although they fit",
                        "leader/retention/SpacePolicy.java",
                        "Math.round(ratio * limits.limitBytes())",
                        "Math.round((ratio - 0.3) * limits.limitBytes())",
                        197),
                new Fault(
                        Rule.RECLAIM_ORDER,
                        "the largest topic is cut although another has read messages",
                        "leader/retention/SpacePolicy.java",
                        "new Stage(this::neededFloor, marginRatio),",
                        "",
                        100),
                new Fault(
                        Rule.RECLAIM_ORDER,
                        "expired messages wait for the periodic check although space is short",
                        "leader/retention/RetentionPlanner.java",
                        "Expire(byAge)",
                        "Expire(byAge && check.expiryIsDue())",
                        36),
                new Fault(
                        Rule.RECLAIM_ORDER,
                        "messages are cut for the replaced values of a table",
                        "leader/retention/SpaceShortage.java",
                        "dirtyBytes.put(id, state.dirtyBytes())",
                        "dirtyBytes.put(id, 0L)",
                        100),
                new Fault(
                        Rule.UNDELETABLE,
                        "dead letters lose the protection of their origin",
                        "leader/retention/TopicBacklog.java",
                        "charges.isEmpty() ? 0 : unreadBytes",
                        "0",
                        90_357),
                new Fault(
                        Rule.SHARE_ENFORCED,
                        "dead letters do not count against the share of their origin",
                        "leader/retention/SendLimits.java",
                        "backlog.ownShareBytes() + chargedBytes(topic)",
                        "backlog.ownShareBytes()",
                        757),
                new Fault(
                        Rule.UNDELETABLE,
                        "an absent consumer group loses the protection of a refuse topic",
                        "state/topic/TopicView.java",
                        "rejectsWhenFull() || ResourceNames.isRetryTopic(name)",
                        "ResourceNames.isRetryTopic(name)",
                        821),
                new Fault(
                        Rule.POSITION_KEPT,
                        "an expired consumer group is deleted with its backlog",
                        "leader/consume/ConsumerGroupExpiry.java",
                        "queue.lag() > 0 || queue.deletedUnreadCount() > 0",
                        "false",
                        949),
                new Fault(
                        Rule.RECLAIM_ORDER,
                        "acknowledged messages behind a retried one count as unread",
                        "leader/retention/TopicBacklogs.java",
                        "queueId -> acknowledgedOffsets(topic, slowest, queueId)",
                        "queueId -> new OffsetSet()",
                        501),
                new Fault(
                        Rule.NOT_BLOCKED,
                        "aborted records count against the share of a refuse topic",
                        "leader/retention/FinishedMessageMeter.java",
                        "aborted.addTo(finished, queueId, readsFiles() ? firstUnread : firstInLog);",
                        "",
                        952),
                new Fault(
                        Rule.LARGEST_FIRST,
                        "the read messages of a long retention are cut first",
                        "leader/retention/TopicBacklog.java",
                        "hasLongRetention() ? retainedBytes : unreadBytes",
                        "unreadBytes",
                        885),
                new Fault(
                        Rule.NO_SILENT_SKIP,
                        "a fetch skips a cut that nobody has counted",
                        "state/queue/CutOffsets.java",
                        "offset >= skipFloors.get(topicId, queueId)",
                        "true",
                        56),
                new Fault(
                        Rule.NO_SILENT_SKIP,
                        "a fetch skips the gaps of acknowledged messages",
                        "state/queue/CutOffsets.java",
                        "contiguousStarts.raise(topicId, queueId, end);",
                        "",
                        181),
                new Fault(
                        Rule.TXN_NOT_CUT,
                        "a cut passes an open transaction without aborting it",
                        "leader/retention/OpenTransactionGuard.java",
                        "return oldest.get().firstOffset();",
                        "return Long.MAX_VALUE;",
                        696),
                new Fault(
                        Rule.MAJORITY_LIMIT,
                        "the smallest disk sets the limit",
                        "leader/retention/ReplicaCapacities.java",
                        "ofVoters.size() / 2 + 1",
                        "ofVoters.size()",
                        296),
                new Fault(
                        Rule.MAJORITY_LIMIT,
                        "less free space lowers the limit at once",
                        "leader/retention/ReplicaCapacities.java",
                        "Report::peakBytes",
                        "Report::currentBytes",
                        744),
                new Fault(
                        Rule.JOB_SPACE,
                        "compaction stores each run of survivors as a batch",
                        "leader/history/CompactionPass.java",
                        "state.features().isOn(Feature.SPARSE_BATCHES)",
                        "false",
                        36),
                new Fault(
                        Rule.JOB_SPACE,
                        "the files that a job has replaced lower the limit",
                        "leader/retention/SpaceMonitor.java",
                        "measured.capacity().limitBytes()",
                        "measured.capacity().limitBytes() - state.history().manifest().files().values().stream().filter(file -> !file.hasLiveExtents()).mapToLong(file -> 4L * file.name().sizeBytes()).sum()",
                        100),
                new Fault(
                        Rule.START_OFFSET,
                        "a truncation below the start offset lowers it",
                        "state/history/StartOffsets.java",
                        "offset > offsets[queueId]",
                        "offset != offsets[queueId]",
                        133),
                new Fault(
                        Rule.READABLE,
                        "saved messages are missing after a snapshot",
                        "state/queue/QueueIndex.java",
                        "savedMessages.reload();",
                        "",
                        140),
                new Fault(
                        Rule.COUNTED,
                        "a count is lost when the consumer group passes the deleted messages",
                        "state/group/DeletionCounts.java",
                        "if (!delivered) {",
                        "if (!delivered && !(change instanceof ProgressChange.Advanced)) {",
                        358_434),
                new Fault(
                        Rule.COUNTED,
                        "a restart or a snapshot loses the counts",
                        "state/group/DeletionCounts.java",
                        "writes.drainTo(batch);",
                        "writes.clear();",
                        89_676),
                new Fault(
                        Rule.NOT_BLOCKED,
                        "a topic with a reserve blocks the trim instead of being saved",
                        "leader/retention/legacy/SavingRetention.java",
                        "canSave ? check.indexBySize() : stopAtRefuseTopics",
                        "false ? 0 : stopAtRefuseTopics",
                        140),
                new Fault(
                        Rule.NOT_BLOCKED,
                        "retained messages block the trim instead of being moved",
                        "leader/retention/HistoryPlanner.java",
                        "Math.min(wanted, stayingEnd)",
                        "Math.min(wanted, lastIndexBefore(backlogs))",
                        5),
                new Fault(
                        Rule.TXN_ISOLATED,
                        "KIP-890: a delayed EndTxn ends the next transaction, which has the same epoch",
                        "state/transaction/ProducerTransactionTable.java",
                        "command.newProtocol() ? ended.withNextEpoch(command.newProducerId()) : ended",
                        "ended",
                        84),
                new Fault(
                        Rule.TXN_ISOLATED,
                        "a delayed EndTxn ends a transaction that began on a newer connection",
                        "protocol/kafka/ProducerTransactionHandler.java",
                        "!newProtocol && isSuperseded(claim, call)",
                        "false",
                        20),
                new Fault(
                        Rule.TXN_PROGRESS,
                        "the stable offset stays at a transaction that has ended",
                        "state/queue/TransactionalRanges.java",
                        "changedQueues.add(queue);\n            writes.delete(",
                        "writes.delete(",
                        20),
                new Fault(
                        Rule.TXN_PROGRESS,
                        "a fetch omits an aborted range without a skip marker",
                        "leader/consume/QueueBatches.java",
                        "Optional<MessageEntry> entry = read.entryAt(i);",
                        "if (ranges.get(i).isAborted()) { end = ranges.get(i).endOffset(); continue; } Optional<MessageEntry> entry = read.entryAt(i);",
                        20),
                new Fault(
                        Rule.TXN_ISOLATED,
                        "a replica that returns has forgotten the aborted transactions",
                        "state/queue/TransactionalRanges.java",
                        "topicsWithAborts.add(next[0] - 1);",
                        "",
                        212),
                new Fault(
                        Rule.TXN_OUTCOME,
                        "a repeated commit is reported as InvalidTxnState",
                        "state/transaction/ProducerTransactionTable.java",
                        "return isRetry ? known.asOutcome()",
                        "return false ? known.asOutcome()",
                        20),
                new Fault(
                        Rule.TXN_ISOLATED,
                        "the stable offset is one too high",
                        "state/queue/QueueIndex.java",
                        "Math.max(oldest.firstOffset(), ",
                        "Math.max(oldest.firstOffset() + 1, ",
                        20),
                new Fault(
                        Rule.TXN_STABLE_OFFSET,
                        "waiting readers are told a stable offset that ignores open transactions",
                        "state/queue/QueueIndex.java",
                        "long stable = stableOffsetBelow(topicId, queueId, end);",
                        "long stable = end;",
                        84),
                new Fault(
                        Rule.TXN_COMPLETE,
                        "a new leader forgets the beginning of a transaction, and commits the rest",
                        "leader/transaction/ProducerTransactionCoordinator.java",
                        "deadlinesTerm = view.term();",
                        "deadlinesTerm = view.term(); table.open().values().forEach(open -> proposer.propose(TransactionCommand.end(nowMillis(), new Claim(open.transactionalId(), open.producerId(), open.epoch()), false, false, 0), TransactionOutcome.class, outcome -> {}));",
                        84),
                new Fault(
                        Rule.TXN_OFFSETS,
                        "an abort commits the staged offsets",
                        "state/transaction/OpenTransactions.java",
                        "if (commits) {",
                        "if (true) {",
                        89_620),
                new Fault(
                        Rule.TXN_COMPLETE,
                        "an aborted record replaces the committed value of its key",
                        "leader/history/CompactionPass.java",
                        " && !queues.isAborted(topic.topicId(), next.queueId(), next.range())",
                        "",
                        20),
                new Fault(
                        Rule.TXN_OUTCOME,
                        "a deposed leader takes the previous transaction for the next one, which then never begins",
                        "leader/transaction/ProducerTransactionCoordinator.java",
                        "proposer.confirmLeadership()",
                        "java.util.concurrent.CompletableFuture.completedFuture(0L)",
                        1_344_916),
                new Fault(
                        Rule.PULLED,
                        "a pull leaves out a message after each answer",
                        "leader/consume/PulledQueue.java",
                        ": messages.get(messages.size() - 1).offset() + 1,",
                        ": messages.get(messages.size() - 1).offset() + 2,",
                        1),
                new Fault(
                        Rule.UNDELETED,
                        "the queues of a topic that can come back are forgotten",
                        "state/topic/TopicTable.java",
                        "put(topic.asSoftDeletedUntil(command.restorableUntilMillis()));",
                        "put(topic.asSoftDeletedUntil(command.restorableUntilMillis())); deleteListeners.get(0).accept(topic.topicId());",
                        16),
                new Fault(
                        Rule.SHORTENED,
                        "a shorter retention takes effect immediately",
                        "state/topic/TopicView.java",
                        "return millis < retentionGracePeriod.untilMillis() ?",
                        "return millis > retentionGracePeriod.untilMillis() && retentionGracePeriod.untilMillis() > 0 ?",
                        89_616));
    }

    /** Detects an outdated fault in every build. The long run compiles the faults and searches for them. */
    @ParameterizedTest
    @MethodSource("faults")
    void plantedBugAppliesToItsSource(Fault fault) {
        assertThatNoException().isThrownBy(fault.sourceChange()::mutatedSource);
    }

    @ParameterizedTest
    @MethodSource("faults")
    @LongRun
    void plantedBugIsDetected(Fault fault) throws Exception {
        Method violatedRule = fault.sourceChange()
                .load()
                .loadClass(PlantedBugRunner.class.getName())
                .getMethod("violatedRule", long.class);

        for (int tried = 0; tried < SEEDS_MAX; tried++) {
            // Seeds with the theme of the hint alternate with seeds of all themes.
            long seed = tried % 2 == 0 ? fault.firstSeed + tried / 2 * Script.SEEDS_PER_SCENARIO_CYCLE : tried / 2 + 1;
            if (fault.rule.name().equals(violatedRule.invoke(null, seed))) {
                if (tried > 0) {
                    System.out.println("The hint " + seed + " would save " + tried + " runs: " + fault);
                }
                return;
            }
        }
        fail("none of " + SEEDS_MAX + " seeds finds the fault");
    }

    @Test
    void eachRuleHasAPlantedBug() {
        Set<Rule> examined = faults().stream().map(Fault::rule).collect(Collectors.toSet());

        assertThat(examined).containsExactlyInAnyOrderElementsOf(Arrays.asList(Rule.values()));
    }
}
