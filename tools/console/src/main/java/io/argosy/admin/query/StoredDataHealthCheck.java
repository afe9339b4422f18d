package io.argosy.admin.query;

import io.argosy.admin.AdminClient;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.ParallelRequests;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.format.TextFormatting;
import io.argosy.admin.health.AggregatedGroupStats;
import io.argosy.admin.health.AlertThreshold;
import io.argosy.admin.health.ConsumerGroupHealthRules;
import io.argosy.admin.health.DeadLetterTotals;
import io.argosy.admin.health.GroupMeasurements;
import io.argosy.admin.health.GroupStatsSample;
import io.argosy.admin.health.HealthIssue;
import io.argosy.admin.health.HealthIssueKind;
import io.argosy.admin.health.NoLeaderDiagnosis;
import io.argosy.admin.health.ObservedReplica;
import io.argosy.admin.health.OffloadingIssues;
import io.argosy.admin.health.WaitingProducerRules;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.client.internal.admin.BrokerGroupChooser;
import io.argosy.client.internal.admin.TopicChangePlanner;
import io.argosy.client.internal.admin.TopicParts;
import io.argosy.proto.v1.ListTransactionsRequest;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.proto.v1.TopicType;
import io.argosy.proto.v1.TransactionInfo;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.name.ShellQuoting;
import io.argosy.wire.route.OrderedTopics;
import io.argosy.wire.route.TopicPlacementPolicy;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Collects health issues of stored data: transactions that have been open too long (parked), FIFO topics that span
 * several broker groups, consumer lag and dead-letter messages.
 */
final class StoredDataHealthCheck {

    /** The limit of parked transactions to fetch from one broker group, because each costs a disk read. */
    private static final int PARKED_TRANSACTIONS_MAX = 100;

    private final AdminClient admin;
    private final List<HealthIssue> issues = new ArrayList<>();

    private StoredDataHealthCheck(AdminClient admin) {
        this.admin = admin;
    }

    /**
     * Returns the health issues of transactions, FIFO topics and, if {@code withGroups} is set, consumer groups. Does
     * not query replicas that are already known to be unresponsive, to avoid waiting for timeouts.
     */
    static List<HealthIssue> issues(
            AdminClient admin, List<Group> members, List<ObservedReplica> observed, boolean withGroups) {
        StoredDataHealthCheck check = new StoredDataHealthCheck(admin);
        List<Group> led = observed.stream()
                .filter(replica ->
                        replica.queryError().isEmpty() && replica.role(observed).equals("LEADER"))
                .map(ObservedReplica::group)
                .distinct()
                .toList();
        List<Group> others = observed.stream()
                .map(ObservedReplica::group)
                .distinct()
                .filter(group -> !led.contains(group))
                .map(group -> withRespondingReplicas(group, observed))
                .filter(group -> !group.replicas().isEmpty())
                .toList();
        others.forEach(group -> check.issues.add(new HealthIssue(
                HealthIssueKind.NOT_KNOWN,
                group.name(),
                "cannot check the consumer groups and dead-letter queues of broker group " + group.name()
                        + ", because no leader responds")));
        check.checkTransactions(Stream.concat(led.stream(), others.stream()).toList());
        if (led.size() > 1 || withGroups) {
            check.checkTopics(led, BrokerGroupChooser.names(members), observed);
        }
        if (withGroups) {
            check.checkConsumerGroups(led);
        }
        return check.issues;
    }

    /** Returns the broker group with only the replicas that responded and have data. */
    private static Group withRespondingReplicas(Group group, List<ObservedReplica> observed) {
        var replicas = observed.stream()
                .filter(replica -> replica.group().equals(group))
                .filter(replica -> replica.status()
                        .filter(status -> !NoLeaderDiagnosis.isUninitialized(status))
                        .isPresent())
                .map(ObservedReplica::replica)
                .toList();
        return new Group(group.name(), group.uuid(), group.term(), Optional.empty(), replicas);
    }

    /** Checks for parked transactions and old Kafka transactions. Any replica can list them, even without a leader. */
    private void checkTransactions(List<Group> asked) {
        ListTransactionsRequest request = ListTransactionsRequest.newBuilder()
                .setParked(true)
                .setLimit(PARKED_TRANSACTIONS_MAX)
                .build();
        var responses = queryAll(
                asked,
                "transactions",
                brokerGroup -> List.of(admin.request(brokerGroup, stub -> stub.listTransactions(request))));
        responses.stream()
                .flatMap(response -> response.getKafkaTransactionsList().stream())
                .mapToDouble(open -> open.getAgeMillis() / 1e3)
                .filter(age -> age > AlertThreshold.KAFKA_TRANSACTION_SECONDS.value())
                .max()
                .ifPresent(age -> issues.add(new HealthIssue(
                        HealthIssueKind.OLD_KAFKA_TRANSACTION,
                        "",
                        "A Kafka transaction has been open for " + TextFormatting.formatTimeSpan(age)
                                + ", and delays the consumers of its queues.",
                        "Find out why its producer does not commit. To see its ID: argosy txn list",
                        JsonDocuments.newObject().put("seconds", age))));
        issues.addAll(WaitingProducerRules.findIssues(responses.stream()
                .flatMap(response -> response.getAwaitedTransactionsList().stream())
                .toList()));
        List<TransactionInfo> parked = responses.stream()
                .flatMap(response -> response.getTransactionsList().stream())
                .toList();
        if (parked.isEmpty()) {
            return;
        }
        boolean more = parked.size() >= PARKED_TRANSACTIONS_MAX;
        double seconds =
                parked.stream().mapToLong(TransactionInfo::getAgeMillis).max().orElseThrow() / 1e3;
        issues.add(new HealthIssue(
                HealthIssueKind.PARKED,
                "",
                (more ? "At least " : "") + TextFormatting.formatCount(parked.size(), "transaction")
                        + (parked.size() == 1
                                ? " is waiting for a commit or rollback, open for "
                                : " are waiting for a commit or rollback, the oldest open for ")
                        + TextFormatting.formatTimeSpan(seconds) + ".",
                "Check your application's data, then commit or roll back each transaction: argosy txn list --parked",
                JsonDocuments.newObject()
                        .put("transactions", parked.size())
                        .put("more", more)
                        .put("seconds", seconds)));
    }

    private void checkTopics(List<Group> led, List<String> members, List<ObservedReplica> observed) {
        Set<String> listed = ConcurrentHashMap.newKeySet();
        Map<String, Map<String, TopicInfo>> copies = new TreeMap<>();
        queryAll(led, "topics", group -> {
                    var topics = topicsOf(group);
                    listed.add(group.name());
                    return topics;
                })
                .forEach(found -> copies.computeIfAbsent(found.getValue().getName(), topic -> new TreeMap<>())
                        .put(found.getKey(), found.getValue()));
        checkImmovableTopics(
                copies,
                members,
                listed,
                observed.stream().map(replica -> replica.group().name()).collect(Collectors.toSet()));
        checkOffloading(copies, observed);
    }

    private void checkOffloading(Map<String, Map<String, TopicInfo>> copies, List<ObservedReplica> observed) {
        Set<String> offloading = observed.stream()
                .filter(replica -> replica.role(observed).equals("LEADER"))
                .filter(replica -> replica.status()
                        .filter(status -> status.getBackup().getOffloading().getEnabled())
                        .isPresent())
                .map(replica -> replica.group().name())
                .collect(Collectors.toSet());
        Map<String, Set<String>> hostsByTopic = new TreeMap<>();
        copies.forEach((topic, byBrokerGroup) -> {
            if (!ResourceNames.isInternalTopic(topic) && !isCompacted(byBrokerGroup.values())) {
                hostsByTopic.put(topic, byBrokerGroup.keySet());
            }
        });
        issues.addAll(OffloadingIssues.findPartlyOffloadedTopics(hostsByTopic, offloading));
    }

    private static boolean isCompacted(Collection<TopicInfo> copies) {
        return copies.stream().anyMatch(copy -> TopicPlacementPolicy.isCompacted(copy.getCompaction()));
    }

    /** Checks for copies that contradict each other, and for incomplete partition maps and queue lists. */
    private void checkImmovableTopics(
            Map<String, Map<String, TopicInfo>> copies,
            List<String> members,
            Set<String> listed,
            Set<String> registered) {
        copies.forEach((topic, byBrokerGroup) -> {
            boolean fifo =
                    byBrokerGroup.values().stream().anyMatch(copy -> copy.getType() == TopicType.TOPIC_TYPE_FIFO);
            var parts = TopicParts.of(
                    byBrokerGroup.entrySet(),
                    Map.Entry::getKey,
                    copy -> copy.getValue().getPartitionMap());
            boolean compacted = isCompacted(byBrokerGroup.values());
            checkParts(topic, compacted, parts, listed, registered);
            checkQueueList(topic, byBrokerGroup, group -> listed.contains(group) || !members.contains(group));
            long independentCopies = byBrokerGroup.entrySet().stream()
                    .map(copy -> copy.getValue().hasPartitionMap()
                            ? copy.getValue().getPartitionMap().getTopicUuid()
                            : copy.getKey())
                    .distinct()
                    .count();
            if (independentCopies == 1) {
                return;
            }
            List<String> hosts = List.copyOf(byBrokerGroup.keySet());
            String name = ShellQuoting.quoteLastArgument(topic);
            if (fifo) {
                addSplitTopic(
                        HealthIssueKind.FIFO_TOPIC_SPLIT,
                        "FIFO",
                        topic,
                        hosts,
                        "its message groups can be delivered out of order",
                        "To restore the order, let its consumers finish, and move its clients to a new FIFO topic. To give up the"
                                + " order instead: argosy topic alter --type normal " + name);
            } else if (byBrokerGroup.values().stream().anyMatch(TopicInfo::getPinned)) {
                addSplitTopic(
                        HealthIssueKind.PINNED_TOPIC_SPLIT,
                        "Pinned",
                        topic,
                        hosts,
                        "Kafka clients read only the pinned copy, or none if several are pinned",
                        beforeUnpin(topic, byBrokerGroup.values())
                                + " the topic's Kafka clients, and unpin it. That keeps all messages, and the next Kafka client gets the"
                                + " queues of all copies as partitions: " + unpinAdvice("", topic, compacted));
            } else if (compacted) {
                addSplitTopic(
                        HealthIssueKind.COMPACTED_TOPIC_SPLIT,
                        "Compacted",
                        topic,
                        hosts,
                        "Kafka clients cannot use it, and a key can keep an outdated value",
                        "Delete one copy with 'argosy topic delete --broker-group'. To keep all messages instead, which moves keys"
                                + " and rejects RocketMQ producers: argosy topic alter --pin " + name);
            } else if (TopicChangePlanner.haveDifferentLevels(byBrokerGroup.values())) {
                int levels = TopicChangePlanner.queueCount(TopicType.TOPIC_TYPE_PRIORITY, byBrokerGroup.values());
                issues.add(new HealthIssue(
                        HealthIssueKind.PRIORITY_TOPIC_SPLIT,
                        topic,
                        "The copies of priority topic " + topic + " in broker groups " + String.join(", ", hosts)
                                + " differ in their type or levels, so the effect of a priority depends on the broker group.",
                        "Give all copies the same type. To keep the priorities: argosy topic alter --type priority --queues "
                                + levels + " " + name,
                        JsonDocuments.newObject()
                                .put("brokerGroups", String.join(",", hosts))
                                .put("queues", levels)));
            }
        });
    }

    /** @param isChecked whether a broker group without a copy is known to lack the topic */
    private void checkQueueList(String topic, Map<String, TopicInfo> copies, Predicate<String> isChecked) {
        Map<String, Integer> missing = new TreeMap<>();
        copies.values().forEach(copy -> missing.putAll(copy.getOtherHostQueuesMap()));
        missing.keySet().removeIf(host -> copies.containsKey(host) || !isChecked.test(host));
        missing.forEach((host, queues) -> issues.add(new HealthIssue(
                HealthIssueKind.PART_MISSING,
                topic,
                "The queues of ordered topic " + topic + " in broker group " + host
                        + " are missing, so the sends of their keys fail.",
                OrderedTopics.missingQueuesRemedy(topic, host, queues),
                JsonDocuments.newObject().put("brokerGroups", host).put("queues", queues))));
    }

    private static String beforeUnpin(String topic, Collection<TopicInfo> copies) {
        if (ResourceNames.isInternalTopic(topic)) {
            return "Unpinned copies become partitions once all broker groups are available and upgraded. Otherwise, stop";
        }
        long mapCount = copies.stream()
                .filter(TopicInfo::hasPartitionMap)
                .map(copy -> copy.getPartitionMap().getTopicUuid())
                .distinct()
                .count();
        return mapCount > 1
                ? "If a restore has brought back an earlier topic of this name, do not unpin it, which would mix the messages"
                        + " of both. The restored broker group repeats the deletion within seconds, unless the earlier topic was"
                        + " purged; then repeat it yourself with --broker-group. Otherwise, stop"
                : "Stop";
    }

    /** A registered broker group that did not list its topics has a health issue of its own. */
    private void checkParts(
            String topic, boolean compacted, TopicParts parts, Set<String> listed, Set<String> registered) {
        Set<String> missing = new TreeSet<>();
        for (String host : parts.owners()) {
            List<String> absent = parts.absentParts(host);
            if (!absent.isEmpty() && !parts.isOwner(host) && listed.contains(absent.get(0))) {
                issues.add(new HealthIssue(
                        HealthIssueKind.PART_WITHOUT_OWNER,
                        topic,
                        "Broker group " + host + " has partitions of topic " + topic + ", but their owner "
                                + absent.get(0) + " does not have that topic.",
                        "A replaced or restored owner, or that of a dead-letter, retry or trace topic, adopts them within seconds. Otherwise, stop the topic's Kafka"
                                + " clients, and unpin these partitions, which keeps their messages: "
                                + unpinAdvice("--broker-group " + host + " ", topic, compacted),
                        JsonDocuments.newObject().put("brokerGroup", host).put("owner", absent.get(0))));
            } else {
                absent.stream()
                        .filter(group -> listed.contains(group) || !registered.contains(group))
                        .forEach(missing::add);
            }
        }
        if (!missing.isEmpty()) {
            issues.add(new HealthIssue(
                    HealthIssueKind.PART_MISSING,
                    topic,
                    "The partitions of topic " + topic + " in broker group " + String.join(", ", missing)
                            + " are missing.",
                    "Start or restore that broker group. If it is permanently lost, run 'argosy broker-group forget'; then start a new"
                            + " broker group of its name, or unpin the topic. If it is running, the log of the topic's owner says why it cannot create them.",
                    JsonDocuments.newObject().put("brokerGroups", String.join(",", missing))));
        }
    }

    /** Kafka clients do not pin a compacted topic with several copies. */
    private static String unpinAdvice(String options, String topic, boolean compacted) {
        String name = ShellQuoting.quoteLastArgument(topic);
        String unpin = "argosy topic alter --unpin --force " + options + name;
        return compacted
                ? unpin + " (once all copies are unpinned, also run: argosy topic alter --pin " + name + ")"
                : unpin;
    }

    private void addSplitTopic(
            HealthIssueKind kind,
            String adjective,
            String topic,
            List<String> brokerGroups,
            String effect,
            String remedy) {
        issues.add(new HealthIssue(
                kind,
                topic,
                adjective + " topic " + topic + " exists in broker groups " + String.join(", ", brokerGroups) + ", so "
                        + effect + ".",
                remedy,
                JsonDocuments.newObject().put("brokerGroups", String.join(",", brokerGroups))));
    }

    /** Returns pairs of the broker group's name and each of its topics. */
    private List<Map.Entry<String, TopicInfo>> topicsOf(Group brokerGroup) {
        return admin.forGroup(brokerGroup).topics().stream()
                .map(topic -> Map.entry(brokerGroup.name(), topic))
                .toList();
    }

    private void checkConsumerGroups(List<Group> led) {
        List<GroupStatsSample> rows = queryAll(
                led,
                "consumer groups",
                brokerGroup -> admin.forGroup(brokerGroup).groups("", true).stream()
                        .map(group -> new GroupStatsSample(group, brokerGroup.name()))
                        .toList());
        List<GroupMeasurements> measurements = new ArrayList<>();
        AggregatedGroupStats.byConsumerGroup(rows)
                .forEach((name, its) -> measurements.add(GroupMeasurements.of(name, AggregatedGroupStats.of(its))));
        List<DeadLetterTotals> deadLetters = CountDeadLetters.totalsByGroup(queryAll(
                led, "dead letters", brokerGroup -> new CountDeadLetters("").countInBrokerGroup(admin, brokerGroup)));
        issues.addAll(ConsumerGroupHealthRules.findIssues(measurements, deadLetters));
    }

    /** Queries in parallel and concatenates the results. A failed query becomes a health issue. */
    private <T> List<T> queryAll(List<Group> groups, String subject, Function<Group, List<T>> request) {
        List<T> all = new ArrayList<>();
        List<Supplier<List<T>>> responses = ParallelRequests.start(groups, request);
        for (int i = 0; i < groups.size(); i++) {
            try {
                all.addAll(responses.get(i).get());
            } catch (CommandFailure e) {
                String name = groups.get(i).name();
                issues.add(new HealthIssue(
                        HealthIssueKind.NOT_KNOWN,
                        name,
                        "the " + subject + " of broker group " + name + " are not known: " + e.getMessage()));
            }
        }
        return all;
    }
}
