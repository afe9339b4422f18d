package io.argosy.broker.protocol.admin;

import com.google.protobuf.ByteString;
import io.argosy.broker.leader.access.AccessAuditor;
import io.argosy.broker.log.search.MessageHistory;
import io.argosy.broker.log.search.MessageSearch;
import io.argosy.broker.log.search.MessageSearchHit;
import io.argosy.broker.log.search.MessageSearchQuery;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.filter.IllegalFilterException;
import io.argosy.broker.state.filter.MessageFilter;
import io.argosy.broker.state.history.FileNotCachedException;
import io.argosy.broker.state.queue.ConsecutiveMessageRange;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.store.StoreClosedException;
import io.argosy.broker.state.topic.TopicCatalog;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.ExplainMessageRequest;
import io.argosy.proto.v1.ExplainMessageResponse;
import io.argosy.proto.v1.FindMessagesRequest;
import io.argosy.proto.v1.FindMessagesResponse;
import io.argosy.proto.v1.FoundMessage;
import io.argosy.proto.v1.LifeEvent;
import io.argosy.proto.v1.MessageFate;
import io.argosy.proto.v1.MessagePlace;
import io.argosy.raft.RaftNode.NotCommittedException;
import io.argosy.wire.access.AccessPermission;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Handles the admin requests that search this replica's messages or show the history of one message. */
final class MessageSearchCommands {

    private static final Logger log = LoggerFactory.getLogger(MessageSearchCommands.class);

    private static final int LIMIT_MAX = 1000;
    private static final String SKIPPED_OFFLOADED_NOTE =
            "offloaded messages were searched only near the time in the ID, if it has one";
    private static final long WAIT_MILLIS = 1000;

    /** A topic ID that matches no topic, because real IDs start at 1. */
    private static final int NO_TOPIC = 0;

    /** Limits concurrent searches, so that threads remain free for other admin requests. */
    private static final class SearchLimiter {
        private final Semaphore searchPermits;

        /** Lets one further search wait at the limit, because most searches are short. */
        private final Semaphore waitPermits = new Semaphore(1);

        SearchLimiter(int searchPermits) {
            this.searchPermits = new Semaphore(searchPermits);
        }

        boolean acquire() {
            if (searchPermits.tryAcquire()) {
                return true;
            }
            if (!waitPermits.tryAcquire()) {
                return false;
            }
            try {
                return searchPermits.tryAcquire(WAIT_MILLIS, TimeUnit.MILLISECONDS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return false;
            } finally {
                waitPermits.release();
            }
        }

        void release() {
            searchPermits.release();
        }
    }

    private final SearchLimiter clusterSecretCallerLimiter = new SearchLimiter(2);

    /** Limits the searches of all users together. One user can occupy at most two slots, and so cannot block all. */
    private final SearchLimiter userLimiter = new SearchLimiter(3);

    private final TopicCatalog topics;
    private final QueueIndex queues;
    private final Supplier<OpenTransactionView> transactions;
    private final AdminDependencies.MessageLookup messages;
    private final AccessAuditor auditor;

    /** @param auditor records in the audit log which caller reads which topic */
    MessageSearchCommands(
            ReplicatedState state,
            InstantSource clock,
            AdminDependencies.MessageLookup messages,
            AccessAuditor auditor) {
        this.auditor = auditor;
        this.topics = state.topics();
        this.queues = state.queues();
        this.transactions = () -> new OpenTransactionView(state, clock, AdminCaller.current());
        this.messages = messages;
    }

    void find(FindMessagesRequest request, StreamObserver<FindMessagesResponse> responses) {
        FindMessagesResponse.Builder response = FindMessagesResponse.newBuilder();
        respond(responses, response::setStatus, response::build, () -> {
            Optional<TopicView> topic = topics.topic(request.getTopic());
            if (request.getMessageId().isEmpty() && topic.isEmpty() && !searchesAllTopics(request)) {
                return TopicHandler.noSuchTopic(request.getTopic());
            }
            Set<Integer> topicIds = searchesAllTopics(request)
                    ? readableTopics()
                    : topic.map(named -> Set.of(named.topicId())).orElse(Set.of());
            // A search by ID has checked no permission on the topic that it names.
            if (request.getMessageId().isEmpty()) {
                response.addAllBlockingTransactions(transactions.get().blocking(topicIds));
            }
            // The permissions depend on the text key, so a binary key applies only with it.
            response.setUsedBinaryKey(
                    request.hasBinaryKey() && !request.getKey().isEmpty());
            ByteString key = response.getUsedBinaryKey() ? request.getBinaryKey() : request.getKeyBytes();
            MessageSearch.Page page = messages.findMessages(new MessageSearchQuery(
                    request.getMessageId(),
                    topicIds,
                    request.getKey().isEmpty() ? Optional.empty() : Optional.of(key.asReadOnlyByteBuffer()),
                    parseFilter(request),
                    request.getFromMillis(),
                    request.getToMillis() == 0 ? Long.MAX_VALUE : request.getToMillis(),
                    request.getNewestFirst(),
                    request.getLimit() == 0 ? LIMIT_MAX : Math.min(request.getLimit(), LIMIT_MAX),
                    request.getNext(),
                    request.getWithHeldBack()));
            addFoundMessages(page.messages(), response);
            response.setNext(page.nextPageToken())
                    .setEnd(page.logEndPageToken())
                    .setSkippedOffloaded(page.skippedOffloaded());
            if (!isUserSearchingByIdOrKey(request.getKey())
                    && (response.getMessagesCount() > 0 || !isUserSearchingByIdOrKey(request.getMessageId()))) {
                response.setReadBytes(page.readBytes()).setDiskBytes(page.diskBytes());
            }
            return AdminResponses.OK;
        });
    }

    /** A search of all topics by key needs no permission, because it covers only those that the caller may read. */
    static boolean searchesAllTopics(FindMessagesRequest request) {
        return request.getTopic().isEmpty() && !request.getKey().isEmpty();
    }

    /** Other topics are excluded before the search, so that limits and paging reveal nothing about them. */
    private Set<Integer> readableTopics() {
        MessageRedactionPolicy redaction = new MessageRedactionPolicy(AdminCaller.current(), topics);
        return topics.all().stream()
                .map(TopicView::topicId)
                .filter(topicId -> redaction.canSee(topicId) && redaction.canRead(topicId))
                .collect(Collectors.toSet());
    }

    /**
     * Returns whether the caller is a user who searches by message ID or key. In that case the response may have to
     * hide how many bytes the search has read. A high number would reveal a match in a topic that the user may not see.
     */
    private static boolean isUserSearchingByIdOrKey(String idOrKey) {
        return AdminCaller.current().isUser() && !idOrKey.isEmpty();
    }

    /** A search by ID ignores the filter, because a match would reveal the message's content. */
    private static MessageFilter parseFilter(FindMessagesRequest request) {
        if (!request.getMessageId().isEmpty()) {
            return MessageFilter.ofTags("");
        }
        return request.getSql().isEmpty()
                ? MessageFilter.ofTags(request.getTags())
                : MessageFilter.ofSql(request.getSql());
    }

    void describeMessageHistory(ExplainMessageRequest request, StreamObserver<ExplainMessageResponse> responses) {
        ExplainMessageResponse.Builder response = ExplainMessageResponse.newBuilder();
        respond(responses, response::setStatus, response::build, () -> {
            MessageRedactionPolicy redaction = new MessageRedactionPolicy(AdminCaller.current(), topics);
            MessageHistory history = messages.history(new MessageHistory.Query(
                    request.getMessageId(), request.getTopic(), request.getGroup(), redaction::canSee));
            response.setPartial(!history.complete());
            addHistory(history, response);
            if (!response.getMessage().isEmpty() || !isUserSearchingByIdOrKey(request.getMessageId())) {
                response.setReadBytes(history.readBytes());
            }
            return response.getMessage().isEmpty() && history.skippedOffloaded()
                    ? AdminResponses.status(AdminCode.ADMIN_CODE_OK, SKIPPED_OFFLOADED_NOTE)
                    : AdminResponses.OK;
        });
    }

    /** Adds only the hits that the caller may see, so that a search by ID cannot reveal other users' topics. */
    private void addFoundMessages(List<MessageSearchHit> found, FindMessagesResponse.Builder response) {
        if (found.isEmpty()) {
            return;
        }
        AdminCaller operator = AdminCaller.current();
        MessageRedactionPolicy redaction = new MessageRedactionPolicy(operator, topics);
        Set<String> read = new HashSet<>();
        for (MessageSearchHit message : found) {
            if (redaction.canSee(message.topicId())) {
                response.addMessages(toFoundMessage(message, redaction));
                if (redaction.canRead(message.topicId())) {
                    read.add(redaction.topicNameIncludingDeleted(message.topicId()));
                }
            }
        }
        read.forEach(topic -> auditor.recordRead(operator.origin(), topic));
    }

    /** Adds the history that the caller may see. The permissions on the message's original topic decide access. */
    private void addHistory(MessageHistory history, ExplainMessageResponse.Builder response) {
        Optional<MessageHistory.QueuePosition> origin = Stream.concat(
                        history.events().stream().map(MessageHistory.Event::position),
                        history.groupStatuses().stream().map(MessageHistory.GroupStatus::position))
                .findFirst();
        if (origin.isEmpty() && history.message().isEmpty()) {
            return;
        }
        AdminCaller operator = AdminCaller.current();
        MessageRedactionPolicy redaction = new MessageRedactionPolicy(operator, topics);
        int topicId = origin.map(MessageHistory.QueuePosition::topicId).orElse(NO_TOPIC);
        if (!redaction.canSee(topicId)) {
            return; // Respond as if the message did not exist.
        }
        Optional<AccessPermission> missing = redaction.missingReadPermission(topicId);
        missing.ifPresent(permission -> response.setLacks(permission.toString()));
        history.message()
                .ifPresent(message -> response.setMessage(MessageRedactionPolicy.redacted(message, missing.isEmpty())));
        if (history.message().isPresent() && missing.isEmpty()) {
            auditor.recordRead(operator.origin(), redaction.topicNameIncludingDeleted(topicId));
        }
        history.events().stream()
                .map(MessageHistory.Event::position)
                .filter(position -> position.topicId() == topicId && position.offset() >= 0)
                .findFirst()
                .ifPresent(position -> {
                    deadlineMillis(position).ifPresent(response::setExpiresMillis);
                    transactions
                            .get()
                            .blocking(topicId, position.queueId(), position.offset())
                            .ifPresent(response::setHeldBackBy);
                });
        Predicate<MessageHistory.QueuePosition> seen = position -> redaction.canSee(position.topicId());
        history.events().stream()
                .filter(event -> seen.test(event.position())
                        && event.destination().stream().allMatch(seen))
                .filter(event -> event.group().isEmpty() || operator.canSeeGroup(event.group()))
                .forEach(event -> response.addEvents(toProto(event, redaction)));
        history.groupStatuses().stream()
                .filter(groupStatus -> seen.test(groupStatus.position()) && operator.canSeeGroup(groupStatus.group()))
                .forEach(groupStatus -> response.addFates(toProto(groupStatus)));
    }

    private Optional<Long> deadlineMillis(MessageHistory.QueuePosition position) {
        if (!queues.hasExpiringMessages(position.topicId())) {
            return Optional.empty();
        }
        return queues.rangeAt(position.topicId(), position.queueId(), position.offset())
                .map(range -> range.deadlineMillis((int) (position.offset() - range.baseOffset())))
                .filter(millis -> millis != ConsecutiveMessageRange.NO_DEADLINE);
    }

    private <T> void respond(
            StreamObserver<T> responses,
            Consumer<AdminStatus> status,
            Supplier<T> response,
            Supplier<AdminStatus> search) {
        SearchLimiter limiter = AdminCaller.current().isUser() ? userLimiter : clusterSecretCallerLimiter;
        if (!limiter.acquire()) {
            responses.onError(busyError("this replica is busy with other searches: try again in a moment"));
            return;
        }
        try {
            status.accept(runSearch(search));
        } catch (NotCommittedException e) {
            log.debug("a search cannot read the messages", e);
            responses.onError(
                    busyError("this replica cannot search now (" + e.getMessage() + "): try again in a moment"));
            return;
        } catch (StatusRuntimeException e) {
            responses.onError(e); // The caller lacks a permission.
            return;
        } finally {
            limiter.release();
        }
        AdminResponses.respond(responses, response.get());
    }

    /** Returns a retryable error, which makes the caller try another replica and then retry. */
    private static StatusRuntimeException busyError(String reason) {
        return Status.RESOURCE_EXHAUSTED.withDescription(reason).asRuntimeException();
    }

    private static AdminStatus runSearch(Supplier<AdminStatus> search) {
        try {
            return search.get();
        } catch (NotCommittedException | FileNotCachedException | StatusRuntimeException | StoreClosedException e) {
            throw e;
        } catch (IllegalFilterException | IllegalArgumentException e) {
            return AdminResponses.invalid(String.valueOf(e.getMessage()));
        } catch (RuntimeException e) {
            log.error("a search failed", e);
            return AdminResponses.status(AdminCode.ADMIN_CODE_INTERNAL, "the search failed: " + e);
        }
    }

    private FoundMessage toFoundMessage(MessageSearchHit message, MessageRedactionPolicy redaction) {
        Optional<AccessPermission> missing = redaction.missingReadPermission(message.topicId());
        FoundMessage.Builder found = FoundMessage.newBuilder()
                .setMessage(MessageRedactionPolicy.redacted(message.bytes(), missing.isEmpty()))
                .setTopic(topics.nameOf(message.topicId()))
                .setQueueId(message.queueId())
                .setStoredMillis(message.storedMillis());
        missing.ifPresent(permission -> found.setLacks(permission.toString()));
        message.offset().ifPresent(offset -> {
            found.setOffset(offset);
            transactions
                    .get()
                    .blocking(message.topicId(), message.queueId(), offset)
                    .ifPresent(found::setHeldBackBy);
            deadlineMillis(new MessageHistory.QueuePosition(message.topicId(), message.queueId(), offset))
                    .ifPresent(found::setExpiresMillis);
        });
        message.dueMillis().ifPresent(found::setDueMillis);
        return found.build();
    }

    private LifeEvent toProto(MessageHistory.Event event, MessageRedactionPolicy redaction) {
        LifeEvent.Builder builder = LifeEvent.newBuilder()
                .setWhat(event.type().name())
                .setMillis(event.timestampMillis())
                .setLogIndex(event.logIndex())
                .setTerm(event.term())
                .setPlace(toProto(event.position()))
                .setGroup(event.group())
                .setClient(event.client())
                .setAttempt(event.attempt())
                .setUntilMillis(event.dueOrVisibleAtMillis())
                .setReason(event.reason())
                .setLast(event.lastAttempt());
        if (redaction.canReadFailures(event.position().topicId(), event.group())) {
            builder.setFailure(event.failure());
        }
        event.destination().ifPresent(position -> builder.setTo(toProto(position)));
        event.committedMillis().ifPresent(builder::setCommittedMillis);
        return builder.build();
    }

    private MessageFate toProto(MessageHistory.GroupStatus groupStatus) {
        return MessageFate.newBuilder()
                .setGroup(groupStatus.group())
                .setPlace(toProto(groupStatus.position()))
                .setState(groupStatus.state().name())
                .setAttempts(groupStatus.attempts())
                .setClient(groupStatus.client())
                .setUntilMillis(groupStatus.dueOrVisibleAtMillis())
                .addAllFilters(groupStatus.filters())
                .setLast(groupStatus.lastAttempt())
                .build();
    }

    private MessagePlace toProto(MessageHistory.QueuePosition position) {
        MessagePlace.Builder builder = MessagePlace.newBuilder()
                .setTopic(topics.nameOf(position.topicId()))
                .setQueueId(position.queueId());
        if (position.offset() >= 0) {
            builder.setOffset(position.offset());
        }
        return builder.build();
    }
}
