package io.argosy.broker.simulation.operators;

import io.argosy.archive.Archive;
import io.argosy.archive.ArchiveKeys;
import io.argosy.archive.DamagedObjectException;
import io.argosy.archive.InMemoryStore;
import io.argosy.archive.JournalHead;
import io.argosy.archive.MissingKeyException;
import io.argosy.archive.ObjectContent;
import io.argosy.archive.ObjectStore;
import io.argosy.archive.Timeline;
import io.argosy.broker.log.HistoryFileName;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** An object store that records uploads and seals from the requests that it receives, without the archive's readers. */
final class ObservedStore {
    private static final String JOURNAL_KEY_PART = "/journal/";
    private static final Pattern CHUNK_KEY = Pattern.compile("/log/\\d{19}-(\\d{19})-");

    private record Commit(String key, History writer, long previousUploadedIndex) {}

    private final Simulation simulation;
    private final String url;
    private final InMemoryStore objects = new InMemoryStore();
    private final Map<String, History> writersByTimeline = new HashMap<>();
    private final NavigableMap<Long, History> writersByStartMillis = new TreeMap<>();
    private final Map<History, Long> uploadedIndexes = new HashMap<>();
    private final List<Commit> commits = new ArrayList<>();
    private final Set<String> timelineSealKeys = new HashSet<>();
    private final Set<String> corruptKeys = new HashSet<>();

    ObservedStore(Simulation simulation) {
        this.simulation = simulation;
        this.url = "file:/store-" + simulation.nextUniqueNumber();
    }

    String url() {
        return url;
    }

    History writerOf(String timeline) {
        return Objects.requireNonNull(writersByTimeline.get(timeline));
    }

    /** Returns the broker group that had most recently begun a timeline at the given time. */
    Optional<History> writerAt(long millis) {
        return Optional.ofNullable(writersByStartMillis.floorEntry(millis)).map(Map.Entry::getValue);
    }

    boolean startedWritingAfter(History writer, long millis) {
        return writersByTimeline.containsValue(writer)
                && !writersByStartMillis.headMap(millis, true).containsValue(writer);
    }

    /** Returns the highest log index of the broker group that a journal record has listed. */
    long uploadedIndex(History writer) {
        return uploadedIndexes.getOrDefault(writer, 0L);
    }

    int timelineSealCount() {
        return timelineSealKeys.size();
    }

    boolean isIntact() {
        return corruptKeys.isEmpty();
    }

    /** Deletes an object or changes one of its bytes. */
    void corruptObject() {
        String kind = simulation.pick(
                List.of("/log/", "/log/", JOURNAL_KEY_PART, "/users/", "/state/", "/manifest/", "/head/"));
        List<String> keys =
                objects.keys().stream().filter(key -> key.contains(kind)).toList();
        if (keys.isEmpty()) {
            return;
        }
        String key = simulation.oneIn(3) ? keys.get(keys.size() - 1) : simulation.pick(keys);
        corruptKeys.add(key);
        try {
            if (simulation.oneIn(2)) {
                simulation.log(url + " loses " + key);
                objects.delete(key);
                dropCommitsMissingFromStore();
            } else {
                simulation.log(url + " corrupts " + key);
                byte[] bytes = objects.get(key, 0, ObjectStore.OBJECT_BYTES_MAX).orElseThrow();
                bytes[simulation.random.nextInt(bytes.length)]++;
                objects.overwrite(key, bytes);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** A store that has lost both its newest record and that record's head marker is as if the commit had never arrived. */
    private void dropCommitsMissingFromStore() {
        Set<String> keys = Set.copyOf(objects.keys());
        Set<History> writersWithLaterCommit = new HashSet<>();
        for (int i = commits.size() - 1; i >= 0; i--) {
            Commit commit = commits.get(i);
            if (keys.contains(commit.key()) || keys.contains(commit.key().replace(JOURNAL_KEY_PART, "/head/"))) {
                writersWithLaterCommit.add(commit.writer());
            } else if (!writersWithLaterCommit.contains(commit.writer())) {
                uploadedIndexes.put(commit.writer(), commit.previousUploadedIndex());
            }
        }
    }

    /** Returns a file unless its object is missing, damaged, or under a key that the key file lacks. */
    Optional<ByteBuffer> readHistoryFile(HistoryFileName name) {
        try {
            return Optional.of(openDirectly(simulation.keys).history().read(name.toString()));
        } catch (DamagedObjectException | MissingKeyException e) {
            return Optional.empty();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    Map<UUID, JournalHead> heads() {
        try {
            return openDirectly(simulation.keys).timelines().stream()
                    .map(Timeline::head)
                    .collect(Collectors.toMap(JournalHead::timeline, head -> head));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Runs {@code argosy backup verify --read}. */
    boolean passesVerificationWith(ArchiveKeys keys) {
        try {
            return openDirectly(keys)
                    .verify(true, (timeline, done, total) -> {})
                    .problems()
                    .isEmpty();
        } catch (IOException e) {
            simulation.log("the verification fails: " + e.getClass().getSimpleName());
            return false;
        }
    }

    private Archive openDirectly(ArchiveKeys keys) {
        return new Archive(objects, keys, Simulation.GROUP);
    }

    Archive openForStandby(StoreNetwork network) {
        return new Archive(new Client(network, Optional.empty(), () -> {}), simulation.keys, Simulation.GROUP);
    }

    /** @param sealRead runs when the primary downloads an intact seal that a standby wrote in one of its timelines */
    Archive openForPrimary(StoreNetwork network, History history, Runnable sealRead) {
        return new Archive(new Client(network, Optional.of(history), sealRead), simulation.keys, Simulation.GROUP);
    }

    private static String timelineOf(String journalKey) {
        return journalKey.substring(journalKey.indexOf('/') + 1, journalKey.indexOf(JOURNAL_KEY_PART));
    }

    private final class Client implements ObjectStore {
        private final StoreNetwork network;
        private final Optional<History> primary;
        private final Runnable onTimelineSealRead;
        private int commitCountAtLastListing;

        Client(StoreNetwork network, Optional<History> primary, Runnable onTimelineSealRead) {
            this.network = network;
            this.primary = primary;
            this.onTimelineSealRead = onTimelineSealRead;
        }

        @Override
        public boolean create(String key, ObjectContent content) throws IOException {
            boolean journal = key.contains(JOURNAL_KEY_PART);
            network.transmit(journal);
            byte[] bytes = content.open().readNBytes(content.sizeBytes());
            boolean created = objects.create(key, bytes);
            if (created && journal) {
                recordWrittenObject(key, bytes);
            }
            network.transmit(journal);
            return created;
        }

        private void recordWrittenObject(String key, byte[] content) {
            if (primary.isEmpty()) {
                simulation.log(url + " is sealed by " + key);
                timelineSealKeys.add(key);
                // A record that is both written and lost while the seal is in flight cannot be seen, so it is no
                // upload.
                commits.stream()
                        .skip(commitCountAtLastListing)
                        .filter(commit -> commit.key().equals(key))
                        .forEach(lost -> uploadedIndexes.put(lost.writer(), lost.previousUploadedIndex()));
                return;
            }
            commits.add(new Commit(key, primary.get(), uploadedIndex(primary.get())));
            if (writersByTimeline.putIfAbsent(timelineOf(key), primary.get()) == null) {
                simulation.log(url + " has the new timeline " + timelineOf(key));
                writersByStartMillis.put(simulation.millis(), primary.get());
            }
            Matcher chunks = CHUNK_KEY.matcher(new String(content, StandardCharsets.ISO_8859_1));
            while (chunks.find()) {
                long index = Long.parseLong(chunks.group(1));
                uploadedIndexes.merge(primary.get(), index, Math::max);
            }
        }

        @Override
        public Optional<byte[]> get(String key, long position, int length) throws IOException {
            network.transmit(false);
            Optional<byte[]> bytes = objects.get(key, position, length);
            if (bytes.isPresent()
                    && bytes.get().length < length
                    && timelineSealKeys.contains(key)
                    && !corruptKeys.contains(key)
                    && primary.equals(Optional.of(writerOf(timelineOf(key))))) {
                onTimelineSealRead.run();
            }
            return bytes;
        }

        @Override
        public List<ListedObject> list(String directory, String afterKey, int limit) throws IOException {
            network.transmit(false);
            commitCountAtLastListing = commits.size();
            return objects.list(directory, afterKey, limit);
        }

        @Override
        public List<String> listDirectories(String directory) throws IOException {
            network.transmit(false);
            return objects.listDirectories(directory);
        }

        @Override
        public void delete(String key) throws IOException {
            network.transmit(false);
            objects.delete(key);
        }
    }
}
