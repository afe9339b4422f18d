package io.argosy.broker;

import io.argosy.broker.leader.retention.LogLimit;
import io.argosy.broker.leader.retention.LogRoom;
import io.argosy.broker.protocol.admin.StopReports;
import io.argosy.broker.state.store.RocksStateStore;
import io.argosy.broker.state.store.StateDamage;
import io.argosy.broker.state.store.StateStoreException;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.StateMachine;
import io.argosy.raft.node.FailureHook;
import io.argosy.raft.storage.DamagedStoreException;
import io.argosy.raft.storage.Disk;
import io.argosy.raft.storage.DiskFullException;
import io.argosy.raft.storage.LocalStore;
import io.argosy.server.process.ExitCode;
import io.argosy.server.process.Lifecycle;
import io.argosy.server.process.StartException;
import java.io.IOException;
import java.util.Optional;
import java.util.UUID;

/** The open data directory of a broker, with the Raft log and the state store. */
final class DataFolder {

    final Disk disk;
    final LocalStore store;
    final StoreHandOver handOver;
    final RocksStateStore state;
    final LogLimit logLimit;

    /**
     * Opens the log and the state store.
     *
     * @throws StartException if the directory is unusable; its message says how to fix the problem
     */
    DataFolder(Ground ground, Disk disk, StopReports stops, Lifecycle lifecycle) {
        BrokerConfig config = ground.config;
        this.disk = disk;
        logLimit = new LogLimit(config.raft().storage().maxBytes(), LogRoom.freeSpace(disk, config.dataFolder()));
        store = openStore(config, ground.raftConfig, disk);
        handOver = new StoreHandOver(store);
        lifecycle.onStop("store", handOver);
        state = openState(config, new StateDamage(() -> canRebuildState(store, ground.self), ground.clock, e -> {
            stops.say(
                    ground.self.value(),
                    FailureHook.STATE_DAMAGED,
                    "its state store files are corrupt; the next start moves them aside and rebuilds the state");
            ground.failure.failed(FailureHook.STATE_DAMAGED, e);
        }));
        lifecycle.onStop("state", state);
    }

    private static LocalStore openStore(BrokerConfig config, RaftConfig raftConfig, Disk disk) {
        try {
            return LocalStore.open(disk, config.dataFolder(), raftConfig.storage(), UUID::randomUUID);
        } catch (Disk.StoreLockedException e) {
            throw new StartException(
                    ExitCode.DATA_FOLDER_IN_USE,
                    "data directory " + config.dataFolder()
                            + " is in use by another process; each replica needs its own",
                    e);
        } catch (DamagedStoreException e) {
            throw refused(config, e);
        } catch (DiskFullException e) {
            throw diskFull(config, e);
        } catch (IOException e) {
            throw new StartException(
                    ExitCode.START_FAILED, "cannot open data directory " + config.dataFolder() + ": " + e, e);
        }
    }

    static StartException refused(BrokerConfig config, DamagedStoreException e) {
        return new StartException(
                ExitCode.DATA_FOLDER_REFUSED,
                "data directory " + config.dataFolder() + " must not be used: " + e.getMessage()
                        + " To replace this replica, start a new one with an unused id and an empty data directory,"
                        + " then run: argosy raft replace --replica " + config.replica()
                        + " --with ID --peer HOST:PORT",
                e);
    }

    static StartException diskFull(BrokerConfig config, Exception e) {
        return new StartException(
                ExitCode.DISK_FULL,
                "the disk of data directory " + config.dataFolder()
                        + " is full: free space on it, then start the broker again (" + e.getMessage() + ")",
                e);
    }

    private static RocksStateStore openState(BrokerConfig config, StateDamage damage) {
        try {
            return RocksStateStore.open(
                    config.dataFolder().resolve("state"), config.memory().stateBytes(), damage);
        } catch (StateMachine.NoRoomException e) {
            throw diskFull(config, e);
        } catch (StateStoreException e) {
            throw new StartException(ExitCode.DATA_FOLDER_REFUSED, String.valueOf(e.getMessage()), e);
        }
    }

    /** Returns whether the state can be rebuilt from an untrimmed log, a local snapshot or another voter's snapshot. */
    private static boolean canRebuildState(LocalStore store, ReplicaId self) {
        return store.log().firstIndex() == 1
                || store.publishedSnapshot().isPresent()
                || store.membership()
                        .filter(group -> group.voters().stream()
                                .anyMatch(voter -> !voter.id().equals(self)))
                        .isPresent();
    }

    /** Owns the Raft store, and closes it on shutdown, until the Raft node takes ownership. */
    static final class StoreHandOver implements AutoCloseable {

        private Optional<LocalStore> store;

        StoreHandOver(LocalStore store) {
            this.store = Optional.of(store);
        }

        LocalStore take() {
            LocalStore taken = store.orElseThrow();
            store = Optional.empty();
            return taken;
        }

        @Override
        public void close() throws IOException {
            if (store.isPresent()) {
                store.get().close();
            }
        }
    }
}
