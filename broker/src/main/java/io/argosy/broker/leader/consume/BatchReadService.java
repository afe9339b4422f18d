package io.argosy.broker.leader.consume;

import io.argosy.broker.api.BatchReader;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Caller;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.QueueName;
import io.argosy.broker.leader.consume.RecreatedTopicOffsetGuard.ClientPosition;
import io.argosy.broker.leader.core.TopicAccessChecker.Use;
import io.argosy.broker.leader.session.ClientRegistry;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.history.FileNotCachedException;
import io.argosy.broker.state.queue.ConsecutiveMessageRange;
import io.argosy.broker.state.queue.IsolationLevel;
import io.argosy.broker.state.queue.MessageEntry;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.raft.RaftNode.CorruptEntryException;
import io.argosy.raft.RaftNode.NotCommittedException;
import io.argosy.raft.RaftNode.TrimmedException;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Implements {@link BatchReader}. Committed log entries never change, so followers can serve reads too. */
final class BatchReadService implements BatchReader {
    private static final int RANGES_PER_READ_MAX = 1024;

    private final ConsumeContext shared;
    private final RecreatedTopicOffsetGuard offsetGuard;
    private final ClientRegistry clients;
    private final ReplicatedState state;
    private final BatchLoader loader;

    BatchReadService(
            ConsumeContext shared,
            RecreatedTopicOffsetGuard offsetGuard,
            ClientRegistry clients,
            ReplicatedState state,
            BatchLoader loader) {
        this.shared = shared;
        this.offsetGuard = offsetGuard;
        this.clients = clients;
        this.state = state;
        this.loader = loader;
    }

    @Override
    public Session openSession() {
        return new ReadSession();
    }

    @Override
    public Optional<String> groupOf(Caller caller) {
        return clients.groupOf(caller.uniqueClientKey());
    }

    @Override
    public boolean isPaused(String group) {
        return shared.pauseOf(group).isPresent();
    }

    private final class ReadSession implements Session {
        final BatchLoader.Reader batches = loader.openReader();

        @Override
        public void execute(Runnable task) {
            batches.execute(task);
        }

        @Override
        public Cursor open(Caller caller, QueueName queue, String clientTopic, long offset) {
            Optional<TopicView> found =
                    shared.dependencies().topicAccess().findAuthorizedTopic(caller, Use.READ, queue.topic());
            // A follower may not have applied the entry that created the queue, or undeleted its topic.
            if (found.filter(known -> known.hasQueue(queue.queueId())).isEmpty()
                    && !shared.dependencies().leadership().view().isLeader()) {
                throw new BrokerError(
                        ErrorCode.HA_NOT_AVAILABLE,
                        "this follower does not have the queue of topic " + clientTopic + ", the leader may");
            }
            TopicView topic =
                    found.orElseThrow(() -> shared.dependencies().topicAccess().missing(queue.topic()));
            if (!topic.hasQueue(queue.queueId())) {
                throw new BrokerError(
                        ErrorCode.BAD_REQUEST,
                        "topic " + clientTopic + " has no queue " + Integer.toUnsignedString(queue.queueId())
                                + ", it has " + topic.queueCount());
            }
            ClientPosition position = offsetGuard.clientPosition(caller, topic, queue.queueId(), false);
            return new QueueCursor(
                    BatchReadService.this,
                    this,
                    topic.topicId(),
                    queue.queueId(),
                    clientTopic,
                    ConsumeValidator.validateOffset(offset),
                    position);
        }

        @Override
        public void close() {
            batches.close();
        }
    }

    private record QueueCursor(
            BatchReadService reader,
            ReadSession session,
            int topicId,
            int queueId,
            String clientVisibleTopicName,
            long offset,
            ClientPosition position)
            implements Cursor {

        @Override
        public Optional<Result> read(int bytesMax, Sink sink) {
            Bounds bounds = bounds();
            if (offset > bounds.minOffset() && position.isOfDeletedTopic(offset)) {
                String text = RecreatedTopicOffsetGuard.topicRecreatedErrorText(
                        clientVisibleTopicName, offset, bounds.minOffset());
                return error(ErrorCode.PRECONDITION_FAILED, text, bounds.minOffset(), bounds);
            }
            position.recordRead(offset, offset);
            // Only the leader rejects an offset past the end of the queue, because a follower may simply not have
            // applied the newest messages yet.
            boolean leading = reader.shared.dependencies().leadership().view().isLeader();
            if (offset < bounds.minOffset() || (leading && offset > bounds.maxOffset())) {
                return offsetOutOfRangeResult(bounds, sink);
            }
            if (offset >= bounds.stableOffset()) {
                return Optional.of(new Result(Optional.empty(), offset, bounds, false));
            }
            int limit = session.batches.limitResponseBytes(Math.min(bytesMax, READ_BYTES_MAX));
            try {
                var ranges = reader.state
                        .queues()
                        .locate(topicId, queueId, offset, Integer.MAX_VALUE, RANGES_PER_READ_MAX, limit);
                if (ranges.isEmpty() || bounds().minOffset() > offset) {
                    return offsetOutOfRangeResult(bounds(), sink); // The messages were trimmed meanwhile.
                }
                return load(ranges, limit, sink, bounds);
            } catch (FileNotCachedException e) {
                var error = new BrokerError(ErrorCode.HA_NOT_AVAILABLE, String.valueOf(e.getMessage()));
                return Optional.of(new Result(Optional.of(error), offset, bounds, false, Optional.of(e.download())));
            } catch (TrimmedException | CorruptEntryException | NotCommittedException e) {
                // The queue index may point to log entries that this replica cannot read, for example while it installs
                // a snapshot.
                Bounds now = bounds();
                String text = "this replica does not have the message, another may: " + e.getMessage();
                return offset < now.minOffset()
                        ? offsetOutOfRangeResult(now, sink)
                        : error(ErrorCode.HA_NOT_AVAILABLE, text, offset, now);
            }
        }

        private Optional<Result> load(List<ConsecutiveMessageRange> ranges, int bytesMax, Sink sink, Bounds bounds) {
            BatchLoader.Read read = session.batches.read(topicId, queueId, ranges, bytesMax);
            int count = 0;
            int bytes = 0;
            for (; count < ranges.size() && (count == 0 || (bytes < bytesMax && sink.omittedCount() == 0)); count++) {
                Optional<MessageEntry> entry = read.entryAt(count);
                if (entry.isEmpty() || (count > 0 && bytes + entry.get().sizeBytes() > bytesMax)) {
                    break;
                }
                bytes += sink.add(ranges.get(count), entry.get());
            }
            session.batches.recordResponse(read.neededDisk() || count == 0, bytes);
            if (count == 0) {
                return Optional.empty(); // The first entry is not in memory, and this thread must not read the disk.
            }
            long nextOffset = ranges.get(count - 1).endOffset() - sink.omittedCount();
            read.recordSent(nextOffset - offset);
            position.recordRead(offset, nextOffset);
            return Optional.of(new Result(Optional.empty(), nextOffset, bounds, read.neededDisk()));
        }

        @Override
        public <T> Optional<T> redirect(Supplier<Optional<T>> follower) {
            Optional<T> chosen =
                    bounds().contains(offset) && !position.isOfDeletedTopic(offset) ? follower.get() : Optional.empty();
            chosen.ifPresent(any -> position.recordRead(0, Long.MAX_VALUE));
            return chosen;
        }

        @Override
        public Runnable awaitAppend(Runnable callback) {
            return session.batches.awaitAppend(topicId, queueId, offset, IsolationLevel.READ_COMMITTED, callback);
        }

        private Bounds bounds() {
            return Bounds.of(reader.state.queues(), topicId, queueId);
        }

        private Optional<Result> offsetOutOfRangeResult(Bounds bounds, Sink sink) {
            long start = bounds.minOffset();
            if (offset < start
                    && reader.state.queues().isCountedCutFrom(topicId, queueId, offset)
                    && sink.skipTo(start)) {
                position.recordRead(offset, start);
                return Optional.of(new Result(Optional.empty(), start, bounds, false));
            }
            return error(ErrorCode.OFFSET_NOT_FOUND, bounds.outOfRangeText(offset), bounds.nearest(offset), bounds);
        }

        private static Optional<Result> error(ErrorCode code, String text, long nextOffset, Bounds bounds) {
            return Optional.of(new Result(Optional.of(new BrokerError(code, text)), nextOffset, bounds, false));
        }
    }
}
