package io.argosy.cli.migrate.source;

import com.google.protobuf.ByteString;
import io.argosy.cli.migrate.source.QueueRead.Gap;
import io.argosy.server.remoting.RemotingFrame;
import io.argosy.server.remoting.RemotingJson;
import io.argosy.server.remoting.RemotingResponseCode;
import io.argosy.server.remoting.RequestCode;
import io.argosy.server.remoting.StoredRemotingMessage;
import io.argosy.wire.name.ResourceNames;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Fetches the records at some offsets of one queue, in rounds of parallel requests.
 *
 * <p>It pulls while RocketMQ allows that. Otherwise, and to find out why a pull omitted a record, it reads the queue's
 * index and then each record by its commit log offset. A record counts only if it names the requested queue and offset.
 */
final class RecordFetch {

    /** Consecutive offsets, from an index of {@link #offsets}. */
    private record Run(int first, int count) {}

    private static final int RUN_COUNT_MAX = 256;
    private static final int REQUESTS_MAX = 16;
    private static final int SINGLE_REQUESTS_MAX = 128;
    private static final long ROUND_BYTES = 4 << 20;
    private static final int PULL_HAS_SUBSCRIPTION = 4;

    /** The codes of a permitted pull. */
    private static final Set<Integer> PULL_RESULTS = Set.of(
            RemotingResponseCode.SUCCESS,
            RemotingResponseCode.NO_MESSAGE,
            RemotingResponseCode.NO_MATCHING_MESSAGE,
            RemotingResponseCode.OFFSET_MOVED);

    private final BrokerChannel channel;
    private final SourceQueue queue;
    private final long[] offsets;
    private final Map<Integer, StoredRemotingMessage> records = new HashMap<>();
    private final Map<Integer, Gap> gaps = new HashMap<>();
    private boolean pullable;
    private long bytes;
    private int firstOpen;

    /** RocketMQ limits a response by count and size, and more strictly for cold data. The last round shows the limit. */
    private int runCount = RUN_COUNT_MAX;

    private int parallelRequests = 1;

    /** @param offsets in ascending order */
    RecordFetch(BrokerChannel channel, SourceQueue queue, long[] offsets) {
        this.channel = channel;
        this.queue = queue;
        this.offsets = offsets;
        // With ACL 2.0, only its own consumer group may pull a retry topic, and no consumer group that of POP.
        this.pullable = !queue.topic().startsWith(ResourceNames.RETRY_PREFIX);
    }

    /** Returns the records before the first gap, or fewer once it has fetched {@code maxBytes}. */
    List<StoredRemotingMessage> prefix(long maxBytes) {
        while (firstOpen < offsets.length && gaps.isEmpty() && bytes < maxBytes) {
            fetchRound();
        }
        List<StoredRemotingMessage> prefix = new ArrayList<>(records.size());
        for (StoredRemotingMessage next = records.get(0); next != null; next = records.get(prefix.size())) {
            prefix.add(next);
        }
        return prefix;
    }

    Optional<Gap> gapAt(int index) {
        return Optional.ofNullable(gaps.get(index));
    }

    void all(Consumer<StoredRemotingMessage> onRecord, Consumer<Gap> onGap) {
        while (firstOpen < offsets.length) {
            fetchRound();
        }
        records.values().forEach(onRecord);
        gaps.values().forEach(onGap);
    }

    private void fetchRound() {
        if (pullable) {
            pull(openRuns(parallelRequests, runCount));
        }
        if (isOpen(firstOpen)) {
            readThroughIndex(openRuns(pullable ? 1 : SINGLE_REQUESTS_MAX, RUN_COUNT_MAX));
        }
        while (firstOpen < offsets.length && !isOpen(firstOpen)) {
            firstOpen++;
        }
    }

    private boolean isOpen(int index) {
        return !records.containsKey(index) && !gaps.containsKey(index);
    }

    private List<Run> openRuns(int maxRuns, int maxCount) {
        List<Run> runs = new ArrayList<>();
        for (int index = firstOpen; index < offsets.length && runs.size() < maxRuns; ) {
            int first = index++;
            if (isOpen(first)) {
                while (index < offsets.length
                        && index - first < maxCount
                        && isOpen(index)
                        && offsets[index] == offsets[index - 1] + 1) {
                    index++;
                }
                runs.add(new Run(first, index - first));
            }
        }
        return runs;
    }

    private void pull(List<Run> runs) {
        List<RemotingFrame> responses = channel.exchange(
                "read " + queue, runs.stream().map(this::pullRequest).toList());
        int largestResponse = 1;
        int longestRun = 1;
        for (int i = 0; i < runs.size(); i++) {
            Run run = runs.get(i);
            RemotingFrame response = responses.get(i);
            pullable &= PULL_RESULTS.contains(response.code());
            ByteBuffer in = response.body().asReadOnlyByteBuffer();
            int taken = 0;
            while (taken < run.count()
                    && in.hasRemaining()
                    && take(run.first() + taken, in).isEmpty()) {
                taken++;
            }
            if (taken > 0 && taken < run.count() && !in.hasRemaining()) {
                runCount = taken;
            }
            largestResponse = Math.max(largestResponse, response.body().size());
            longestRun = Math.max(longestRun, run.count());
        }
        parallelRequests = (int) Math.max(
                1, Math.min(longestRun == 1 ? SINGLE_REQUESTS_MAX : REQUESTS_MAX, ROUND_BYTES / largestResponse));
    }

    private SourceRequest pullRequest(Run run) {
        Map<String, String> fields = new HashMap<>(Map.of(
                "consumerGroup", SystemTopics.TOOLS_GROUP,
                "sysFlag", String.valueOf(PULL_HAS_SUBSCRIPTION),
                "commitOffset", "0",
                "suspendTimeoutMillis", "0",
                "subscription", "*",
                "subVersion", "0",
                "expressionType", "TAG"));
        fields.put("topic", queue.topic());
        fields.put("queueId", String.valueOf(queue.id()));
        fields.put("queueOffset", String.valueOf(offsets[run.first()]));
        fields.put("maxMsgNums", String.valueOf(run.count()));
        fields.put("maxMsgBytes", String.valueOf(ROUND_BYTES));
        return new SourceRequest(RequestCode.PULL.number(), fields, ByteString.EMPTY);
    }

    /** Resolves at least the first offset of the first run, to a record or a gap. */
    private void readThroughIndex(List<Run> candidates) {
        List<Run> runs = new ArrayList<>();
        int count = 0;
        for (Run run : candidates) {
            if (count < RUN_COUNT_MAX) {
                runs.add(run);
                count += run.count();
            }
        }
        List<RemotingFrame> indexes = channel.callAll(
                "read the index of " + queue,
                runs.stream()
                        .map(run -> SourceRequest.of(
                                SourceRequest.QUERY_QUEUE_INDEX,
                                "topic",
                                queue.topic(),
                                "queueId",
                                queue.id(),
                                "index",
                                offsets[run.first()],
                                "count",
                                run.count()))
                        .toList());
        List<Integer> requested = new ArrayList<>();
        List<SourceRequest> requests = new ArrayList<>();
        long roundBytes = 0;
        for (int i = 0; i < runs.size(); i++) {
            Run run = runs.get(i);
            List<RemotingJson> entries = SourceResponses.json(indexes.get(i)).getObjectList("queueData");
            if (entries.isEmpty()) {
                addGap(run.first(), Gap.Kind.MISSING, "the queue's index has no entry for it", ByteString.EMPTY);
            }
            for (int j = 0; j < Math.min(entries.size(), run.count()) && roundBytes < ROUND_BYTES; j++) {
                requested.add(run.first() + j);
                requests.add(viewRequest(entries.get(j).getLong("physicOffset")));
                roundBytes += entries.get(j).getLong("physicSize");
            }
        }
        List<RemotingFrame> responses = channel.exchange("read " + queue, requests);
        for (int i = 0; i < responses.size(); i++) {
            int index = requested.get(i);
            RemotingFrame response = responses.get(i);
            if (SourceResponses.isSuccess(response)) {
                take(index, response.body().asReadOnlyByteBuffer())
                        .ifPresent(problem -> addGap(index, Gap.Kind.DAMAGED, problem, response.body()));
            } else {
                addGap(
                        index,
                        Gap.Kind.MISSING,
                        "its index entry leads to no record of the queue (" + SourceResponses.errorOf(response) + ")",
                        ByteString.EMPTY);
            }
        }
    }

    /** RocketMQ 5 authorizes the request by its topic, and compares that with the record's final topic. */
    private SourceRequest viewRequest(long commitLogOffset) {
        int code = RequestCode.GET_MESSAGE_BY_OFFSET_ID.number();
        return SystemTopics.holdsOtherTopics(queue.topic())
                ? SourceRequest.of(code, "offset", commitLogOffset)
                : SourceRequest.of(code, "offset", commitLogOffset, "topic", queue.topic());
    }

    /** Keeps the next record of the buffer as that of the index, or returns why it cannot be. */
    private Optional<String> take(int index, ByteBuffer in) {
        StoredRemotingMessage record;
        try {
            record = StoredRemotingMessage.decode(in);
        } catch (IllegalArgumentException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
        if (record.queueOffset() != offsets[index]
                || record.queueId() != queue.id()
                || !record.topic().equals(queue.topic())) {
            return Optional.of("its index entry leads to offset " + record.queueOffset() + " of "
                    + new SourceQueue(record.topic(), record.queueId()));
        }
        records.put(index, record);
        bytes += record.raw().size();
        return Optional.empty();
    }

    private void addGap(int index, Gap.Kind kind, String detail, ByteString raw) {
        gaps.put(index, new Gap(kind, offsets[index], offsets[index] + 1, detail, raw));
    }
}
