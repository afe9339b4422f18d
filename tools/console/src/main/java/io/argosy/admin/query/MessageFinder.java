package io.argosy.admin.query;

import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.BrokerGroupFanOut.GroupResult;
import io.argosy.admin.CommandFailure;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.proto.v1.BlockingTransaction;
import io.argosy.proto.v1.FindMessagesRequest;
import io.argosy.proto.v1.FindMessagesResponse;
import io.argosy.proto.v1.FoundMessage;
import io.argosy.wire.name.ResourceNames;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.BinaryOperator;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/** Searches all broker groups for messages, page by page, until the limit, the end of the log or the timeout. */
public final class MessageFinder {

    /**
     * The result of a search.
     *
     * @param complete whether the search finished before the timeout
     * @param readBytes the number of log bytes scanned
     * @param blocking some of the searched queues that an open Kafka transaction holds back
     * @param skippedOffloaded whether offloaded messages were left out for lack of a time range
     */
    public record Result(
            List<DisplayMessage> messages,
            boolean complete,
            long readBytes,
            List<BlockingTransaction> blocking,
            boolean skippedOffloaded) {

        public Result {
            messages = List.copyOf(messages);
        }
    }

    /** The format of message IDs. The Rust client writes some of the digits in lower case. */
    private static final Pattern ID_PATTERN = Pattern.compile("01[0-9A-Fa-f]{32}");

    /**
     * The minimum number of results to fetch per request when searching all topics. Extra results are needed because
     * dead-letter copies of a message are fetched too, and then discarded.
     */
    private static final int PAGE_SIZE_MIN = 100;

    private final AdminClient admin;
    private final BrokerGroupFanOut fanOut;
    private final Predicate<String> includesTopic;

    /** A search of all topics omits traces, which have the keys of the messages that they describe. */
    public MessageFinder(AdminClient admin, BrokerGroupFanOut fanOut) {
        this(admin, fanOut, topic -> !ResourceNames.isTraceTopic(topic));
    }

    MessageFinder(AdminClient admin, BrokerGroupFanOut fanOut, Predicate<String> includesTopic) {
        this.includesTopic = includesTopic;
        this.admin = admin;
        this.fanOut = fanOut;
    }

    /**
     * Returns the spellings of a message ID to search for: as the user typed it, and then in upper case, which most
     * clients use.
     *
     * @throws CommandFailure if the ID is empty, because the search would then match any message
     */
    public static List<String> idSpellings(String typed) {
        String id = typed.strip();
        CommandFailure.throwUsageErrorIf(
                id.isEmpty(),
                "the message ID is empty; specify an ID. 'argosy message list' shows the IDs of messages");
        String upper = id.toUpperCase(Locale.ROOT);
        return id.equals(upper) || !ID_PATTERN.matcher(id).matches() ? List.of(id) : List.of(id, upper);
    }

    /**
     * Returns the failure of a search that has found no message with the ID.
     *
     * @param complete whether the whole log of each responding broker group was searched
     * @param skippedOffloaded whether offloaded messages were left out
     */
    public static CommandFailure notFound(
            String id, boolean complete, boolean skippedOffloaded, BrokerGroupFanOut fanOut) {
        String reason;
        if (complete && !fanOut.missingGroups().isEmpty()) {
            reason = "no message with the ID " + id + " was found, but it may be in broker group "
                    + String.join(", ", fanOut.missingGroups()) + ", which is unavailable";
        } else if (complete && skippedOffloaded) {
            reason = "no message with the ID " + id + " was found, but offloaded messages were searched only near the"
                    + " time in the ID, if it has one. To search others, run 'argosy message get' with --from and --to";
        } else if (complete) {
            reason = "no message has the ID " + id
                    + ". The message may have been deleted or compacted, or you may lack the describe permission on its topic";
        } else {
            reason = "no message with the ID " + id
                    + " was found before the search timed out; use a longer timeout, such as --timeout 5m";
        }
        if (!ID_PATTERN.matcher(id).matches()) {
            reason += ". To search by key, use 'argosy message query --key KEY'";
        }
        return CommandFailure.rejected(reason);
    }

    /** Returns up to {@code limit} matching messages, sorted by store time. */
    public Result find(List<Group> groups, FindMessagesRequest request, int limit) {
        long endNanos = System.nanoTime() + admin.timeout().toNanos();
        List<DisplayMessage> messages = new ArrayList<>();
        List<BlockingTransaction> blocking = new ArrayList<>();
        boolean complete = true;
        boolean skippedOffloaded = false;
        long readBytes = 0;

        for (GroupResult<Result> part :
                fanOut.queryWithLeaderCheck(admin, groups, group -> find(group, request, limit, endNanos))) {
            Partitions partitions = groups.size() == 1
                    ? Partitions.NONE
                    : Partitions.fetch(
                            admin,
                            List.of(part),
                            found -> found.messages.stream().map(DisplayMessage::topic));
            part.response().messages.forEach(message -> messages.add(message.withPartition(partitions)));
            blocking.addAll(part.response().blocking);
            skippedOffloaded |= part.response().skippedOffloaded;
            complete &= part.response().complete;
            readBytes += part.response().readBytes;
        }
        Comparator<DisplayMessage> byTime = Comparator.comparing(DisplayMessage::storedAt);
        messages.sort(request.getNewestFirst() ? byTime.reversed() : byTime);
        return new Result(
                messages.subList(0, Math.min(limit, messages.size())), complete, readBytes, blocking, skippedOffloaded);
    }

    private static boolean searchesAllTopics(FindMessagesRequest request) {
        return request.getTopic().isEmpty() && !request.getKey().isEmpty();
    }

    /**
     * Reduces each message and its dead-letter and redriven copies to one result. Prefers the earliest copy outside the
     * dead-letter queue.
     */
    static List<DisplayMessage> deduplicateCopies(List<DisplayMessage> messages) {
        Comparator<DisplayMessage> best =
                Comparator.comparing(DisplayMessage::isDeadLetter).thenComparing(DisplayMessage::storedAt);
        Map<List<String>, DisplayMessage> originals = new LinkedHashMap<>();
        messages.forEach(
                message -> originals.merge(message.identitySharedByCopies(), message, BinaryOperator.minBy(best)));
        return new ArrayList<>(originals.values());
    }

    static FindMessagesResponse fetchPage(AdminClient admin, Group group, FindMessagesRequest request) {
        try {
            FindMessagesResponse response = admin.request(group, stub -> stub.findMessages(request));
            if (request.hasBinaryKey() && !response.getUsedBinaryKey()) {
                throw CommandFailure.failed("broker group " + group.name()
                        + " runs an older version that cannot search for a binary key: upgrade it");
            }
            return response;
        } catch (CommandFailure e) {
            // An older broker responds "not found" to a search without a topic. Throw a different error, because the
            // caller would treat "not found" as an empty result.
            if (searchesAllTopics(request) && e.isNotFound()) {
                throw CommandFailure.unreachable("broker group " + group.name()
                        + " runs an older version that can search only one topic at a time: specify the topic");
            }
            throw e;
        }
    }

    private Result find(Group group, FindMessagesRequest request, int limit, long endNanos) {
        List<DisplayMessage> messages = new ArrayList<>();
        long readBytes = 0;

        String next = "";
        boolean skippedOffloaded = false;
        List<BlockingTransaction> blocking;
        do {
            FindMessagesRequest page = request.toBuilder()
                    .setNext(next)
                    .setWithHeldBack(true)
                    .setLimit(searchesAllTopics(request) ? Math.max(limit, PAGE_SIZE_MIN) : limit - messages.size())
                    .build();
            FindMessagesResponse response = fetchPage(admin, group, page);
            blocking = response.getBlockingTransactionsList();
            for (FoundMessage found : response.getMessagesList()) {
                messages.add(DisplayMessage.of(found, group.name()));
            }
            if (searchesAllTopics(request)) {
                messages.removeIf(message -> !includesTopic.test(message.topic()));
                messages = deduplicateCopies(messages);
            }
            readBytes += response.getReadBytes();

            skippedOffloaded |= response.getSkippedOffloaded();
            next = response.getNext();
        } while (!next.isEmpty() && messages.size() < limit && System.nanoTime() - endNanos < 0);
        return new Result(messages, next.isEmpty() || messages.size() >= limit, readBytes, blocking, skippedOffloaded);
    }
}
