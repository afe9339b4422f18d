package io.argosy.broker.simulation.operators;

import io.argosy.broker.leader.retention.LogCapacity;
import io.argosy.broker.restore.RestoreConfig;
import io.argosy.broker.restore.RestorePeers;
import io.argosy.broker.restore.RestoringReplica;
import io.argosy.proto.v1.InspectStandbyRequest;
import io.argosy.proto.v1.Promotion;
import io.argosy.proto.v1.ReplicaFacts;
import io.argosy.proto.v1.RestoreInfo;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.storage.FaultyDisk;
import io.argosy.server.config.HostPort;
import io.argosy.wire.auth.ClusterSecret;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;

/** The replicas of a site that replay a backup, either continuously or up to a time. */
final class Standby {
    private static final ClusterSecret SECRET = ClusterSecret.of(new byte[ClusterSecret.BYTES_MIN]);
    private static final InetSocketAddress UNUSED_ADDRESS = InetSocketAddress.createUnresolved("unused", 1);

    /**
     * @param sourceStore the store in {@code restore.from}
     * @param backupStore the store in {@code backup.url}
     * @param smallDisk whether the restored log fills the disk of the last replica
     */
    record Settings(
            ObservedStore sourceStore,
            ObservedStore backupStore,
            Optional<Instant> targetTime,
            boolean salvage,
            boolean smallDisk) {
        static Settings validSettings(ObservedStore store, Optional<Instant> to) {
            return new Settings(store, store, to, false, false);
        }
    }

    final Site site;
    final Settings settings;

    /** Whether a promotion of this standby has written a seal. */
    boolean hasSealedBackup;

    private final Simulation simulation;
    private final List<Replica> replicas = new ArrayList<>();

    Standby(Site site, Settings settings) {
        this.site = site;
        this.settings = settings;
        this.simulation = site.simulation;
        site.log("restores " + settings.sourceStore.url()
                + settings.targetTime.map(time -> " to " + time).orElse("") + " with backup.url "
                + settings.backupStore.url()
                + (settings.salvage ? " as a salvage" : ""));
        for (int id = 1; id <= site.clockSkewMillis.length; id++) {
            replicas.add(new Replica(id));
        }
        replicas.forEach(Replica::poll);
    }

    /** Lets each replica poll the others, and replay until it has to wait. */
    void replay() {
        replicas.forEach(Replica::poll);
        replicas.forEach(replica -> replica.replay(Integer.MAX_VALUE));
    }

    /** Lets one replica take a few steps, so that the replicas differ. */
    void replayPartly() {
        simulation.pick(replicas).replay(simulation.random.nextInt(1, 6));
    }

    void restartReplica() {
        Replica replica = simulation.pick(replicas);
        site.log("restarts replica " + replica.id);
        replica.process = replica.start();
    }

    List<RestoreInfo> status() {
        return replicas.stream().map(replica -> replica.process.info()).toList();
    }

    /** @param position the replica's position in {@link Site#clockSkewMillis} */
    RestoringReplica replica(int position) {
        return replicas.get(position).process;
    }

    /** Lets the replicas finish an accepted promotion, and returns the data of one that Raft could elect. */
    ReplicaData finishPromotion(Promotion promotion) {
        replicas.forEach(Replica::poll);
        replay();
        List<ReplicaData> complete = replicas.stream()
                .filter(replica -> replica.process.done().isDone())
                .map(replica -> replica.storage.open())
                .filter(data -> data.lastTerm() == promotion.getTerm())
                .toList();
        Rule.NO_SILENT_LOSS.require(!complete.isEmpty(), () -> "no replica has the promoted log");
        ReplicaData elected = simulation.pick(complete);
        Rule.NO_SILENT_LOSS.require(
                complete.stream().allMatch(elected::hasSameOverlappingEntries), () -> "the replicas' logs differ");
        return elected;
    }

    private final class Replica implements RestorePeers {
        private final int id;
        private final FaultyDisk disk = new FaultyDisk(simulation.random);
        private final ReplicaData.Storage storage = new ReplicaData.Storage(simulation.directory.resolve("download"));
        private RestoringReplica process;

        Replica(int id) {
            this.id = id;
            this.process = start();
        }

        private RestoringReplica start() {
            Map<ReplicaId, InetSocketAddress> peers = new TreeMap<>();
            IntStream.rangeClosed(1, site.clockSkewMillis.length)
                    .forEach(peer -> peers.put(new ReplicaId(peer), UNUSED_ADDRESS));
            RaftConfig raft = new RaftConfig(
                    Simulation.GROUP,
                    new ReplicaId(id),
                    peers,
                    UNUSED_ADDRESS,
                    Path.of("/data"),
                    RaftConfig.ElectionTiming.DEFAULT,
                    RaftConfig.ReplicationLimits.DEFAULT,
                    new RaftConfig.StorageConfig(RaftConfig.FlushMode.FSYNC, 1 << 20, 0));
            try {
                return new RestoringReplica(new RestoringReplica.Dependencies(
                        new RestoreConfig(
                                settings.sourceStore.url(),
                                settings.targetTime.map(
                                        time -> time.plusMillis(simulation.bug.restoreTimeErrorMillis())),
                                Optional.empty(),
                                settings.salvage),
                        () -> settings.sourceStore.openForStandby(site.network),
                        Optional.of(() -> settings.backupStore.openForStandby(site.network)),
                        Primary.BACKUP_INTERVAL,
                        raft,
                        disk,
                        storage,
                        LogCapacity.fixed(settings.smallDisk && id == peers.size() ? 1 : 1 << 30),
                        SECRET,
                        new TreeMap<>(),
                        this,
                        Runnable::run,
                        () -> {},
                        () -> Instant.ofEpochMilli(clockMillis()),
                        simulation::nanos,
                        simulation.random));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        private long clockMillis() {
            return simulation.millis() + site.clockSkewMillis[id - 1];
        }

        void poll() {
            try {
                process.pollPeers();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        void replay(int stepsMax) {
            try {
                for (int step = 0; step < stepsMax && !process.done().isDone(); step++) {
                    if (!process.replay().isZero()) {
                        return;
                    }
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public List<RestorePeers.Peer> queryState(boolean pause) {
            return replicas.stream()
                    .filter(other -> other.id != id)
                    .map(other -> new RestorePeers.Peer(
                            other.id,
                            new HostPort("unused", 1),
                            Optional.of(other.process.handlePeerStateQuery(pause)),
                            Optional.empty(),
                            ""))
                    .toList();
        }

        @Override
        public List<Inspection> inspect(List<Integer> ids, InspectStandbyRequest request) {
            List<Inspection> responses = new ArrayList<>();
            for (int other : ids) {
                ReplicaFacts facts = replica(other - 1).inspect(request);
                if (simulation.bug == PlantedBug.LOCAL_CLOCK_DATES_PROMOTION) {
                    facts = facts.toBuilder().setClockMillis(clockMillis()).build();
                }
                responses.add(new Inspection(other, Optional.of(facts), simulation.nanos(), ""));
            }
            return responses;
        }
    }
}
