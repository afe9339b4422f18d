package io.argosy.cli.cluster;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.BrokerMain;
import io.argosy.cli.Run;
import io.argosy.cli.StandaloneNameServer;
import io.argosy.embedded.DevPorts;
import io.argosy.embedded.PortBlockReservation;
import io.argosy.namesrv.Namesrv;
import io.argosy.raft.storage.FileSystemDisk;
import io.argosy.server.remoting.ProducerQueueList;
import io.argosy.server.remoting.RemotingSocket;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Replaces a name server by reloads. Each replica has its own file: g1 has three replicas, and g2 has one. */
final class NameServerChangeTest {

    private static final int G2 = 4;

    private final PortBlockReservation reservation = PortBlockReservation.take(3);
    private final int basePort = reservation.ports().namesrv();
    private final int kept = basePort;
    private final int old = basePort + 3;
    private final int added = basePort + 6;
    private final List<AutoCloseable> servers = new ArrayList<>();

    @TempDir
    Path directory;

    @AfterEach
    void stop() throws Exception {
        for (int i = servers.size() - 1; i >= 0; i--) {
            servers.get(i).close();
        }
        reservation.close();
    }

    @Test
    void nameServerWithAPartialViewServesRoutesAndIsReported() throws Exception {
        startCluster();
        run(kept, "topic create orders --groups 2 --queues 4 --ordered").assertSucceeded();
        patiently().untilAsserted(() -> assertEveryQueueAcceptsASend(old));
        assertThat(status(kept).out()).doesNotContain("lacks the registrations");

        // The added name server knows only one follower of g1, and not g2.
        int leader = run(kept, "raft status --broker-group g1 -o json")
                .json()
                .findValue("leaderId")
                .asInt();
        int first = leader % 3 + 1;
        int last = first % 3 + 1;
        reload(first, kept, added);
        patiently()
                .untilAsserted(() -> status(added)
                        .assertSucceeded()
                        .assertOutContains(
                                "(" + address(added) + ") lacks the registrations of the running broker groups g2"));
        run(added, "raft reload --all").assertFailed(4, "lacks the broker groups g2");
        run(added, "raft drain --machine 127.0.0.1").assertFailed(4, "lacks the broker groups g2");
        reload(G2, kept, old, added);
        patiently().untilAsserted(() -> assertEveryQueueAcceptsASend(added));
        status(added)
                .assertSucceeded()
                .assertOutContains(
                        "name server " + address(added + 1) + " lacks the registrations of g1/",
                        "name server " + address(old + 1) + " lacks the registrations of g1/" + first + ",");

        // The old name server keeps only the other follower.
        reload(leader, kept, added);
        patiently().until(() -> connectedReplicas(old) == 2);
        patiently().untilAsserted(() -> assertEveryQueueAcceptsASend(old));
        status(old).assertSucceeded();

        // It now lacks all of g1, which the tools must not take for an outage.
        reload(last, kept, added);
        patiently().until(() -> connectedReplicas(old) == 1);
        status(old)
                .assertSucceeded()
                .assertOutContains("(" + address(old) + ") lacks the registrations of the running broker groups g1");
        patiently()
                .untilAsserted(() -> assertThat(Run.of("cluster status --endpoints", address(old))
                                .out())
                        .contains("lacks the registrations of the running broker groups g1")
                        .doesNotContain("no leader"));
        run(old, "cluster plan --config", file(1).toString()).assertSucceeded().assertOutContains("needs no change");

        writeFile(G2, kept, added);
        run(kept, "raft reload --machine mq9").assertFailed(4, "no replica is on machine mq9");
        run(kept, "raft reload --all")
                .assertSucceeded()
                .assertOutContains("g1/1: the configuration is unchanged", "g2/1: namesrv: ");
        patiently().until(() -> connectedReplicas(old) == 0 && connectedReplicas(added) == 4);
        assertThat(status(added).assertSucceeded().out()).doesNotContain("lacks the registrations");
        assertThat(metrics(G2))
                .contains("name_server=\"" + address(added + 1))
                .doesNotContain("name_server=\"" + address(old + 1));

        // One invalid file does not keep the other replicas from reloading.
        Files.writeString(file(1), "raft.heartbeat: soon");
        writeFile(G2);
        run(kept, "raft reload --machine 127.0.0.1")
                .assertExitCode(4)
                .assertOutContains("g1/1: failed: nothing was changed", "g2/1: namesrv needs a restart");
    }

    @Test
    void brokerThatZonesOmitsStartsWithAWarning() throws Exception {
        Path secret = StandaloneNameServer.secretFile(directory);
        servers.add(startNameServer(kept, secret));
        writeFile(G2, kept);
        String[] placement = {"--zones=node1=a,node2=b", "--machine=node4"};
        var output = new ByteArrayOutputStream();
        var printer = new PrintStream(output, true, StandardCharsets.UTF_8);

        var _ = BrokerMain.launcher(new FileSystemDisk(), InstantSource.system())
                .start(List.of(Run.concat(placement, "--config=" + file(G2), "--check")), Map.of(), printer, printer);
        startBroker(G2, placement);
        bootstrap("g2", G2);

        assertThat(output.toString(StandardCharsets.UTF_8)).contains("add node4=ZONE");
        patiently().untilAsserted(() -> status(kept).assertSucceeded().assertOutContains("machine node4 has no zone"));
    }

    private void startCluster() throws Exception {
        Path secret = StandaloneNameServer.secretFile(directory);
        for (int port : List.of(kept, old, added)) {
            servers.add(startNameServer(port, secret));
        }
        for (int broker = 1; broker <= G2; broker++) {
            writeFile(broker, kept, old);
            startBroker(broker);
        }
        bootstrap("g1", 1);
        bootstrap("g2", G2);
        patiently().until(() -> connectedReplicas(kept) == 4 && status(kept).exitCode() == 0);
        patiently().until(() -> run(kept, "raft features --raise").exitCode() == 0);
    }

    private void bootstrap(String group, int broker) {
        patiently()
                .alias("bootstrap of " + group)
                .untilAsserted(() -> run(kept, "raft bootstrap --admin", address(clientPort(broker) + 2))
                        .assertSucceeded());
    }

    private static Namesrv startNameServer(int port, Path secret) throws Exception {
        return StandaloneNameServer.start(new DevPorts(port, List.of(port + 10)), secret);
    }

    private void startBroker(int broker, String... flags) {
        List<String> arguments = List.of(Run.concat(flags, "--config=" + file(broker)));
        servers.add(BrokerMain.launcher(new FileSystemDisk(), InstantSource.system())
                .start(arguments, Map.of(), System.out, System.err)
                .server()
                .orElseThrow());
    }

    private void writeFile(int broker, int... nameServers) throws IOException {
        List<Integer> peers = broker == G2 ? List.of(G2) : List.of(1, 2, 3);
        List<String> registration = new ArrayList<>();
        for (int port : nameServers) {
            registration.add(address(port + 1));
        }
        Files.write(
                file(broker),
                List.of(
                        "group: " + groupOf(broker),
                        "hosts: "
                                + peers.stream()
                                        .map(peer -> address(clientPort(peer)))
                                        .toList(),
                        "self: " + idOf(broker),
                        "namesrv: " + registration,
                        "dataDir: " + directory.resolve("data" + broker),
                        "secretFile: " + directory.resolve("cluster.secret"),
                        "raft.maxBytes: 64MiB",
                        "raft.electionMin: 3s",
                        "raft.electionMax: 6s",
                        "leader.balance: false"));
    }

    private void reload(int broker, int... nameServers) throws IOException {
        writeFile(broker, nameServers);
        run(kept, "raft reload --broker-group " + groupOf(broker) + " --replica " + idOf(broker))
                .assertSucceeded()
                .assertOutContains("namesrv: ", ", now ");
    }

    /** Sends to each entry of the queue list as a remoting producer does, which needs the address of each broker name. */
    private void assertEveryQueueAcceptsASend(int nameServer) throws IOException {
        String route;
        try (var socket = new RemotingSocket(address(nameServer))) {
            var response = socket.call(105, Map.of("topic", "orders", "acceptStandardJsonOnly", "true"), "");
            assertThat(response.code()).isZero();
            route = response.bodyText();
        }
        Map<String, String> addresses = ProducerQueueList.addressesOf(route);
        List<String> queues = ProducerQueueList.of(route);
        assertThat(ProducerQueueList.queuesOf(queues)).containsOnly("g1:0", "g1:1", "g2:0", "g2:1");
        for (String queue : queues) {
            String[] nameAndId = queue.split(":", -1);
            assertThat(addresses).containsKey(nameAndId[0]);
            try (var socket = new RemotingSocket(requireNonNull(addresses.get(nameAndId[0])))) {
                var response = socket.call(
                        RemotingSocket.SEND_CODE,
                        RemotingSocket.sendRequestFields("orders", "queueId", nameAndId[1]),
                        "body");
                assertThat(response.code()).as(response.remark()).isZero();
            }
        }
    }

    private int connectedReplicas(int nameServer) throws IOException {
        Run list = run(nameServer, "broker-group list -o json --timeout 2s");
        return list.exitCode() != 0
                ? -1
                : list.items().findValues("connected").stream()
                        .mapToInt(count -> count.asInt())
                        .sum();
    }

    private String metrics(int broker) throws IOException {
        try (var body = URI.create("http://" + address(clientPort(broker) + 3) + "/metrics")
                .toURL()
                .openStream()) {
            return new String(body.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private Run status(int nameServer) {
        return run(nameServer, "cluster status --no-groups");
    }

    private Run run(int nameServer, String... command) {
        return Run.runWithOptions(
                command,
                "--endpoints",
                address(nameServer),
                "--secret-file",
                directory.resolve("cluster.secret").toString());
    }

    private static ConditionFactory patiently() {
        return await().atMost(Duration.ofSeconds(60)).pollInterval(Duration.ofMillis(200));
    }

    private Path file(int broker) {
        return directory.resolve("broker" + broker + ".yaml");
    }

    private int clientPort(int broker) {
        return basePort + 6 + 4 * broker;
    }

    private static String groupOf(int broker) {
        return broker == G2 ? "g2" : "g1";
    }

    private static int idOf(int broker) {
        return broker == G2 ? 1 : broker;
    }

    private static String address(int port) {
        return "127.0.0.1:" + port;
    }
}
