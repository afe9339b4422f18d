package io.argosy.archive;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;

/**
 * The history files of a broker group, which all of its timelines share. A file's name is {@code <ID>-<size>-<checksum>}, where
 * the ID is a log index. A file has one object, or one copy for each key while the encryption key is rotated. Thread-safe.
 */
public final class HistoryObjects {

    /** The file of a checkpoint that names its history files, one per line. It is not part of the state. */
    static final String LIST_FILE = "history-files";

    private static final Pattern OBJECT_NAME = Pattern.compile("([0-8]\\d{18}-\\d{1,9}-[0-9a-f]{8})-[0-9a-f-]+");

    /** One for each key that a rotation has not deleted yet. */
    private static final int COPIES_MAX = 64;

    private final VerifiedStore store;
    private final String groupDirectory;
    private final String directory;

    HistoryObjects(VerifiedStore store, String groupDirectory) {
        this.store = store;
        this.groupDirectory = groupDirectory;
        this.directory = groupDirectory + "history/";
    }

    /** Records in the directory of a checkpoint which files it needs. Call this before its upload begins. */
    public static void writeList(Path checkpointDirectory, List<String> names) throws IOException {
        if (!names.isEmpty()) {
            Files.writeString(checkpointDirectory.resolve(LIST_FILE), String.join("\n", names));
        }
    }

    /** Returns the files that were live just before the checkpoint was taken. */
    public List<String> listedBy(Checkpoint checkpoint) throws IOException {
        StringBuilder text = new StringBuilder();
        for (CheckpointManifest.StateFile file :
                CheckpointManifest.read(store, checkpoint).files()) {
            if (file.name().equals(LIST_FILE)) {
                for (ObjectRef piece : file.pieces()) {
                    text.append(StandardCharsets.US_ASCII.decode(store.read(piece)));
                }
            }
        }
        return text.toString().lines().toList();
    }

    /** Returns whether the file has an object under the newest key. */
    public boolean contains(String name) throws IOException {
        return store.exists(keyOf(name));
    }

    /** Returns the files that have an object of the right size under the newest key. */
    public Set<String> storedNames() throws IOException {
        Set<String> names = new HashSet<>();
        copiesByName().forEach((name, copies) -> {
            if (copies.contains(new ObjectStore.ListedObject(keyOf(name), storedBytesOf(name)))) {
                names.add(name);
            }
        });
        return names;
    }

    /** Stores a file under the newest key. An existing object is checked, and replaced if it is damaged. */
    public void upload(String name, List<ByteBuffer> content) throws IOException {
        ObjectRef object = new ObjectRef(keyOf(name), sizeOf(name), Sha256.of(content));
        if (!store.create(object, content)) {
            store.replace(object, content);
        }
    }

    /** Reads the object under the newest key, and compares it with the file's checksum. */
    void verify(String name) throws IOException {
        var checksum = new CRC32C();
        store.read(keyOf(name), checksum::update);
        if (!name.endsWith("-" + HexFormat.of().toHexDigits((int) checksum.getValue()))) {
            throw new IOException("the store returns other bytes for history file " + name + " than its name states");
        }
    }

    /**
     * Downloads a file into memory.
     *
     * @throws DamagedObjectException if the store has no intact copy
     */
    public ByteBuffer read(String name) throws IOException {
        ByteBuffer content = ByteBuffer.allocate(sizeOf(name));
        read(name, content::put);
        return content.flip();
    }

    /**
     * Downloads a file, and passes each byte to the sink once.
     *
     * @throws DamagedObjectException if the store has no intact copy
     */
    public void read(String name, ContentSink sink) throws IOException {
        var download = new FileDownload(name, sink);
        try {
            download.continueFrom(keyOf(name));
        } catch (DamagedObjectException damage) {
            DamagedObjectException reported = damage;
            Optional<MissingKeyException> missingKey = Optional.empty();
            // List twice, because the copy under an old key is deleted when the one under the newest key exists.
            for (int attempt = 0; attempt < 2; attempt++) {
                for (ObjectStore.ListedObject copy :
                        store.listWithPrefix(directory, directory + name + "-", COPIES_MAX)) {
                    try {
                        if (OBJECT_NAME
                                .matcher(copy.key().substring(directory.length()))
                                .matches()) {
                            download.continueFrom(copy.key());
                            return;
                        }
                    } catch (DamagedObjectException e) {
                        reported = e;
                    } catch (MissingKeyException e) {
                        // A superseded copy can outlast its key.
                        missingKey = Optional.of(e);
                    }
                }
            }
            if (missingKey.isPresent()) {
                throw missingKey.get();
            }
            throw reported;
        }
    }

    /** All copies have the same content, so the next one supplies the rest of a damaged one. */
    private final class FileDownload {
        private final int sizeBytes;
        private final ContentSink sink;
        private int deliveredBytes;
        private int position;

        FileDownload(String name, ContentSink sink) {
            this.sizeBytes = sizeOf(name);
            this.sink = sink;
        }

        void continueFrom(String key) throws IOException {
            position = 0;
            store.read(key, block -> {
                position += block.remaining();
                if (position > deliveredBytes && position <= sizeBytes) {
                    deliveredBytes = position;
                    sink.accept(block);
                }
            });
            if (position != sizeBytes) {
                throw Envelope.sizeMismatch(key, position, sizeBytes);
            }
        }
    }

    /**
     * Returns whether the store has any timeline of the broker group. If not, it may be the wrong store, or not mounted. Only a journal
     * counts, because a writer uploads other objects to an empty mount point before it notices.
     */
    public boolean hasTimelines() throws IOException {
        for (String name : store.directories(groupDirectory)) {
            String journal = groupDirectory + name + "/" + TimelineLayout.JOURNAL_DIRECTORY + "/";
            if (!store.listWithPrefix(journal, journal, 1).isEmpty()) {
                return true;
            }
        }
        return false;
    }

    /** Returns the files that have an object of the right size under any key. */
    public Set<String> namesUnderAnyKey() throws IOException {
        Set<String> names = new HashSet<>();
        copiesByName().forEach((name, copies) -> {
            if (checkSize(name, copies).isEmpty()) {
                names.add(name);
            }
        });
        return names;
    }

    /** Returns the damage that a listing of the file's copies reveals. */
    Optional<DamagedObjectException> checkSize(String name, List<ObjectStore.ListedObject> copies) {
        if (copies.isEmpty()) {
            return Optional.of(DamagedObjectException.missing(keyOf(name)));
        }
        return copies.stream().anyMatch(copy -> copy.sizeBytes() == storedBytesOf(name))
                ? Optional.empty()
                : Optional.of(
                        Envelope.sizeMismatch(copies.get(0).key(), copies.get(0).sizeBytes(), storedBytesOf(name)));
    }

    /**
     * Deletes the files that no restore needs, and superseded copies under old keys.
     *
     * @param heads all timelines that have not expired
     * @param isInUse tests whether the writer's own state lists a file, which then stays even if no checkpoint lists it
     * @param isWriter tests whether the caller may still delete. Its successor may regard another key as the newest
     * @param deletesSuperseded false while a deletion by a predecessor can still be in flight
     */
    int deleteGarbage(
            List<JournalHead> heads, Predicate<String> isInUse, BooleanSupplier isWriter, boolean deletesSuperseded)
            throws IOException {
        List<JournalHead> open =
                heads.stream().filter(head -> head.seal().isEmpty()).toList();
        if (open.isEmpty() || open.stream().anyMatch(head -> head.checkpoints().isEmpty())) {
            return 0;
        }
        SortedMap<String, List<ObjectStore.ListedObject>> stored = copiesByName();
        if (stored.isEmpty()) {
            return 0;
        }
        Predicate<String> isNeededByRestore = filesNeededBy(heads);
        int deleted = 0;
        for (Map.Entry<String, List<ObjectStore.ListedObject>> file : stored.entrySet()) {
            String name = file.getKey();
            boolean needed = isNeededByRestore.test(name) || isInUse.test(name);
            if (!needed || (deletesSuperseded && file.getValue().size() > 1 && isIntactUnderNewestKey(name))) {
                for (ObjectStore.ListedObject copy : file.getValue()) {
                    if (!isWriter.getAsBoolean()) {
                        return deleted;
                    }
                    if (!needed || !copy.key().equals(keyOf(name))) {
                        store.delete(copy.key());
                        deleted++;
                    }
                }
            }
        }
        return deleted;
    }

    /**
     * Returns a test of whether a restore may need a file. A restore needs the files that its checkpoint lists, and those that
     * its entries add. Uploads that no record covers yet have higher IDs than these, unless their timeline has no checkpoint
     * yet. A later checkpoint lists only files that the oldest one of its timeline needs in one of these two ways, so its list
     * is not read.
     */
    Predicate<String> filesNeededBy(List<JournalHead> heads) throws IOException {
        long firstRequiredId = Long.MAX_VALUE;
        Set<Checkpoint> oldestOfEachTimeline = new LinkedHashSet<>();
        for (JournalHead head : heads) {
            List<Checkpoint> checkpoints = head.checkpoints().stream()
                    .filter(checkpoint -> isStoredByAny(heads, checkpoint))
                    .toList();
            for (Checkpoint checkpoint : checkpoints) {
                firstRequiredId = Math.min(firstRequiredId, checkpoint.firstRequiredLogIndex());
            }
            checkpoints.stream().findFirst().ifPresent(oldestOfEachTimeline::add);
        }
        Set<String> listed = new HashSet<>();
        for (Checkpoint checkpoint : oldestOfEachTimeline) {
            listed.addAll(listedBy(checkpoint));
        }
        long firstAddedId = firstRequiredId;
        return name -> idOf(name) >= firstAddedId || listed.contains(name);
    }

    /** A sealed timeline can outlive the ancestor from which it has inherited a checkpoint. */
    private boolean isStoredByAny(List<JournalHead> heads, Checkpoint checkpoint) {
        return heads.stream()
                .anyMatch(head -> checkpoint.manifest().key().startsWith(groupDirectory + head.timeline()));
    }

    private boolean isIntactUnderNewestKey(String name) throws IOException {
        try {
            store.read(keyOf(name), block -> {});
            return true;
        } catch (DamagedObjectException e) {
            return false; // The other copy stands in for it.
        }
    }

    SortedMap<String, List<ObjectStore.ListedObject>> copiesByName() throws IOException {
        SortedMap<String, List<ObjectStore.ListedObject>> copies = new TreeMap<>();
        VerifiedStore.Listing listing = store.list(directory);
        for (var object = listing.next(); object.isPresent(); object = listing.next()) {
            Matcher parts = OBJECT_NAME.matcher(object.get().key().substring(directory.length()));
            if (parts.matches()) {
                copies.computeIfAbsent(parts.group(1), name -> new ArrayList<>())
                        .add(object.get());
            }
        }
        return copies;
    }

    private String keyOf(String name) {
        return directory + name + "-" + store.fingerprint(Sha256.of(List.of(StandardCharsets.US_ASCII.encode(name))));
    }

    static long idOf(String name) {
        return Long.parseLong(name.substring(0, name.indexOf('-')));
    }

    static long storedBytesOf(String name) {
        return Envelope.storedBytes(sizeOf(name));
    }

    private static int sizeOf(String name) {
        return Integer.parseInt(name.substring(name.indexOf('-') + 1, name.lastIndexOf('-')));
    }
}
