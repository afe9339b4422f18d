package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.chaos.RemotingClientProcess.Line;
import io.argosy.wire.testing.LongRun;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Unchanged remoting clients send and consume in every mode while the leader is killed five times. */
@ExtendWith(SharedCluster.class)
@LongRun
class RemotingLeaderLossIT {

    private static final int KILLS = 5;

    /** The clients' own default timeout. */
    private static final String[] SETTINGS = {"timeout=3000"};

    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    private static final String PLAIN = "classic-loss";
    private static final String ORDERED = "classic-loss-ordered";
    private static final String TRANSACTIONS = "classic-loss-tx";

    private record Position(String queue, String offset) {}

    @Test
    void nothingIsLostOrOutOfOrderOrCommittedTwice(TestCluster cluster) {
        try (RemotingClientProcess sender = RemotingClientProcess.start("4.9.8", cluster.endpoints(), SETTINGS);
                RemotingClientProcess decider = RemotingClientProcess.start("5.3.3", cluster.endpoints(), SETTINGS);
                RemotingClientProcess reader = RemotingClientProcess.start("4.9.8", cluster.endpoints(), SETTINGS);
                RemotingClientProcess puller = RemotingClientProcess.start("5.3.3", cluster.endpoints(), SETTINGS)) {
            reader.request("consuming", "consume", "loss-push", PLAIN);
            reader.request("consuming", "orderly", "loss-orderly", ORDERED);
            reader.request("consuming", "consume", "loss-tx", TRANSACTIONS);
            puller.request("consuming", "lite", "loss-lite", PLAIN);
            sender.request("loading", "load", "plain", "p", PLAIN);
            sender.request("loading", "load", "ordered", "p", ORDERED);
            decider.request("loading", "load", "transaction", "tx", TRANSACTIONS);
            for (int kill = 0; kill < KILLS; kill++) {
                awaitMore(sender, PLAIN);
                awaitMore(sender, ORDERED);
                awaitMore(decider, TRANSACTIONS);
                int leader = await().atMost(TIMEOUT)
                        .until(cluster::leader, found -> found.isPresent())
                        .getAsInt();
                cluster.kill(leader);
                awaitMore(sender, PLAIN);
                awaitMore(sender, ORDERED);
                awaitMore(decider, TRANSACTIONS);
                if (kill + 1 < KILLS) {
                    awaitAll(reader, "loss-push", acked(sender, PLAIN));
                }
                cluster.restart(leader);
            }
            sender.request("stopped", "stop");
            decider.request("stopped", "stop");

            awaitAll(reader, "loss-push", acked(sender, PLAIN));
            awaitAll(puller, "loss-lite", acked(sender, PLAIN));
            awaitAll(reader, "loss-orderly", acked(sender, ORDERED));
            Set<String> committed = acked(decider, TRANSACTIONS).stream()
                    .filter(body -> !body.startsWith("ROLLBACK"))
                    .collect(Collectors.toSet());
            awaitAll(reader, "loss-tx", committed);

            System.out.println("longest pauses in ms: " + pauses(sender, decider, reader, puller));
            assertThat(sender.lines("refused", PLAIN)).isEmpty();
            assertThat(outOfOrderMessages(reader.lines("got", "loss-orderly"))).isEmpty();
            Map<String, Set<Position>> places = places(reader.lines("got", "loss-tx"));
            assertThat(places.values()).allMatch(set -> set.size() == 1);
            assertThat(places.keySet()).noneMatch(body -> body.startsWith("ROLLBACK"));
        }
    }

    private static void awaitMore(RemotingClientProcess sender, String topic) {
        int before = sender.lines("acked", topic).size();
        await().atMost(TIMEOUT).until(() -> sender.lines("acked", topic).size() >= before + 100);
    }

    private static Set<String> acked(RemotingClientProcess sender, String topic) {
        return sender.lines("acked", topic).stream()
                .map(line -> line.words().get(2))
                .collect(Collectors.toSet());
    }

    private static void awaitAll(RemotingClientProcess reader, String group, Set<String> bodies) {
        await().atMost(TIMEOUT).untilAsserted(() -> {
            Set<String> missing = new HashSet<>(bodies);
            missing.removeAll(places(reader.lines("got", group)).keySet());
            assertThat(missing).as(group).isEmpty();
        });
    }

    /** Where each message was: what comes twice from one place was stored once. */
    private static Map<String, Set<Position>> places(List<Line> got) {
        Map<String, Set<Position>> places = new HashMap<>();
        for (Line line : got) {
            places.computeIfAbsent(line.words().get(2), first -> new HashSet<>())
                    .add(new Position(line.words().get(4), line.words().get(5)));
        }
        return places;
    }

    /** Messages that came the first time after a later one of their key. */
    private static List<String> outOfOrderMessages(List<Line> got) {
        List<String> jumps = new ArrayList<>();
        Map<String, Integer> newest = new HashMap<>();
        Set<String> seen = new HashSet<>();
        for (Line line : got) {
            String body = line.words().get(2);
            String key = body.substring(0, body.indexOf('-'));
            int number = Integer.parseInt(body.substring(body.indexOf('-') + 1));
            if (seen.add(body) && number < newest.getOrDefault(key, -1)) {
                jumps.add(body + " after " + newest.get(key));
            }
            newest.merge(key, number, Math::max);
        }
        return jumps;
    }

    private static Map<String, Long> pauses(
            RemotingClientProcess sender,
            RemotingClientProcess decider,
            RemotingClientProcess reader,
            RemotingClientProcess puller) {
        Map<String, Long> pauses = new LinkedHashMap<>();
        pauses.put("send", pause(sender.lines("acked", PLAIN)));
        pauses.put("send with a selector", pause(sender.lines("acked", ORDERED)));
        pauses.put("send in a transaction", pause(decider.lines("acked", TRANSACTIONS)));
        pauses.put("push", pause(reader.lines("got", "loss-push")));
        pauses.put("push from one queue", pauseOfAQueue(reader.lines("got", "loss-push")));
        pauses.put("in order", pauseOfAQueue(reader.lines("got", "loss-orderly")));
        pauses.put("lite pull from one queue", pauseOfAQueue(puller.lines("got", "loss-lite")));
        return pauses;
    }

    private static long pauseOfAQueue(List<Line> got) {
        return got.stream()
                .collect(Collectors.groupingBy(line -> line.words().get(4), TreeMap::new, Collectors.toList()))
                .values()
                .stream()
                .mapToLong(RemotingLeaderLossIT::pause)
                .max()
                .orElse(0);
    }

    private static long pause(List<Line> lines) {
        long longest = 0;
        for (int i = 1; i < lines.size(); i++) {
            longest = Math.max(longest, lines.get(i).nanos() - lines.get(i - 1).nanos());
        }
        return longest / 1_000_000;
    }
}
