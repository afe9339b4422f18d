package io.argosy.chaos.frames;

import static io.argosy.chaos.frames.AdminRequests.ONE_DAY;
import static io.argosy.chaos.frames.AdminRequests.RETENTION;
import static io.argosy.chaos.frames.AdminRequests.changeConfigs;
import static io.argosy.chaos.frames.AdminRequests.configOf;
import static io.argosy.chaos.frames.AdminRequests.configOfBroker;
import static io.argosy.chaos.frames.AdminRequests.createTopics;
import static io.argosy.chaos.frames.AdminRequests.describeConfigs;
import static io.argosy.chaos.frames.AdminRequests.newTopic;
import static io.argosy.chaos.frames.AdminRequests.replaceConfigs;
import static io.argosy.chaos.frames.AdminRequests.setConfigs;

import java.util.List;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;

/** DescribeConfigs, AlterConfigs and IncrementalAlterConfigs. */
final class ConfigScenarios {

    private ConfigScenarios() {}

    static void description(Scenario s) {
        ConfigResource topic = configOf(s.newName("", "TOPIC"));
        var created = (CreateTopicsResponseData) s.call(createTopics(newTopic(topic.name(), ONE_DAY)));
        s.awaitEarlierChanges();
        s.observeEachVersion(ApiKeys.DESCRIBE_CONFIGS, version -> s.call(describeConfigs(topic, RETENTION), version));
        s.ask("synonyms", describeConfigs(topic, RETENTION).setIncludeSynonyms(true));
        s.ask("unknown key", describeConfigs(topic, "unknown"));
        DescribeConfigsRequestData nullKeys = describeConfigs(topic);
        nullKeys.resources().get(0).setConfigurationKeys(null);
        int count = configs(s, nullKeys).size();
        s.observe(
                "empty lists all",
                count > 1 && configs(s, describeConfigs(topic)).size() == count);
        s.observe(
                "CreateTopics lists all",
                created.topics().find(topic.name()).configs().size() == count);
        DescribeConfigsRequestData repeated = describeConfigs(topic, "unknown");
        repeated.resources().add(repeated.resources().get(0));
        s.ask("repeated resource", repeated);
        s.ask("no resources", new DescribeConfigsRequestData());
    }

    /** The settings that Connect, Streams and other tools read. */
    static void defaults(Scenario s) {
        ConfigResource topic = configOf(s.topic().name());
        for (String key : List.of(
                "cleanup.policy",
                "compression.type",
                "max.message.bytes",
                "message.timestamp.type",
                "min.insync.replicas",
                "retention.bytes",
                "segment.bytes",
                "unclean.leader.election.enable")) {
            s.observe(key, values(s, topic, key));
        }
        for (String key : List.of("auto.create.topics.enable", "default.replication.factor", "num.partitions")) {
            s.observe(key, values(s, configOfBroker(s.nodeId()), key));
        }
    }

    static void otherResources(Scenario s) {
        BiConsumer<String, ConfigResource> probe = (label, resource) -> {
            s.ask(label + ", describe", describeConfigs(resource, "unknown"));
            String setting = resource.type() == ConfigResource.Type.BROKER ? "log." + ONE_DAY : ONE_DAY;
            s.ask(label + ", replace", replaceConfigs(resource, setting).setValidateOnly(true));
            s.ask(label + ", set", setConfigs(resource, setting).setValidateOnly(true));
        };
        probe.accept("unknown topic", configOf(s.unknownTopic().name()));
        probe.accept("illegal name", configOf("a b"));
        probe.accept("broker", configOfBroker(s.nodeId()));
        probe.accept("all brokers", configOfBroker(""));
        probe.accept("unknown broker", configOfBroker(99));
        probe.accept("broker without a number", configOfBroker("first"));
        probe.accept("consumer group", new ConfigResource(ConfigResource.Type.GROUP, s.group()));
        probe.accept("unknown type", new ConfigResource(ConfigResource.Type.UNKNOWN, "any"));
    }

    static void replacement(Scenario s) {
        ConfigResource topic = configOf(s.topic().name());
        s.observeEachVersion(ApiKeys.ALTER_CONFIGS, version -> s.call(replaceConfigs(topic, ONE_DAY), version));
        change(s, "validate only", topic, replaceConfigs(topic).setValidateOnly(true));
        change(s, "valid and unknown key", topic, replaceConfigs(topic, "retention.ms=3600000", "unknown=1"));
        change(s, "repeated key", topic, replaceConfigs(topic, ONE_DAY, ONE_DAY));
        change(s, "null value", topic, replaceConfigs(topic, RETENTION));
        change(s, "omitted key", topic, replaceConfigs(topic));
        s.ask("no resources", new AlterConfigsRequestData());
        // Kafka does not respond to a request that repeats a resource.
    }

    static void incrementalChanges(Scenario s) {
        ConfigResource topic = configOf(s.topic().name());
        s.observeEachVersion(ApiKeys.INCREMENTAL_ALTER_CONFIGS, version -> s.call(setConfigs(topic, ONE_DAY), version));
        change(
                s,
                "validate only",
                topic,
                setConfigs(topic, "retention.ms=3600000").setValidateOnly(true));
        change(s, "valid and unknown key", topic, setConfigs(topic, "retention.ms=3600000", "unknown=1"));
        change(s, "repeated key", topic, setConfigs(topic, ONE_DAY, ONE_DAY));
        change(s, "null value", topic, setConfigs(topic, RETENTION));
        change(s, "omitted key", topic, setConfigs(topic));
        change(s, "unknown operation", topic, changeConfigs(topic, (byte) 9, ONE_DAY));
        change(s, "append to a number", topic, changeConfigs(topic, OpType.APPEND.id(), ONE_DAY));
        change(s, "fraction of a second", topic, setConfigs(topic, "retention.ms=3600001"));
        change(s, "delete", topic, changeConfigs(topic, OpType.DELETE.id(), RETENTION));
        change(s, "delete an unknown key", topic, changeConfigs(topic, OpType.DELETE.id(), "unknown"));
        IncrementalAlterConfigsRequestData repeated = setConfigs(topic, ONE_DAY);
        repeated.resources().add(repeated.resources().iterator().next().duplicate());
        s.ask("repeated resource", repeated);
        s.ask("no resources", new IncrementalAlterConfigsRequestData());
        for (OpType operation : List.of(OpType.APPEND, OpType.SUBTRACT)) {
            for (String policy : List.of("delete", "compact")) {
                s.observe(
                        operation + " " + policy,
                        s.errors(s.call(changeConfigs(topic, operation.id(), "cleanup.policy=" + policy)
                                .setValidateOnly(true))));
            }
        }
        change(s, "tuning", topic, setConfigs(topic, "segment.ms=3600000"));
    }

    /** Each line has the distinct results of the three requests that take settings. */
    static void acceptedValues(Scenario s) {
        ConfigResource topic = configOf(s.topic().name());
        for (String setting : List.of(
                "cleanup.policy=delete",
                "cleanup.policy=compact",
                "cleanup.policy=compact,delete",
                "cleanup.policy=other",
                "compression.type=producer",
                "compression.type=gzip",
                "delete.retention.ms=1000",
                "flush.messages=1",
                "max.message.bytes=1000000",
                "max.message.bytes=10000000",
                "message.timestamp.type=CreateTime",
                "message.timestamp.type=LogAppendTime",
                "min.insync.replicas=1",
                "min.insync.replicas=2",
                "min.insync.replicas=0",
                "retention.bytes=-1",
                "retention.bytes=1000000",
                "retention.ms=-1",
                "retention.ms=-2",
                "retention.ms=0",
                "retention.ms=1000",
                "retention.ms= 3600000",
                "retention.ms=",
                "retention.ms=" + Long.MAX_VALUE,
                "segment.bytes=52428800",
                "segment.bytes=large",
                "unclean.leader.election.enable=false",
                "unclean.leader.election.enable=true")) {
            s.observe(
                    setting,
                    Stream.<ApiMessage>of(
                                    createTopics(newTopic(s.unknownTopic().name(), setting))
                                            .setValidateOnly(true),
                                    replaceConfigs(topic, setting),
                                    setConfigs(topic, setting))
                            .map(request -> s.errors(s.call(request)))
                            .distinct()
                            .collect(Collectors.joining(", ")));
        }
    }

    /** Observes the result of a change, and the topic's own settings after it. */
    private static void change(Scenario s, String label, ConfigResource topic, ApiMessage request) {
        String result = s.errors(s.call(request));
        s.awaitEarlierChanges();
        s.observe(
                label,
                result + " "
                        + configs(s, describeConfigs(topic)).stream()
                                .filter(config -> config.configSource() == ConfigSource.TOPIC_CONFIG.id())
                                .map(config -> config.name() + '=' + config.value())
                                .sorted()
                                .toList());
    }

    private static List<String> values(Scenario s, ConfigResource resource, String key) {
        return configs(s, describeConfigs(resource, key)).stream()
                .map(DescribeConfigsResourceResult::value)
                .toList();
    }

    private static List<DescribeConfigsResourceResult> configs(Scenario s, DescribeConfigsRequestData request) {
        return ((DescribeConfigsResponseData) s.call(request)).results().get(0).configs();
    }
}
