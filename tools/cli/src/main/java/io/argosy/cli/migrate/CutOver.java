package io.argosy.cli.migrate;

import com.google.protobuf.ByteString;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.TextFormatting;
import io.argosy.cli.migrate.CutOverRecord.Phase;
import io.argosy.cli.migrate.QueueCopy.Origin;
import io.argosy.cli.migrate.source.PendingMessages;
import io.argosy.cli.migrate.source.SourceBroker;
import io.argosy.cli.migrate.source.SourceException;
import io.argosy.cli.migrate.source.SourceQueue;
import io.argosy.cli.migrate.source.SourceTopic;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.proto.v1.ReadImportedResponse;
import io.argosy.wire.name.ShellQuoting;
import io.argosy.wire.text.Durations;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Switches topics from RocketMQ to Argosy. Every step can be repeated, so the same command resumes after any failure. */
final class CutOver {

    /** A change of master or a late send repeats the steps from the seal on. */
    static final int ATTEMPTS_MAX = 5;

    /** The default timeout of RocketMQ's producers. A send that passed before the seal is stored by then, or has failed. */
    static final Duration SEND_TIMEOUT = Duration.ofSeconds(3);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);
    private static final int LISTED_TRANSACTIONS_MAX = 10;

    /**
     * @param sealedTime from this process's seal to the opening; empty if an earlier process has passed the point of no return
     * @param pendingCount the number of delayed messages, retries and dead letters
     */
    record Result(CutOverRecord record, Optional<Duration> sealedTime, long pendingCount) {}

    private final Migration migration;
    private final TargetCluster target;
    private final Duration transactionTimeout;
    private final Duration sendTimeout;
    private final Set<String> ignoredBrokers;
    private final Map<String, PendingMessages> pendingByBroker = new ConcurrentHashMap<>();

    /** @param ignoredBrokers those that may be absent although {@code follow} has seen them */
    CutOver(Migration migration, Duration transactionTimeout, Duration sendTimeout, Set<String> ignoredBrokers) {
        this.migration = migration;
        this.target = migration.target();
        this.transactionTimeout = transactionTimeout;
        this.sendTimeout = sendTimeout;
        this.ignoredBrokers = Set.copyOf(ignoredBrokers);
    }

    /** @param confirmation fails unless the operator accepts the plan */
    Result run(List<String> topics, Set<String> ignoredGroups, Consumer<CutOverPlanner.Plan> confirmation) {
        MigrationState state = target.state();
        Optional<StoredCutOver> earlier = earlierCutOver(state, topics);
        if (earlier.isPresent() && earlier.get().phase().isPastPointOfNoReturn()) {
            return finishAgain(earlier.get());
        }
        topics.forEach(topic ->
                CommandFailure.rejectIfPresent(state.isSwitched(topic), "topic " + topic + " is cut over already"));
        var planner = new CutOverPlanner(migration);
        CutOverPlanner.Plan plan;
        PendingCheck pending;
        try {
            migration.skips().requireWritableFile();
            plan = earlier.isPresent()
                    ? planner.planResumption(state, earlier.get(), ignoredGroups)
                    : planner.plan(state, topics, ignoredGroups);
            CutOverRecord record = plan.stored().record();
            KnownBrokers.of(state, plan.copies())
                    .requireListed(record.savedSettings().keySet(), ignoredBrokers);
            prepare(record);
            pending = new PendingCheck(migration, plan.copies());
            pending.requireImportable(record.withSnapshots(takeSnapshots(record)));
            if (earlier.isEmpty()) {
                new RemovedQueues(migration, plan).requireRead();
            }
            confirmation.accept(plan);
            if (earlier.isEmpty()) {
                catchUp(plan.copies());
            }
            // This leaves few messages to check while the topics are sealed.
            pending.requireImportable(record.withSnapshots(takeSnapshots(record)));
            migration.requireMatching(plan.copies());
            plan.proof().requireNoProgressSince(plan.offsets());
        } catch (SourceException | CommandFailure e) {
            throw earlier.isPresent()
                    ? withAdvice(e, stillSealedText(earlier.get().record()))
                    : e;
        }
        StoredCutOver stored = plan.stored();
        long sealNanos = sealAndProve(plan, pending);
        try {
            stored.write(target, stored.record().withPhase(Phase.OPENING));
        } catch (CommandFailure e) {
            throw withAdvice(e, stillSealedText(stored.record()));
        }
        return finish(stored, OptionalLong.of(sealNanos));
    }

    private static Optional<StoredCutOver> earlierCutOver(MigrationState state, List<String> topics) {
        Optional<StoredCutOver> earlier = topics.stream()
                .flatMap(topic -> state.cutOverOf(topic).stream())
                .findFirst();
        if (earlier.isPresent()) {
            List<String> moved = earlier.get().record().topics();
            CommandFailure.rejectIfPresent(
                    !moved.containsAll(topics),
                    "an earlier cut-over has " + String.join(", ", moved)
                            + "; name those topics and the others in separate commands");
        }
        return earlier;
    }

    /** Reads the history of the transactions now, so that the topics are not sealed meanwhile. */
    private void prepare(CutOverRecord record) {
        Workers.forEach(record.savedSettings().keySet(), broker -> {
            List<String> unsupported = pendingOf(record, broker).unsupported();
            CommandFailure.rejectIfPresent(!unsupported.isEmpty(), String.join("\n", unsupported));
        });
        var _ = openTransactions(record);
    }

    private PendingMessages pendingOf(CutOverRecord record, String broker) {
        return pendingByBroker.computeIfAbsent(broker, name -> migration.pendingOf(record, name));
    }

    /** Returns when the topics were sealed. After a failure, it unseals them. */
    private long sealAndProve(CutOverPlanner.Plan plan, PendingCheck pending) {
        StoredCutOver stored = plan.stored();
        try {
            stored.write(target, stored.record().withNewRunId().withPhase(Phase.SEALING));
            long sealNanos = System.nanoTime();
            for (int attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
                if (trySealAndProve(plan, pending)) {
                    return sealNanos;
                }
                migration.notes().accept("RocketMQ has changed during the proof, which is therefore repeated");
            }
            throw CommandFailure.failed(
                    "RocketMQ's masters, queues or consumer offsets keep changing although the topics are sealed");
        } catch (RuntimeException e) {
            throw withAdvice(e, rollBack(stored));
        }
    }

    /** The limits are read before the record is checked, for the same reason as in {@link Follower}. */
    private void catchUp(List<TopicCopy> copies) {
        Map<Origin, SourceBroker.Bounds> limits = migration.sourceBounds(TopicCopy.queuesOf(copies));
        List<String> topics = copies.stream().map(TopicCopy::name).toList();
        MigrationState state = target.state();
        CommandFailure.rejectIfPresent(
                topics.stream().anyMatch(topic -> state.cutOverOf(topic).isPresent()),
                "another process has begun a cut-over of these topics meanwhile");
        copyUpTo(topics, limits);
    }

    /** Returns false if RocketMQ has changed in a way that the recorded offsets may have missed. */
    private boolean trySealAndProve(CutOverPlanner.Plan plan, PendingCheck pending) {
        StoredCutOver stored = plan.stored();
        var seal = new SourceSeal(migration, stored.record());
        List<String> topics = stored.record().topics();
        Map<String, Long> epochs = seal.masterEpochs();
        BooleanSupplier hasSameMasters = () -> seal.masterEpochs().equals(epochs);
        seal.seal();
        long sendsEndNanos = System.nanoTime() + sendTimeout.toNanos();
        migration.notes().accept("sealed " + String.join(", ", topics) + " in RocketMQ");
        awaitTransactions(stored.record());

        // This write fails if another process has taken over, which may have recorded lower end offsets.
        stored.write(target, stored.record().withSnapshots(takeSnapshots(stored.record())));
        Map<Origin, SourceBroker.Bounds> limits = new HashMap<>();
        stored.record().endOffsets().forEach((origin, end) -> limits.put(origin, new SourceBroker.Bounds(0, end)));
        copyUpTo(topics, limits);
        SourceOffsets read =
                SourceOffsets.read(migration.source(), stored.record().readTopics()::contains);
        SourceOffsets offsets = plan.offsets().followedBy(read, migration.notes());
        MigrationState state = target.state();
        if (!hasSameMasters.getAsBoolean()) {
            return false;
        }
        CutOverProof proof = plan.proof().withRecord(stored.record());
        proof.requireNoOtherGroups(offsets, plan.ignoredGroups());
        proof.requireCopiesComplete(state, offsets);
        pending.requireImportable(stored.record());
        copyConsumerOffsets(stored.record(), state.copiesOf(topics), offsets);
        startDeadLetterReaders(stored.record(), state.copiesOf(topics));

        if (!seal.awaitSealedReplicas(hasSameMasters)) {
            return false;
        }
        Workers.pause(Duration.ofNanos(sendsEndNanos - System.nanoTime()));
        proof.requireNoConsumers(offsets);
        proof.requireRoom(state.copiesOf(topics));
        // The saved settings and the recorded ends cover only the queues of the copies.
        List<String> mismatches = migration.mismatchesOf(state.copiesOf(topics));
        CommandFailure.rejectIfPresent(!mismatches.isEmpty(), String.join("\n", mismatches));
        proof.requireNoOtherBrokers();
        return openTransactions(stored.record()).isEmpty()
                && !proof.hasLateSend()
                && SourceOffsets.read(migration.source(), stored.record().readTopics()::contains)
                        .equals(read)
                && hasSameMasters.getAsBoolean();
    }

    private List<PendingMessages.OpenTransaction> openTransactions(CutOverRecord record) {
        return Workers.map(
                        record.savedSettings().keySet(),
                        broker -> pendingOf(record, broker).openTransactions())
                .stream()
                .flatMap(List::stream)
                .toList();
    }

    private void awaitTransactions(CutOverRecord record) {
        long endNanos = System.nanoTime() + transactionTimeout.toNanos();
        List<PendingMessages.OpenTransaction> open = openTransactions(record);
        if (!open.isEmpty()) {
            migration.notes().accept("waiting for " + TextFormatting.formatCount(open.size(), "open transaction"));
        }
        while (!open.isEmpty() && System.nanoTime() - endNanos < 0) {
            Workers.pause(POLL_INTERVAL);
            open = openTransactions(record);
        }
        if (!open.isEmpty()) {
            throw CommandFailure.failed("after " + Durations.format(transactionTimeout) + ", RocketMQ still has "
                    + TextFormatting.formatCount(open.size(), "open transaction") + ": "
                    + open.stream()
                            .limit(LISTED_TRANSACTIONS_MAX)
                            .map(each -> each.messageId() + " of producer group " + each.producerGroup() + " in topic "
                                    + each.topic())
                            .collect(Collectors.joining(", "))
                    + ". Keep their producers running so that RocketMQ can check them, or raise --transaction-timeout");
        }
    }

    /** Reads each checkpoint before the end offsets, so that a message that becomes due in between is in both. */
    private Map<String, CutOverRecord.Snapshot> takeSnapshots(CutOverRecord record) {
        Map<String, CutOverRecord.Snapshot> snapshots = new ConcurrentHashMap<>();
        Map<String, Set<String>> readers =
                SourceOffsets.readWithDeadLetters(migration.source(), List.of()).groupsByTopic();
        readers.values().forEach(groups -> groups.retainAll(record.groups()));
        Workers.forEach(record.savedSettings().keySet(), name -> {
            String checkpoint = pendingOf(record, name).checkpoint(readers);
            Map<String, List<Long>> ends = new TreeMap<>();
            for (SourceTopic topic : record.settingsOf(name)) {
                if (record.topics().contains(topic.name())) {
                    List<SourceQueue> queues = IntStream.range(0, topic.readQueues())
                            .mapToObj(queueId -> new SourceQueue(topic.name(), queueId))
                            .toList();
                    ends.put(
                            topic.name(),
                            migration.broker(name).bounds(queues).stream()
                                    .map(SourceBroker.Bounds::end)
                                    .toList());
                }
            }
            snapshots.put(name, new CutOverRecord.Snapshot(checkpoint, ends));
        });
        return new TreeMap<>(snapshots);
    }

    /** Gives up after some rounds without progress, and leaves it to the proof to report what is missing. */
    private void copyUpTo(List<String> topics, Map<Origin, SourceBroker.Bounds> limits) {
        long lowestRemaining = Long.MAX_VALUE;
        int idleRounds = 0;
        while (lowestRemaining > 0 && idleRounds < ATTEMPTS_MAX) {
            CopyRound round =
                    CopyRound.run(migration, TopicCopy.queuesOf(target.state().copiesOf(topics)), limits);
            round.requireNoFailure();
            if (round.remainingCount() < lowestRemaining) {
                lowestRemaining = round.remainingCount();
                idleRounds = 0;
            } else {
                idleRounds++;
                Workers.pause(POLL_INTERVAL);
            }
        }
        // Another process can have replaced the stored progress with its own, which is lower.
        CopyRound.run(migration, TopicCopy.queuesOf(target.state().copiesOf(topics)), limits)
                .requireNoFailure();
    }

    private void copyConsumerOffsets(CutOverRecord record, List<TopicCopy> copies, SourceOffsets offsets) {
        List<Runnable> requests = new ArrayList<>();
        for (TopicCopy copy : copies) {
            Collection<List<QueueCopy>> parts = copy.queues().stream()
                    .collect(Collectors.groupingBy(queue -> queue.part().brokerGroup()))
                    .values();
            for (String group : record.groups()) {
                if (offsets.topicsOf(group).contains(copy.name())) {
                    parts.forEach(queues -> requests.add(() -> copyConsumerOffsets(group, queues, offsets)));
                }
            }
        }
        Workers.forEach(requests, Runnable::run);
    }

    private void copyConsumerOffsets(String group, List<QueueCopy> queuesOfPart, SourceOffsets offsets) {
        Map<Integer, Long> wanted = new TreeMap<>();
        queuesOfPart.forEach(
                queue -> wanted.put(queue.queueId(), firstMessageFrom(queue, offsets.offsetIn(queue, group))));
        TargetTopic part = queuesOfPart.get(0).part();
        Map<Integer, Long> stored = target.setConsumerOffsets(part, group, wanted);
        if (!stored.equals(wanted)) {
            throw CommandFailure.failed("consumer group " + group + " has the offsets " + new TreeMap<>(stored) + " in "
                    + part + " instead of " + wanted);
        }
    }

    /**
     * Dead letters get new offsets, so those of their readers cannot be copied. Without any offset, a reader that starts at the latest
     * message would skip the imported ones.
     */
    private void startDeadLetterReaders(CutOverRecord record, List<TopicCopy> copies) {
        SourceOffsets offsets = SourceOffsets.read(migration.source(), record.deadLetterTopics()::contains);
        Set<String> brokerGroups = copies.stream()
                .flatMap(copy -> copy.parts().stream())
                .map(TargetTopic::brokerGroup)
                .collect(Collectors.toSet());
        for (String reader : record.groups()) {
            for (String name : offsets.topicsOf(reader)) {
                var request = CreateTopicRequest.newBuilder()
                        .setName(name)
                        .setQueueCount(1)
                        .build();
                Workers.forEach(
                        brokerGroups, brokerGroup -> startAtOldest(reader, target.create(brokerGroup, request)));
            }
        }
    }

    private void startAtOldest(String reader, TargetTopic deadLetters) {
        Map<Integer, Long> starts = new TreeMap<>();
        for (int queueId = 0; queueId < deadLetters.info().getQueueCount(); queueId++) {
            starts.put(queueId, deadLetters.state().getStartOffsets(queueId));
        }
        var _ = target.setConsumerOffsets(deadLetters, reader, starts);
    }

    /** Returns the offset of the next message that was not skipped, or else the queue's end. Skipped ones would count as lag. */
    private long firstMessageFrom(QueueCopy queue, long offset) {
        long next = offset;
        while (next < queue.endOffset() && queue.progress().skipped() > 0) {
            ReadImportedResponse copies =
                    target.read(queue.part(), queue.queueId(), next, SourceMessage.BATCH_COUNT_MAX);
            long skipped = copies.getRecordsList().stream()
                    .takeWhile(ByteString::isEmpty)
                    .count();
            if (skipped == 0 || copies.getFirstOffset() != next) {
                break;
            }
            next += skipped;
        }
        return Math.min(next, queue.endOffset());
    }

    /** Returns the state in which it leaves RocketMQ, as a sentence. */
    private String rollBack(StoredCutOver mine) {
        Optional<StoredCutOver> current;
        try {
            current = mine.reread(target);
        } catch (CommandFailure e) {
            // This process has opened nothing, and RocketMQ's producers must not wait for Argosy.
            current = Optional.empty();
        }
        boolean isMine = current.isPresent()
                && current.get().record().runId().equals(mine.record().runId());
        if (!isMine && current.isPresent() && current.get().phase() != Phase.CANCELED) {
            return stillSealedText(mine.record());
        }
        StoredCutOver stored = isMine ? current.orElseThrow() : mine;
        Optional<CommandFailure> failure = CopyRound.failureOf(
                isMine
                        ? () -> new Rollback(migration).cancel(stored)
                        : new SourceSeal(migration, mine.record())::unsealAllReplicas);
        if (failure.isPresent()) {
            return "The rollback has failed too: " + failure.get().getMessage() + ". " + stillSealedText(mine.record());
        }
        if (current.isEmpty()) {
            return "RocketMQ is unsealed, but Argosy may still record the cut-over, which pauses 'follow'. "
                    + unfinishedText(mine.record().topics().get(0));
        }
        return "RocketMQ is unsealed, and the copies are kept.";
    }

    static String unfinishedText(String topic) {
        return "If the cut-over is no longer running, repeat it, or end it with 'argosy migrate rocketmq abandon"
                + " --keep-copies " + ShellQuoting.quoteLastArgument(topic) + "'.";
    }

    static String stillSealedText(CutOverRecord record) {
        return "RocketMQ may still be sealed: repeat the command to resume, or unseal it with 'argosy migrate rocketmq abandon"
                + " --keep-copies "
                + ShellQuoting.quoteLastArgument(record.topics().get(0)) + "'.";
    }

    /** An operator may have unsealed RocketMQ since. An unfinished cut-over ends first, because clients can be waiting for it. */
    private Result finishAgain(StoredCutOver stored) {
        if (stored.phase() == Phase.DONE) {
            requireStillSealed(stored.record());
            return finish(stored, OptionalLong.empty());
        }
        Result result = finish(stored, OptionalLong.empty());
        requireStillSealed(stored.record());
        return result;
    }

    private void requireStillSealed(CutOverRecord record) {
        for (String broker : record.savedSettings().keySet()) {
            Map<String, SourceTopic> present = migration.broker(broker).topics();
            for (SourceTopic saved : record.settingsOf(broker)) {
                SourceTopic topic = present.get(saved.name());
                if (topic != null && !topic.isSealed() && record.topics().contains(topic.name())) {
                    throw CommandFailure.failed("topic " + topic.name()
                            + " was cut over, but is no longer sealed on broker "
                            + broker + ", so Argosy may lack messages; 'argosy migrate rocketmq verify' lists them."
                            + " To migrate again after a return to RocketMQ, let the consumers drain Argosy, remove "
                            + String.join(", ", record.topics())
                            + " with 'argosy topic delete', and run 'argosy migrate rocketmq follow'");
                }
            }
        }
    }

    private Result finish(StoredCutOver stored, OptionalLong sealNanos) {
        CutOverRecord record = stored.record();
        try {
            MigrationState state = target.state();
            Workers.forEach(
                    record.topics().stream()
                            .flatMap(topic -> state.partsOf(topic).stream())
                            .filter(part -> part.info().getImporting())
                            .toList(),
                    target::open);
            Optional<Duration> sealedTime = sealNanos.stream()
                    .mapToObj(nanos -> Duration.ofNanos(System.nanoTime() - nanos))
                    .findFirst();
            List<TopicCopy> copies = state.remainingCopiesOf(record.topics());
            noteOpening(record, copies.stream().map(TopicCopy::name).toList());
            long pendingCount = new PendingImport(migration, record, copies).run();
            if (stored.phase() != Phase.DONE) {
                // A process that has written meanwhile has finished too.
                stored.tryWrite(target, record.withPhase(Phase.DONE));
            }
            return new Result(record, sealedTime, pendingCount);
        } catch (RuntimeException e) {
            throw withAdvice(
                    e,
                    "The cut-over has passed its point of no return: keep RocketMQ running, and repeat the command.");
        }
    }

    private void noteOpening(CutOverRecord record, List<String> opened) {
        migration.notes().accept("opened " + String.join(", ", opened) + " in Argosy; switch the clients now");
        for (String topic : record.topics()) {
            if (!opened.contains(topic)) {
                migration
                        .notes()
                        .accept("warning: topic " + topic + " was deleted in Argosy, and stays sealed in RocketMQ."
                                + " If you need it, restore it with 'argosy topic undelete', and repeat the cut-over");
            }
        }
    }

    private static CommandFailure withAdvice(RuntimeException cause, String advice) {
        CommandFailure failure;
        if (cause instanceof SourceException source) {
            failure = source.toCommandFailure();
        } else if (cause instanceof CommandFailure known) {
            failure = known;
        } else {
            failure = CommandFailure.failed(cause.toString());
        }
        var advised = new CommandFailure(failure.exitCode(), failure.getMessage() + "\n" + advice);
        advised.addSuppressed(cause);
        return advised;
    }
}
