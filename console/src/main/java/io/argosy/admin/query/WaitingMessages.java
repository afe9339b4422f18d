package io.argosy.admin.query;

import io.argosy.admin.AdminClient;
import io.argosy.admin.AtOnce;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.Json;
import io.argosy.admin.format.Words;
import io.argosy.admin.health.GroupFacts;
import io.argosy.admin.health.GroupRow;
import io.argosy.admin.health.GroupSum;
import io.argosy.admin.health.GroupTroubles;
import io.argosy.admin.health.Leaderless;
import io.argosy.admin.health.LetterSum;
import io.argosy.admin.health.SeenReplica;
import io.argosy.admin.health.Trouble;
import io.argosy.admin.health.TroubleKind;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.proto.v1.ListTransactionsRequest;
import io.argosy.proto.v1.TopicType;
import io.argosy.proto.v1.TransactionInfo;
import io.argosy.wire.name.ShownName;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Collects health issues of stored data: parked transactions, split FIFO topics, lag and dead-letter messages. */
final class WaitingMessages {

    /** The maximum number of parked transactions fetched per broker group. Each costs a disk read. */
    private static final int PARKED_MAX = 100;

    private final AdminClient admin;
    private final List<Trouble> troubles = new ArrayList<>();

    private WaitingMessages(AdminClient admin) {
        this.admin = admin;
    }

    /** Collects the issues. Skips unresponsive replicas, which are already reported and would cause long waits. */
    static List<Trouble> troubles(AdminClient admin, List<SeenReplica> seen, boolean withGroups) {
        WaitingMessages look = new WaitingMessages(admin);
        List<Group> led = seen.stream()
                .filter(each -> each.problem().isEmpty() && each.role(seen).equals("LEADER"))
                .map(SeenReplica::group)
                .distinct()
                .toList();
        List<Group> others = seen.stream()
                .map(SeenReplica::group)
                .distinct()
                .filter(group -> !led.contains(group))
                .map(group -> answering(group, seen))
                .filter(group -> !group.replicas().isEmpty())
                .toList();
        others.forEach(group -> look.troubles.add(new Trouble(
                TroubleKind.NOT_KNOWN,
                group.name(),
                "cannot check the consumer groups and dead-letter queues of broker group " + group.name()
                        + ", because no leader responds")));
        look.transactions(Stream.concat(led.stream(), others.stream()).toList());
        if (led.size() > 1) {
            look.fifoTopics(led);
        }
        if (withGroups) {
            look.groups(led);
        }
        return look.troubles;
    }

    /** Returns the broker group with only the replicas that responded and have data. */
    private static Group answering(Group group, List<SeenReplica> seen) {
        return new Group(
                group.name(),
                group.uuid(),
                group.term(),
                Optional.empty(),
                seen.stream()
                        .filter(each -> each.group().equals(group))
                        .filter(each -> each.own()
                                .filter(own -> !Leaderless.isEmpty(own))
                                .isPresent())
                        .map(SeenReplica::replica)
                        .toList());
    }

    /** Checks for parked transactions. Any replica can list them, even without a leader. */
    private void transactions(List<Group> asked) {
        ListTransactionsRequest request = ListTransactionsRequest.newBuilder()
                .setParked(true)
                .setLimit(PARKED_MAX)
                .build();
        List<TransactionInfo> parked = ask(
                asked,
                "transactions",
                where ->
                        admin.ask(where, stub -> stub.listTransactions(request)).getTransactionsList());
        if (parked.isEmpty()) {
            return;
        }
        boolean more = parked.size() >= PARKED_MAX;
        double seconds =
                parked.stream().mapToLong(TransactionInfo::getAgeMillis).max().orElseThrow() / 1e3;
        troubles.add(new Trouble(
                TroubleKind.PARKED,
                "",
                (more ? "At least " : "") + Words.count(parked.size(), "transaction")
                        + (parked.size() == 1
                                ? " is waiting for a commit or rollback, open for "
                                : " are waiting for a commit or rollback, the oldest open for ")
                        + Words.span(seconds) + ".",
                "Check your application's data, then commit or roll back each transaction: argosy txn list --parked",
                Json.object()
                        .put("transactions", parked.size())
                        .put("more", more)
                        .put("seconds", seconds)));
    }

    /** Checks for FIFO topics that span several broker groups, which breaks their ordering. */
    private void fifoTopics(List<Group> led) {
        Map<String, SortedSet<String>> brokerGroups = new TreeMap<>();
        ask(led, "topics", this::fifoTopicsOf)
                .forEach(found -> brokerGroups
                        .computeIfAbsent(found.getKey(), topic -> new TreeSet<>())
                        .add(found.getValue()));
        brokerGroups.forEach((topic, names) -> {
            if (names.size() > 1) {
                troubles.add(new Trouble(
                        TroubleKind.FIFO_TOPIC_SPLIT,
                        topic,
                        "FIFO topic " + topic + " exists in broker groups " + String.join(", ", names)
                                + ", so its message groups can be delivered out of order.",
                        "Stop the topic's producers and let its consumers finish. Then delete the topic from all"
                                + " broker groups but one: argosy topic delete --broker-group NAME "
                                + ShownName.last(topic),
                        Json.object().put("brokerGroups", String.join(",", names))));
            }
        });
    }

    /** Returns the broker group's FIFO topics, as pairs of topic and broker group name. */
    private List<Map.Entry<String, String>> fifoTopicsOf(Group where) {
        return admin.at(where).topics().stream()
                .filter(topic -> topic.getType() == TopicType.TOPIC_TYPE_FIFO)
                .map(topic -> Map.entry(topic.getName(), where.name()))
                .toList();
    }

    private void groups(List<Group> led) {
        List<GroupRow> rows = ask(
                led,
                "consumer groups",
                where -> admin.at(where).groups("", true).stream()
                        .map(group -> new GroupRow(group, where.name()))
                        .toList());
        List<GroupFacts> facts = new ArrayList<>();
        GroupSum.consuming(rows).forEach((name, its) -> facts.add(GroupFacts.of(name, GroupSum.of(its))));
        List<LetterSum> letters =
                CountDeadLetters.sums(ask(led, "dead letters", where -> new CountDeadLetters("").in(admin, where)));
        troubles.addAll(GroupTroubles.of(facts, letters));
    }

    /** Queries all broker groups in parallel, and records an issue for each that fails. */
    private <T> List<T> ask(List<Group> groups, String what, Function<Group, List<T>> question) {
        List<T> all = new ArrayList<>();
        List<Supplier<List<T>>> answers = AtOnce.ask(groups, question);
        for (int i = 0; i < groups.size(); i++) {
            try {
                all.addAll(answers.get(i).get());
            } catch (CommandFailure e) {
                String name = groups.get(i).name();
                troubles.add(new Trouble(
                        TroubleKind.NOT_KNOWN,
                        name,
                        "the " + what + " of broker group " + name + " are not known: " + e.getMessage()));
            }
        }
        return all;
    }
}
