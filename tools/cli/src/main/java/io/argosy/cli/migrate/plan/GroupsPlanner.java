package io.argosy.cli.migrate.plan;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.broker.state.command.ConsumerGroupSettings;
import io.argosy.cli.migrate.source.SourceBroker;
import io.argosy.cli.migrate.source.SourceConsumerGroup;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.text.Durations;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Translates the consumer groups. It omits RocketMQ's defaults, because a limit in Argosy overrides the client's. */
final class GroupsPlanner {

    private static final String RESOURCE = "settings of consumer group";
    private static final int DEFAULT_RETRIES = 16;

    private final MigrationPlan plan;

    GroupsPlanner(MigrationPlan plan) {
        this.plan = plan;
    }

    void addAll(Collection<SourceBroker> brokers) {
        Map<String, List<SourceConsumerGroup>> groups = new TreeMap<>();
        for (SourceBroker broker : brokers) {
            broker.consumerGroups()
                    .forEach((name, group) -> groups.computeIfAbsent(name, first -> new ArrayList<>())
                            .add(group));
        }
        groups.forEach((name, variants) -> ResourceNames.groupNameError(name)
                .ifPresentOrElse(reason -> plan.omit("consumer group", name, reason), () -> add(name, variants)));
    }

    private void add(String name, List<SourceConsumerGroup> variants) {
        ObjectNode entry = plan.section("groups").putObject(name);
        if (variants.stream().anyMatch(group -> !group.consumeEnabled())) {
            plan.omit(
                    RESOURCE,
                    name,
                    "it has consumeEnable=false; keep its consumers stopped, or use 'argosy group pause'");
        }
        if (variants.stream().anyMatch(SourceConsumerGroup::ordered)) {
            plan.omit(
                    RESOURCE,
                    name,
                    "it has consumeMessageOrderly=true; in Argosy, gRPC consumers receive messages in order only from FIFO"
                            + " topics, so check the types of its topics");
        }
        SourceConsumerGroup group = variants.get(0);
        if (variants.stream()
                .anyMatch(other -> other.maxRetries() != group.maxRetries()
                        || !other.retryDelays().equals(group.retryDelays()))) {
            plan.omit(RESOURCE, name, "its retries differ between the brokers; set 'attempts' and 'delays' yourself");
            return;
        }
        if (group.maxRetries() < 0 || group.maxRetries() >= ConsumerGroupSettings.ATTEMPTS_MAX) {
            plan.omit(
                    RESOURCE,
                    name,
                    "it has retryMaxTimes=" + group.maxRetries() + ", and 'attempts' must be 1 to "
                            + ConsumerGroupSettings.ATTEMPTS_MAX);
        } else if (group.maxRetries() != DEFAULT_RETRIES) {
            entry.put("attempts", group.maxRetries() + 1);
        }
        List<Duration> delays = group.retryDelays();
        if (delays.size() > ConsumerGroupSettings.DELAYS_MAX
                || delays.stream()
                        .anyMatch(delay ->
                                delay.toMillis() <= 0 || delay.compareTo(ConsumerGroupSettings.DELAY_MAX) > 0)) {
            plan.omit(RESOURCE, name, "its retry policy exceeds the limits of 'delays'");
        } else if (!delays.isEmpty()) {
            delays.stream().map(Durations::format).forEach(entry.putArray("delays")::add);
        }
    }
}
