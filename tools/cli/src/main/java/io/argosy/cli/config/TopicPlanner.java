package io.argosy.cli.config;

import static io.argosy.cli.config.ConfigSchema.BROKER_GROUP;
import static io.argosy.cli.config.ConfigSchema.BROKER_GROUP_COUNT;
import static io.argosy.cli.config.ConfigSchema.QUEUES;
import static io.argosy.cli.config.ConfigSchema.RESERVE;
import static io.argosy.cli.config.ConfigSchema.TOPICS;
import static io.argosy.cli.config.ConfigSchema.TYPE;

import io.argosy.admin.AdminClient;
import io.argosy.admin.change.AlterTopic;
import io.argosy.admin.change.CreateTopic;
import io.argosy.admin.format.ControlCharEscaper;
import io.argosy.broker.state.topic.TopicLimits;
import io.argosy.cli.config.ClusterState.TopicState;
import io.argosy.cli.config.DesiredConfig.Resource;
import io.argosy.cli.topics.TopicBrokerGroupSpreader;
import io.argosy.client.internal.admin.BrokerGroupChooser;
import io.argosy.client.internal.admin.TopicChangePlanner;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.ClientInfo;
import io.argosy.proto.v1.DeleteTopicRequest;
import io.argosy.proto.v1.TopicType;
import io.argosy.wire.access.AccessPermission;
import io.argosy.wire.name.ResourceNames;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;

/** Plans the changes to topics: their creation, their broker groups, their settings and their deletion. */
record TopicPlanner(AdminClient admin, ClusterState cluster, ChangeRunner runner, Plan plan) {

    void addSteps() {
        Map<String, TopicState> existing = cluster.topics();
        // Lower reserves first, so that one file can move a part of the reserve pool from one topic to another.
        plan.desired().resources(TOPICS).values().stream()
                .sorted(Comparator.comparing(
                        wanted -> !lowersReserve(wanted, existing.getOrDefault(wanted.name(), TopicState.ABSENT))))
                .forEach(wanted -> addStep(wanted, existing.getOrDefault(wanted.name(), TopicState.ABSENT)));
        List<String> prunable = existing.keySet().stream()
                .filter(ResourceNames::creatableBySend)
                .toList();
        for (String name : plan.toPrune(TOPICS, prunable, this::reasonToKeep)) {
            plan.requireManage(AccessPermission.Resource.TOPIC, name);
            plan.addDeletion(TOPICS, name, () -> delete(name));
        }
    }

    private static boolean lowersReserve(Resource<TopicState, AlterTopicRequest.Builder> wanted, TopicState current) {
        return wanted.get(RESERVE)
                .filter(reserve -> reserve.value() < current.settings().getReserveBytes())
                .isPresent();
    }

    /**
     * Returns why {@code --prune} must not delete the topic, or empty if no connected client uses it. Brokers report
     * only a limited number of topics per client, so a client that exceeds this number is assumed to use every topic.
     */
    private Optional<String> reasonToKeep(String topic) {
        return plan.usedBy(client -> client.getTopicsList().contains(topic))
                .or(() -> cluster.clients().stream()
                        .filter(ClientInfo::getMoreTopics)
                        .findFirst()
                        .map(client -> "the connected client " + ControlCharEscaper.shown(client.getClientId())
                                + " uses more topics than the brokers list. If it does not use this one, run 'argosy"
                                + " topic delete " + topic + "'"));
    }

    private void addStep(Resource<TopicState, AlterTopicRequest.Builder> wanted, TopicState current) {
        if (!current.exists() && !ResourceNames.creatableBySend(wanted.name())) {
            runner.note("note: topic " + wanted.name()
                    + " is skipped, because the brokers have not created it yet; apply the file again when it exists");
            return;
        }
        plan.change(TOPICS, wanted, current.exists(), current, wanted.changedFrom(current))
                .ifPresent(change -> {
                    List<String> hosts = hosts(wanted, current);
                    problem(wanted, current, hosts)
                            .ifPresent(problem ->
                                    plan.reject(wanted.location() + ": topic " + wanted.name() + ": " + problem));
                    plan.requireManage(AccessPermission.Resource.TOPIC, wanted.name());
                    plan.add(List.of(change), () -> update(wanted, current, hosts));
                });
    }

    /**
     * Returns the broker groups that will host the topic. If the configuration file names none, these are the topic's
     * current broker groups, plus automatically chosen ones up to the configured count.
     */
    private List<String> hosts(Resource<TopicState, AlterTopicRequest.Builder> wanted, TopicState current) {
        Optional<List<String>> named = wanted.get(BROKER_GROUP).map(Setting.Value::value);
        if (named.isPresent()) {
            return named.get();
        }
        int count = wanted.get(BROKER_GROUP_COUNT).map(Setting.Value::value).orElse(1);
        List<String> hosts = new ArrayList<>(current.hosts());
        for (String name :
                BrokerGroupChooser.names(BrokerGroupChooser.hostsFor(wanted.name(), cluster.brokerGroups()))) {
            if (hosts.size() < count && !hosts.contains(name)) {
                hosts.add(name);
            }
        }
        return hosts;
    }

    private Optional<String> problem(
            Resource<TopicState, AlterTopicRequest.Builder> wanted, TopicState current, List<String> hosts) {
        return hostsProblem(wanted, current, hosts)
                .or(() -> spreadProblem(wanted, current, hosts))
                .or(() -> wanted.get(QUEUES).flatMap(queues -> queuesProblem(queues.value(), current, hosts)));
    }

    private Optional<String> hostsProblem(
            Resource<TopicState, AlterTopicRequest.Builder> wanted, TopicState current, List<String> hosts) {
        int count = wanted.get(BROKER_GROUP_COUNT).map(Setting.Value::value).orElse(hosts.size());
        if (wanted.get(BROKER_GROUP).isPresent() && count != hosts.size()) {
            return Optional.of("groups is " + count + ", but broker-group lists " + hosts + "; remove one of the two");
        }
        if (!hosts.containsAll(current.hosts()) || count < hosts.size()) {
            return Optional.of("the topic is hosted on " + current.hosts()
                    + ", and a broker group cannot be removed from a topic; correct broker-group or groups");
        }
        List<String> available = BrokerGroupChooser.names(BrokerGroupChooser.staying(cluster.brokerGroups()));
        return available.containsAll(added(current, hosts)) && count == hosts.size()
                ? Optional.empty()
                : Optional.of("the file asks for " + (count > hosts.size() ? count + " broker groups" : hosts)
                        + ", but the broker groups that accept topics are " + available);
    }

    private static Optional<String> spreadProblem(
            Resource<TopicState, AlterTopicRequest.Builder> wanted, TopicState current, List<String> hosts) {
        List<String> added = added(current, hosts);
        TopicType type = wanted.get(TYPE)
                .map(Setting.Value::value)
                .orElse(current.settings().getType());
        boolean changesFifo = !added.isEmpty() || type != current.settings().getType();
        if (type == TopicType.TOPIC_TYPE_FIFO && hosts.size() > 1 && changesFifo) {
            return Optional.of("a topic of type fifo " + TopicChangePlanner.FIFO_IN_ONE);
        }
        return current.exists() && !added.isEmpty()
                ? TopicBrokerGroupSpreader.problem(current.settings())
                : Optional.empty();
    }

    private static Optional<String> queuesProblem(int queues, TopicState current, List<String> hosts) {
        int min = current.queues() + added(current, hosts).size();
        if (queues < min) {
            return Optional.of("queues must be at least " + min + ", not " + queues + ", because "
                    + (queues < current.queues()
                            ? "queues cannot be removed"
                            : "each broker group needs at least one queue"));
        }
        return queues > (long) TopicLimits.QUEUES_MAX * hosts.size()
                ? Optional.of("a topic can have at most " + TopicLimits.QUEUES_MAX + " queues in each broker group")
                : Optional.empty();
    }

    private static List<String> added(TopicState current, List<String> hosts) {
        return hosts.stream().filter(name -> !current.hosts().contains(name)).toList();
    }

    /**
     * Creates the topic in those of the given broker groups that lack it. Then changes the topic's settings that still
     * differ from the configuration file.
     */
    private void update(Resource<TopicState, AlterTopicRequest.Builder> wanted, TopicState before, List<String> hosts) {
        TopicState current = before;
        if (!added(before, hosts).isEmpty()) {
            place(request(wanted, before), before, hosts);
            current = cluster.topic(wanted.name());
        }
        AlterTopicRequest request = request(wanted, current);
        if (!request.toBuilder().clearName().build().equals(AlterTopicRequest.getDefaultInstance())) {
            runner.apply(new AlterTopic(request, false), List.of());
        }
    }

    private static AlterTopicRequest request(
            Resource<TopicState, AlterTopicRequest.Builder> wanted, TopicState current) {
        AlterTopicRequest.Builder request = AlterTopicRequest.newBuilder().setName(wanted.name());
        wanted.changedFrom(current).forEach(value -> value.setIn(request));
        return request.build();
    }

    private void place(AlterTopicRequest settings, TopicState current, List<String> hosts) {
        String name = settings.getName();
        int queues = settings.getQueueCount();
        if (!current.exists()) {
            long retentionMillis = settings.getRetentionMillis();
            runner.apply(
                    new CreateTopic(
                            name,
                            queues == 0 ? null : queues,
                            hosts.size(),
                            retentionMillis == 0 ? null : Duration.ofMillis(retentionMillis),
                            settings.getWhenFull(),
                            settings.getReserveBytes(),
                            settings.getType(),
                            true),
                    hosts);
            return;
        }
        List<String> added = added(current, hosts);
        // Compute the number of queues for each added broker group, rounding down. Any remaining queues are added
        // afterwards, when the topic's settings are updated.
        OptionalInt share = queues == 0
                ? OptionalInt.empty()
                : OptionalInt.of(Math.min(queues / hosts.size(), (queues - current.queues()) / added.size()));
        runner.run(
                List.of(),
                each -> TopicBrokerGroupSpreader.spread(
                        admin, each, name, cluster.brokerGroups(current.hosts()), cluster.brokerGroups(added), share));
    }

    private void delete(String name) {
        DeleteTopicRequest request =
                DeleteTopicRequest.newBuilder().setName(name).build();
        runner.run(
                List.of(),
                each -> each.send(
                        admin, cluster.brokerGroups(cluster.topic(name).hosts()), stub -> stub.deleteTopic(request)));
    }
}
