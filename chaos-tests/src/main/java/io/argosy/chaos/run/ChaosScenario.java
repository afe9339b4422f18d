package io.argosy.chaos.run;

import static io.argosy.chaos.history.ChaosConsumerGroup.NODE_ORDERED;
import static io.argosy.chaos.history.ChaosConsumerGroup.NODE_SIMPLE;
import static io.argosy.chaos.history.ChaosConsumerGroup.OFFICIAL_ORDERED;
import static io.argosy.chaos.history.ChaosConsumerGroup.OFFICIAL_SIMPLE;
import static io.argosy.chaos.run.BrokerProcessFaults.KILL_ALL;
import static io.argosy.chaos.run.BrokerProcessFaults.KILL_FOLLOWER;
import static io.argosy.chaos.run.BrokerProcessFaults.KILL_LEADER;
import static io.argosy.chaos.run.BrokerProcessFaults.PAUSE_LEADER;
import static io.argosy.chaos.run.BrokerProcessFaults.POWER_LOSS_ON_ALL_REPLICAS;
import static io.argosy.chaos.run.BrokerProcessFaults.POWER_LOSS_ON_LEADER;
import static io.argosy.chaos.run.BrokerProcessFaults.POWER_LOSS_ON_TWO_REPLICAS;
import static io.argosy.chaos.run.BrokerProcessFaults.SHORT_PAUSES;
import static io.argosy.chaos.run.ClientFaults.KILL_CLIENT;
import static io.argosy.chaos.run.ClientFaults.PAUSE_CLIENT;
import static io.argosy.chaos.run.ClientFaults.PAUSE_CLIENT_ACROSS_FAILOVER;
import static io.argosy.chaos.run.DiskAndClockFaults.BROKEN_DISK;
import static io.argosy.chaos.run.DiskAndClockFaults.BROKEN_DISK_OF_FOLLOWER;
import static io.argosy.chaos.run.DiskAndClockFaults.CLOCK_AHEAD;
import static io.argosy.chaos.run.DiskAndClockFaults.CLOCK_BEHIND;
import static io.argosy.chaos.run.DiskAndClockFaults.FLIPPED_BITS;
import static io.argosy.chaos.run.DiskAndClockFaults.FLIPPED_BITS_AT_REST;
import static io.argosy.chaos.run.DiskAndClockFaults.FULL_DISK;
import static io.argosy.chaos.run.DiskAndClockFaults.HANG_DISK;
import static io.argosy.chaos.run.DiskAndClockFaults.READ_ONLY_DISK;
import static io.argosy.chaos.run.DiskAndClockFaults.SLOW_DISK;
import static io.argosy.chaos.run.RaftGroupFaults.GROW_AND_SHRINK;
import static io.argosy.chaos.run.RaftGroupFaults.REPLACE_DEAD_REPLICA;
import static io.argosy.chaos.run.RaftGroupFaults.REPLACE_LEADER;
import static io.argosy.chaos.run.RaftGroupFaults.TRANSFER_STORM;

import io.argosy.chaos.ProcessCluster;
import io.argosy.chaos.faulty.FaultyBroker;
import io.argosy.chaos.history.ChaosConsumerGroup;
import io.argosy.chaos.history.ChaosMessageKind;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The chaos scenarios, each of which defines a set of faults and a client workload. */
enum ChaosScenario {
    S1("smoke: the leader is killed, frozen and cut off, and all replicas are killed"),
    S2("kills, pauses and partitions, of brokers and clients"),
    S3("losses of power: of the leader, of two and of all machines"),
    S4("disks that hang, fail, fill up, turn read-only or corrupt data"),
    S5("replicas are added and removed while others are down or paused, and the log is trimmed"),
    S6("one replica is paused, the leader loses power, and those two continue without the third"),
    S7("transactions and delays while clients are paused and clocks jump"),
    S8("all of S2, and disks, clocks and storms of transfers"),
    S9("releases: up, back, and mixed"),
    S10("the leader dies with entries of its own, and nothing new is sent"),
    S11("how long nothing is acknowledged: kill, pause, partitions, a hung disk, a transfer"),
    S12("loss of the majority: the broker group must reject requests, and never respond incorrectly"),
    S13("message groups: consumers work long and die, messages are stuck, leaders die, a clock is wrong"),
    S14("message groups with only RocketMQ gRPC clients, Java and Node.js, while leaders are killed");

    /** Small segments, so that the test soon has sealed segments to corrupt. */
    private static final Map<String, String> SMALL_SEGMENT_SETTINGS = Map.of("ARGOSY_RAFT_SEGMENT_SIZE", "1MiB");

    /** A log that is soon trimmed, so that new replicas must install a snapshot. */
    private static final Map<String, String> SMALL_LOG_SETTINGS =
            Map.of("ARGOSY_RAFT_SEGMENT_SIZE", "1MiB", "ARGOSY_RAFT_MAX_BYTES", "64MiB");

    private final String title;

    ChaosScenario(String title) {
        this.title = title;
    }

    String title() {
        return title;
    }

    /** Returns whether a killed broker loses its unsynced writes, as in a power failure. */
    private boolean losesUnsyncedWrites() {
        return this == S3 || this == S6 || this == S10;
    }

    /** S9 runs its faults in a fixed order, because a downgrade must follow an upgrade. */
    boolean hasRandomFaultOrder() {
        return this != S9;
    }

    Map<String, String> environment(String javaOptions) {
        Map<String, String> environment = new HashMap<>(
                switch (this) {
                    case S4 -> SMALL_SEGMENT_SETTINGS;
                    case S5 -> SMALL_LOG_SETTINGS;
                    default -> Map.<String, String>of();
                });
        if (this != S9) {
            environment.putAll(FaultyBroker.environment());
        }
        // Brokers run for only minutes here, so the C2 compiler costs more CPU than it saves.
        String options = "-XX:TieredStopAtLevel=1 " + javaOptions;
        environment.put(
                "ARGOSY_JAVA_OPTS",
                losesUnsyncedWrites() ? options + " -D" + FaultyBroker.LOSE_UNSYNCED_PROPERTY + "=true" : options);
        return environment;
    }

    /** Returns whether the log can fill up, so that retention deletes the oldest messages. One full disk deletes none. */
    boolean trimsLog() {
        return this == S5;
    }

    /** S9 sends only the kinds that Argosy's first release supports. */
    Set<ChaosMessageKind> messageKinds() {
        return switch (this) {
            case S9, S11 -> EnumSet.of(ChaosMessageKind.ORDERED, ChaosMessageKind.PLAIN);
            case S14 -> EnumSet.of(ChaosMessageKind.SEQUENCE);
            default -> EnumSet.complementOf(EnumSet.of(ChaosMessageKind.PASSING));
        };
    }

    Set<ChaosConsumerGroup> groups() {
        return switch (this) {
            case S9 -> EnumSet.of(ChaosConsumerGroup.SIMPLE, ChaosConsumerGroup.PUSHED, ChaosConsumerGroup.OFFICIAL);
            case S11 -> EnumSet.of(ChaosConsumerGroup.SIMPLE);
            case S14 -> EnumSet.of(OFFICIAL_ORDERED, OFFICIAL_SIMPLE, NODE_ORDERED, NODE_SIMPLE);
            default -> EnumSet.complementOf(EnumSet.of(OFFICIAL_SIMPLE, NODE_ORDERED, NODE_SIMPLE));
        };
    }

    int argosyClientCount() {
        return switch (this) {
            case S14 -> 0;
            case S1 -> 1;
            default -> 2;
        };
    }

    /** Returns the number of message groups per producer. */
    int messageGroupCount() {
        return this == S14 ? 10_000 : 40;
    }

    /** Returns whether consumers process some FIFO messages for longer than most faults last. */
    boolean hasSlowConsumers() {
        return this == S2 || this == S8 || this == S13 || this == S14;
    }

    /**
     * Returns the extra pause between two faults. It gives the broker time to ask consumers which messages they
     * received, and to redeliver those that were lost in transit.
     */
    long extraPauseBetweenFaultsMillis() {
        return this == S13 || this == S14 ? 8_000 : 0;
    }

    /**
     * @param now a cluster handle that starts brokers of the current version
     * @param earlier a cluster handle that starts brokers of the first release, if available
     */
    List<ChaosFault> faults(ProcessCluster now, Optional<ProcessCluster> earlier) {
        return switch (this) {
            case S1 -> List.of(KILL_LEADER, NetworkFaults.ISOLATE_LEADER, PAUSE_LEADER, KILL_ALL);
            case S2 ->
                List.of(
                        KILL_LEADER,
                        KILL_FOLLOWER,
                        KILL_ALL,
                        PAUSE_LEADER,
                        SHORT_PAUSES,
                        NetworkFaults.ISOLATE_LEADER,
                        NetworkFaults.BLOCK_LEADER_INBOUND,
                        NetworkFaults.BLOCK_LEADER_OUTBOUND,
                        NetworkFaults.BRIDGE_PARTITION,
                        NetworkFaults.RESET_CLIENTS,
                        NetworkFaults.RESET_PEERS,
                        NetworkFaults.REFUSE_CLIENTS,
                        NetworkFaults.DELAY_CLIENTS,
                        NetworkFaults.THROTTLE_PEERS,
                        NetworkFaults.HALF_OPEN_CONNECTIONS,
                        RaftGroupFaults.TRANSFER_LEADER,
                        KILL_CLIENT,
                        PAUSE_CLIENT,
                        new TopicLifecycleFaults().createAndDelete());
            case S3 -> List.of(POWER_LOSS_ON_LEADER, POWER_LOSS_ON_TWO_REPLICAS, POWER_LOSS_ON_ALL_REPLICAS);
            case S4 ->
                List.of(
                        HANG_DISK,
                        SLOW_DISK,
                        BROKEN_DISK,
                        BROKEN_DISK_OF_FOLLOWER,
                        READ_ONLY_DISK,
                        FULL_DISK,
                        FLIPPED_BITS,
                        FLIPPED_BITS_AT_REST);
            case S5 -> List.of(REPLACE_DEAD_REPLICA, REPLACE_LEADER, GROW_AND_SHRINK, KILL_LEADER, PAUSE_LEADER);
            case S6 -> List.of(BrokerProcessFaults.SPLIT_BRAIN);
            case S7 ->
                List.of(
                        PAUSE_CLIENT_ACROSS_FAILOVER,
                        KILL_CLIENT,
                        CLOCK_AHEAD,
                        CLOCK_BEHIND,
                        KILL_LEADER,
                        NetworkFaults.BLOCK_LEADER_INBOUND);
            case S8 -> {
                List<ChaosFault> all = new ArrayList<>(S2.faults(now, earlier));
                all.addAll(List.of(
                        HANG_DISK,
                        SLOW_DISK,
                        BROKEN_DISK,
                        FULL_DISK,
                        CLOCK_AHEAD,
                        TRANSFER_STORM,
                        PAUSE_CLIENT_ACROSS_FAILOVER));
                yield all;
            }
            case S9 -> {
                ProcessCluster first = earlier.orElseThrow(() -> new IllegalStateException(
                        "the first release is not available: this scenario needs the source tree"));
                yield List.of(
                        RaftGroupFaults.rollingRestart(
                                "all replicas are upgraded to the current release, one by one", now),
                        RaftGroupFaults.killDuringUpgrade(first),
                        RaftGroupFaults.rollingRestart(
                                "all replicas are downgraded to the first release, one by one", first),
                        RaftGroupFaults.killDuringUpgrade(now));
            }
            case S10 -> List.of(CompoundFaults.IDLE_FAILOVER);
            case S11 ->
                List.of(
                        KILL_LEADER,
                        PAUSE_LEADER,
                        NetworkFaults.ISOLATE_LEADER,
                        NetworkFaults.BLOCK_LEADER_INBOUND,
                        HANG_DISK,
                        RaftGroupFaults.TRANSFER_LEADER);
            case S12 ->
                List.of(
                        CompoundFaults.MAJORITY_FROZEN,
                        CompoundFaults.MAJORITY_FSYNC_FAILURE,
                        CompoundFaults.MAJORITY_WIPED);
            case S14 -> List.of(KILL_LEADER);
            case S13 ->
                List.of(
                        KILL_LEADER,
                        PoisonMessageFaults.MANUAL_DLQ_MOVE,
                        KILL_LEADER,
                        PoisonMessageFaults.CRASH_PUSH_CONSUMER,
                        RaftGroupFaults.TRANSFER_LEADER,
                        KILL_CLIENT,
                        KILL_LEADER,
                        PoisonMessageFaults.CRASH_SIMPLE_CONSUMER,
                        DiskAndClockFaults.FOLLOWER_CLOCK_SKEW);
        };
    }

    /**
     * Returns the step, if any, to run after all faults. The upgrade scenario (S9) ends by upgrading all replicas.
     * Argosy's first release takes three hours to redeliver a message that was lost in transit, and the test cannot
     * wait that long.
     */
    Optional<ChaosFault> stepAfterAllFaults(ProcessCluster now) {
        return this == S9
                ? Optional.of(RaftGroupFaults.rollingRestart("in the end all replicas run the current release", now))
                : Optional.empty();
    }
}
