package io.argosy.broker;

import com.google.protobuf.InvalidProtocolBufferException;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.leader.quota.TrafficDirection;
import io.argosy.broker.leader.quota.UserQuota;
import io.argosy.broker.leader.quota.UserQuotaRegistry;
import io.argosy.broker.log.search.MessageSearch;
import io.argosy.broker.log.search.MessageSearchHit;
import io.argosy.broker.log.search.MessageSearchQuery;
import io.argosy.broker.protocol.remoting.MessageLookupSource;
import io.argosy.broker.state.filter.MessageFilter;
import io.argosy.broker.state.history.FileNotCachedException;
import io.argosy.broker.state.message.DeliveredMessageEncoder;
import io.argosy.broker.state.message.DeliveryMetadata;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.queue.QueueReader;
import io.argosy.broker.state.queue.StoredMessage;
import io.argosy.broker.state.topic.TopicCatalog;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v2.Message;
import io.argosy.server.listener.ByteBudget;
import io.argosy.wire.access.AuthenticationResult;
import io.argosy.wire.grpc.BlockingRpcExecutor;
import io.argosy.wire.name.HostPortFormat;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Looks up stored messages for clients of RocketMQ's remoting protocol, on a small thread pool whose threads exit when
 * idle. Each caller has its own task queue and uses at most one thread. The messages found count toward the caller's
 * quotas.
 */
final class RemotingMessageFinder implements MessageLookupSource, AutoCloseable {

    private static final int THREADS = 2;

    /** RocketMQ's clients wait 15 seconds for a search. */
    private static final long DOWNLOAD_WAIT_NANOS_MAX = Duration.ofSeconds(12).toNanos();

    /** A lookup that has found so many bytes reads no further page. */
    private static final long RESULT_BYTES_MAX = 8 << 20;

    /** The caller of the broker's own searches. Searches queue by name, so it matches no real user or host. */
    private static final Searcher INTERNAL_SEARCHER = new Searcher("", "this broker");

    /** The maximum number of queued searches per caller. */
    private static final int QUEUED_SEARCHES_MAX = 64;

    private final CompletableFuture<MessageSearchWiring> searchWiring;
    private final TopicCatalog topics;
    private final QueueIndex queues;
    private final QueueReader reader;
    private final DeliveredMessageEncoder encoder;
    private final ByteBudget responseBudget;
    private final UserQuotaRegistry quotas;
    private final LongSupplier nanoClock;
    private final BlockingRpcExecutor searchExecutor =
            new BlockingRpcExecutor("classic-search", THREADS, QUEUED_SEARCHES_MAX);

    /**
     * The caller of a search.
     *
     * @param queue the name of the caller's task queue: the user, or the host for a client without a user
     */
    private record Searcher(String user, String queue) {}

    /**
     * Creates the finder.
     *
     * @param searchWiring the message search service; this future completes before the first request arrives
     * @param responseBudget the limit on memory held by responses to clients; a search is rejected while that memory is
     *     exhausted
     */
    RemotingMessageFinder(
            CompletableFuture<MessageSearchWiring> searchWiring,
            TopicCatalog topics,
            QueueIndex queues,
            QueueReader reader,
            DeliveredMessageEncoder encoder,
            ByteBudget responseBudget,
            UserQuotaRegistry quotas,
            LongSupplier nanoClock) {
        this.searchWiring = searchWiring;
        this.topics = topics;
        this.queues = queues;
        this.reader = reader;
        this.encoder = encoder;
        this.responseBudget = responseBudget;
        this.quotas = quotas;
        this.nanoClock = nanoClock;
    }

    /** A lookup of messages in one topic. */
    @FunctionalInterface
    private interface TopicLookup {
        List<Message> findIn(TopicView topic) throws InvalidProtocolBufferException;
    }

    @Override
    public MessageLookupSource forCaller(String user, String address) {
        Searcher searcher = new Searcher(user, user.isEmpty() ? "host " + HostPortFormat.host(address) : user);
        return new MessageLookupSource() {
            @Override
            public void find(Query query, Consumer<List<Message>> callback, Consumer<String> failed) {
                findMessages(searcher, query, callback, failed);
            }

            @Override
            public void findAt(
                    String topic, int queueId, long offset, Consumer<List<Message>> callback, Consumer<String> failed) {
                readMessages(searcher, topic, queueId, offset, callback, failed);
            }
        };
    }

    @Override
    public void find(Query query, Consumer<List<Message>> callback, Consumer<String> failed) {
        findMessages(INTERNAL_SEARCHER, query, callback, failed);
    }

    @Override
    public void findAt(
            String topic, int queueId, long offset, Consumer<List<Message>> callback, Consumer<String> failed) {
        readMessages(INTERNAL_SEARCHER, topic, queueId, offset, callback, failed);
    }

    private void findMessages(
            Searcher searcher, Query query, Consumer<List<Message>> callback, Consumer<String> failed) {
        runSearch(searcher, query.topic(), new PagedLookup(query), callback, failed);
    }

    /** Reads one page, and the following ones if offloaded files interrupt it. After a download, it continues where it has stopped. */
    private final class PagedLookup implements TopicLookup {
        private final Query query;
        private final List<Message> messages = new ArrayList<>();
        private String pageToken = "";
        private long sizeBytes;

        PagedLookup(Query query) {
            this.query = query;
        }

        @Override
        public List<Message> findIn(TopicView topic) throws InvalidProtocolBufferException {
            MessageSearch.Page page;
            do {
                page = searchWiring
                        .join()
                        .findMessages(new MessageSearchQuery(
                                query.id(),
                                Set.of(topic.topicId()),
                                query.key(),
                                MessageFilter.ofTags("*"),
                                query.fromMillis(),
                                query.toMillis(),
                                true,
                                query.messagesMax() - messages.size(),
                                pageToken));
                for (MessageSearchHit hit : page.messages()) {
                    // Skip delayed messages and uncommitted transactional messages, which have no queue offset yet.
                    if (hit.offset().isPresent() && hit.topicId() == topic.topicId()) {
                        messages.add(toMessage(
                                hit.bytes(), hit.queueId(), hit.offset().getAsLong(), hit.storedMillis()));
                        sizeBytes += hit.bytes().remaining();
                    }
                }
                pageToken = page.nextPageToken();
            } while (page.awaitsDownload() && sizeBytes < RESULT_BYTES_MAX);
            return messages;
        }
    }

    private void readMessages(
            Searcher searcher,
            String topic,
            int queueId,
            long offset,
            Consumer<List<Message>> callback,
            Consumer<String> failed) {
        runSearch(
                searcher,
                topic,
                found -> {
                    List<Message> messages = new ArrayList<>();
                    if (found.hasQueue(queueId) && offset >= queues.minOffset(found.topicId(), queueId)) {
                        for (StoredMessage message : reader.read(
                                        found.topicId(),
                                        queueId,
                                        queues.locate(found.topicId(), queueId, offset, 1),
                                        Integer.MAX_VALUE)
                                .join()) {
                            if (!message.isLost() && message.offset() == offset) {
                                messages.add(toMessage(
                                        message.bytes(), queueId, message.offset(), message.timestampMillis()));
                            }
                        }
                    }
                    return messages;
                },
                callback,
                failed);
    }

    private Message toMessage(ByteBuffer bytes, int queueId, long offset, long storedMillis)
            throws InvalidProtocolBufferException {
        return Message.parseFrom(
                encoder.encodeMessage(bytes, DeliveryMetadata.forPull("", queueId, offset, storedMillis)));
    }

    private void runSearch(
            Searcher searcher,
            String topic,
            TopicLookup lookup,
            Consumer<List<Message>> callback,
            Consumer<String> failed) {
        runAttempt(searcher, topic, lookup, callback, failed, nanoClock.getAsLong() + DOWNLOAD_WAIT_NANOS_MAX);
    }

    /** Queues the lookup, and does so again after each download that it needs, until the deadline. */
    private void runAttempt(
            Searcher searcher,
            String topic,
            TopicLookup lookup,
            Consumer<List<Message>> callback,
            Consumer<String> failed,
            long deadlineNanos) {
        try {
            searchExecutor.executeFor(searcher.queue, () -> {
                // Check the caller's read quota when the search starts running, not when it is queued. By then, the
                // caller's earlier searches have been charged to the quota.
                Optional<UserQuota> quota = quotas.quotaOf(() -> new AuthenticationResult(searcher.user, ""));
                Optional<BrokerError> overQuota =
                        quota.flatMap(own -> own.exhaustedQuota(TrafficDirection.OUT, nanoClock.getAsLong())
                                .map(usedUp -> own.reject(usedUp.quota())));
                if (overQuota.isPresent()) {
                    failed.accept(overQuota.get().text());
                    return;
                }
                if (responseBudget.forUser(searcher.user).isFull()) {
                    failed.accept("the memory for responses to clients is exhausted; try again");
                    return;
                }
                List<Message> messages = List.of();
                try {
                    Optional<TopicView> found = topics.topic(topic);
                    if (found.isPresent()) {
                        messages = lookup.findIn(found.get());
                    }
                } catch (InvalidProtocolBufferException | RuntimeException e) {
                    FileNotCachedException miss = FileNotCachedException.in(e).orElse(null);
                    if (miss != null && nanoClock.getAsLong() - deadlineNanos < 0) {
                        var _ = miss.download()
                                .thenRun(() -> runAttempt(searcher, topic, lookup, callback, failed, deadlineNanos));
                    } else {
                        failed.accept("messages cannot be looked up now: " + e.getMessage());
                    }
                    return;
                }
                if (quota.isPresent()) {
                    long bytes = messages.stream()
                            .mapToLong(Message::getSerializedSize)
                            .sum();
                    quota.get().charge(TrafficDirection.OUT, messages.size(), bytes, nanoClock.getAsLong());
                }
                callback.accept(messages);
            });
        } catch (RejectedExecutionException e) {
            failed.accept("too many searches are queued; try again");
        }
    }

    /** Runs blocking lookups for remoting clients on the search threads. Rejects tasks while its queue is full. */
    Executor lookupExecutor() {
        return task -> searchExecutor.executeFor(INTERNAL_SEARCHER.queue, task);
    }

    @Override
    public void close() {
        searchExecutor.close();
    }
}
