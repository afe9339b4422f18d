package io.argosy.cli.migrate;

import io.argosy.admin.CliExitCodes;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.TextFormatting;
import io.argosy.cli.migrate.BrokerMapping.Segment;
import io.argosy.cli.migrate.source.PendingItem;
import io.argosy.cli.migrate.source.PendingMessages;
import io.argosy.cli.migrate.source.QueueRead;
import io.argosy.cli.migrate.source.SourceBroker;
import io.argosy.server.remoting.StoredRemotingMessage;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.name.ShellQuoting;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * The result of comparing everything that both clusters still have of some topics.
 *
 * @param problems a sentence for each difference; empty if Argosy has every message
 */
record Verification(long comparedCount, long skippedCount, List<String> problems) {

    /** Reads all messages again. After a cut-over, it also checks that the pending messages and all later arrivals were imported. */
    static Verification run(Migration migration, MigrationState state, List<TopicCopy> copies) {
        List<CutOverRecord> cutOvers = copies.stream()
                .flatMap(copy -> state.cutOverOf(copy.name()).stream())
                .distinct()
                .map(StoredCutOver::record)
                .filter(record -> record.phase().isPastPointOfNoReturn())
                .toList();
        SourceTopics source = SourceTopics.of(migration.source());
        List<Verification> results = new ArrayList<>(
                Workers.map(comparableQueues(migration, source, state, copies), queue -> ofQueue(migration, queue)));
        for (CutOverRecord record : cutOvers) {
            var pending = new PendingImport(migration, record, state.remainingCopiesOf(record.topics()));
            results.add(new Verification(0, 0, pending.problems()));
        }
        new DiscardedTransactions(migration)
                .warnOf(source, copies.stream().map(TopicCopy::name).collect(Collectors.toSet()));
        List<TopicCopy> unswitched =
                copies.stream().filter(copy -> !state.isSwitched(copy.name())).toList();
        results.add(new Verification(0, 0, migration.mismatchesOf(unswitched)));
        List<UnrecordedSeal> seals = UnrecordedSeal.find(
                source,
                migration.target(),
                unswitched.stream().map(TopicCopy::name).toList());
        results.add(new Verification(
                0, 0, seals.stream().map(UnrecordedSeal::problem).toList()));
        results.add(new Verification(0, 0, problemsOfSwitchedTopics(source, state, copies)));
        return new Verification(
                results.stream().mapToLong(Verification::comparedCount).sum(),
                results.stream().mapToLong(Verification::skippedCount).sum(),
                results.stream().flatMap(result -> result.problems.stream()).toList());
    }

    /**
     * Returns the consumer groups that have retries or dead letters on a broker from which no cut-over has moved them. An ignored consumer
     * group, or one whose topics were deleted, belongs to no remaining topic.
     */
    static Set<String> groupsWithMessagesLeft(Migration migration, MigrationState state) {
        List<CutOverRecord> records = state.copiesOf(List.of()).stream()
                .flatMap(copy -> state.cutOverOf(copy.name()).stream())
                .distinct()
                .map(StoredCutOver::record)
                .filter(record -> record.phase().isPastPointOfNoReturn())
                .toList();
        Set<String> groups = new TreeSet<>();
        Workers.map(migration.source().brokers().values(), broker -> groupsWithMessagesOn(broker, records))
                .forEach(groups::addAll);
        return groups;
    }

    private static Set<String> groupsWithMessagesOn(SourceBroker broker, List<CutOverRecord> records) {
        Set<String> moved = records.stream()
                .filter(record -> record.snapshots().containsKey(broker.name()))
                .flatMap(record -> record.groups().stream())
                .collect(Collectors.toSet());
        Set<String> groups = new TreeSet<>(broker.consumerGroups().keySet());
        // A dead-letter queue outlives its consumer group.
        broker.topics().keySet().stream()
                .filter(ResourceNames::isDlqTopic)
                .forEach(topic -> groups.add(topic.substring(ResourceNames.DEAD_LETTER_PREFIX.length())));
        groups.removeAll(moved);
        if (groups.isEmpty()) {
            return groups;
        }
        PendingMessages pending = broker.pending(Set.of(), groups);
        PendingMessages.Scan scan = pending.scan(pending.checkpoint(), Map.of(), (_, _) -> {
            // RocketMQ cannot deliver an unreadable record either.
        });
        groups.retainAll(scan.items().stream().map(PendingItem::group).collect(Collectors.toSet()));
        return groups;
    }

    /** Omits, with a warning, the queues that an operator has deleted in RocketMQ after their cut-over. */
    private static List<QueueCopy> comparableQueues(
            Migration migration, SourceTopics source, MigrationState state, List<TopicCopy> copies) {
        List<QueueCopy> queues = new ArrayList<>();
        Set<String> warnings = new LinkedHashSet<>();
        for (QueueCopy queue : TopicCopy.queuesOf(copies)) {
            String topic = queue.part().name();
            String broker = queue.origin().broker();
            if (state.isSwitched(topic) && source.lacks(broker, topic)) {
                warnings.add("warning: topic " + topic + " was deleted on broker " + broker
                        + " after the cut-over, so its messages from there are not compared");
            } else {
                queues.add(queue);
            }
        }
        warnings.forEach(migration.notes());
        return queues;
    }

    private static List<String> problemsOfSwitchedTopics(
            SourceTopics source, MigrationState state, List<TopicCopy> copies) {
        List<String> problems = new ArrayList<>();
        for (String topic :
                copies.stream().map(TopicCopy::name).filter(state::isSwitched).toList()) {
            if (state.requireCopyOf(topic).isClosed()) {
                problems.add("topic " + topic + " is still closed in Argosy; repeat 'argosy migrate rocketmq cut-over "
                        + ShellQuoting.quoteLastArgument(topic) + "'");
            }
            if (state.cutOverOf(topic).isEmpty()) {
                problems.add("the pending messages of topic " + topic
                        + " cannot be checked, because the first topic of its cut-over was deleted with the record");
            }
            List<Segment> copied = state.requireCopyOf(topic).layout().segments();
            source.settingsOf(topic).forEach((broker, settings) -> {
                if (copied.stream().noneMatch(segment -> segment.broker().equals(broker))) {
                    problems.add("topic " + topic
                            + " is also on a broker that was down or lacked it during the cut-over, so Argosy"
                            + " has none of its messages from broker " + broker
                            + ". Let the consumers read them in RocketMQ,"
                            + " including delayed ones, and then delete the topic on that broker");
                } else if (!settings.isSealed()) {
                    problems.add("topic " + topic + " is not sealed on broker " + broker
                            + ", so producers can still send to RocketMQ");
                }
            });
        }
        return problems;
    }

    /** An open topic has its own messages beyond the verified offset. */
    private static Verification ofQueue(Migration migration, QueueCopy queue) {
        var comparison = new CopyComparison(migration.target(), queue);
        long end = queue.part().state().getOpened() ? queue.verifiedOffset() : queue.endOffset();
        List<String> problems = new ArrayList<>();
        Optional<CommandFailure> failure = CopyRound.failureOf(() -> {
            long offset = queue.startOffset();
            while (offset < end) {
                offset = compareNext(migration, queue, comparison, offset, end);
            }
        });
        if (failure.isPresent() && failure.get().exitCode() != CliExitCodes.FAILED) {
            throw failure.get();
        }
        failure.ifPresent(found -> problems.add(found.getMessage()));
        if (end == queue.verifiedOffset()
                && comparison.skippedCount() > queue.progress().skipped()) {
            problems.add("the copy of " + queue.origin() + " has lost "
                    + TextFormatting.formatCount(
                            comparison.skippedCount() - queue.progress().skipped(), "message"));
        }
        return new Verification(comparison.comparedCount(), comparison.skippedCount(), problems);
    }

    /** Returns the offset after the compared messages. */
    private static long compareNext(
            Migration migration, QueueCopy queue, CopyComparison comparison, long offset, long end) {
        int count = (int) Math.min(SourceMessage.BATCH_COUNT_MAX, end - offset);
        QueueRead read = migration.read(queue.origin(), offset, count);
        long next = offset;
        List<StoredRemotingMessage> rest = read.messages();
        while (!rest.isEmpty()) {
            List<SourceMessage> batch = SourceMessage.firstBatchOf(rest);
            comparison.compare(next, batch);
            next += batch.size();
            rest = rest.subList(batch.size(), rest.size());
        }
        if (next > offset) {
            return next;
        }
        QueueRead.Gap gap = read.gap()
                .orElseThrow(() -> CommandFailure.failed(
                        queue.origin() + " ends at offset " + read.end() + ", but its copy continues to " + end));
        if (gap.kind() == QueueRead.Gap.Kind.DELETED) {
            return gap.nextOffset();
        }
        int unreadable = (int) Math.min(count, gap.nextOffset() - offset);
        comparison.compare(offset, Collections.nCopies(unreadable, SourceMessage.unusable(gap.raw(), gap.detail())));
        return offset + unreadable;
    }
}
