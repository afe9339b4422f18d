package io.argosy.raft.storage;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/**
 * A disk in memory that breaks as real ones do. {@link #crash} gives the disk as a machine finds it after it lost
 * power: each unsynced 512-byte sector is old, new or garbage; names survive only if their folder was synced, else each
 * change happened or did not. A failed force drops the pages and the next one succeeds (which is why the store must
 * stop after a failure).
 *
 * <p>With {@link #enableDirectWrites}, appends bypass the page cache. Such sectors wait in the device's cache until a force,
 * and survive a loss of power independently of those in the page cache. A direct write that is interrupted, by a kill
 * as well, or that fails leaves any subset of its blocks.
 */
public final class FaultyDisk implements Disk {

    public static final int SECTOR_BYTES = 512;

    /** Counted, and where faults strike. Reads are not counted. */
    public enum Operation {
        CREATE,
        WRITE,
        FORCE,
        TRUNCATE,
        RENAME,
        DELETE,
        SYNC_FOLDER
    }

    /** The machine lost power in the middle of an operation; every later one fails the same way. */
    public static final class PowerLostException extends IOException {
        private static final long serialVersionUID = 1L;

        public PowerLostException() {
            super("power lost");
        }
    }

    private static final class Inode {
        byte[] bytes = new byte[0];
        int length;
        byte[] durableBytes = new byte[0];
        int durableLength;
        final BitSet dirtySectors = new BitSet();
        /** The dirty sectors that were written directly. */
        final BitSet dirtyDirectIoSectors = new BitSet();
        /** Sectors that fail when they are read. */
        final BitSet unreadableSectors = new BitSet();
        /** Dirty sectors that the disk will put elsewhere: sector to sector. */
        final Map<Integer, Integer> misdirectedWriteTargetBySector = new TreeMap<>();

        boolean sizeDirty;

        void ensureCapacity(int size) {
            if (bytes.length < size) {
                bytes = Arrays.copyOf(bytes, Math.max(size, bytes.length * 2));
            }
        }

        void force() {
            if (durableBytes.length < length) {
                durableBytes = Arrays.copyOf(durableBytes, bytes.length);
            }
            for (int s = dirtySectors.nextSetBit(0); s >= 0; s = dirtySectors.nextSetBit(s + 1)) {
                int from = s * SECTOR_BYTES;
                if (misdirectedWriteTargetBySector.isEmpty()) {
                    s = dirtySectors.nextClearBit(s);
                    int to = Math.min(s * SECTOR_BYTES, length);
                    System.arraycopy(bytes, from, durableBytes, from, Math.max(0, to - from));
                } else {
                    forceSector(s, from);
                }
            }
            // A misdirected write may lie anywhere after the end.
            int used = misdirectedWriteTargetBySector.isEmpty() ? durableLength : durableBytes.length;
            if (length < used) {
                Arrays.fill(durableBytes, length, used, (byte) 0);
            }
            durableLength = length;
            markClean();
        }

        private void forceSector(int sector, int from) {
            int to = Math.min(from + SECTOR_BYTES, length);
            int target = misdirectedWriteTargetBySector.getOrDefault(sector, sector) * SECTOR_BYTES;
            if (to > from && target >= 0 && target + to - from <= durableBytes.length) {
                System.arraycopy(bytes, from, durableBytes, target, to - from);
            }
        }

        void markClean() {
            dirtySectors.clear();
            dirtyDirectIoSectors.clear();
            misdirectedWriteTargetBySector.clear();
            sizeDirty = false;
        }
    }

    /** A change of names that happens as a whole: path to inode, or to nothing. */
    private record NameChange(Map<Path, Optional<Inode>> changes) {}

    private final Map<Path, Inode> inodesByPath = new TreeMap<>();
    private final Map<Path, Inode> durableInodesByPath = new TreeMap<>();
    private final Map<Path, List<NameChange>> unsyncedDirectoryChanges = new TreeMap<>();
    private final Set<Path> locks = new HashSet<>();
    private final RandomGenerator random;

    private long operationCount;
    private long failAtOperation = -1;
    private long losePowerAtOperation = -1;
    private boolean powerLost;
    private long quotaBytes = Long.MAX_VALUE;
    private long misdirectAtOperation = -1;
    private int misdirectDistanceSectors;
    private boolean misdirectsCurrentWrite;
    private Consumer<Operation> operationHook = operation -> {};
    private Runnable readHook = () -> {};

    private long bootCount;
    private OptionalInt directBlockBytes = OptionalInt.empty();
    private long directWriteCount;

    public FaultyDisk(RandomGenerator random) {
        this.random = random;
    }

    /** Appends bypass the page cache in blocks of this size, but for one in four. Returns this disk. */
    public synchronized FaultyDisk enableDirectWrites(OptionalInt blockBytes) {
        directBlockBytes = blockBytes;
        return this;
    }

    /** Direct writes so far, including those before a loss of power. */
    public synchronized long directWriteCount() {
        return directWriteCount;
    }

    // Faults

    public synchronized long operationCount() {
        return operationCount;
    }

    /** The n-th operation from now on, counted from 1, fails with an I/O error. */
    public synchronized void failNthOperation(long n) {
        failAtOperation = operationCount + n;
    }

    /** The power is lost in the n-th operation from now on, counted from 1. */
    public synchronized void losePowerAt(long n) {
        losePowerAtOperation = operationCount + n;
    }

    public synchronized boolean powerLost() {
        return powerLost;
    }

    /**
     * If the n-th operation from now on, counted from 1, is a write, it goes to a place in the same file that is this
     * many sectors after the right one, or before it if negative. Until power is lost, reads still find it at the right
     * place.
     */
    public synchronized void misdirectAt(long n, int sectors) {
        misdirectAtOperation = operationCount + n;
        misdirectDistanceSectors = sectors;
    }

    /** Bytes that all files together may have. */
    public synchronized void setQuota(long bytes) {
        quotaBytes = bytes;
    }

    /** No more than these bytes can be added. */
    public synchronized void limitFreeSpace(long bytes) {
        quotaBytes = usedBytes() + bytes;
    }

    /** Writes sectors of one file to another position or file, like a misdirected write. */
    public synchronized void misplaceSectors(Path from, int fromSector, Path to, int toSector, int sectors) {
        byte[] bytes = content(from);
        Inode inode = requireInode(to);
        int at = toSector * SECTOR_BYTES;
        int start = fromSector * SECTOR_BYTES;
        int count = Math.min(sectors * SECTOR_BYTES, Math.min(bytes.length - start, inode.length - at));
        if (count > 0) {
            System.arraycopy(bytes, start, inode.bytes, at, count);
            System.arraycopy(
                    bytes, start, inode.durableBytes, at, Math.min(count, Math.max(0, inode.durableBytes.length - at)));
        }
    }

    /** Runs before each operation, outside all locks; may wait, to hang the disk, or throw. */
    public synchronized void setOperationHook(Consumer<Operation> wanted) {
        operationHook = wanted;
    }

    /** Runs before each read, outside all locks. */
    public synchronized void readHook(Runnable wanted) {
        readHook = wanted;
    }

    /** Flips bits of one byte, as it lies on disk. */
    public synchronized void flipBits(Path file, int position, int mask) {
        Inode inode = requireInode(file);
        inode.bytes[position] ^= (byte) mask;
        if (position < inode.durableBytes.length) {
            inode.durableBytes[position] ^= (byte) mask;
        }
    }

    /** Reads that touch these bytes fail from now on, until they are rewritten. */
    public synchronized void makeUnreadable(Path file, int position, int bytes) {
        Inode inode = requireInode(file);
        inode.unreadableSectors.set(position / SECTOR_BYTES, (position + bytes - 1) / SECTOR_BYTES + 1);
    }

    /** Cuts a file from outside. */
    public synchronized void truncateFile(Path file, int sizeBytes) {
        Inode inode = requireInode(file);
        inode.ensureCapacity(sizeBytes);
        Arrays.fill(inode.bytes, sizeBytes, inode.bytes.length, (byte) 0);
        inode.length = sizeBytes;
        for (int s = 0; s * SECTOR_BYTES < inode.bytes.length; s++) {
            inode.dirtySectors.set(s);
        }
        inode.force();
    }

    /** Removes a file from outside. */
    public synchronized void loseFile(Path file) {
        inodesByPath.remove(file);
        durableInodesByPath.remove(file);
    }

    public synchronized byte[] content(Path file) {
        Inode inode = requireInode(file);
        return Arrays.copyOf(inode.bytes, inode.length);
    }

    /** Returns the content of a file if no loss of power can change it or its name. */
    public synchronized Optional<byte[]> durableContent(Path file) {
        return Optional.ofNullable(inodesByPath.get(file))
                .filter(inode -> inode.equals(durableInodesByPath.get(file)))
                .filter(inode -> inode.dirtySectors.isEmpty() && !inode.sizeDirty)
                .map(inode -> Arrays.copyOf(inode.durableBytes, inode.durableLength));
    }

    private Inode requireInode(Path file) {
        Inode inode = inodesByPath.get(file);
        if (inode == null) {
            throw new IllegalArgumentException("no file " + file);
        }
        return inode;
    }

    /** The same files, all of them durable, without faults or locks. */
    public synchronized FaultyDisk copy() {
        FaultyDisk result = new FaultyDisk(random);
        result.bootCount = bootCount;
        result.directBlockBytes = directBlockBytes;
        inodesByPath.forEach((path, inode) -> {
            Inode copy = new Inode();
            copy.bytes = inode.bytes.clone();
            copy.length = inode.length;
            copy.durableBytes = Arrays.copyOf(inode.bytes, inode.length);
            copy.durableLength = inode.length;
            result.inodesByPath.put(path, copy);
            result.durableInodesByPath.put(path, copy);
        });
        return result;
    }

    /** Simulates a process crash: file names and pages stay, including unsynced ones. Returns this disk. */
    public synchronized FaultyDisk afterProcessCrash() {
        powerLost = false;
        losePowerAtOperation = -1;
        failAtOperation = -1;
        locks.clear();
        return this;
    }

    /** The disk after a loss of power. This one must not be used any more. */
    public synchronized FaultyDisk crash() {
        powerLost = true;
        Map<Path, Inode> survivors = new TreeMap<>(durableInodesByPath);
        for (List<NameChange> changes : unsyncedDirectoryChanges.values()) {
            for (NameChange change : changes) {
                if (random.nextBoolean()) {
                    change.changes().forEach((path, inode) -> {
                        if (inode.isPresent()) {
                            survivors.put(path, inode.get());
                        } else {
                            survivors.remove(path);
                        }
                    });
                }
            }
        }
        FaultyDisk result = new FaultyDisk(random);
        result.bootCount = bootCount + 1;
        result.directBlockBytes = directBlockBytes;
        result.directWriteCount = directWriteCount;
        survivors.forEach((path, inode) -> {
            Inode survivor = inodeAfterCrash(inode);
            result.inodesByPath.put(path, survivor);
            result.durableInodesByPath.put(path, survivor);
        });
        return result;
    }

    private Inode inodeAfterCrash(Inode inode) {
        Inode result = new Inode();
        result.length = inode.sizeDirty && random.nextBoolean() ? inode.durableLength : inode.length;
        result.bytes = Arrays.copyOf(inode.durableBytes, Math.max(inode.bytes.length, inode.durableBytes.length));
        int bufferedShare = randomSurvivalPercent();
        int directShare = inode.dirtyDirectIoSectors.isEmpty() ? 0 : randomSurvivalPercent();
        for (int s = inode.dirtySectors.nextSetBit(0); s >= 0; s = inode.dirtySectors.nextSetBit(s + 1)) {
            int from = s * SECTOR_BYTES;
            int to = Math.min(from + SECTOR_BYTES, inode.length);
            if (to <= from) {
                continue;
            }
            int newShare = inode.dirtyDirectIoSectors.get(s) ? directShare : bufferedShare;
            if (newShare == 50 && random.nextInt(8) == 0) {
                for (int i = from; i < to; i++) {
                    result.bytes[i] = (byte) random.nextInt();
                }
            } else if (random.nextInt(100) < newShare) {
                System.arraycopy(inode.bytes, from, result.bytes, from, to - from);
            }
        }
        Arrays.fill(result.bytes, result.length, result.bytes.length, (byte) 0);
        result.durableBytes = Arrays.copyOf(result.bytes, result.length);
        result.durableLength = result.length;
        return result;
    }

    /** The percentage of unsynced sectors that survive: mostly-new and mostly-old disks as well as mixed ones. */
    private int randomSurvivalPercent() {
        return switch (random.nextInt(4)) {
            case 0 -> 0;
            case 1 -> 100;
            case 2 -> 90;
            default -> 50;
        };
    }

    // Disk

    private void beforeOperation(Operation operation) throws IOException {
        Consumer<Operation> wanted;
        synchronized (this) {
            wanted = operationHook;
        }
        wanted.accept(operation);
        synchronized (this) {
            requirePower();
            operationCount++;
            if (operationCount == failAtOperation) {
                throw new IOException("Input/output error");
            }
        }
    }

    private void requirePower() throws PowerLostException {
        if (powerLost) {
            throw new PowerLostException();
        }
    }

    /** Called when the operation has happened, as far as it was to happen. */
    private void afterOperation() throws IOException {
        if (operationCount == losePowerAtOperation) {
            powerLost = true;
            throw new PowerLostException();
        }
    }

    private boolean losesPowerNow() {
        return operationCount == losePowerAtOperation;
    }

    @Override
    public void createDirectories(Path directory) {
        // Folders are where files are.
    }

    @Override
    public synchronized List<String> list(Path directory) {
        List<String> names = new ArrayList<>();
        for (Path path : inodesByPath.keySet()) {
            if (path.getNameCount() == directory.getNameCount() + 1 && path.startsWith(directory)) {
                names.add(String.valueOf(path.getFileName()));
            }
        }
        names.sort(null);
        return names;
    }

    @Override
    public synchronized boolean exists(Path file) {
        return inodesByPath.containsKey(file);
    }

    @Override
    public DiskFile open(Path file, boolean create) throws IOException {
        synchronized (this) {
            requirePower();
            Inode inode = inodesByPath.get(file);
            if (inode != null) {
                return new OpenFile(inode);
            }
        }
        if (!create) {
            throw new NoSuchFileException(file.toString());
        }
        beforeOperation(Operation.CREATE);
        synchronized (this) {
            Inode inode = new Inode();
            applyDirectoryChange(file, Map.of(file, Optional.of(inode)));
            afterOperation();
            return new OpenFile(inode);
        }
    }

    private void applyDirectoryChange(Path file, Map<Path, Optional<Inode>> changes) {
        changes.forEach((path, inode) -> {
            if (inode.isPresent()) {
                inodesByPath.put(path, inode.get());
            } else {
                inodesByPath.remove(path);
            }
        });
        unsyncedDirectoryChanges
                .computeIfAbsent(file.getParent(), p -> new ArrayList<>())
                .add(new NameChange(changes));
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        beforeOperation(Operation.RENAME);
        synchronized (this) {
            Inode inode = inodesByPath.get(from);
            if (inode == null) {
                throw new NoSuchFileException(from.toString());
            }
            applyDirectoryChange(to, Map.of(from, Optional.empty(), to, Optional.of(inode)));
            afterOperation();
        }
    }

    @Override
    public void delete(Path file) throws IOException {
        beforeOperation(Operation.DELETE);
        synchronized (this) {
            if (inodesByPath.containsKey(file)) {
                applyDirectoryChange(file, Map.of(file, Optional.empty()));
            }
            afterOperation();
        }
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
        beforeOperation(Operation.SYNC_FOLDER);
        synchronized (this) {
            if (losesPowerNow() && random.nextBoolean()) {
                afterOperation();
            }
            unsyncedDirectoryChanges
                    .getOrDefault(directory, List.of())
                    .forEach(change -> change.changes().forEach((path, inode) -> {
                        if (inode.isPresent()) {
                            durableInodesByPath.put(path, inode.get());
                        } else {
                            durableInodesByPath.remove(path);
                        }
                    }));
            unsyncedDirectoryChanges.remove(directory);
            afterOperation();
        }
    }

    @Override
    public synchronized Closeable lock(Path directory) throws IOException {
        if (!locks.add(directory)) {
            throw new StoreLockedException("data folder " + directory + " is in use");
        }
        return () -> {
            synchronized (this) {
                locks.remove(directory);
            }
        };
    }

    /** Changes with each loss of power. */
    @Override
    public Optional<UUID> bootId() {
        return Optional.of(new UUID(1, bootCount));
    }

    @Override
    public synchronized long usableBytes(Path directory) {
        return quotaBytes == Long.MAX_VALUE ? quotaBytes : Math.max(0, quotaBytes - usedBytes());
    }

    private long usedBytes() {
        return inodesByPath.values().stream()
                .distinct()
                .mapToLong(i -> i.length)
                .sum();
    }

    private final class OpenFile implements DiskFile {

        private final Inode inode;
        private volatile boolean closed;

        OpenFile(Inode inode) {
            this.inode = inode;
        }

        private void requireOpen() throws IOException {
            if (closed) {
                throw new java.nio.channels.ClosedChannelException();
            }
        }

        @Override
        public long sizeBytes() {
            synchronized (FaultyDisk.this) {
                return inode.length;
            }
        }

        @Override
        public int read(ByteBuffer target, long position) throws IOException {
            Runnable wanted;
            synchronized (FaultyDisk.this) {
                wanted = readHook;
            }
            wanted.run();
            synchronized (FaultyDisk.this) {
                requirePower();
                requireOpen();
                if (position >= inode.length) {
                    return -1;
                }
                int count = (int) Math.min(target.remaining(), inode.length - position);
                int bad = inode.unreadableSectors.nextSetBit((int) position / SECTOR_BYTES);
                if (count > 0 && bad >= 0 && (long) bad * SECTOR_BYTES < position + count) {
                    throw new IOException("Input/output error");
                }
                target.put(inode.bytes, (int) position, count);
                return count;
            }
        }

        @Override
        public void write(ByteBuffer[] sources, int count, long position) throws IOException {
            beforeOperation(Operation.WRITE);
            synchronized (FaultyDisk.this) {
                requireOpen();
                misdirectsCurrentWrite = operationCount == misdirectAtOperation;
                long at = position;
                for (int i = 0; i < count; i++) {
                    while (sources[i].hasRemaining()) {
                        // A disk that becomes full takes the sectors that fit.
                        int piece = Math.min(
                                sources[i].remaining(),
                                hasSpaceUpTo(at + sources[i].remaining()) ? Integer.MAX_VALUE : SECTOR_BYTES);
                        requireSpaceUpTo(at + piece);
                        writeBuffered(sources[i], (int) at, piece);
                        at += piece;
                    }
                }
                afterOperation();
            }
        }

        private boolean hasSpaceUpTo(long end) {
            return quotaBytes == Long.MAX_VALUE
                    || end <= inode.length
                    || usedBytes() + end - inode.length <= quotaBytes;
        }

        private void requireSpaceUpTo(long end) throws DiskFullException {
            if (!hasSpaceUpTo(end)) {
                throw new DiskFullException("quota of " + quotaBytes + " bytes");
            }
        }

        @Override
        public OptionalInt directIoBlockBytes(long appendBytes) {
            synchronized (FaultyDisk.this) {
                return directBlockBytes.isPresent() && random.nextInt(4) > 0 ? directBlockBytes : OptionalInt.empty();
            }
        }

        @Override
        public void writeDirect(ByteBuffer blocks, long position) throws IOException {
            int blockBytes = directBlockBytes.orElseThrow();
            if ((position | blocks.remaining()) % blockBytes != 0
                    || !blocks.isDirect()
                    || blocks.alignmentOffset(blocks.position(), blockBytes) != 0) {
                throw new AssertionError("unaligned direct write of " + blocks + " at " + position);
            }
            try {
                beforeOperation(Operation.WRITE);
            } catch (PowerLostException e) {
                throw e;
            } catch (IOException e) {
                putBlocks(blocks, (int) position, blockBytes, true);
                throw e;
            }
            synchronized (FaultyDisk.this) {
                requireOpen();
                putBlocks(blocks, (int) position, blockBytes, losesPowerNow() && random.nextBoolean());
                afterOperation();
            }
        }

        private void putBlocks(ByteBuffer blocks, int position, int blockBytes, boolean partly) throws IOException {
            synchronized (FaultyDisk.this) {
                directWriteCount++;
                misdirectsCurrentWrite = operationCount == misdirectAtOperation;
                for (int at = position; blocks.hasRemaining(); at += blockBytes) {
                    if (partly && random.nextBoolean()) {
                        blocks.position(blocks.position() + blockBytes);
                    } else {
                        requireSpaceUpTo(at + blockBytes);
                        writeBuffered(blocks, at, blockBytes);
                        inode.dirtyDirectIoSectors.set(at / SECTOR_BYTES, (at + blockBytes) / SECTOR_BYTES);
                    }
                }
            }
        }

        private void writeBuffered(ByteBuffer source, int at, int bytes) {
            inode.dirtyDirectIoSectors.clear(at / SECTOR_BYTES, (at + bytes - 1) / SECTOR_BYTES + 1);
            inode.ensureCapacity(at + bytes);
            source.get(inode.bytes, at, bytes);
            inode.dirtySectors.set(at / SECTOR_BYTES, (at + bytes - 1) / SECTOR_BYTES + 1);
            inode.unreadableSectors.clear(at / SECTOR_BYTES, (at + bytes - 1) / SECTOR_BYTES + 1);
            for (int sector = at / SECTOR_BYTES; sector <= (at + bytes - 1) / SECTOR_BYTES; sector++) {
                if (misdirectsCurrentWrite) {
                    inode.misdirectedWriteTargetBySector.put(sector, sector + misdirectDistanceSectors);
                } else {
                    inode.misdirectedWriteTargetBySector.remove(sector);
                }
            }
            if (at + bytes > inode.length) {
                inode.length = at + bytes;
                inode.sizeDirty = true;
            }
        }

        @Override
        public void force() throws IOException {
            try {
                beforeOperation(Operation.FORCE);
            } catch (PowerLostException e) {
                throw e;
            } catch (IOException e) {
                synchronized (FaultyDisk.this) {
                    inode.markClean();
                }
                throw e;
            }
            synchronized (FaultyDisk.this) {
                requireOpen();
                if (losesPowerNow() && random.nextBoolean()) {
                    afterOperation();
                }
                inode.force();
                afterOperation();
            }
        }

        @Override
        public void truncate(long sizeBytes) throws IOException {
            beforeOperation(Operation.TRUNCATE);
            synchronized (FaultyDisk.this) {
                requireOpen();
                if (sizeBytes < inode.length) {
                    int size = (int) sizeBytes;
                    Arrays.fill(inode.bytes, size, inode.length, (byte) 0);
                    inode.dirtySectors.set(size / SECTOR_BYTES, inode.length / SECTOR_BYTES + 1);
                    inode.length = size;
                    inode.sizeDirty = true;
                }
                afterOperation();
            }
        }

        @Override
        public void close() {
            closed = true;
        }
    }
}
