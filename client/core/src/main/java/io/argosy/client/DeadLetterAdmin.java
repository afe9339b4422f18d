package io.argosy.client;

import com.google.protobuf.InvalidProtocolBufferException;
import io.argosy.client.internal.admin.BrokerGroupAdmin;
import io.argosy.client.internal.admin.RedriveOrderIterator;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.DeadLetter;
import io.argosy.proto.v1.FindMessagesRequest;
import io.argosy.proto.v1.FindMessagesResponse;
import io.argosy.proto.v1.FoundMessage;
import io.argosy.proto.v1.ListDeadLettersRequest;
import io.argosy.proto.v1.ListDeadLettersResponse;
import io.argosy.proto.v1.RedriveRequest;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.FilterExpression;
import io.argosy.proto.v2.FilterType;
import io.argosy.wire.name.ResourceNames;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Reads one consumer group's dead-letter messages, and redrives them (sends them back to their topics). Only messages
 * that match the filter are affected.
 */
record DeadLetterAdmin(AdminBrokerGroupTargets targets, String group, Filter filter) {

    private record Position(int queueId, long offset) {}

    List<ReceivedMessage> readOldest(int max) {
        List<String> brokerGroups = targets.brokerGroups();
        List<ReceivedMessage> deadLetters = new ArrayList<>();
        brokerGroups.forEach(brokerGroup ->
                deadLetters.addAll(read(brokerGroup, oldestPositionsNotRedriven(brokerGroup, max), max)));
        if (deadLetters.isEmpty()) {
            requireGroup(brokerGroups);
        }
        return deadLetters.stream()
                .sorted(Comparator.comparing(ReceivedMessage::storedAt))
                .limit(max)
                .toList();
    }

    /**
     * Returns the queue IDs and offsets of the oldest messages in each dead-letter queue, leaving out those already
     * redriven (sent back to their topic).
     */
    private Set<Position> oldestPositionsNotRedriven(String brokerGroup, int max) {
        Set<Position> places = new HashSet<>();
        int queues = 1;
        for (int queueId = 0; queueId < queues; queueId++) {
            int before = places.size();
            long from = 0;
            long end;
            do {
                ListDeadLettersResponse page = fetchPage(brokerGroup, queueId, from);
                page.getLettersList()
                        .forEach(deadLetter ->
                                places.add(new Position(deadLetter.getQueueId(), deadLetter.getOffset())));
                queues = page.getEndOffsetsCount();
                end = queueId < queues ? page.getEndOffsets(queueId) : 0;
                from = page.getNextOffset();
            } while (from < end && places.size() - before < max);
        }
        return places;
    }

    /**
     * Reads up to {@code max} dead-letter messages from the queue positions in {@code wanted}. Messages at other
     * positions are dropped from the broker's response, which also includes messages that were already sent back to
     * their topic.
     */
    private List<ReceivedMessage> read(String brokerGroup, Set<Position> wanted, int max) {
        FindMessagesRequest.Builder request = FindMessagesRequest.newBuilder()
                .setTopic(ResourceNames.DEAD_LETTER_PREFIX + group)
                .setTags(filterExpression(FilterType.TAG))
                .setSql(filterExpression(FilterType.SQL));
        List<ReceivedMessage> deadLetters = new ArrayList<>();
        String what = "reading dead letters of " + group;
        int enough = Math.min(max, wanted.size());
        while (deadLetters.size() < enough) {
            FindMessagesResponse page =
                    targets.request(brokerGroup, AdminGrpc.getFindMessagesMethod(), request.build(), what);
            page.getMessagesList().stream()
                    .filter(found -> wanted.contains(new Position(found.getQueueId(), found.getOffset())))
                    .limit(enough - deadLetters.size())
                    .forEach(found -> deadLetters.add(toReceivedMessage(brokerGroup, found)));
            if (page.getNext().isEmpty()) {
                break;
            }
            request.setNext(page.getNext());
        }
        return deadLetters;
    }

    private ReceivedMessage toReceivedMessage(String brokerGroup, FoundMessage found) {
        if (!found.getLacks().isEmpty()) {
            throw new ArgosyException.Refused(
                    "reading dead letters of " + group + " requires the permission '" + found.getLacks()
                            + "'; ask an administrator for it",
                    Code.FORBIDDEN_VALUE);
        }
        io.argosy.proto.v2.Message.Builder message;
        try {
            message = io.argosy.proto.v2.Message.newBuilder().mergeFrom(found.getMessage());
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("a dead-letter message of " + group + " cannot be parsed", e);
        }
        message.getTopicBuilder().setName(found.getTopic());
        message.getSystemPropertiesBuilder()
                .setQueueId(found.getQueueId())
                .setQueueOffset(found.getOffset())
                .getStoreTimestampBuilder()
                .setSeconds(found.getStoredMillis() / 1000)
                .setNanos((int) (found.getStoredMillis() % 1000) * 1_000_000);
        return new DeliveredMessage(message.build(), brokerGroup);
    }

    long redrive(boolean onlyToGroup) {
        RedriveRequest template = RedriveRequest.newBuilder().setGroup(group).build();
        List<String> brokerGroups = targets.brokerGroups();
        long moved = 0;
        for (String brokerGroup : brokerGroups) {
            RedriveOrderIterator left = new RedriveOrderIterator(
                    (queueId, from) -> fetchPage(brokerGroup, queueId, from),
                    RedriveOrderIterator.SORTED_CHUNK_MESSAGES_MAX);
            for (List<DeadLetter> next = left.next(); !next.isEmpty(); next = left.next()) {
                moved += targets.adminForBrokerGroup(brokerGroup, "redriving dead letters of " + group)
                        .redrive(template, onlyToGroup, next, BrokerGroupAdmin.REDRIVE_BATCH_MAX, sent -> {});
            }
        }
        if (moved == 0) {
            requireGroup(brokerGroups);
        }
        return moved;
    }

    /**
     * Throws if the consumer group does not exist. Called when no dead-letter messages were found, so that a mistyped
     * group name gives an error instead of an empty result.
     */
    private void requireGroup(List<String> brokerGroups) {
        if (new ConsumerGroupAdmin(targets)
                .describeInEachBrokerGroup(brokerGroups, group)
                .isEmpty()) {
            throw AdminBrokerGroupTargets.groupNotFound(group);
        }
    }

    private ListDeadLettersResponse fetchPage(String brokerGroup, int queueId, long from) {
        ListDeadLettersRequest request = ListDeadLettersRequest.newBuilder()
                .setGroup(group)
                .setTags(filterExpression(FilterType.TAG))
                .setSql(filterExpression(FilterType.SQL))
                .build();
        return targets.adminForBrokerGroup(brokerGroup, "listing dead letters of " + group)
                .deadLetters(request, queueId, from);
    }

    /**
     * Returns the filter's expression if the filter has the given type, and otherwise an empty string. The match-all
     * filter also yields an empty string. Sending its expression would needlessly require permission to read the
     * messages.
     */
    private String filterExpression(FilterType type) {
        FilterExpression wanted = filter.toProto();
        return wanted.getType() == type && !filter.equals(Filter.ALL) ? wanted.getExpression() : "";
    }
}
