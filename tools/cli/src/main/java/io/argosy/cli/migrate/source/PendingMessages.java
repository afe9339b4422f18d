package io.argosy.cli.migrate.source;

import io.argosy.server.remoting.StoredRemotingMessage;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;

/**
 * The messages that one RocketMQ broker holds for some topics and consumer groups outside the topics' queues.
 *
 * <p>A cut-over calls {@link #unsupported} and {@link #openTransactions} before it seals the topics. It then waits
 * until no transaction is open, stores a {@link #checkpoint}, records the end offsets, and can {@link #scan} from then
 * on, also in another process.
 */
public interface PendingMessages {

    record OpenTransaction(String topic, String producerGroup, String messageId, long bornMillis) {}

    /** A message that arrived in a sealed queue, and that no scanned item accounts for. */
    record UnexpectedArrival(SourceQueue queue, long offset, String messageId) {}

    /** The result of a scan. */
    interface Scan {

        /** Returns the items in the order of their sort keys. */
        List<PendingItem> items();

        /** Returns the timers that were recalled after the checkpoint. They are not among the items, but were in earlier scans. */
        List<PendingItem> lateRecalls();

        /**
         * Loads the records of some items, in the given order. Pass hundreds at once. A record may name a system topic
         * and carry RocketMQ's scheduling properties; the item has the destination.
         */
        List<StoredRemotingMessage> load(List<PendingItem> items);

        /** Reads the queues and retry queues beyond their recorded ends, and returns what is not among the items. */
        List<UnexpectedArrival> unexpectedArrivals();
    }

    /** Returns a sentence for each feature in use whose pending messages cannot be read, with the remedy. */
    List<String> unsupported();

    /**
     * Returns the transactions of the topics that are neither committed nor rolled back. The first call reads
     * those that RocketMQ has not checked yet, and later calls read only what is new. RocketMQ 5 records an outcome up to
     * three seconds late.
     */
    List<OpenTransaction> openTransactions();

    /**
     * Returns the positions from which a scan starts, as one line. It includes the end offsets and consumer offsets of
     * the retry and dead-letter queues. Afterwards, end offsets include every message that was stored before the call.
     *
     * @param readers by dead-letter queue, the consumer groups that read it on any broker. One without an offset in a
     *     queue of this broker has read nothing there.
     */
    String checkpoint(Map<String, Set<String>> readers);

    /** Returns the positions if the readers of dead letters are only those with offsets in each queue. */
    default String checkpoint() {
        return checkpoint(Map.of());
    }

    /**
     * Finds the messages that were pending at the checkpoint, and are not below the recorded ends. The same arguments
     * give the same items and sort keys later, except for timers that were recalled in between.
     *
     * @param recordedEnds the end offsets of all queues of the topics, read after the checkpoint
     */
    Scan scan(String checkpoint, Map<SourceQueue, Long> recordedEnds);

    /**
     * Finds the delayed messages that producers have sent to the topics since the checkpoint, whether they are delivered or not. It reads
     * only the newer records.
     */
    Scan scanSentSince(String checkpoint, BiConsumer<SourceQueue, QueueRead.Gap> onGap);

    /**
     * Scans like {@link #scan(String, Map)}, which fails at a record that may be pending and cannot be read. This method
     * reports such a record to {@code onGap} instead, and omits it if that returns.
     */
    Scan scan(String checkpoint, Map<SourceQueue, Long> recordedEnds, BiConsumer<SourceQueue, QueueRead.Gap> onGap);
}
