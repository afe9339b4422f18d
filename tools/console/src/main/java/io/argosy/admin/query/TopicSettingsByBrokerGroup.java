package io.argosy.admin.query;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.BrokerGroupFanOut.GroupResult;
import io.argosy.admin.query.ListTopics.Row;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.client.internal.admin.SettingsRequestBuilder;
import io.argosy.client.internal.admin.TopicChangePlanner;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.proto.v1.TopicType;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;

/** The settings of one topic in each broker group that hosts it. There is at least one broker group. */
public record TopicSettingsByBrokerGroup(List<GroupResult<TopicInfo>> results) {
    public TopicSettingsByBrokerGroup {
        results = results.stream()
                .sorted(Comparator.comparing(part -> part.group().name()))
                .toList();
    }

    public static <T> TopicSettingsByBrokerGroup of(List<GroupResult<T>> responses, Function<T, TopicInfo> topic) {
        return new TopicSettingsByBrokerGroup(
                responses.stream().map(part -> part.map(topic)).toList());
    }

    public List<Group> groups() {
        return results.stream().map(GroupResult::group).toList();
    }

    /** Returns the newest settings, to which all broker groups will converge. */
    public TopicInfo newestSettings() {
        return SettingsRequestBuilder.newestSettingsOf(places());
    }

    public List<Integer> queueCounts() {
        return results.stream().map(part -> part.response().getQueueCount()).toList();
    }

    /** Returns the total number of queues, or the number of levels of a priority topic. */
    public int totalQueueCount() {
        return TopicChangePlanner.queueCount(TopicType.TOPIC_TYPE_UNSPECIFIED, places());
    }

    public boolean isPinned() {
        return places().stream().anyMatch(TopicInfo::getPinned);
    }

    public boolean isImporting() {
        return places().stream().anyMatch(TopicInfo::getImporting);
    }

    public boolean isPriority() {
        return TopicChangePlanner.isPriority(TopicType.TOPIC_TYPE_UNSPECIFIED, places());
    }

    private List<TopicInfo> places() {
        return results.stream().map(GroupResult::response).toList();
    }

    /**
     * Returns the topic as a single JSON object, however many broker groups host it. The object has the first broker
     * group's settings, the names of all hosting broker groups, and the total queue count.
     */
    public ObjectNode json() {
        return ListTopics.FIELDS
                .json(new Row(results.get(0).response(), BrokerGroupFanOut.formatGroupNames(results)))
                .put("pinned", isPinned())
                .put("queues", totalQueueCount());
    }

    public List<Row> rows() {
        return results.stream()
                .map(part -> new Row(part.response(), part.group().name()))
                .toList();
    }
}
