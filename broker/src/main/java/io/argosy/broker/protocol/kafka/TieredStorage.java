package io.argosy.broker.protocol.kafka;

import static io.argosy.broker.protocol.kafka.AdminRejection.invalidConfig;

import io.argosy.broker.protocol.kafka.TopicConfigs.Config;
import io.argosy.proto.v1.DescribeReplicaResponse;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.wire.route.TopicPlacementPolicy;
import java.util.Optional;

/**
 * Presents offloading in the settings of Kafka's tiered storage. Offloading is a setting of broker groups, so a topic can only declare
 * what is in effect.
 *
 * @param hostWithoutOffloading a broker group of the topic that does not offload; empty if all do
 */
record TieredStorage(Optional<String> hostWithoutOffloading) {

    static final String ENABLE = "remote.storage.enable";

    private static final String LOCAL_RETENTION_DEFAULT = "-2";

    static TieredStorage of(String brokerGroup, DescribeReplicaResponse status) {
        boolean offloads = status.getBackup().getOffloading().getEnabled();
        return new TieredStorage(offloads ? Optional.empty() : Optional.of(brokerGroup));
    }

    boolean allHostsOffload() {
        return hostWithoutOffloading.isEmpty();
    }

    TieredStorage and(TieredStorage other) {
        return allHostsOffload() ? other : this;
    }

    private Optional<String> whyNotOffloaded(TopicInfo topic) {
        if (TopicPlacementPolicy.isCompacted(topic.getCompaction())) {
            return Optional.of("a compacted topic stays on the replicas");
        }
        return hostWithoutOffloading.map(
                host -> "broker group " + host + " does not offload; an operator can run 'argosy backup offload on'");
    }

    /** Describes the value in effect, even if the topic has declared the other one earlier. */
    Config describe(TopicInfo topic) {
        Optional<String> obstacle = whyNotOffloaded(topic);
        var config = new Config(
                ENABLE,
                "remote.log.storage.system.enable",
                TopicConfigs.BOOLEAN,
                obstacle.isEmpty(),
                obstacle.orElse("old records are offloaded to the backup's store"));
        return config.value().equalsIgnoreCase(topic.getKafkaSettingsMap().get(ENABLE))
                ? config.fromTopic(config.value())
                : config;
    }

    /**
     * @param value a well-formed value of any setting
     * @param topic the topic after the change
     * @throws AdminRejection if the value contradicts the offloading of the topic
     */
    void requireConsistent(String name, String value, TopicInfo topic) {
        Optional<String> obstacle = whyNotOffloaded(topic);
        if (obstacle.isPresent()) {
            if (name.equals(ENABLE) && Boolean.parseBoolean(value)) {
                throw invalidConfig(name + " must be false, because " + obstacle.get());
            }
            return;
        }
        boolean keepsLocal = (name.equals(ENABLE) && !Boolean.parseBoolean(value))
                || (name.equals("remote.log.copy.disable") && Boolean.parseBoolean(value));
        if (keepsLocal) {
            throw invalidConfig(
                    name + " cannot be " + value
                            + ", because the topic's broker groups offload all topics that are not compacted; remove the setting");
        }
        if (name.startsWith("local.retention.") && !value.equals(LOCAL_RETENTION_DEFAULT)) {
            throw invalidConfig(
                    name + " cannot be set for one topic, because all topics of a broker group share one"
                            + " local log; remove the setting. An operator can run 'argosy backup offload on --local-log SIZE'");
        }
    }
}
