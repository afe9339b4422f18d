package io.argosy.broker.protocol.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import java.time.Duration;
import java.util.Objects;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

final class LogLevelOverridesTest {

    private static final Duration TEN_MINUTES = Duration.ofMinutes(10);

    private final LoggerContext loggers = new LoggerContext();
    private final Logger leaseLogger = loggers.getLogger("io.argosy.broker.leader.leases.SubscriptionDispatcher");
    private final Logger raftLogger = loggers.getLogger("io.argosy.raft.node.ReplicaEventLoop");
    private final Logger libraryLogger = loggers.getLogger("io.grpc.Server");
    private final TreeMap<Long, Runnable> scheduledTasks = new TreeMap<>();
    private final LogLevelOverrides levels =
            new LogLevelOverrides(loggers, (delay, task) -> scheduledTasks.put(delay.toNanos(), task));

    @BeforeEach
    void resetLevels() {
        loggers.getLogger(Logger.ROOT_LOGGER_NAME).setLevel(Level.INFO);
    }

    private void advanceTo(Duration time) {
        while (!scheduledTasks.isEmpty() && scheduledTasks.firstKey() <= time.toNanos()) {
            scheduledTasks.pollFirstEntry().getValue().run();
        }
    }

    @Test
    void componentOverrideExpiresAfterTenMinutes() {
        assertThat(levels.set("debug", "leases", TEN_MINUTES)).isEmpty();
        advanceTo(TEN_MINUTES.minusSeconds(1));
        assertThat(leaseLogger.isDebugEnabled()).isTrue();
        assertThat(raftLogger.isDebugEnabled()).isFalse();

        advanceTo(TEN_MINUTES);

        assertThat(leaseLogger.getEffectiveLevel()).isEqualTo(Level.INFO);
    }

    @Test
    void overridesOfTwoReplicasExpireWithoutTheirTimers() {
        var logger = (Logger) LoggerFactory.getLogger("io.argosy");
        Level configured = logger.getLevel();

        assertThat(LogLevelOverrides.ofProcess().set("error", "", Duration.ofMillis(50)))
                .isEmpty();
        assertThat(LogLevelOverrides.ofProcess().set("trace", "", Duration.ofMillis(100)))
                .isEmpty();

        await().until(() -> Objects.equals(logger.getLevel(), configured));
    }

    @Test
    void laterOverrideWinsAndTheOriginalLevelIsRestored() {
        assertThat(levels.set("debug", "raft", Duration.ofMinutes(1))).isEmpty();
        assertThat(levels.set("trace", "raft", TEN_MINUTES)).isEmpty();

        advanceTo(Duration.ofMinutes(1));
        assertThat(raftLogger.getEffectiveLevel()).isEqualTo(Level.TRACE);
        advanceTo(TEN_MINUTES);
        assertThat(raftLogger.getEffectiveLevel()).isEqualTo(Level.INFO);
    }

    @Test
    void overrideAppliesToAComponentThatLoadsLater() {
        assertThat(levels.set("debug", "retention", TEN_MINUTES)).isEmpty();

        assertThat(loggers.getLogger("io.argosy.broker.leader.retention.LogRetention")
                        .isDebugEnabled())
                .isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "broker."})
    void everyBrokerComponentOfEarlierVersionsIsStillAccepted(String prefix) {
        String components = "access admin audit classic command consume due feature filter group leader leading leases"
                + " letters message metrics publish query queue quota registration release replicated retention rpc"
                + " session settings share state stream topic upgrade waiting";

        assertThat(components.split(" "))
                .allSatisfy(name -> assertThat(levels.set("debug", prefix + name, TEN_MINUTES))
                        .as(name)
                        .isEmpty());
    }

    @ParameterizedTest
    @CsvSource({
        "rpc, broker.protocol.rocketmq",
        "due, broker.leader.timer",
        "wire.classic, server.remoting",
        "wire.classic, broker.protocol.remoting",
        "wire.listener, server.listener",
        "wire.onward, server.forwarding",
        "wire.plane, server.rocketmq",
        "wire.session, server.session"
    })
    void legacyComponentNameMapsToItsCurrentPackage(String component, String packageName) {
        assertThat(levels.set("debug", component, TEN_MINUTES)).isEmpty();

        assertThat(loggers.getLogger("io.argosy." + packageName).isDebugEnabled())
                .isTrue();
        assertThat(leaseLogger.isDebugEnabled()).isFalse();
    }

    @Test
    void libraryLoggersAreUnaffected() {
        assertThat(levels.set("trace", "", TEN_MINUTES)).isEmpty();

        assertThat(raftLogger.isTraceEnabled()).isTrue();
        assertThat(libraryLogger.isDebugEnabled()).isFalse();
    }

    @Test
    void invalidValueIsRejectedWithTheValidValues() {
        assertThat(levels.set("debug", "lease", TEN_MINUTES))
                .contains(
                        "there is no such component; use one of the components that have written log messages so far: broker, leader, leader.leases, raft, raft.node");
        assertThat(levels.set("loud", "", TEN_MINUTES)).isPresent();
        assertThat(levels.set("debug", "", Duration.ZERO)).isPresent();
        assertThat(levels.set("debug", "", Duration.ofHours(25))).isPresent();
        assertThat(scheduledTasks).isEmpty();
    }
}
