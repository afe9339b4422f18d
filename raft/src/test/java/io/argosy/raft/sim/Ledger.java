package io.argosy.raft.sim;

import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.storage.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;

/**
 * The simplest workload: operations that each write one account. Beside the accounts the state has a hash chain, so
 * that order and content both count.
 */
public final class Ledger implements Workload {

    private static final int ACCOUNTS = 61;
    /** Each operation whose number is a multiple of it lets go of old bodies. */
    private static final int OPERATIONS_PER_LOG_RELEASE = 16;

    private static final int RETAINED_LOG_ENTRIES = 150;

    @Override
    public SimulatedStateMachine createStateMachine(int position, Disk disk) {
        return new Machine(disk);
    }

    @Override
    public ByteBuffer createCommand(long operation, int payloadBytesMax, SplittableRandom random) {
        byte[] bytes = new byte[8 + random.nextInt(payloadBytesMax)];
        Arrays.fill(bytes, (byte) operation);
        return ByteBuffer.wrap(bytes).putLong(0, operation);
    }

    @Override
    public long operationOf(ByteBuffer payload) {
        return payload.getLong(payload.position());
    }

    /** The state that a crash loses unless it was made durable. */
    private static final class State {
        private long lastApplied;
        private long chainHash;
        private long firstNeededIndex = 1;
        private final TreeMap<Integer, Long> accounts = new TreeMap<>();
        /** Independent of the order of the accounts. */
        private long accountsHash;

        State copy() {
            State copy = new State();
            copy.lastApplied = lastApplied;
            copy.chainHash = chainHash;
            copy.firstNeededIndex = firstNeededIndex;
            copy.accounts.putAll(accounts);
            copy.accountsHash = accountsHash;
            return copy;
        }

        void put(int account, long value) {
            Long before = accounts.put(account, value);
            if (before != null) {
                accountsHash ^= hash(account, before);
            }
            accountsHash ^= hash(account, value);
        }

        private static long hash(int account, long value) {
            long hash = (value * 31 + account) * 0x9E3779B97F4A7C15L;
            return hash ^ hash >>> 29;
        }
    }

    private static final class Machine implements SimulatedStateMachine {
        private final Disk disk;
        private State state = new State();
        private State durableState = new State();

        Machine(Disk disk) {
            this.disk = disk;
        }

        @Override
        public long durableAppliedIndex() {
            return durableState.lastApplied;
        }

        @Override
        public void apply(List<LogEntry> entries) {
            for (LogEntry entry : entries) {
                if (entry.index() != state.lastApplied + 1) {
                    throw new IllegalStateException("applied " + entry + " after " + state.lastApplied);
                }
                state.lastApplied = entry.index();
                state.chainHash = state.chainHash * 31 + (entry.type() == EntryType.COMMAND ? entry.payloadCrc() : 1);
                if (entry.type() == EntryType.COMMAND) {
                    long operation = entry.payload().getLong(entry.payload().position());
                    state.put((int) (operation % ACCOUNTS), entry.payloadCrc() + operation);
                    if (operation % OPERATIONS_PER_LOG_RELEASE == 0) {
                        state.firstNeededIndex = Math.max(state.firstNeededIndex, entry.index() - RETAINED_LOG_ENTRIES);
                    }
                }
            }
        }

        @Override
        public long firstNeededIndex() {
            return Math.min(state.firstNeededIndex, durableState.firstNeededIndex);
        }

        /** A head and one to three files of accounts, so that there is something to fetch in parts. */
        @Override
        public long snapshot(Path directory) throws IOException {
            disk.createDirectories(directory);
            ByteBuffer head = ByteBuffer.allocate(32)
                    .putLong(state.lastApplied)
                    .putLong(state.chainHash)
                    .putLong(state.firstNeededIndex)
                    .putLong(state.accountsHash);
            write(directory.resolve("head"), head);
            int files = (int) (state.lastApplied % 3) + 1;
            for (int i = 0; i < files; i++) {
                ByteBuffer part = ByteBuffer.allocate(state.accounts.size() * 12);
                for (Map.Entry<Integer, Long> account : state.accounts.entrySet()) {
                    if (account.getKey() % files == i) {
                        part.putInt(account.getKey()).putLong(account.getValue());
                    }
                }
                write(directory.resolve("accounts-" + i), part);
            }
            return state.lastApplied;
        }

        private void write(Path path, ByteBuffer bytes) throws IOException {
            try (Disk.DiskFile file = disk.open(path, true)) {
                file.write(new ByteBuffer[] {bytes.flip()}, 1, 0);
            }
        }

        @Override
        public void restore(Path directory) throws IOException {
            State found = new State();
            ByteBuffer head = read(directory.resolve("head"));
            found.lastApplied = head.getLong();
            found.chainHash = head.getLong();
            found.firstNeededIndex = head.getLong();
            long accountsHash = head.getLong();
            for (String name : disk.list(directory)) {
                if (!name.equals("head")) {
                    for (ByteBuffer part = read(directory.resolve(name)); part.hasRemaining(); ) {
                        found.put(part.getInt(), part.getLong());
                    }
                }
            }
            if (found.accountsHash != accountsHash) {
                throw new Violation("R24 restores the snapshot of index " + found.lastApplied + " with other accounts");
            }
            state = found;
            durableState = found.copy();
        }

        private ByteBuffer read(Path path) throws IOException {
            try (Disk.DiskFile file = disk.open(path, false)) {
                ByteBuffer bytes = ByteBuffer.allocate((int) file.sizeBytes());
                while (bytes.hasRemaining() && file.read(bytes, bytes.position()) >= 0) {
                    // All in the condition.
                }
                return bytes.flip();
            }
        }

        @Override
        public void restart() {
            state = durableState.copy();
        }

        @Override
        public void makeDurable() {
            durableState = state.copy();
        }

        @Override
        public long appliedIndex() {
            return state.lastApplied;
        }

        @Override
        public long stateHash() {
            return (state.chainHash * 31 + state.firstNeededIndex) * 31 + state.accountsHash;
        }
    }
}
