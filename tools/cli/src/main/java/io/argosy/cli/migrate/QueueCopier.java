package io.argosy.cli.migrate;

import com.google.protobuf.ByteString;
import io.argosy.cli.migrate.CopyProgress.Position;
import io.argosy.cli.migrate.source.QueueRead;
import io.argosy.cli.migrate.source.SourceBroker;
import io.argosy.proto.v1.ImportMessagesRequest;
import io.argosy.proto.v1.ImportMessagesResponse;
import io.argosy.proto.v1.TopicType;
import io.argosy.server.remoting.StoredRemotingMessage;
import java.util.Collections;
import java.util.List;
import java.util.function.BooleanSupplier;

/** Copies one queue from its verified offset on, and compares each batch after it has stored it. One thread uses an instance, once. */
final class QueueCopier {

    private final Migration migration;
    private final QueueCopy queue;
    private final CopyComparison comparison;
    private long verifiedOffset;
    private long endOffset;
    private long skippedCount;
    private long storedCount;

    QueueCopier(Migration migration, QueueCopy queue) {
        this.migration = migration;
        this.queue = queue;
        this.comparison = new CopyComparison(migration.target(), queue);
        this.verifiedOffset = queue.verifiedOffset();
        this.endOffset = queue.endOffset();
        this.skippedCount = queue.progress().skipped();
    }

    QueueCopy queue() {
        return queue;
    }

    /** Returns how far the copy has come, even after a failure. */
    Position progress() {
        return new Position(verifiedOffset, skippedCount);
    }

    long storedCount() {
        return storedCount;
    }

    /**
     * Copies the messages below an offset. It ends early if another process copies the queue too, or if RocketMQ's master changes.
     *
     * @param mayContinue is asked after each read
     */
    void copyUpTo(long limit, BooleanSupplier mayContinue) {
        SourceBroker broker = migration.broker(queue.origin().broker());
        long masterEpoch = broker.masterEpoch();
        compareLastVerified();
        while (verifiedOffset < limit) {
            int count = (int) Math.min(SourceMessage.BATCH_COUNT_MAX, limit - verifiedOffset);
            QueueRead read = migration.read(queue.origin(), verifiedOffset, count);
            if (broker.masterEpoch() != masterEpoch || !copy(read, limit) || !mayContinue.getAsBoolean()) {
                return;
            }
        }
    }

    /** A new master can lack the newest messages of the former one, and give their offsets to others. */
    void compareLastVerified() {
        if (verifiedOffset > queue.startOffset()) {
            List<StoredRemotingMessage> last =
                    migration.read(queue.origin(), verifiedOffset - 1, 1).messages();
            comparison.compare(verifiedOffset - 1, SourceMessage.firstBatchOf(last));
        }
    }

    /** Returns false if the copy cannot continue now. */
    private boolean copy(QueueRead read, long limit) {
        List<StoredRemotingMessage> rest = read.messages();
        while (!rest.isEmpty()) {
            List<SourceMessage> batch = SourceMessage.firstBatchOf(rest);
            long before = verifiedOffset;
            if (!storeAndCompare(batch)) {
                return false;
            }
            rest = rest.subList((int) (verifiedOffset - before), rest.size());
        }
        if (read.gap().isEmpty() || verifiedOffset >= limit) {
            return !read.messages().isEmpty();
        }
        QueueRead.Gap gap = read.gap().get();
        if (gap.kind() == QueueRead.Gap.Kind.DELETED) {
            return startAt(Math.min(gap.nextOffset(), limit));
        }
        int count = (int) Math.min(SourceMessage.BATCH_COUNT_MAX, Math.min(gap.nextOffset(), limit) - verifiedOffset);
        return storeAndCompare(Collections.nCopies(count, SourceMessage.unusable(gap.raw(), gap.detail())));
    }

    /** Follows RocketMQ's retention. A copy that can no longer be compared is deleted too. */
    private boolean startAt(long offset) {
        if (!migration.target().startAt(queue.part(), queue.queueId(), endOffset, offset)) {
            return false;
        }
        if (endOffset > 0) {
            migration
                    .notes()
                    .accept("warning: RocketMQ has deleted the messages of " + queue.origin() + " below offset "
                            + offset + " before all were copied, so the copy starts there too");
        }
        verifiedOffset = offset;
        endOffset = Math.max(endOffset, offset);
        return true;
    }

    /** Handles at least the first message. Those before one that cannot be copied are stored before it can stop the queue. */
    private boolean storeAndCompare(List<SourceMessage> batch) {
        if (verifiedOffset == endOffset && !store(batch)) {
            return false;
        }
        List<SourceMessage> stored = batch.subList(0, (int) Math.min(batch.size(), endOffset - verifiedOffset));
        long skippedBefore = comparison.skippedCount();
        comparison.compare(verifiedOffset, stored);
        skippedCount += comparison.skippedCount() - skippedBefore;
        verifiedOffset += stored.size();
        return true;
    }

    private boolean store(List<SourceMessage> batch) {
        List<SourceMessage> usable = batch.stream()
                .takeWhile(message -> message.record().isPresent())
                .toList();
        if (usable.isEmpty()) {
            return skip(batch.stream()
                    .takeWhile(message -> message.record().isEmpty())
                    .toList());
        }
        ImportMessagesResponse response =
                send(usable.stream().map(SourceMessage::raw).toList());
        if (!response.hasInvalidIndex()) {
            return !response.getConflict();
        }
        return response.getInvalidIndex() > 0
                ? store(usable.subList(0, response.getInvalidIndex()))
                : skip(List.of(SourceMessage.unusable(usable.get(0).raw(), withRemedy(response.getInvalidReason()))));
    }

    /** RocketMQ accepts remoting messages without a message group in a FIFO topic, and a normal topic keeps them. */
    private String withRemedy(String reason) {
        if (queue.part().info().getType() != TopicType.TOPIC_TYPE_FIFO) {
            return reason;
        }
        return reason
                + ". To copy the topic as a normal one, abandon the copy, create the topic in Argosy, and follow it again";
    }

    private boolean skip(List<SourceMessage> messages) {
        for (int i = 0; i < messages.size(); i++) {
            migration
                    .skips()
                    .skip(
                            queue.origin(),
                            endOffset + i,
                            messages.get(i).problem(),
                            messages.get(i).raw());
        }
        return !send(Collections.nCopies(messages.size(), ByteString.EMPTY)).getConflict();
    }

    private ImportMessagesResponse send(List<ByteString> records) {
        var request = ImportMessagesRequest.newBuilder().setFirstOffset(endOffset);
        records.forEach(record -> request.addMessagesBuilder().setRecord(record));
        ImportMessagesResponse response = migration.target().importMessages(queue.part(), queue.queueId(), request);
        if (!response.getConflict() && !response.hasInvalidIndex()) {
            endOffset += records.size();
            storedCount += records.size();
        }
        return response;
    }
}
