package io.argosy.cli.migrate.source;

import com.google.protobuf.ByteString;
import io.argosy.cli.migrate.source.QueueRead.Gap;
import io.argosy.cli.migrate.source.SourceBroker.Bounds;
import io.argosy.server.remoting.RemotingFrame;
import io.argosy.server.remoting.RequestCode;
import io.argosy.server.remoting.StoredRemotingMessage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.LongStream;

/**
 * Reads the queues of one RocketMQ broker. It requests only offsets within a queue's bounds, because RocketMQ 4 stores
 * an event for every other pull.
 */
final class QueueReader {

    /** A read stops after the first round of requests that exceeds this size. */
    private static final long READ_BYTES = 4 << 20;

    private static final int SCAN_COUNT = 2048;
    private static final int FIRST_BACKWARD_COUNT = 32;

    private final BrokerChannel channel;

    QueueReader(BrokerChannel channel) {
        this.channel = channel;
    }

    Bounds bounds(SourceQueue queue) {
        return bounds(List.of(queue)).get(0);
    }

    List<Bounds> bounds(List<SourceQueue> queues) {
        List<SourceRequest> requests = new ArrayList<>();
        for (SourceQueue queue : queues) {
            for (RequestCode code : List.of(RequestCode.GET_MIN_OFFSET, RequestCode.GET_MAX_OFFSET)) {
                requests.add(SourceRequest.of(code.number(), "topic", queue.topic(), "queueId", queue.id()));
            }
        }
        List<RemotingFrame> responses =
                channel.callAll("read the offsets of " + (queues.size() == 1 ? queues.get(0) : "queues"), requests);
        List<Bounds> bounds = new ArrayList<>();
        for (int i = 0; i < responses.size(); i += 2) {
            long end = offsetOf(responses.get(i + 1));
            bounds.add(new Bounds(Math.min(offsetOf(responses.get(i)), end), end));
        }
        return bounds;
    }

    private static long offsetOf(RemotingFrame response) {
        return Math.max(0, Long.parseLong(response.fields().getOrDefault("offset", "0")));
    }

    QueueRead read(SourceQueue queue, long offset, int maxCount) {
        return channel.onOneMaster("read " + queue, () -> {
            Bounds bounds = bounds(queue);
            if (offset < bounds.start()) {
                return new QueueRead(List.of(), Optional.of(deleted(offset, bounds)), bounds.end());
            }
            long[] offsets = LongStream.range(offset, Math.min(bounds.end(), offset + maxCount))
                    .toArray();
            RecordFetch fetch = new RecordFetch(channel, queue, offsets);
            List<StoredRemotingMessage> messages = fetch.prefix(READ_BYTES);
            return new QueueRead(messages, fetch.gapAt(messages.size()).map(gap -> confirm(queue, gap)), bounds.end());
        });
    }

    /** Retention may have deleted the record during the read. A master that is stopping fails this request. */
    private Gap confirm(SourceQueue queue, Gap gap) {
        Bounds bounds = bounds(queue);
        return gap.offset() < bounds.start() ? deleted(gap.offset(), bounds) : gap;
    }

    private static Gap deleted(long offset, Bounds bounds) {
        return new Gap(
                Gap.Kind.DELETED, offset, bounds.start(), "RocketMQ's retention has deleted it", ByteString.EMPTY);
    }

    /** Visits the records from {@code start} up to {@code end}. */
    void scan(
            SourceQueue queue,
            long start,
            long end,
            Consumer<StoredRemotingMessage> visitor,
            BiConsumer<SourceQueue, Gap> onGap) {
        for (long next = start; next < end; ) {
            QueueRead read = read(queue, next, (int) Math.min(SCAN_COUNT, end - next));
            read.messages().forEach(visitor);
            next += read.messages().size();
            Optional<Gap> gap = read.gap();
            if (gap.isEmpty() && read.messages().isEmpty()) {
                gap = Optional.of(beyondEnd(next, end));
            }
            if (gap.isPresent()) {
                onGap.accept(queue, gap.get());
                next = gap.get().nextOffset();
            }
        }
    }

    /** Visits at least the readable records below {@code end} that were stored at or after the time, in no particular order. */
    void scanSince(SourceQueue queue, long fromMillis, long end, Consumer<StoredRemotingMessage> visitor) {
        long start = bounds(queue).start();
        long next = end;
        boolean reached = false;
        for (int step = FIRST_BACKWARD_COUNT; next > start && !reached; step = Math.min(4 * step, SCAN_COUNT)) {
            long first = Math.max(start, next - step);
            LongStream.Builder storeTimes = LongStream.builder();
            scan(queue, first, next, visitor.andThen(record -> storeTimes.add(record.storeMillis())), (at, gap) -> {
                // If a gap hides a delivery or an outcome, the message stays pending.
            });
            reached = storeTimes.build().max().orElse(Long.MAX_VALUE) < fromMillis;
            next = first;
        }
    }

    private static Gap beyondEnd(long offset, long nextOffset) {
        return new Gap(
                Gap.Kind.MISSING, offset, nextOffset, "the current master's queue ends before it", ByteString.EMPTY);
    }

    /** Returns the readable records at any offsets, by offset. */
    Map<Long, StoredRemotingMessage> readAt(SourceQueue queue, LongStream offsets, BiConsumer<SourceQueue, Gap> onGap) {
        long[] wanted = offsets.distinct().sorted().toArray();
        List<Gap> gaps = new ArrayList<>();
        Map<Long, StoredRemotingMessage> records = channel.onOneMaster("read " + queue, () -> {
            gaps.clear();
            Bounds bounds = bounds(queue);
            LongStream.Builder retained = LongStream.builder();
            for (long offset : wanted) {
                if (offset < bounds.start()) {
                    gaps.add(deleted(offset, bounds));
                } else if (offset >= bounds.end()) {
                    gaps.add(beyondEnd(offset, offset + 1));
                } else {
                    retained.add(offset);
                }
            }
            Map<Long, StoredRemotingMessage> found = new HashMap<>();
            new RecordFetch(channel, queue, retained.build().toArray())
                    .all(message -> found.put(message.queueOffset(), message), gap -> gaps.add(confirm(queue, gap)));
            return found;
        });
        gaps.forEach(gap -> onGap.accept(queue, gap));
        return records;
    }
}
