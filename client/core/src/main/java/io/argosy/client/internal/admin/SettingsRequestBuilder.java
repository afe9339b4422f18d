package io.argosy.client.internal.admin;

import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.ConfigureGroupRequest;
import io.argosy.proto.v1.GroupSettingsInfo;
import io.argosy.proto.v1.IfAllFail;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.wire.route.TopicPlacementPolicy;
import io.argosy.wire.topic.TopicSetting;
import io.argosy.wire.topic.TopicValues;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/**
 * Builds the requests that change the settings of a topic or consumer group, one request for each broker group.
 *
 * <p>Broker groups copy settings from each other, and the copy with the newest timestamp wins. All requests of one
 * change therefore carry the same timestamp. A broker group may have missed earlier changes, so its request includes
 * those too. Otherwise its outdated values would get the new timestamp and spread to the others.
 */
public final class SettingsRequestBuilder {

    private SettingsRequestBuilder() {}

    /**
     * Picks, among several broker groups' descriptions of one topic, the one with the newest settings. All broker
     * groups will eventually adopt those settings.
     *
     * @param places the topic's description from each broker group that hosts it; must not be empty
     */
    public static TopicInfo newestSettingsOf(Collection<TopicInfo> places) {
        return Collections.max(
                places,
                Comparator.comparingLong(TopicInfo::getChangedMillis)
                        .thenComparingLong(TopicInfo::getPartialChangeMillis));
    }

    /** Returns the time of the last change of a topic's settings, including a partial one (ADR 152); 0 if there was none. */
    public static long lastChangeMillis(TopicInfo topic) {
        return Math.max(topic.getChangedMillis(), topic.getPartialChangeMillis());
    }

    /**
     * Builds one broker group's request to alter a topic.
     *
     * @param all the topic in every broker group that hosts it, including this one
     */
    public static AlterTopicRequest.Builder alterTopicRequest(
            AlterTopicRequest change, TopicInfo here, Collection<TopicInfo> all, long nowMillis) {
        TopicInfo newest = newestSettingsOf(all);
        long lastMillis = all.stream()
                .mapToLong(SettingsRequestBuilder::lastChangeMillis)
                .max()
                .orElseThrow();
        long changeMillis = Math.max(nowMillis, lastMillis + 1);
        if (lastMillis > newest.getChangedMillis()) {
            // The latest change is partial, so each host merges the settings itself. If it has the latest, its result
            // must win.
            return change.toBuilder()
                    .setChangedMillis(lastChangeMillis(here) == lastMillis ? changeMillis + 1 : changeMillis);
        }
        AlterTopicRequest.Builder request = AlterTopicRequest.newBuilder();
        if (here.getChangedMillis() < newest.getChangedMillis()) {
            if ((change.getAtOnce() && hasGracePeriod(newest)) || wouldCompactSeparateCopy(here, newest)) {
                // The missed changes must still wait, or would be rejected. An older timestamp leaves them to the
                // synchronization.
                return change.toBuilder().setChangedMillis(here.getChangedMillis() + 1);
            }
            // A higher reserve can need a permission, and wins the synchronization anyway.
            if (newest.getReserveBytes() < here.getReserveBytes()) {
                request.setReserveBytes(newest.getReserveBytes());
            }
            request.setRetentionMillis(newest.getRetentionMillis())
                    .setRetentionBytes(newest.getRetentionBytes())
                    .setWhenFull(newest.getWhenFull())
                    .setPermission(newest.getPermission());
            request.addAllRemovedKafkaSettings(here.getKafkaSettingsMap().keySet())
                    .putAllKafkaSettings(newest.getKafkaSettingsMap());
            if (newest.hasCompaction()) {
                request.setCompaction(newest.getCompaction());
            }
            if (newest.getDedupWindowMillis() != 0) { // Older brokers report none of these settings.
                TopicValues.of(newest)
                        .withDefaults()
                        .filter((setting, value) ->
                                TopicSetting.TAGGED.contains(setting) && value != setting.valueIn(here))
                        .writeTo(request);
            }
        }
        return request.mergeFrom(change).setChangedMillis(changeMillis);
    }

    private static boolean wouldCompactSeparateCopy(TopicInfo here, TopicInfo newest) {
        return TopicPlacementPolicy.isCompacted(newest.getCompaction())
                && !TopicPlacementPolicy.isCompacted(here.getCompaction())
                && !here.hasPartitionMap();
    }

    private static boolean hasGracePeriod(TopicInfo topic) {
        return topic.getOldRetentionUntilMillis() != 0
                || topic.getOldRetentionBytesUntilMillis() != 0
                || topic.getCompactsFromMillis() != 0
                || topic.getDeletesFromMillis() != 0;
    }

    /**
     * Returns whether any broker group ignored the requested {@code ifAllFail} setting because it runs an older
     * version. That setting controls whether delivery slows down while consumers fail to process every message.
     */
    public static boolean wasAllFailPolicyIgnored(ConfigureGroupRequest change, List<GroupSettingsInfo> results) {
        return change.getIfAllFail() != IfAllFail.IF_ALL_FAIL_UNSPECIFIED
                && results.stream().anyMatch(result -> result.getIfAllFail() != change.getIfAllFail());
    }

    /** Returns whether a broker group ignored the requested acknowledgement timeout, because it runs an older version. */
    public static boolean wasAckTimeoutIgnored(ConfigureGroupRequest change, List<GroupSettingsInfo> results) {
        return change.getAckTimeoutMillis() != 0
                && results.stream().anyMatch(result -> result.getAckTimeoutMillis() == 0);
    }
}
