package io.argosy.chaos.frames;

import static io.argosy.chaos.frames.AdminRequests.configOf;
import static io.argosy.chaos.frames.AdminRequests.createTopics;
import static io.argosy.chaos.frames.AdminRequests.describeConfigs;
import static io.argosy.chaos.frames.AdminRequests.newTopic;
import static io.argosy.chaos.frames.AdminRequests.replaceConfigs;
import static io.argosy.chaos.frames.AdminRequests.setConfigs;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;

/** Observes how a broker treats topic settings. */
final class ConfigProbes {

    private ConfigProbes() {}

    /** Observes the distinct results of the three requests that take settings. */
    static void observeAcceptance(Scenario s, String setting) {
        ConfigResource topic = configOf(s.topic().name());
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

    /** Observes the result of a change, and the topic's own settings after it. */
    static void observeChange(Scenario s, String label, ConfigResource topic, ApiMessage request) {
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

    static List<DescribeConfigsResourceResult> configs(Scenario s, DescribeConfigsRequestData request) {
        return ((DescribeConfigsResponseData) s.call(request)).results().get(0).configs();
    }
}
