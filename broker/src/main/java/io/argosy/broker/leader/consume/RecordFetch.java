package io.argosy.broker.leader.consume;

import io.argosy.broker.api.BatchReader.Bounds;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Caller;
import io.argosy.broker.api.Completion;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.QueueName;
import io.argosy.broker.api.ReadLimits;
import io.argosy.broker.api.RecordReader;
import io.argosy.broker.api.RecordReader.QueueRead;
import io.argosy.broker.api.RecordReader.QueueResult;
import io.argosy.broker.leader.consume.QueueBatches.Selection;
import io.argosy.broker.leader.core.LeadershipView;
import io.argosy.broker.leader.core.TopicAccessChecker.Use;
import io.argosy.broker.state.history.FileNotCachedException;
import io.argosy.broker.state.queue.IsolationLevel;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.topic.TopicView;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * One fetch from many queues. It first waits, using only the queue index and no response memory, and then reads each
 * queue once. Any thread may {@link #wake} it; its steps run one at a time on reader threads.
 */
final class RecordFetch {
    /** How long a fetch waits for an election to end, so that the client can be told the new leader. */
    static final long ELECTION_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    static final long MEMORY_RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** Bounds the work of a response whose size does not: reads from disk, and reads of a batch that is too large. */
    static final int COSTLY_READS_MAX = 64;

    /** A follower that has not reached an offset in this time lets the leader decide whether it exists. */
    static final long AHEAD_NANOS_MAX = TimeUnit.SECONDS.toNanos(5);

    private static final int UNKNOWN = -1;

    private enum Confirmation {
        NOT_REQUESTED,
        PENDING,
        CONFIRMED,
        FAILED
    }

    private static final class QueueState {
        final QueueRead request;
        int topicId = UNKNOWN;
        Bounds bounds = Bounds.NONE;

        /** The end of the messages that the request may read. */
        long readableEnd;

        /** Whether reading begins at the start of the queue, because the requested offset is in a cut that was counted as a loss. */
        boolean skipsCut;

        boolean paused;
        boolean redirected;

        /** Present if the last attempt to read has needed an offloaded file. */
        Optional<FileNotCachedException> miss = Optional.empty();

        Optional<BrokerError> error = Optional.empty();

        /** The total size of the queue's messages below the requested offset. */
        long bytesBefore = UNKNOWN;

        /** The requested offset, or the offset after the queue's batches in the response. */
        long nextOffset;

        QueueState(QueueRead request) {
            this.request = request;
            this.nextOffset = request.offset();
        }

        Selection selectNext(IsolationLevel isolation, int bytesMax, boolean beginsResponse) {
            return new Selection(topicId, id(), nextOffset, readableEnd, isolation, bytesMax, beginsResponse);
        }

        int id() {
            return request.queue().queueId();
        }

        boolean hasMessages() {
            return error.isEmpty() && !paused && !redirected && request.offset() < readableEnd;
        }
    }

    private final RecordReadService service;
    private final RecordReadService.ReadSession session;
    private final QueueIndex index;
    private final Caller caller;
    private final RecordReader.Request request;
    private final RecordReader.Sink sink;
    private final Optional<RecordReader.ReadAheadSink> readAheadSink;
    private final Completion<List<QueueResult>> completion;
    private final List<QueueState> queues;

    /** Above 0 while a step is scheduled or running, and permanently once the fetch has ended. */
    private final AtomicInteger wakeCount = new AtomicInteger();

    private volatile Confirmation confirmation = Confirmation.NOT_REQUESTED;
    private volatile boolean waitStopped;
    private long waitUntilNanos;
    private final List<Runnable> waitCancellations = new ArrayList<>();
    private boolean ended;
    private boolean onFollower;

    // The progress of reading.
    private boolean reading;
    private int firstPosition;
    private int visitedCount;
    private int bytesMax;
    private int bytes;
    private int costlyReads;
    private boolean neededDisk;
    private Optional<QueueName> firstOversizedQueue = Optional.empty();

    RecordFetch(
            RecordReadService service,
            RecordReadService.ReadSession session,
            Caller caller,
            RecordReader.Request request,
            RecordReader.Sink sink,
            Completion<List<QueueResult>> completion) {
        this.service = service;
        this.session = session;
        this.index = service.queues;
        this.caller = caller;
        this.request = request;
        this.sink = sink;
        this.readAheadSink = sink.readAhead();
        this.completion = completion;
        this.queues = request.queues().stream().map(QueueState::new).toList();
        this.waitUntilNanos =
                service.timers.nanoTime() + Math.min(request.waitMax().toNanos(), ReadLimits.WAIT_MAX.toNanos());
    }

    void wake() {
        if (wakeCount.getAndIncrement() == 0) {
            session.batches.execute(this::run);
        }
    }

    void stopWaiting() {
        waitStopped = true;
        wake();
    }

    private void run() {
        int wakes = wakeCount.get();
        cancelWaits();
        try {
            step();
        } catch (RuntimeException e) {
            end(() -> completion.reject(RecordReadService.errorOf(e, caller)));
        }
        if (!ended && wakeCount.addAndGet(-wakes) > 0) {
            session.batches.execute(this::run);
        }
    }

    private void step() {
        LeadershipView.View view = service.leadership.view();
        if (completion.isCancelled()) {
            end(() -> {});
        } else if (reading) {
            readQueues();
        } else if (view.leader().isEmpty() && remainingNanos() > 0) {
            waitUntilNanos = service.timers.nanoTime() + Math.min(remainingNanos(), ELECTION_WAIT_NANOS);
            wakeAfter(remainingNanos());
        } else if (confirmation == Confirmation.FAILED || !(view.isLeader() || sink.admitFollowerRead())) {
            end(completion::notLeader);
        } else {
            onFollower = !view.isLeader();
            readOrWait();
        }
    }

    private void readOrWait() {
        // Only a confirmation that precedes the check proves that the checked state is current.
        boolean confirmed = confirmation == Confirmation.CONFIRMED;
        boolean hasErrors = checkQueues();
        if (onFollower && staysAheadOfFollower()) {
            end(completion::notLeader);
        } else if (hasErrors && !confirmed && !onFollower) {
            requestConfirmation();
        } else if (redirectQueues() || hasErrors || queues.isEmpty() || remainingNanos() <= 0 || hasEnoughBytes()) {
            startReading();
        } else {
            awaitMessages();
        }
    }

    private boolean staysAheadOfFollower() {
        long now = service.timers.nanoTime();
        boolean isAhead = queues.stream().anyMatch(queue -> queue.nextOffset > queue.bounds.maxOffset());
        long since = session.aheadSinceNanos.orElse(now);
        boolean expired = isAhead && now - since >= AHEAD_NANOS_MAX;
        session.aheadSinceNanos = isAhead && !expired ? Optional.of(since) : Optional.empty();
        return expired;
    }

    /** Returns whether the response redirects a queue. It must not wait then. */
    private boolean redirectQueues() {
        boolean any = false;
        for (int i = 0; i < queues.size(); i++) {
            QueueState queue = queues.get(i);
            queue.redirected = queue.redirected || (queue.error.isEmpty() && !queue.paused && sink.redirect(i));
            any |= queue.redirected;
        }
        return any;
    }

    private void requestConfirmation() {
        if (confirmation == Confirmation.NOT_REQUESTED) {
            confirmation = Confirmation.PENDING;
            service.confirmLeadership(confirmed -> {
                confirmation = confirmed ? Confirmation.CONFIRMED : Confirmation.FAILED;
                wake();
            });
        }
    }

    /** Returns whether a queue has an error. It runs after every wait, during which a permission can be revoked. */
    private boolean checkQueues() {
        // Use.READ would reject a topic that blocks reads, and Kafka consumers stop permanently after that error.
        var topics = new AuthorizedTopicLookup(service.topicAccess, caller, Use.ACKNOWLEDGE);
        boolean hasErrors = false;
        for (QueueState queue : queues) {
            queue.miss = Optional.empty();
            try {
                TopicView topic = topics.topicOf(queue.request.queue());
                queue.paused = sink.isPaused() || !topic.clientPermission().mayRead();
                queue.error = check(queue, topic.topicId());
            } catch (BrokerError error) {
                queue.error = Optional.of(error);
            }
            hasErrors |= queue.error.isPresent();
        }
        return hasErrors;
    }

    private Optional<BrokerError> check(QueueState queue, int topicId) {
        // The offset must not be applied to a topic that was re-created during the wait.
        queue.topicId = queue.topicId == UNKNOWN ? topicId : queue.topicId;
        queue.bounds = Bounds.of(index, queue.topicId, queue.id());
        queue.readableEnd = request.isolation() == IsolationLevel.READ_COMMITTED
                ? queue.bounds.stableOffset()
                : queue.bounds.maxOffset();
        queue.skipsCut = queue.request.offset() < queue.bounds.minOffset()
                && index.isCountedCutFrom(queue.topicId, queue.id(), queue.request.offset())
                && service.skipsCutOffsets.getAsBoolean();
        queue.nextOffset = queue.skipsCut ? queue.bounds.minOffset() : queue.request.offset();
        service.requireTopic(queue.topicId);
        return queue.bounds.contains(queue.nextOffset) || (onFollower && queue.nextOffset > queue.bounds.maxOffset())
                ? Optional.empty()
                : Optional.of(new BrokerError(ErrorCode.OFFSET_NOT_FOUND, "the offset is out of range"));
    }

    private boolean hasEnoughBytes() {
        long missing = Math.min(request.bytesMin(), request.bytesMax());
        for (int i = 0; i < queues.size() && missing > 0; i++) {
            if (queues.get(i).hasMessages()) {
                missing -= missing == 1 ? 1 : availableBytes(queues.get(i));
            }
        }
        return missing <= 0;
    }

    private long availableBytes(QueueState queue) {
        if (queue.bytesBefore == UNKNOWN) {
            var first = index.firstMessageAtOrAfter(queue.topicId, queue.id(), queue.request.offset());
            if (first.isEmpty() || !first.get().hasSize()) {
                return Integer.MAX_VALUE; // The size is unknown, and a backlog must not wait.
            }
            queue.bytesBefore = first.get().queueBytesBefore();
        }
        long stored = index.cumulativeQueueBytes(queue.topicId, queue.id()) - queue.bytesBefore;
        return Math.max(1, Math.min(stored, queue.request.bytesMax()));
    }

    private void awaitMessages() {
        session.readAhead.discard();
        Runnable wake = this::wake;
        Set<Long> awaited = new HashSet<>();
        for (QueueState queue : queues) {
            if (queue.miss.isPresent()) {
                var _ = queue.miss.get().download().thenRun(wake);
            } else if (!queue.paused && awaited.add((long) queue.topicId << 32 | queue.id())) {
                waitCancellations.add(session.batches.awaitAppend(
                        queue.topicId, queue.id(), queue.readableEnd, request.isolation(), wake));
            }
        }
        wakeAfter(remainingNanos());
    }

    private void startReading() {
        reading = true;
        visitedCount = 0;
        costlyReads = 0;
        bytesMax = session.batches.limitResponseBytes(Math.max(0, Math.min(request.bytesMax(), sink.bytesMax())));
        session.nextQueue.ifPresent(next -> firstPosition = Math.max(
                0, request.queues().stream().map(QueueRead::queue).toList().indexOf(next)));
        readQueues();
    }

    /** The action that the fetch takes after it has tried to read one queue. */
    private enum Next {
        CONTINUE,
        /** Continues with the next queue in a new task, so that other fetches get the thread. */
        YIELD,
        REPEAT_ON_DISK_THREAD,
        RESPONSE_FULL,
        NO_MEMORY
    }

    private void readQueues() {
        while (visitedCount < queues.size()) {
            int position = (firstPosition + visitedCount) % queues.size();
            QueueState queue = queues.get(position);
            switch (queue.hasMessages() ? tryRead(queue, position) : Next.CONTINUE) {
                case CONTINUE -> {
                    visitedCount++;
                    continue;
                }
                case YIELD -> {
                    visitedCount++;
                    wake();
                }
                case REPEAT_ON_DISK_THREAD -> {
                    session.batches.usesDisk = true;
                    wake();
                }
                // A client that sets the limit also chooses the order, as with Kafka.
                case RESPONSE_FULL ->
                    complete(
                            bytesMax < request.bytesMax() || costlyReads >= COSTLY_READS_MAX
                                    ? Optional.of(queue.request.queue())
                                    : Optional.empty());
                case NO_MEMORY -> {
                    if (bytes == 0 && remainingNanos() > 0) {
                        reading = false;
                        wakeAfter(Math.min(remainingNanos(), MEMORY_RETRY_NANOS));
                    } else {
                        complete(Optional.of(queue.request.queue()));
                    }
                }
            }
            return;
        }
        if (waitsForDownload()) {
            reading = false;
            awaitMessages();
        } else {
            complete(Optional.empty());
        }
    }

    /** A queue whose file is being downloaded looks idle, and the other queues are served meanwhile. */
    private boolean waitsForDownload() {
        return bytes == 0
                && remainingNanos() > 0
                && queues.stream().anyMatch(queue -> queue.miss.isPresent())
                && queues.stream().noneMatch(queue -> queue.error.isPresent() || queue.redirected);
    }

    private Next tryRead(QueueState queue, int position) {
        if (costlyReads >= COSTLY_READS_MAX || (bytes > 0 && bytes >= bytesMax)) {
            return Next.RESPONSE_FULL;
        }
        try {
            return read(queue, position);
        } catch (FileNotCachedException e) {
            queue.miss = Optional.of(e);
            return Next.CONTINUE;
        } catch (RuntimeException e) {
            queue.error = Optional.of(RecordReadService.errorOf(e, caller));
            costlyReads++;
            return Next.YIELD;
        }
    }

    private Next read(QueueState queue, int position) {
        int limit = Math.max(0, Math.min(queue.request.bytesMax(), bytesMax - bytes));
        Selection selection = queue.selectNext(request.isolation(), limit, bytes == 0);
        int readAheadBytes =
                readAheadSink.isPresent() && !queue.skipsCut ? session.readAhead.sizeBytesAt(selection) : 0;
        if (readAheadBytes > limit && readAheadBytes <= queue.request.bytesMax() && bytes > 0) {
            return Next.RESPONSE_FULL;
        }
        Optional<FetchReadAhead.Loaded> loaded =
                readAheadBytes > 0 && readAheadBytes <= limit ? session.readAhead.take(selection) : Optional.empty();
        return loaded.isPresent() ? addLoaded(queue, position, loaded.get()) : load(queue, position, selection);
    }

    private Next addLoaded(QueueState queue, int position, FetchReadAhead.Loaded loaded) {
        try {
            if (!readAheadSink.orElseThrow().add(position, loaded.copy())) {
                return Next.NO_MEMORY;
            }
        } finally {
            loaded.copy().release();
        }
        neededDisk = true;
        bytes += loaded.sizeBytes();
        queue.nextOffset = loaded.endOffset();
        return Next.CONTINUE;
    }

    private Next load(QueueState queue, int position, Selection selection) {
        var ranges = selection.locate(index);
        BatchLoader.Read read = session.batches.read(queue.topicId, queue.id(), ranges, selection.bytesMax());
        try {
            // After a cut, records are removed from the first batch, which must therefore be in memory.
            Optional<QueueBatches> loaded = selection.load(ranges, read, sink.acceptsFiles() && !queue.skipsCut);
            if (loaded.isEmpty()) {
                return Next.REPEAT_ON_DISK_THREAD;
            }
            QueueBatches found = queue.skipsCut ? loaded.get().afterCut(selection) : loaded.get();
            return add(queue, position, selection, read, found);
        } finally {
            read.releaseFiles();
        }
    }

    private Next add(QueueState queue, int position, Selection selection, BatchLoader.Read read, QueueBatches found) {
        int size = found.sizeBytes();
        neededDisk |= read.neededDisk();
        if (size == 0 && bytes > 0 && selection.bytesMax() < queue.request.bytesMax()) {
            return Next.RESPONSE_FULL;
        }
        if (size == 0 && bytes > 0 && firstOversizedQueue.isEmpty()) {
            firstOversizedQueue = Optional.of(queue.request.queue());
        }
        if (size > 0 && !sink.add(position, found.batches(), size)) {
            return Next.NO_MEMORY;
        }
        bytes += size;
        queue.nextOffset = found.endOffset();
        read.recordSent(found.endOffset() - selection.offset());
        if (size > 0 && !read.neededDisk()) {
            return Next.CONTINUE;
        }
        costlyReads++;
        return Next.YIELD;
    }

    private void complete(Optional<QueueName> nextQueue) {
        // A batch above its queue's limit can only begin a response, so the broker's rotation must not pass over it.
        session.nextQueue = nextQueue.map(firstOversizedQueue::orElse);
        session.batches.recordResponse(neededDisk, bytes);
        end(() -> completion.complete(queues.stream()
                .map(queue -> new QueueResult(queue.error, queue.bounds))
                .toList()));
    }

    /** Releases the session before it responds, because the response lets the next request start. */
    private void end(Runnable respond) {
        if (!ended) {
            ended = true;
            cancelWaits();
            readAhead();
            session.currentFetch = Optional.empty();
        }
        respond.run();
    }

    /** Expects the client to ask for the same queues again, each at the end of its batches in this response. */
    private void readAhead() {
        if (!neededDisk || readAheadSink.isEmpty()) {
            session.readAhead.discard();
            return;
        }
        List<Selection> expected = new ArrayList<>();
        for (int i = 0; i < queues.size(); i++) {
            QueueState queue = queues.get((firstPosition + visitedCount + i) % queues.size());
            if (queue.hasMessages() && queue.miss.isEmpty() && queue.nextOffset < queue.readableEnd) {
                expected.add(
                        queue.selectNext(request.isolation(), Math.min(bytesMax, queue.request.bytesMax()), false));
            }
        }
        session.readAhead.start(expected, bytesMax, readAheadSink.get(), sink.acceptsFiles());
    }

    private long remainingNanos() {
        return waitStopped ? 0 : waitUntilNanos - service.timers.nanoTime();
    }

    private void wakeAfter(long delayNanos) {
        waitCancellations.add(service.timers.schedule(delayNanos, this::wake)::cancel);
    }

    private void cancelWaits() {
        waitCancellations.forEach(Runnable::run);
        waitCancellations.clear();
    }
}
