package io.argosy.chaos.helm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Follows the procedures of {@code docs/operate/kubernetes.md} with real servers, while a producer sends. */
@LongRun
final class ChartProcessesIT {

    /** Spares a busy test machine the optimizing compiler and needless elections. */
    private static final String HELM_VALUES = """
            broker:
              javaOptions: %1$s -XX:+UseSerialGC
              config:
                raft: {electionMin: 1500ms, electionMax: 2s, maxBytes: 256MiB, segmentSize: 16MiB}
            namesrv: {javaOptions: "%1$s"}
            console: {enabled: true}
            """.formatted(Pod.JVM_FLAGS);

    /** The pod in which the test runs the CLI, because no procedure restarts it. */
    private static final String CLIENT_POD = "argosy-console";

    private static final String APP_USER_OPTIONS = " -e argosy:8081 --user app --user-secret-file /tmp/app.secret";

    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private Path directory;
    private Helm helm;
    private PodRunner cluster;
    private String helmSetValues = "groups.g1.bootstrapAt=" + Instant.now();

    @BeforeAll
    static void requireTools() throws Exception {
        Programs.findProgramOrSkipTest("helm", "helm");
        PodRunner.assumeSupported();
    }

    @BeforeEach
    void createClusterSecret(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path temporary) throws Exception {
        directory = temporary;
        helm = new Helm(directory);
        cluster = new PodRunner(directory);
        Files.writeString(
                cluster.secretDirectory("argosy").resolve("cluster.secret"),
                UUID.randomUUID().toString());
    }

    @AfterEach
    void stop() {
        timer.shutdownNow();
        cluster.close();
    }

    @Test
    void tlsClusterSurvivesVolumeLossAndAddingASecondBrokerGroup() throws Exception {
        createCertificate();
        helmSetValues += ",broker.javaOptions=" + Pod.JVM_FLAGS; // Covers the default garbage collector.
        upgrade("broker.address=shared,logFormat=json,tls.secretName=tls,tls.caEntry=tls.crt,tls.required=true");
        Load load = new Load();
        assertThat(runCli("produce orders -m anonymous").assertFailed()).contains("UNAUTHORIZED");

        int leader = raftStatus().get("leaderId").asInt();
        String pod = "argosy-g1-" + (leader - 1);
        cluster.delete(pod);
        cluster.deleteVolumeClaim("data-" + pod);
        upgrade("");

        assertHooksSucceeded(1);
        awaitVoters(IntStream.rangeClosed(1, 3)
                .mapToObj(id -> id == leader ? id + 10 : id)
                .toArray(Integer[]::new));

        upgrade("groups.g2.replicas=1,groups.g2.bootstrapAt=" + Instant.now());
        awaitHealthy();
        runCli("topic spread orders").assertSucceeded();
        runCli("topic create audit --broker-group g2").assertSucceeded();
        runCli("produce audit -m second" + APP_USER_OPTIONS).assertSucceeded();

        assertThat(cluster.takeHookResults())
                .as("adding a broker group restarts no replica")
                .isEmpty();
        assertThat(consume("audit")).containsExactly("second");
        List<String> sent = load.finish();
        assertThat(consume("orders")).containsExactlyInAnyOrderElementsOf(sent);
        assertThat(cluster.pod(pod).log().lines())
                .isNotEmpty()
                .allSatisfy(line ->
                        assertThat(Manifests.JSON.readTree(line).isObject()).isTrue());
    }

    @Test
    void groupGrowsToFiveReplicasAndShrinksToThree() throws Exception {
        upgrade("namesrv.replicas=1");
        Load load = new Load();

        upgrade("groups.g1.replicas=5");

        awaitVoters(1, 2, 3, 4, 5);
        assertHooksSucceeded(3);

        runCli("raft remove --replica 5 --broker-group g1").assertSucceeded();
        runCli("raft remove --replica 4 --broker-group g1").assertSucceeded();
        upgrade("groups.g1.replicas=3");

        awaitVoters(1, 2, 3);
        assertThat(cluster.takeHookResults())
                .filteredOn(hook -> hook.pod().matches("argosy-g1-[012]"))
                .hasSize(3)
                .allSatisfy(hook -> hook.result().assertSucceeded());
        List<String> sent = load.finish();
        assertThat(consume("orders")).containsExactlyInAnyOrderElementsOf(sent);
    }

    @Test
    void recoveryPodRecoversABrokerGroupThatLostTwoVolumes() throws Exception {
        cluster.scale(render("namesrv.replicas=1,groups.g1.bootstrapAt="));
        await().atMost(Duration.ofMinutes(2))
                .untilAsserted(() -> runCli("argosy-g1-0", "raft bootstrap --admin argosy-g1-0:10913")
                        .assertSucceeded());
        upgrade("");
        List<String> sent = new Load().finish();
        await().atMost(Duration.ofSeconds(90))
                .until(() -> raftStatus().findValuesAsText("lagEntries"), List.of("0", "0", "0")::equals);
        for (int ordinal = 0; ordinal < 3; ordinal++) {
            cluster.kill("argosy-g1-" + ordinal);
        }
        cluster.deleteVolumeClaim("data-argosy-g1-1");
        cluster.deleteVolumeClaim("data-argosy-g1-2");

        upgrade("groups.g1.stopped=true,groups.g1.recoveryPods={0}");
        String recover =
                "raft recover --data /var/lib/argosy/data --dead 2=argosy-g1-1:10912 --dead 3=argosy-g1-2:10912";
        runCli("argosy-g1-0-recovery", recover).assertSucceeded();
        runCli("argosy-g1-0-recovery", recover + " --execute --group g1").assertSucceeded();
        upgrade("groups.g1.stopped=false,groups.g1.recoveryPods=null");

        awaitVoters(1, 12, 13);
        assertThat(consume("orders")).containsExactlyInAnyOrderElementsOf(sent);
    }

    @Test
    void rollingUpdateOfAFencedBrokerGroupCompletesAndEnforcesAuthentication() throws Exception {
        upgrade("namesrv.replicas=1,broker.config.client.openTo=this-machine,broker.config.backup.url=file:/backup,"
                + "broker.volumes[0].name=backup,broker.volumes[0].persistentVolumeClaim.claimName=backup,"
                + "broker.volumeMounts[0].name=backup,broker.volumeMounts[0].mountPath=/backup");
        List<String> sent = new Load().finish();
        runCli("backup enable").assertSucceeded();
        await().until(() -> runCli("backup status").out().contains("archiving"));
        runCli("backup hand-over --yes").assertSucceeded();

        upgrade("broker.config.client.openTo=users");

        assertHooksSucceeded(3);
        runCli("backup hand-over --cancel").assertSucceeded();
        assertThat(consume("orders")).containsExactlyInAnyOrderElementsOf(sent);
        assertThat(runCli("produce orders -m anonymous").assertFailed()).contains("UNAUTHORIZED");
    }

    /** A producer that sends numbered messages to the topic orders as the user app. */
    private final class Load {

        private final AtomicInteger count = new AtomicInteger();
        private final Path log = directory.resolve("producer.log");
        private final Process producer;
        private final ScheduledFuture<?> schedule;

        Load() throws Exception {
            awaitHealthy();
            String secret = runCli("argosy-g1-0", "user create app").assertSucceeded();
            cluster.pod(CLIENT_POD)
                    .exec(secret, List.of("sh", "-c", "sed '' >/tmp/app.secret"))
                    .assertSucceeded();
            runCli("topic create orders").assertSucceeded();
            producer = cluster.pod(CLIENT_POD)
                    .execInBackground(command("produce orders --file - --timeout 2m" + APP_USER_OPTIONS), log);
            send();
            schedule = timer.scheduleAtFixedRate(this::send, 0, 50, TimeUnit.MILLISECONDS);
            runCli("consume orders --count 1" + APP_USER_OPTIONS).assertSucceeded();
        }

        private void send() {
            try {
                producer.outputWriter().write(count.getAndIncrement() + "\n");
                producer.outputWriter().flush();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        /** Asserts that all messages were acknowledged, and returns their bodies. */
        List<String> finish() throws Exception {
            schedule.cancel(false);
            timer.shutdown();
            assertThat(timer.awaitTermination(60, TimeUnit.SECONDS)).isTrue();
            assertThat(producer.isAlive()).as(Files.readString(log)).isTrue();
            producer.outputWriter().close();
            assertThat(producer.waitFor()).as(Files.readString(log)).isZero();
            return IntStream.range(0, count.get()).mapToObj(Integer::toString).toList();
        }
    }

    private void assertHooksSucceeded(int count) {
        List<PodRunner.Hook> hooks = cluster.takeHookResults();
        assertThat(hooks).hasSize(count).allSatisfy(hook -> hook.result().assertSucceeded());
    }

    private void upgrade(String values) throws Exception {
        cluster.apply(render(values));
    }

    /** Renders the values so far, and additional values in the syntax of {@code --set}. */
    private Manifests render(String values) throws Exception {
        helmSetValues += values.isEmpty() ? "" : "," + values;
        return Manifests.parse(helm.runWithValues(HELM_VALUES, "template", "argosy", Helm.CHART, "--set", helmSetValues)
                .assertSucceeded());
    }

    /** Acts as cert-manager: issues a certificate for the names in the chart's Certificate. */
    private void createCertificate() throws Exception {
        JsonNode names = helm.render("{broker: {address: shared}, groups: {g2: {}}, tls: {issuerRef: {name: ca}}}")
                .get("Certificate", "argosy")
                .at("/spec/dnsNames");
        Path secret = cluster.secretDirectory("tls");
        String request = "openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=argosy"
                + " -addext subjectAltName=DNS:" + String.join(",DNS:", Manifests.texts(names));
        List<String> command = Programs.concat(
                List.of(request.split(" ", -1)), "-keyout", secret + "/tls.key", "-out", secret + "/tls.crt");
        Programs.run(command).assertSucceeded();
    }

    private void awaitHealthy() {
        await().atMost(Duration.ofSeconds(90))
                .pollInterval(Duration.ofSeconds(1))
                .untilAsserted(() -> runCli("cluster status").assertSucceeded());
    }

    private void awaitVoters(Integer... ids) {
        await().atMost(Duration.ofSeconds(90))
                .pollInterval(Duration.ofSeconds(1))
                .untilAsserted(() -> {
                    JsonNode members = raftStatus().get("members");
                    assertThat(members)
                            .extracting(member -> member.get("replicaId").asInt())
                            .containsExactlyInAnyOrder(ids);
                    assertThat(members.findValuesAsText("role")).doesNotContain("LEARNER");
                });
    }

    private JsonNode raftStatus() throws Exception {
        return Manifests.JSON.readTree(
                runCli("raft status --broker-group g1 -o json").assertSucceeded());
    }

    private List<String> consume(String topic) throws Exception {
        String lines = runCli("consume " + topic + " --until-end -o jsonl" + APP_USER_OPTIONS)
                .assertSucceeded();
        return Manifests.JSON.readerFor(JsonNode.class).<JsonNode>readValues(lines).readAll().stream()
                .map(message -> message.get("body").asText())
                .toList();
    }

    private Programs.Result runCli(String arguments) throws Exception {
        return runCli(CLIENT_POD, arguments);
    }

    private Programs.Result runCli(String pod, String arguments) throws Exception {
        Programs.Result result = cluster.pod(pod).exec("", command(arguments));
        System.out.printf("%s $ argosy %s%n%.1500s%s%n", Instant.now(), arguments, result.out(), result.err());
        return result;
    }

    private static List<String> command(String arguments) {
        return List.of(("argosy " + arguments).split(" ", -1));
    }
}
