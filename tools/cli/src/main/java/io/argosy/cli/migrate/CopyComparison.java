package io.argosy.cli.migrate;

import com.google.protobuf.ByteString;
import io.argosy.admin.CommandFailure;
import io.argosy.proto.v1.ReadImportedResponse;
import io.argosy.server.remoting.ImportedContent;
import io.argosy.server.remoting.StoredRemotingMessage;
import io.argosy.wire.name.ShellQuoting;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** Compares the messages of one queue, in order, with what Argosy would deliver to a remoting consumer. */
final class CopyComparison {

    /** By this much, the clocks of Argosy's leaders may be behind that of the machine that began the copy. */
    private static final long CLOCK_SKEW_MILLIS_MAX = Duration.ofMinutes(1).toMillis();

    private static final int IPV4_BYTES = 4;

    private final TargetCluster target;
    private final QueueCopy queue;
    private OptionalLong previousMillis = OptionalLong.empty();
    private long nextOffset;
    private long comparedCount;
    private long skippedCount;

    CopyComparison(TargetCluster target, QueueCopy queue) {
        this.target = target;
        this.queue = queue;
    }

    long comparedCount() {
        return comparedCount;
    }

    /** Returns the number of compared offsets that have no copy. */
    long skippedCount() {
        return skippedCount;
    }

    /** Reads the copies back, and fails if one differs. It omits those that Argosy has deleted. */
    void compare(long firstOffset, List<SourceMessage> originals) {
        long end = firstOffset + originals.size();
        long offset = firstOffset;
        if (firstOffset != nextOffset) {
            previousMillis = OptionalLong.empty();
        }
        nextOffset = end;
        while (offset < end) {
            ReadImportedResponse copies = target.read(queue.part(), queue.queueId(), offset, (int) (end - offset));
            if (copies.getFirstOffset() > offset) {
                previousMillis = OptionalLong.empty();
                offset = copies.getFirstOffset();
            } else if (copies.getRecordsCount() == 0) {
                throw CommandFailure.failed(
                        queue.part() + " has no copy of offset " + offset + " of " + queue.origin());
            }
            for (int i = 0; i < copies.getRecordsCount() && offset < end; i++) {
                compare(offset, originals.get((int) (offset - firstOffset)), copies.getRecords(i));
                offset++;
            }
        }
    }

    private void compare(long offset, SourceMessage original, ByteString copyBytes) {
        if (copyBytes.isEmpty()) {
            skippedCount++;
            return;
        }
        if (original.record().isEmpty()) {
            throw CommandFailure.failed("cannot compare the copy of offset " + offset + " of " + queue.origin() + ": "
                    + original.problem() + ". Repair that broker, or let another replica become its master");
        }
        StoredRemotingMessage copy = StoredRemotingMessage.decode(copyBytes.asReadOnlyByteBuffer());
        Optional<String> difference = differenceOf(original.record().get(), original.body(), copy);
        if (difference.isPresent()) {
            throw CommandFailure.failed("the copy of offset " + offset + " of " + queue.origin() + " differs in its "
                    + difference.get()
                    + ". The topic may have been recreated in RocketMQ, or a new master may have replaced the message."
                    + " Before the cut-over,"
                    + " 'argosy migrate rocketmq abandon "
                    + ShellQuoting.quoteLastArgument(queue.part().name())
                    + "' lets you copy the topic again");
        }
        previousMillis = OptionalLong.of(copy.storeMillis());
        comparedCount++;
    }

    private Optional<String> differenceOf(StoredRemotingMessage original, ByteString body, StoredRemotingMessage copy) {
        if (!ImportedContent.properties(original).equals(ImportedContent.properties(copy))) {
            return Optional.of(original.id().equals(copy.id()) ? "properties" : "ID");
        }
        if (!body.equals(ImportedContent.body(copy))) {
            return Optional.of("body");
        }
        if (original.flag() != copy.flag() || original.reconsumeTimes() != copy.reconsumeTimes()) {
            return Optional.of("flag or retry count");
        }
        // Argosy gives remoting consumers only IPv4 addresses.
        boolean hasIpv4Host = original.bornHost().address().size() == IPV4_BYTES;
        if (original.bornMillis() != copy.bornMillis()
                || (hasIpv4Host && !original.bornHost().equals(copy.bornHost()))) {
            return Optional.of("born time or host");
        }
        return isStoreTimeOf(original.storeMillis(), copy.storeMillis()) ? Optional.empty() : Optional.of("store time");
    }

    /** The broker raises a time to that of the preceding message, and lowers a future time to that of the import. */
    private boolean isStoreTimeOf(long originalMillis, long copyMillis) {
        if (copyMillis > originalMillis) {
            return copyMillis == previousMillis.orElse(copyMillis);
        }
        return copyMillis == originalMillis || copyMillis >= queue.beginMillis() - CLOCK_SKEW_MILLIS_MAX;
    }
}
