package io.argosy.broker.metrics;

import io.argosy.broker.leader.core.WorkingMemory;
import io.argosy.broker.leader.quota.QuotaMeter;
import io.argosy.broker.protocol.rocketmq.ClientCall;
import io.argosy.broker.protocol.stream.ProduceMeter;
import io.argosy.broker.state.pending.WaitingMessages;
import io.argosy.proto.v1.GaugeValue;
import io.argosy.proto.v2.Code;
import io.argosy.raft.GroupClock;
import io.argosy.raft.RaftStatus;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.Role;
import io.argosy.raft.RoleChange;
import io.argosy.raft.ScrubStatus;
import io.argosy.raft.storage.Disk;
import io.argosy.wire.access.Quota;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import java.io.File;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.DoubleSupplier;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** The metrics of one broker. Gauges are read when the metrics are scraped, and cost nothing before. */
public final class BrokerMetrics {

    /** Histograms of latencies: from a fast fsync to what a client gives up on. */
    private static final Duration[] LATENCIES = {
        Duration.ofNanos(100_000),
        Duration.ofNanos(250_000),
        Duration.ofNanos(500_000),
        Duration.ofMillis(1),
        Duration.ofNanos(2_500_000),
        Duration.ofMillis(5),
        Duration.ofMillis(10),
        Duration.ofMillis(25),
        Duration.ofMillis(50),
        Duration.ofMillis(100),
        Duration.ofMillis(250),
        Duration.ofMillis(500),
        Duration.ofSeconds(1),
        Duration.ofMillis(2500)
    };

    /**
     * Refusals that are the broker's trouble and not the client's mistake: counted from 0, so that the first one shows
     * as a rise.
     */
    private static final List<Code> TROUBLE =
            List.of(Code.TOO_MANY_REQUESTS, Code.HA_NOT_AVAILABLE, Code.INTERNAL_ERROR);

    /** Alerts go by them, and the description of a replica has no field that tells the same. */
    private static final Set<String> TOLD = Set.of(
            "argosy.client.connections",
            "argosy.client.connections.max",
            "argosy.client.request.bytes",
            "argosy.client.request.bytes.max",
            "argosy.client.answer.bytes",
            "argosy.client.answer.bytes.max",
            "argosy.working.memory.bytes",
            "argosy.working.memory.bytes.max",
            "argosy.raft.follower.lag.seconds",
            "argosy.waiting.overdue.seconds");

    private final MeterRegistry registry;
    private final LongSupplier nanoClock;
    private final Counter leaderChanges;

    public BrokerMetrics(MeterRegistry registry, LongSupplier nanoClock) {
        this.registry = registry;
        this.nanoClock = nanoClock;
        this.leaderChanges = Counter.builder("argosy.raft.leader.changes")
                .description("Leaders this replica has followed or been")
                .register(registry);
    }

    /** The disk, with its fsyncs timed. */
    public Disk metered(Disk disk) {
        return new MeteredDisk(
                disk,
                latency("argosy.log.fsync", "Time of one fsync of the log or the hard state", Tags.empty()),
                nanoClock);
    }

    /** Takes the times from proposal to application, in nanoseconds. */
    public LongConsumer commits() {
        Timer latency =
                latency("argosy.raft.commit.latency", "From proposal to application, on the leader", Tags.empty());
        return nanos -> latency.record(nanos, TimeUnit.NANOSECONDS);
    }

    /** The calls, timed, with refusals and delivered messages counted. */
    public Map<String, ClientCall> metered(Map<String, ClientCall> calls) {
        Counter delivered = Counter.builder("argosy.deliver")
                .description("Messages handed to consumers by this replica as the leader")
                .register(registry);
        Map<String, ClientCall> metered = new HashMap<>(calls);
        metered.replaceAll((method, call) -> call.with(new MeteredCall(
                call.answers(), callLatency(method), reason -> countRefusal(method, reason), delivered, nanoClock)));
        return metered;
    }

    /** Times the batches of the bulk plane, and counts refusals, under the method {@code Produce}. */
    public ProduceMeter produce() {
        Timer latency = callLatency("Produce");
        return (code, tookNanos) -> {
            latency.record(tookNanos, TimeUnit.NANOSECONDS);
            if (code != Code.OK_VALUE) {
                Code named = Code.forNumber(code);
                countRefusal("Produce", named == null ? Integer.toString(code) : named.name());
            }
        };
    }

    /** Counts what waited, and what was refused, because of the quotas of users. */
    public QuotaMeter quotas() {
        return (user, quota) -> new QuotaMeter.Counts(
                quotaCounter("argosy.user.slowed", "Calls and batches that waited because of a quota", user, quota)
                        ::increment,
                quotaCounter("argosy.user.refused", "Calls and batches refused because of a quota", user, quota)
                        ::increment);
    }

    private Counter quotaCounter(String name, String description, String user, Quota quota) {
        return Counter.builder(name)
                .description(description)
                .tag("user", user)
                .tag("quota", quota.label())
                .register(registry);
    }

    private Timer callLatency(String method) {
        TROUBLE.forEach(reason -> refusals(method, reason.name()));
        return latency(
                "argosy.call.latency",
                "From the arrival of a call at the leader to the end of its answer, waits included",
                Tags.of("method", method));
    }

    private void countRefusal(String method, String reason) {
        refusals(method, reason).increment();
    }

    private Counter refusals(String method, String reason) {
        return Counter.builder("argosy.refused")
                .description("Calls the leader answered with something else than success")
                .tag("method", method)
                .tag("reason", reason)
                .register(registry);
    }

    /** Counts every time this replica hears of a new leader. */
    public void countLeaderChanges(RoleChange change, ReplicaId self) {
        boolean news = change.role() == Role.LEADER
                || change.leader().filter(leader -> !leader.equals(self)).isPresent();
        if (news) {
            leaderChanges.increment();
        }
    }

    /**
     * What Raft says of itself.
     *
     * @param peers while the replica belongs to no group yet
     * @return to be run twice a second: remembers how the log grows, for the lag in seconds, and the group's members
     */
    public Runnable raft(Supplier<RaftStatus> status, Collection<ReplicaId> peers) {
        for (Role role : Role.values()) {
            gauge(
                    "argosy.raft.role",
                    "1 for the role this replica has",
                    Tags.of("role", role.name().toLowerCase(Locale.ROOT)),
                    () -> status.get().role() == role ? 1 : 0);
        }
        gauge(
                "argosy.raft.leader",
                "1 if this replica leads",
                () -> status.get().leading() ? 1 : 0);
        gauge(
                "argosy.raft.leader.known",
                "1 if this replica knows the leader",
                () -> status.get().leader().isPresent() ? 1 : 0);
        gauge("argosy.raft.term", "Current term", () -> status.get().term());
        gauge(
                "argosy.raft.first.index",
                "First index of the log",
                () -> status.get().firstIndex());
        gauge(
                "argosy.raft.last.index",
                "Last index of the log",
                () -> status.get().lastIndex());
        gauge("argosy.raft.commit.index", "Commit index", () -> status.get().commitIndex());
        gauge("argosy.raft.applied.index", "Applied index", () -> status.get().appliedIndex());
        gauge("argosy.log.bytes", "Size of the log on disk", () -> status.get().logBytes());
        gauge(
                "argosy.log.damaged.ranges",
                "Ranges of entries that fail their checksum",
                () -> status.get().damage().size());
        gauge(
                "argosy.log.disk.slow",
                "1 while a write or fsync takes longer than an election timeout",
                () -> status.get().diskSlow() ? 1 : 0);
        gauge(
                "argosy.log.disk.full",
                "1 while new entries have no room: the disk is full, or the log as large as it may be",
                () -> status.get().diskFull() ? 1 : 0);
        return new PeerMetrics(registry, status, peers, nanoClock);
    }

    /** How this machine's clock compares with those of the other replicas. */
    public void clock(Supplier<GroupClock.Standing> standing) {
        gauge(
                "argosy.clock.ahead.seconds",
                "How far this machine's clock is ahead of those of most replicas; below 0 if it is behind",
                () -> standing.get().aheadMillis() / 1000.0);
    }

    /** Whether name servers send clients here. */
    public void registration(
            Collection<String> nameServers, Predicate<String> accepts, Predicate<String> refusesSecret) {
        for (String nameServer : nameServers) {
            gauge(
                    "argosy.registration.accepted",
                    "1 while the name server sends clients to this replica",
                    Tags.of("name_server", nameServer),
                    () -> accepts.test(nameServer) ? 1 : 0);
            gauge(
                    "argosy.registration.secret.refused",
                    "1 while the name server refuses the cluster secret of this replica",
                    Tags.of("name_server", nameServer),
                    () -> refusesSecret.test(nameServer) ? 1 : 0);
        }
    }

    /** What the reading of all files at rest found. */
    public void scrub(Supplier<ScrubStatus> status) {
        gauge(
                "argosy.scrub.running",
                "1 while all files at rest are being read",
                () -> status.get().running() ? 1 : 0);
        gauge(
                "argosy.scrub.progress.ratio",
                "How much of them the reading under way, or the last one, has read",
                () -> status.get().totalBytes() == 0
                        ? 1
                        : (double) status.get().doneBytes() / status.get().totalBytes());
        total(
                "argosy.scrub.finished",
                "Readings that came to their end",
                () -> status.get().finished());
        total(
                "argosy.scrub.damaged",
                "Places found to be damaged",
                () -> status.get().damaged());
        total(
                "argosy.scrub.repaired",
                "Damaged places that are whole again",
                () -> status.get().repaired());
        gauge(
                "argosy.scrub.open",
                "Places that are damaged now",
                () -> status.get().open().size());
    }

    /** How full the file system of the data folder is. */
    public void disk(Path dataFolder) {
        gauge("argosy.disk.free.ratio", "Free share of the file system that holds the data folder", () -> {
            // Of a folder that cannot be looked at both are 0, and their ratio is what Prometheus calls unknown.
            File folder = dataFolder.toFile();
            return (double) folder.getUsableSpace() / folder.getTotalSpace();
        });
    }

    /** As {@link GroupMetrics}; to be run before each scrape. */
    public Runnable groups(GroupMetrics.Sources sources) {
        return new GroupMetrics(registry, sources)::update;
    }

    /**
     * Delayed messages and open transactions.
     *
     * @param leading others may be catching up, and would take for late what was delivered long ago
     */
    public void waiting(WaitingMessages waiting, BooleanSupplier leading, InstantSource clock) {
        gauge(
                "argosy.waiting.messages",
                "Messages that wait for their time or for the end of their transaction",
                () -> waiting.totals().messages());
        gauge("argosy.waiting.bytes", "Their bytes", () -> waiting.totals().bytes());
        WaitingTrouble trouble = new WaitingTrouble(waiting, clock);
        gauge(
                "argosy.waiting.overdue.seconds",
                "How long ago the time of a message came that still waits, on the leader",
                () -> leading.getAsBoolean() ? trouble.overdueSeconds() : 0);
        gauge(
                "argosy.transactions.parked",
                "Transactions that have not ended after all questions to their producers, on the leader; counted up to "
                        + WaitingTrouble.PARKED_MAX,
                () -> leading.getAsBoolean() ? trouble.parked() : 0);
    }

    /** Heap for what clients hold and backlogs contain, by use. */
    public void workingMemory(WorkingMemory memory) {
        for (WorkingMemory.Use use : WorkingMemory.Use.values()) {
            gauge(
                    "argosy.working.memory.bytes",
                    "Heap taken by what clients hold and backlogs contain, estimated",
                    Tags.of("use", use.label()),
                    () -> memory.of(use).bytes());
        }
        gauge("argosy.working.memory.bytes.max", "How much of it there may be in all", memory::maxBytes);
    }

    /** For operators' tools, so that they see what an alert sees. */
    public List<GaugeValue> told() {
        List<GaugeValue> told = new ArrayList<>();
        registry.forEachMeter(meter -> {
            if (meter instanceof Gauge gauge && TOLD.contains(gauge.getId().getName())) {
                told.add(GaugeValue.newBuilder()
                        .setName(gauge.getId().getName().replace('.', '_'))
                        .setLabel(gauge.getId().getTags().stream()
                                .map(Tag::getValue)
                                .findFirst()
                                .orElse(""))
                        .setValue(gauge.value())
                        .build());
            }
        });
        return told;
    }

    /** A total that is counted elsewhere. */
    public void total(String name, String description, LongSupplier total) {
        // The registry holds suppliers by weak references: without another reference this one would be collected, and
        // the total be 0.
        FunctionCounter.builder(name, this, metrics -> total.getAsLong())
                .description(description)
                .register(registry);
    }

    /** A value that is looked up with each scrape. */
    public void gauge(String name, String description, DoubleSupplier value) {
        gauge(name, description, Tags.empty(), value);
    }

    private void gauge(String name, String description, Tags tags, DoubleSupplier value) {
        Gauge.builder(name, value, DoubleSupplier::getAsDouble)
                .description(description)
                .tags(tags)
                .strongReference(true)
                .register(registry);
    }

    private Timer latency(String name, String description, Tags tags) {
        return Timer.builder(name)
                .description(description)
                .tags(tags)
                .serviceLevelObjectives(LATENCIES)
                .register(registry);
    }
}
