package io.argosy.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.argosy.client.ArgosyClient;
import io.argosy.client.ArgosyException;
import io.argosy.client.ConsumeResult;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.PushConsumer;
import io.argosy.embedded.EmbeddedBrokerGroup;
import io.argosy.embedded.PortBlockReservation;
import io.argosy.wire.testing.KafkaProbe;
import io.argosy.wire.testing.LongRun;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.ClassOrderer;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

/** Runs the classes of an application, as its build would, and looks at which clusters they got. */
final class ArgosyExtensionTest {

    private static final Map<String, ArgosyCluster> CLUSTERS = new LinkedHashMap<>();
    private static final List<Producer> UNCLOSED_PRODUCERS = new ArrayList<>();

    @BeforeEach
    void reset() {
        CLUSTERS.clear();
        UNCLOSED_PRODUCERS.clear();
    }

    @ArgosyTest
    @Order(1)
    @TestInstance(TestInstance.Lifecycle.PER_CLASS)
    static final class LeavesItClean {
        /** When Spring would start its context. */
        private final String endpoints = String.valueOf(System.getProperty(TestClusterPool.ENDPOINTS_PROPERTY));

        @Test
        void leavesAProducerOpen(ArgosyCluster cluster, ArgosyClient client) {
            CLUSTERS.put("clean", cluster);
            assertThat(endpoints).isEqualTo(cluster.endpoints());
            assertThat(System.getProperty(TestClusterPool.KAFKA_PROPERTY)).isEqualTo(cluster.kafkaBootstrapServers());
            assertThat(cluster.kafkaBootstrapServers().split(",", -1))
                    .hasSize(3)
                    .allSatisfy(KafkaProbe::assertResponds);
            UNCLOSED_PRODUCERS.add(client.producer().build());
        }

        @Nested
        final class Inner {
            @Test
            void producerOfTheEarlierTestIsClosed(ArgosyCluster cluster) {
                CLUSTERS.put("nested", cluster);
                assertThatThrownBy(() -> UNCLOSED_PRODUCERS.get(0).send(Message.of("closed", new byte[1])))
                        .isInstanceOf(ArgosyException.Closed.class);
            }
        }
    }

    @ArgosyTest
    @Order(2)
    static final class GetsItsClientInTheConstructor {
        private final ArgosyClient client;

        GetsItsClientInTheConstructor(ArgosyClient client) {
            this.client = client;
        }

        @RepeatedTest(2)
        void producersLeftOpenByEarlierTestsAreClosed() {
            assertThat(UNCLOSED_PRODUCERS)
                    .allSatisfy(earlier -> assertThatThrownBy(() -> earlier.send(Message.of("closed", new byte[1])))
                            .isInstanceOf(ArgosyException.Closed.class));
            Producer producer = client.producer().build();
            producer.send(Message.of("open", new byte[1]));
            UNCLOSED_PRODUCERS.add(producer);
        }

        @Nested
        final class Inner {
            @RepeatedTest(2)
            void producersLeftOpenByEarlierTestsAreClosedInNestedClasses() {
                producersLeftOpenByEarlierTestsAreClosed();
            }
        }
    }

    @ArgosyTest(dedicated = true)
    @Order(2)
    static final class WantsItsOwn {
        @Test
        void endpointsPropertyPointsToTheDedicatedCluster(ArgosyCluster cluster) {
            CLUSTERS.put("own", cluster);
            assertThat(System.getProperty(TestClusterPool.ENDPOINTS_PROPERTY)).isEqualTo(cluster.endpoints());
        }
    }

    @ArgosyTest
    @Order(3)
    static final class LetsTimePass {
        @Test
        void advancesTime(ArgosyCluster cluster) {
            CLUSTERS.put("passing", cluster);
            cluster.advanceTime(Duration.ofMillis(1));
        }
    }

    @ArgosyTest
    @Order(4)
    static final class KillsAReplica {
        @Test
        void killsAReplica(ArgosyCluster cluster) {
            CLUSTERS.put("killing", cluster);
            cluster.kill(1);
        }
    }

    @ArgosyTest
    @Order(5)
    static final class MeetsABrokenServer {
        @Test
        void injectsAServerFailureWithoutCheckingIt(ArgosyCluster cluster) {
            CLUSTERS.put("broken", cluster);
            injectServerFailure(cluster);
        }
    }

    @Test
    void testClassesShareAnUnmodifiedClusterAndFailOnAServerFailure() {
        Set<Thread> before = Thread.getAllStackTraces().keySet();
        String kafkaBefore = System.getProperty(TestClusterPool.KAFKA_PROPERTY);
        String endpointsBefore = System.getProperty(TestClusterPool.ENDPOINTS_PROPERTY);

        TestExecutionSummary summary = runTestClasses(
                LeavesItClean.class, GetsItsClientInTheConstructor.class, LetsTimePass.class, MeetsABrokenServer.class);

        assertThat(summary.getFailures()).singleElement().satisfies(failure -> {
            assertThat(failure.getTestIdentifier().getDisplayName())
                    .startsWith("injectsAServerFailureWithoutCheckingIt");
            assertThat(failure.getException()).hasMessageStartingWith("a server of the cluster failed: ");
        });
        assertThat(summary.getTestsSucceededCount()).isEqualTo(7);
        assertThat(CLUSTERS.get("clean"))
                .isSameAs(CLUSTERS.get("nested"))
                .isSameAs(CLUSTERS.get("passing"))
                .isNotSameAs(CLUSTERS.get("broken"));
        assertThat(System.getProperty(TestClusterPool.ENDPOINTS_PROPERTY)).isEqualTo(endpointsBefore);
        assertThat(System.getProperty(TestClusterPool.KAFKA_PROPERTY)).isEqualTo(kafkaBefore);
        assertNoResourcesLeaked(before);
    }

    @Test
    @LongRun
    void clusterIsNotSharedIfDedicatedOrAfterAReplicaKill() {
        Set<Thread> before = Thread.getAllStackTraces().keySet();

        runTestClasses(LeavesItClean.class, WantsItsOwn.class, KillsAReplica.class, MeetsABrokenServer.class);

        assertThat(CLUSTERS).containsOnlyKeys("clean", "nested", "own", "killing", "broken");
        assertThat(CLUSTERS.get("killing"))
                .isSameAs(CLUSTERS.get("clean"))
                .isNotSameAs(CLUSTERS.get("own"))
                .isNotSameAs(CLUSTERS.get("broken"));
        assertNoResourcesLeaked(before);
    }

    @Test
    @LongRun
    void cleanClusterIsClosedAtTheEndOfTheTestRun() {
        Set<Thread> before = Thread.getAllStackTraces().keySet();

        assertThat(runTestClasses(LeavesItClean.class).getFailures()).isEmpty();

        ArgosyCluster ended = CLUSTERS.values().iterator().next();
        assertThatIllegalStateException().isThrownBy(ended::leader).withMessage("the cluster is closed");
        assertNoResourcesLeaked(before);
    }

    @Test
    @LongRun
    void closeReportsAServerFailureWithoutJUnit() {
        ArgosyCluster cluster = ArgosyCluster.start();
        injectServerFailure(cluster);

        assertThatThrownBy(cluster::close).hasMessageStartingWith("a server of the cluster failed: ");
        assertThat(cluster.directory()).doesNotExist();
    }

    /** As those of a context that Spring keeps. */
    @Test
    @LongRun
    @SuppressWarnings("try") // Both end earlier if all goes well.
    void clientsOfADirtyClusterReconnectToItsReplacement() throws InterruptedException {
        PortBlockReservation ports = PortBlockReservation.take(1);
        ArgosyCluster used = ArgosyCluster.startOnReservedPorts(ports);
        BlockingQueue<Integer> sizes = new LinkedBlockingQueue<>();
        try (ports;
                used;
                ArgosyClient client =
                        used.client().requestTimeout(Duration.ofSeconds(60)).build()) {
            Producer producer = client.producer().build();
            PushConsumer _ = client.pushConsumer("kept")
                    .subscribe("kept")
                    .listener(message -> {
                        sizes.add(message.bodySizeBytes());
                        return ConsumeResult.SUCCESS;
                    })
                    .build();
            used.killLeader();
            producer.send(Message.of("kept", new byte[1]));
            assertThat(sizes.poll(1, TimeUnit.MINUTES)).isEqualTo(1);
            used.close();

            try (ArgosyCluster next = ArgosyCluster.startOnReservedPorts(ports)) {
                assertThat(next.endpoints()).isEqualTo(used.endpoints());
                producer.send(Message.of("kept", new byte[2]));

                assertThat(sizes.poll(1, TimeUnit.MINUTES)).isEqualTo(2);
                client.close();
            }
        }
    }

    /** By an entry that no state machine knows. */
    private static void injectServerFailure(ArgosyCluster cluster) {
        byte[] unknown = new byte[32];
        Arrays.fill(unknown, (byte) 0x7f);
        CRC32C crc = new CRC32C();
        crc.update(unknown);
        EmbeddedBrokerGroup replicas = cluster.replicas();
        // A leader that is deposed drops it, and one that has broken is refused.
        await().ignoreException(IllegalStateException.class).until(() -> {
            if (cluster.isUnfitForReuse()) {
                return true;
            }
            replicas.broker(replicas.leader())
                    .node()
                    .propose(ByteBuffer.wrap(unknown), (int) crc.getValue(), result -> {});
            return false;
        });
    }

    private static void assertNoResourcesLeaked(Set<Thread> before) {
        CLUSTERS.values().forEach(cluster -> assertThat(cluster.directory()).doesNotExist());
        await().pollInSameThread()
                .untilAsserted(() -> assertThat(Thread.getAllStackTraces().keySet())
                        .filteredOn(thread -> !before.contains(thread))
                        .extracting(Thread::getName)
                        .filteredOn(name -> !name.matches("(grpc|ForkJoinPool|CompletableFuture|junit|globalEvent).*"))
                        .as("threads, but for the pools that a process shares")
                        .isEmpty());
    }

    private static TestExecutionSummary runTestClasses(Class<?>... classes) {
        SummaryGeneratingListener listener = new SummaryGeneratingListener();
        LauncherFactory.create()
                .execute(
                        LauncherDiscoveryRequestBuilder.request()
                                .selectors(Arrays.stream(classes)
                                        .map(DiscoverySelectors::selectClass)
                                        .toList())
                                .configurationParameter(
                                        ClassOrderer.DEFAULT_ORDER_PROPERTY_NAME,
                                        ClassOrderer.OrderAnnotation.class.getName())
                                .build(),
                        listener);
        return listener.getSummary();
    }
}
