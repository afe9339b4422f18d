package io.argosy.client.internal.admin;

import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.ConfigureGroupRequest;
import io.argosy.proto.v1.DescribeCallerRequest;
import io.argosy.proto.v1.IfExpired;
import io.argosy.proto.v1.TopicType;
import io.argosy.wire.protocol.SettingDefaults;
import java.util.Optional;

/**
 * Checks that a broker group supports the settings of feature level 18 that a change uses. Run it on every broker group
 * before the change, because older brokers would ignore those settings and apply the others.
 *
 * @param setting one such setting of the change, for the error message; an empty string if it has none
 */
public record FeatureLevelCheck(String setting) {

    private static final int LEVEL = 18;

    public static FeatureLevelCheck ofTopic(TopicType type, long ttlMillis, long dedupWindowMillis) {
        if (type == TopicType.TOPIC_TYPE_PRIORITY) {
            return new FeatureLevelCheck("a priority topic");
        }
        if (ttlMillis != 0) {
            return new FeatureLevelCheck("a time to live");
        }
        boolean defaultWindow = dedupWindowMillis == 0 || dedupWindowMillis == SettingDefaults.DEDUP_WINDOW.toMillis();
        return new FeatureLevelCheck(defaultWindow ? "" : "a deduplication window");
    }

    public static FeatureLevelCheck of(AlterTopicRequest change) {
        return ofTopic(change.getType(), change.getTtlMillis(), change.getDedupWindowMillis());
    }

    public static FeatureLevelCheck of(ConfigureGroupRequest change) {
        if (change.hasPriorityFactor() && change.getPriorityFactor() != SettingDefaults.PRIORITY_FACTOR_STRICT) {
            return new FeatureLevelCheck("a priority factor");
        }
        return new FeatureLevelCheck(
                change.getIfExpired() == IfExpired.IF_EXPIRED_DISCARD ? "discarding expired messages" : "");
    }

    /** Returns why the broker group cannot apply the change; empty if it can. */
    public Optional<String> problemIn(String brokerGroup, BrokerGroupAdmin admin) {
        if (setting.isEmpty()) {
            return Optional.empty();
        }
        var caller = admin.call(AdminGrpc.getDescribeCallerMethod(), DescribeCallerRequest.getDefaultInstance());
        return caller.getFeatureLevel() >= LEVEL
                ? Optional.empty()
                : Optional.of("nothing was changed: " + setting + " needs feature level " + LEVEL
                        + ", which broker group " + brokerGroup
                        + " has not reached. Upgrade all its replicas, then run 'argosy raft features --raise'");
    }
}
