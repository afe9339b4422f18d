package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.chaos.RemotingClientProcess.Line;
import io.argosy.wire.testing.LongRun;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Unchanged remoting clients send and consume in every mode while the leader is killed five times. */
@ExtendWith(SharedCluster.class)
@LongRun
class RemotingLeaderLossIT {

    private static final int LEADER_KILLS = 5;

    /** The clients' own default timeout. */
    private static final String[] SETTINGS = {"timeout=3000"};

    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    private static final String NORMAL_TOPIC = "classic-loss";
    private static final String ORDERED_TOPIC = "classic-loss-ordered";
    private static final String TRANSACTION_TOPIC = "classic-loss-tx";

    private record Position(String queue, String offset) {}

    @Test
    void nothingIsLostOrOutOfOrderOrCommittedTwice(TestCluster cluster) {
        try (RemotingClientProcess sender = cluster.remotingClient("4.9.8", SETTINGS);
                RemotingClientProcess decider = cluster.remotingClient("5.3.3", SETTINGS);
                RemotingClientProcess reader = cluster.remotingClient("4.9.8", SETTINGS);
                RemotingClientProcess puller = cluster.remotingClient("5.3.3", SETTINGS)) {
            reader.request("consuming", "consume", "loss-push", NORMAL_TOPIC);
            reader.request("consuming", "orderly", "loss-orderly", ORDERED_TOPIC);
            reader.request("consuming", "consume", "loss-tx", TRANSACTION_TOPIC);
            puller.request("consuming", "lite", "loss-lite", NORMAL_TOPIC);
            sender.request("loading", "load", "plain", "p", NORMAL_TOPIC);
            sender.request("loading", "load", "ordered", "p", ORDERED_TOPIC);
            decider.request("loading", "load", "transaction", "tx", TRANSACTION_TOPIC);
            for (int kill = 0; kill < LEADER_KILLS; kill++) {
                awaitMoreAcks(sender, NORMAL_TOPIC);
                awaitMoreAcks(sender, ORDERED_TOPIC);
                awaitMoreAcks(decider, TRANSACTION_TOPIC);
                int leader = cluster.awaitLeader();
                cluster.kill(leader);
                awaitMoreAcks(sender, NORMAL_TOPIC);
                awaitMoreAcks(sender, ORDERED_TOPIC);
                awaitMoreAcks(decider, TRANSACTION_TOPIC);
                if (kill + 1 < LEADER_KILLS) {
                    awaitAllReceived(reader, "loss-push", ackedBodies(sender, NORMAL_TOPIC));
                }
                cluster.restart(leader);
            }
            sender.request("stopped", "stop");
            decider.request("stopped", "stop");

            awaitAllReceived(reader, "loss-push", ackedBodies(sender, NORMAL_TOPIC));
            awaitAllReceived(puller, "loss-lite", ackedBodies(sender, NORMAL_TOPIC));
            awaitAllReceived(reader, "loss-orderly", ackedBodies(sender, ORDERED_TOPIC));
            Set<String> committed = ackedBodies(decider, TRANSACTION_TOPIC).stream()
                    .filter(body -> !body.startsWith("ROLLBACK"))
                    .collect(Collectors.toSet());
            awaitAllReceived(reader, "loss-tx", committed);

            assertThat(sender.linesStartingWith("refused", NORMAL_TOPIC)).isEmpty();
            assertThat(outOfOrderMessages(reader.linesStartingWith("got", "loss-orderly")))
                    .isEmpty();
            Map<String, Set<Position>> places = positionsByBody(reader.linesStartingWith("got", "loss-tx"));
            assertThat(places.values()).allMatch(set -> set.size() == 1);
            assertThat(places.keySet()).noneMatch(body -> body.startsWith("ROLLBACK"));
        }
    }

    private static void awaitMoreAcks(RemotingClientProcess sender, String topic) {
        int before = sender.linesStartingWith("acked", topic).size();
        await().atMost(TIMEOUT)
                .until(() -> sender.linesStartingWith("acked", topic).size() >= before + 100);
    }

    private static Set<String> ackedBodies(RemotingClientProcess sender, String topic) {
        return sender.linesStartingWith("acked", topic).stream()
                .map(line -> line.field(2))
                .collect(Collectors.toSet());
    }

    private static void awaitAllReceived(RemotingClientProcess reader, String group, Set<String> bodies) {
        await().atMost(TIMEOUT).untilAsserted(() -> {
            Set<String> missing = new HashSet<>(bodies);
            missing.removeAll(
                    positionsByBody(reader.linesStartingWith("got", group)).keySet());
            assertThat(missing).as(group).isEmpty();
        });
    }

    /** Two deliveries from the same position are a redelivery, not a duplicate in the log. */
    private static Map<String, Set<Position>> positionsByBody(List<Line> got) {
        Map<String, Set<Position>> places = new HashMap<>();
        for (Line line : got) {
            places.computeIfAbsent(line.field(2), first -> new HashSet<>())
                    .add(new Position(line.field(4), line.field(5)));
        }
        return places;
    }

    /** Messages that came the first time after a later one of their key. */
    private static List<String> outOfOrderMessages(List<Line> got) {
        List<String> jumps = new ArrayList<>();
        Map<String, Integer> newest = new HashMap<>();
        Set<String> seen = new HashSet<>();
        for (Line line : got) {
            String body = line.field(2);
            String key = body.substring(0, body.indexOf('-'));
            int number = Integer.parseInt(body.substring(body.indexOf('-') + 1));
            if (seen.add(body) && number < newest.getOrDefault(key, -1)) {
                jumps.add(body + " after " + newest.get(key));
            }
            newest.merge(key, number, Math::max);
        }
        return jumps;
    }
}
