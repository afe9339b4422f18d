package io.argosy.client.internal.admin;

import com.google.protobuf.Message;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.ClientEnd;
import io.argosy.proto.v1.ClientInfo;
import io.argosy.proto.v1.DeadLetter;
import io.argosy.proto.v1.DeletedInfo;
import io.argosy.proto.v1.DescribeGroupRequest;
import io.argosy.proto.v1.DescribeGroupResponse;
import io.argosy.proto.v1.DescribeTopicRequest;
import io.argosy.proto.v1.DescribeTopicResponse;
import io.argosy.proto.v1.GroupFigures;
import io.argosy.proto.v1.ListClientsRequest;
import io.argosy.proto.v1.ListClientsResponse;
import io.argosy.proto.v1.ListDeadLettersRequest;
import io.argosy.proto.v1.ListDeadLettersResponse;
import io.argosy.proto.v1.ListDeletedRequest;
import io.argosy.proto.v1.ListDeletedResponse;
import io.argosy.proto.v1.ListGroupsRequest;
import io.argosy.proto.v1.ListGroupsResponse;
import io.argosy.proto.v1.ListTopicsRequest;
import io.argosy.proto.v1.ListTopicsResponse;
import io.argosy.proto.v1.LogSpace;
import io.argosy.proto.v1.PausedGroup;
import io.argosy.proto.v1.RedriveRequest;
import io.argosy.proto.v1.TopicFigures;
import io.argosy.proto.v1.TopicInfo;
import io.grpc.MethodDescriptor;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.function.Predicate;

/**
 * The admin operations of one broker group that {@code ArgosyAdmin}, the CLI and the console share. An implementation
 * supplies the transport: it finds a replica, retries, and converts errors. All methods block.
 */
public interface BrokerGroupAdmin {

    /** The maximum number of messages that a broker accepts in one redrive request. */
    int REDRIVE_BATCH_MAX = 100;

    /**
     * One entry of a topic listing.
     *
     * @param statistics the topic's statistics; empty if the broker group has no leader or runs an older version
     * @param log the space in the broker group's log; also empty if the caller may not describe the cluster
     */
    record ListedTopic(TopicInfo settings, Optional<TopicFigures> statistics, Optional<LogSpace> log) {
        public ListedTopic(TopicInfo settings, Optional<TopicFigures> figures) {
            this(settings, figures, Optional.empty());
        }

        public String name() {
            return settings.getName();
        }
    }

    /**
     * One entry of a consumer group listing.
     *
     * @param statistics the group's statistics, such as its lag; empty if the broker group has no leader or runs an older
     *     version
     * @param statisticsComputedAtMillis when the leader computed the statistics
     */
    record ListedGroup(
            String name,
            Optional<PausedGroup> pause,
            Optional<GroupFigures> statistics,
            long statisticsComputedAtMillis) {}

    <Q, R extends Message> R call(MethodDescriptor<Q, R> method, Q request);

    /** @param withUse whether to include the topic's consumer groups and the age of its newest message */
    default DescribeTopicResponse describeTopic(String name, boolean withUse) {
        var request = DescribeTopicRequest.newBuilder().setName(name).setWithUse(withUse);
        return call(AdminGrpc.getDescribeTopicMethod(), request.build());
    }

    default DescribeGroupResponse describeGroup(String name) {
        var request = DescribeGroupRequest.newBuilder().setName(name);
        return call(AdminGrpc.getDescribeGroupMethod(), request.build());
    }

    /** Returns the number of messages that the topic retains. */
    static long messageCount(DescribeTopicResponse topic) {
        return topic.getQueuesList().stream()
                .mapToLong(queue -> queue.getMaxOffset() - queue.getMinOffset())
                .sum();
    }

    default List<TopicInfo> topics() {
        return topics("", false).stream().map(ListedTopic::settings).toList();
    }

    /** Lists the topics whose names start with the prefix, sorted by name. */
    default List<ListedTopic> topics(String prefix, boolean withFigures) {
        var request = ListTopicsRequest.newBuilder().setFigures(withFigures);
        return readPages(
                prefix,
                after -> call(
                        AdminGrpc.getListTopicsMethod(), request.setAfter(after).build()),
                BrokerGroupAdmin::topicsIn,
                ListedTopic::name,
                ListTopicsResponse::getMore);
    }

    /** Lists the consumer groups whose names start with the prefix, sorted by name. */
    default List<ListedGroup> groups(String prefix, boolean withFigures) {
        var request = ListGroupsRequest.newBuilder().setFigures(withFigures);
        return readPages(
                prefix,
                after -> call(
                        AdminGrpc.getListGroupsMethod(), request.setAfter(after).build()),
                BrokerGroupAdmin::groupsIn,
                ListedGroup::name,
                ListGroupsResponse::getMore);
    }

    /** Returns the named consumer group with its statistics, such as its lag, or empty if the group does not exist. */
    default Optional<ListedGroup> group(String name) {
        // The list RPC returns the consumer group names after a given string. Pass a string that sorts just before this
        // name, so that the wanted consumer group is the first result.
        String before = name.substring(0, name.length() - 1) + (char) (name.charAt(name.length() - 1) - 1) + '\uffff';
        var request =
                ListGroupsRequest.newBuilder().setAfter(before).setLimit(1).setFigures(true);
        return groupsIn(call(AdminGrpc.getListGroupsMethod(), request.build())).stream()
                .filter(group -> group.name.equals(name))
                .findFirst();
    }

    /**
     * Lists connected and recently disconnected clients.
     *
     * @param group a consumer group, or empty for all clients
     */
    default List<ClientInfo> clients(String group) {
        var request = ListClientsRequest.newBuilder().setGroup(group);
        return readPages(
                "",
                after -> call(
                        AdminGrpc.getListClientsMethod(),
                        request.setAfter(after).build()),
                ListClientsResponse::getClientsList,
                ClientInfo::getClientId,
                ListClientsResponse::getMore);
    }

    /** Lists the connected clients of a consumer group, or all of them if {@code group} is empty. */
    default List<ClientInfo> connectedClients(String group) {
        return clients(group).stream()
                .filter(client -> client.getEnd() == ClientEnd.CLIENT_END_NONE)
                .toList();
    }

    /**
     * Lists the deleted topics or consumer groups that can still be restored.
     *
     * @param ofGroups whether to list consumer groups instead of topics
     * @param name the name to look for, or empty for all names
     */
    default List<DeletedInfo> listDeletedResources(boolean ofGroups, String name) {
        var request = ListDeletedRequest.newBuilder().setGroups(ofGroups).setName(name);
        Function<String, ListDeletedResponse> page = after -> call(
                AdminGrpc.getListDeletedMethod(),
                request.setAfterId(after.isEmpty() ? 0 : Integer.parseInt(after))
                        .build());
        return readPages(
                "",
                page,
                ListDeletedResponse::getDeletedList,
                info -> Integer.toString(info.getId()),
                ListDeletedResponse::getMore);
    }

    /**
     * Lists one page of a dead-letter queue, starting at offset {@code from}. It includes only messages that match the
     * query and have not yet been sent back to their topic.
     */
    default ListDeadLettersResponse deadLetters(ListDeadLettersRequest query, int queueId, long from) {
        var request = query.toBuilder().setQueueId(queueId).setFromOffset(from);
        return call(AdminGrpc.getListDeadLettersMethod(), request.build());
    }

    /**
     * Sends dead-letter messages back to their original topics, in batches, and returns how many were sent back.
     *
     * @param template a request with all fields set except the list of messages
     * @param afterBatch receives the number of messages sent so far, and may block to limit the rate
     */
    default long redrive(
            RedriveRequest template,
            boolean onlyToGroup,
            List<DeadLetter> deadLetters,
            int batchSize,
            IntConsumer afterBatch) {
        var method = onlyToGroup ? AdminGrpc.getRedriveToGroupMethod() : AdminGrpc.getRedriveMethod();
        long moved = 0;
        List<DeadLetter> alternating = RedriveOrderIterator.alternateOriginQueues(deadLetters);
        for (int first = 0; first < alternating.size(); first += batchSize) {
            int end = Math.min(alternating.size(), first + batchSize);
            var request = template.toBuilder().addAllLetters(alternating.subList(first, end));
            moved += call(method, request.build()).getMoved();
            afterBatch.accept(end);
        }
        return moved;
    }

    private static List<ListedTopic> topicsIn(ListTopicsResponse page) {
        Map<String, TopicFigures> figures = new HashMap<>();
        page.getFiguresList().forEach(topicFigures -> figures.put(topicFigures.getName(), topicFigures));
        Optional<LogSpace> log = page.hasLogSpace() ? Optional.of(page.getLogSpace()) : Optional.empty();
        return page.getTopicsList().stream()
                .map(topic -> new ListedTopic(topic, Optional.ofNullable(figures.get(topic.getName())), log))
                .toList();
    }

    private static List<ListedGroup> groupsIn(ListGroupsResponse page) {
        Map<String, PausedGroup> paused = new HashMap<>();
        page.getPausedList().forEach(pause -> paused.put(pause.getName(), pause));
        Map<String, GroupFigures> figures = new HashMap<>();
        page.getFiguresList().forEach(groupFigures -> figures.put(groupFigures.getName(), groupFigures));
        return page.getGroupsList().stream()
                .map(name -> new ListedGroup(
                        name,
                        Optional.ofNullable(paused.get(name)),
                        Optional.ofNullable(figures.get(name)),
                        page.getFiguresMillis()))
                .toList();
    }

    /**
     * Reads a paginated, sorted listing and returns the items whose key starts with the prefix. Stops at the last page,
     * or at the first page that has no such item.
     */
    private static <P, T> List<T> readPages(
            String prefix,
            Function<String, P> pageAfter,
            Function<P, List<T>> items,
            Function<T, String> key,
            Predicate<P> more) {
        List<T> all = new ArrayList<>();
        while (true) {
            P page = pageAfter.apply(all.isEmpty() ? prefix : key.apply(all.get(all.size() - 1)));
            List<T> found = items.apply(page).stream()
                    .filter(item -> key.apply(item).startsWith(prefix))
                    .toList();
            all.addAll(found);
            if (found.isEmpty() || !more.test(page)) {
                return all;
            }
        }
    }
}
