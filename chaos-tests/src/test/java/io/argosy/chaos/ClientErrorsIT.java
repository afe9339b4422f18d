package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.argosy.client.ArgosyClient;
import io.argosy.client.ArgosyException;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.apache.rocketmq.client.apis.ClientException;
import org.apache.rocketmq.client.apis.producer.Producer;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Applications with the official clients for Node.js and Python see what docs/reference/errors.md says, and then end. */
@ExtendWith(SharedCluster.class)
@LongRun
class ClientErrorsIT {

    private static final String SECRET = "a-secret-of-all-these-users";
    private static final String TOPIC = "refusals";
    private static final int TIMEOUT_SECONDS = 60;

    private static TestCluster cluster;

    /** @param errorTableRowPrefix the start of this case's row in the page's table of errors */
    private record Case(String errorTableRowPrefix, String user, String secret, String action, String topic) {

        String[] arguments(String endpoint) {
            return new String[] {endpoint, user, secret, action, topic, action.equals("send") ? "1" : "billing"};
        }

        /** Returns the documented error, with this case's user and topic. */
        String documentedErrorText() throws IOException {
            String line = Files.readAllLines(TestCluster.homePath("docs/reference/errors.md")).stream()
                    .filter(each -> each.startsWith("| " + errorTableRowPrefix))
                    .findFirst()
                    .orElseThrow();
            return line.substring(line.indexOf('`') + 1, line.lastIndexOf('`'))
                    .replace("shop", user)
                    .replace("orders", topic);
        }
    }

    private static final List<Case> CASES = List.of(
            new Case("No access key", "", "", "send", TOPIC),
            new Case("Wrong secret", "reader", "wrong", "receive", TOPIC),
            new Case("Disabled user", "disabled", SECRET, "send", TOPIC),
            new Case("Send without the publish permission", "reader", SECRET, "send", TOPIC),
            new Case("No permission on the consumer group", "reader", SECRET, "receive", TOPIC),
            new Case("Connection quota exceeded", "narrow", SECRET, "send", TOPIC));

    private static final Case NO_PERMISSION =
            new Case("No permission on the topic", "reader", SECRET, "send", "foreign");

    /** The Python client gets the error from the send request, which names the required permission. */
    private static final Case NO_PERMISSION_PYTHON =
            new Case("Send without the publish permission", "reader", SECRET, "send", "foreign");

    /** These producers use up their user's connection quota at each replica. */
    private static final List<Producer> producersExhaustingConnectionQuota = new ArrayList<>();

    @BeforeAll
    static void enableAccessControl(TestCluster shared, @TempDir Path directory) throws Exception {
        cluster = shared;
        String secret = Files.writeString(directory.resolve("secret"), SECRET).toString();
        cluster.runCli("topic", "create", TOPIC);
        for (String user : List.of("reader", "disabled", "narrow")) {
            cluster.runCli("user", "create", user, "--secret-from", secret);
        }
        cluster.runCli("user", "create", "slow", "--secret-from", secret, "--superuser");
        cluster.runCli("user", "alter", "slow", "--messages-in", "2");
        cluster.runCli("user", "alter", "disabled", "--disabled", "true");
        cluster.runCli("acl", "grant", "reader", "subscribe", "topic:" + TOPIC);
        cluster.runCli("user", "alter", "narrow", "--connections", "1");
        cluster.runCli("acl", "grant", "narrow", "publish", "topic:" + TOPIC);
        cluster.runCli("cluster", "access", "on", "--yes");
        for (int replica = 1; replica <= cluster.replicaCount(); replica++) {
            holdConnectionTo(replica);
        }
    }

    private static void holdConnectionTo(int replica) throws ClientException {
        try {
            producersExhaustingConnectionQuota.add(
                    TestCluster.grpcClient(cluster.replicaAddress(replica), false, "narrow", SECRET)
                            .producer(TOPIC));
        } catch (IllegalStateException heldAlready) {
            // A producer also connects to one address of its route.
            assertThat(heldAlready).hasStackTraceContaining("quota connections: 1 to each broker");
        }
    }

    @AfterAll
    static void disableAccessControl() throws IOException {
        cluster.runCli("cluster", "access", "off");
        for (Producer holder : producersExhaustingConnectionQuota) {
            holder.close();
        }
    }

    private static List<Case> commonCasesPlus(Case more) {
        return Stream.concat(CASES.stream(), Stream.of(more)).toList();
    }

    private static List<String> servers() {
        return List.of(cluster.endpoints(), cluster.replicaAddress(1));
    }

    /** Tries the peer, admin and metrics ports of a replica, and the name server's registration and metrics ports. */
    @ParameterizedTest
    @ValueSource(strings = {"plaintext", "tls", "unverified tls"})
    void wrongPortErrorDirectsTheArgosyClientToTheClientPort(String transport) {
        SoftAssertions softly = new SoftAssertions();
        for (int offset : List.of(11, 12, 13, 1, 2)) {
            String address = "127.0.0.1:" + (cluster.replicaPort(0) + offset);
            ArgosyClient.Builder builder = TestCluster.client(address).tls(transport.equals("tls"));
            try (ArgosyClient client = (transport.equals("unverified tls") ? builder.tlsInsecure() : builder).build()) {
                softly.assertThat(
                                assertThrows(ArgosyException.class, () -> client.describeCluster(Duration.ofSeconds(5)))
                                        .getMessage())
                        .contains(address, "client.port");
            }
        }
        softly.assertAll();
    }

    @Test
    void nodeJsApplicationsSeeTheErrorReason() throws Exception {
        NodeClient node = NodeClient.find("refusals-node");
        SoftAssertions softly = new SoftAssertions();

        for (String server : servers()) {
            for (Case rejected : commonCasesPlus(NO_PERMISSION)) {
                softly.assertThat(run(node, rejected.arguments(server)))
                        .as("%s at %s", rejected, server)
                        .startsWith("startup: ")
                        .contains(rejected.documentedErrorText());
            }
        }
        softly.assertThat(run(node, cluster.peerAddress(1), "slow", SECRET, "send", TOPIC, "1"))
                .contains("this port takes TLS only: it is for the servers of a cluster");
        softly.assertThat(run(node, cluster.endpoints(), "slow", SECRET, "send", TOPIC, "6"))
                .startsWith("done");
        softly.assertAll();
    }

    private static String run(NodeClient node, String... arguments) throws Exception {
        return node.run(
                TIMEOUT_SECONDS,
                Stream.concat(Stream.of("refused.js"), Stream.of(arguments)).toArray(String[]::new));
    }

    @Test
    void pythonApplicationsSeeTheErrorReason() throws Exception {
        PythonClient python = PythonClient.find();
        SoftAssertions softly = new SoftAssertions();

        for (String server : servers()) {
            for (Case rejected : commonCasesPlus(NO_PERMISSION_PYTHON)) {
                softly.assertThat(python.run(TIMEOUT_SECONDS, "refused.py", rejected.arguments(server)))
                        .as("%s at %s", rejected, server)
                        .contains(rejected.action + ": ", rejected.documentedErrorText());
            }
        }
        softly.assertThat(python.run(
                        TIMEOUT_SECONDS, "refused.py", cluster.peerAddress(1), "slow", SECRET, "send", TOPIC, "1"))
                .contains("send: failed to fetch topic:" + TOPIC + " route");
        softly.assertThat(python.run(
                        TIMEOUT_SECONDS, "refused.py", cluster.endpoints(), "slow", SECRET, "send", TOPIC, "6"))
                .as("a rate quota must not fail the sends, because this client does not retry them")
                .contains("done");
        softly.assertAll();
    }
}
