package io.argosy.archive;

import java.io.IOException;
import java.net.URLDecoder;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The backup of one broker group in an object store. It consists of timelines, each of which is one continuous history
 * of the Raft log. Thread-safe.
 */
public final class Archive {

    static final Pattern TIMELINE_ID = Pattern.compile("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}");
    static final Pattern GROUP_DIRECTORY = Pattern.compile("([A-Za-z0-9_.-]|=[0-9A-F]{2})+");
    private static final int APPEND_ATTEMPTS_MAX = 100;

    private final VerifiedStore store;
    private final String group;
    private final String directory;
    private final BiConsumer<TimelineOwner, Seal> sealListener;
    private final boolean salvageMode;

    /** Creates a view of a broker group's backup. The caller remains responsible for closing the store. */
    public Archive(ObjectStore store, ArchiveKeys keys, String group) {
        this(new VerifiedStore(store, keys), group, false, (owner, seal) -> {});
    }

    private Archive(
            VerifiedStore store, String group, boolean salvageMode, BiConsumer<TimelineOwner, Seal> sealListener) {
        this.store = store;
        this.salvageMode = salvageMode;
        this.group = group;
        this.directory = escape(group) + "/";
        this.sealListener = sealListener;
    }

    /** Returns a view that calls the listener whenever any of its operations reads a seal, on the reading thread. */
    public Archive withSealListener(BiConsumer<TimelineOwner, Seal> listener) {
        return new Archive(store, group, salvageMode, listener);
    }

    /**
     * Returns a view whose timelines read past damaged objects, and report unreadable entries as
     * {@linkplain ArchivedEntry#isLost lost}. It can overlook a seal, so it must not be used for writing.
     */
    public Archive withSalvageMode() {
        return new Archive(store, group, true, sealListener);
    }

    /** Returns the names of the broker groups that have a timeline in a store. */
    public static List<String> listBrokerGroups(ObjectStore store) throws IOException {
        List<String> groups = new ArrayList<>();
        for (String name : store.listDirectories("")) {
            if (GROUP_DIRECTORY.matcher(name).matches()
                    && store.listDirectories(name + "/").stream().anyMatch(TIMELINE_ID.asMatchPredicate())) {
                groups.add(unescape(name));
            }
        }
        return groups;
    }

    /** Returns the backup of another broker group in the same store. */
    public Archive ofBrokerGroup(String name) {
        return new Archive(store, name, false, (owner, seal) -> {});
    }

    public HistoryObjects history() {
        return new HistoryObjects(store, directory);
    }

    /** Returns the timelines that have been created and not deleted, oldest first. */
    public List<Timeline> timelines() throws IOException {
        List<Timeline> timelines = new ArrayList<>();
        for (UUID id : timelineIds()) {
            timeline(id).ifPresent(timelines::add);
        }
        timelines.sort(Comparator.comparingLong(timeline -> timeline.head().createdMillis()));
        return timelines;
    }

    /** Returns the IDs of the timelines that have not been deleted, including unreadable and incomplete timelines. */
    public List<UUID> timelineIds() throws IOException {
        List<UUID> ids = new ArrayList<>();
        for (Journal journal : journals()) {
            if (!journal.isExpired()) {
                ids.add(journal.layout().timeline());
            }
        }
        return ids;
    }

    /**
     * Opens a timeline (one continuous history of the Raft log) for reading, or returns empty if it has not been
     * created.
     *
     * @throws ExpiredTimelineException if the timeline was closed to writes and later deleted
     */
    public Optional<Timeline> timeline(UUID id) throws IOException {
        return open(journal(id));
    }

    /**
     * Returns the timeline (log history) to restore by default, which is the one that is still open for writes. If none
     * is open, returns the newest timeline that has no successor.
     *
     * @throws ArchiveException if several timelines are open for writes, because they are unrelated histories; or if a
     *     timeline is unreadable, because it may be the newest
     */
    public Optional<Timeline> currentTimeline() throws IOException {
        List<Timeline> all;
        try {
            all = timelines();
        } catch (DamagedObjectException | MissingKeyException e) {
            throw new ArchiveException(
                    e.getMessage() + " No timeline is chosen by default while one is unreadable. If it cannot be made"
                            + " readable, choose another one with restore.timeline, or move the directory of the"
                            + " unreadable timeline out of the store.",
                    e);
        }
        List<Timeline> open = all.stream()
                .filter(timeline -> timeline.head().seal().isEmpty())
                .toList();
        if (open.size() > 1) {
            throw new ArchiveException("The backup of the broker group " + group + " has several open timelines: "
                    + open.stream()
                            .map(timeline -> timeline.id() + " (last written "
                                    + Instant.ofEpochMilli(timeline.head().writtenMillis()) + ")")
                            .collect(Collectors.joining(", "))
                    + ". Choose one with restore.timeline.");
        }
        return open.stream()
                .findFirst()
                .or(() -> all.stream()
                        .filter(timeline ->
                                all.stream().noneMatch(other -> timeline.head().isSucceededBy(other.head())))
                        .reduce((older, newer) -> newer));
    }

    /**
     * Opens a timeline (one continuous history of the Raft log) for writing, or returns empty if it has not been
     * created.
     *
     * @throws ArchiveException if the timeline belongs to another owner
     */
    public Optional<JournalWriter> resumeWriter(UUID id, TimelineOwner owner) throws IOException {
        Optional<Timeline> timeline = timeline(id);
        if (timeline.isPresent() && !timeline.get().head().owner().equals(owner)) {
            TimelineOwner actual = timeline.get().head().owner();
            throw new ArchiveException("The backup timeline " + id + " belongs to the broker group "
                    + actual.groupUuid() + " in recovery epoch " + actual.recoveryEpoch() + ", not to "
                    + owner.groupUuid() + " in recovery epoch " + owner.recoveryEpoch() + ".");
        }
        return timeline.map(JournalWriter::new);
    }

    /**
     * Opens a timeline (one continuous history of the Raft log) for writing. If the timeline does not exist, it is
     * first created, and shares no data with earlier timelines.
     *
     * @param start the log entry after which a newly created timeline begins
     */
    public JournalWriter openWriter(UUID id, TimelineOwner owner, LogPosition start, long nowMillis)
            throws IOException {
        Optional<JournalWriter> existing = resumeWriter(id, owner);
        if (existing.isPresent()) {
            return existing.get();
        }
        Catalog catalog = new Catalog(
                new Catalog.Origin(owner, nowMillis, Optional.empty()),
                new Catalog.RetainedLog(start, 0, List.of(), 1),
                List.of(),
                List.of(),
                Optional.empty(),
                Optional.empty(),
                OptionalLong.empty());
        return createTimeline(id, owner, JournalRecord.first(start, 0, catalog));
    }

    /**
     * Opens a timeline for writing. If it does not exist, it is first created as a branch (child) of a parent timeline.
     * The child reuses the parent's log entries and checkpoints up to {@code forkIndex}, and copies its newest user
     * accounts.
     *
     * @throws ArchiveException if the parent is not restorable at that index, or is still open for writes. The writer
     *     of an open parent would delete the shared objects when they expire.
     */
    public JournalWriter forkTimeline(UUID id, TimelineOwner owner, UUID parentId, long forkIndex, long nowMillis)
            throws IOException {
        Optional<JournalWriter> existing = resumeWriter(id, owner);
        if (existing.isPresent()) {
            return existing.get();
        }
        Timeline parent = requireTimeline(parentId);
        JournalHead head = parent.head();
        if (head.seal().isEmpty() || !head.isRestorable(forkIndex)) {
            throw new ArchiveException("The backup timeline " + parentId + " cannot be continued, because it is not "
                    + (head.seal().isEmpty() ? "sealed." : "restorable at entry " + forkIndex + "."));
        }
        JournalSection section = head.sectionOf(forkIndex);
        JournalRecord lastRecord = parent.journal()
                .forSection(section)
                .findFirstMatchingRecord(section, last -> last.index() >= forkIndex);
        List<JournalSection> ancestors =
                new ArrayList<>(head.sections().subList(0, head.sections().indexOf(section)));
        ancestors.add(
                new JournalSection(section.timeline(), section.firstRecordNumber(), lastRecord.number(), forkIndex));

        Optional<Catalog.UserTable> users = copyUserTable(parent, id, forkIndex);
        Catalog catalog = new Catalog(
                new Catalog.Origin(owner, nowMillis, Optional.of(new ForkPoint(parentId, forkIndex))),
                new Catalog.RetainedLog(
                        head.start(), head.catalog().retained().cumulativeChunkBytesAtStart(), ancestors, 1),
                head.gaps().stream()
                        .filter(gap -> gap.resumeAfter().index() <= forkIndex)
                        .toList(),
                head.checkpoints().stream()
                        .filter(checkpoint -> checkpoint.index() <= forkIndex)
                        .toList(),
                users,
                Optional.empty(),
                OptionalLong.empty());
        // Do not record the checksum of the entry at the branch point. That entry may be a Raft membership entry, whose
        // content a restore replaces.
        LogPosition fork = parent.positionAt(forkIndex);
        LogPosition last = new LogPosition(forkIndex, fork.term(), fork.timeMillis(), 0);
        return createTimeline(id, owner, JournalRecord.first(last, lastRecord.cumulativeChunkBytes(), catalog));
    }

    private Optional<Catalog.UserTable> copyUserTable(Timeline parent, UUID child, long forkIndex) throws IOException {
        Optional<ByteBuffer> table;
        try {
            table = parent.newestUserTable();
        } catch (DamagedObjectException e) {
            // The damage must not prevent the child's backup. Its writer stores the current users first.
            return Optional.empty();
        }
        String prefix = journal(child).layout().prefix(TimelineLayout.USERS_DIRECTORY, forkIndex);
        return table.isEmpty()
                ? Optional.empty()
                : Optional.of(new Catalog.UserTable(forkIndex, store.put(prefix, List.of(table.get()))));
    }

    /**
     * Seals a timeline: closes it to further writes, so that the next commit of its current writer fails. If the
     * timeline is already sealed, nothing changes.
     *
     * @return the final state of the timeline
     */
    public JournalHead seal(UUID id, Seal seal) throws IOException {
        return appendJournalRecord(id, writer -> writer.commitSeal(seal));
    }

    /**
     * Seals a timeline like {@link #seal}, but only while the mark is active. Of this seal and a simultaneous
     * withdrawal, exactly one succeeds.
     *
     * @return the newest state of the timeline, in which the caller must check the mark and the seal
     */
    public JournalHead sealIfHandOverActive(HandOverMark mark, Seal seal) throws IOException {
        return appendJournalRecord(
                mark.timeline(),
                writer -> mark.isActiveIn(writer.head()) ? writer.commitSeal(seal) : CommitResult.REJECTED);
    }

    /**
     * Withdraws the {@link HandOverMark} of a timeline. Appends a record even if there is no mark, so that a mark that
     * is still in flight loses its record number. Every version can read that record.
     *
     * @return the newest state of the timeline; if it is sealed, the withdrawal has failed
     */
    public JournalHead withdrawHandOverMark(UUID id, long nowMillis) throws IOException {
        return appendJournalRecord(id, writer -> writer.commitHandOverCancellation(nowMillis));
    }

    private interface Commit {
        CommitResult run(JournalWriter writer) throws IOException;
    }

    /** Appends a record in competition with the timeline's current writer. */
    private JournalHead appendJournalRecord(UUID id, Commit commit) throws IOException {
        JournalWriter writer = new JournalWriter(requireTimeline(id));
        // First check that the store refuses to overwrite objects. Otherwise the timeline's current writer could
        // replace the new record.
        requireStoreRejectedOverwrite(journal(id).tryCreateRecord(writer.head().record()));
        for (int attempt = 0; attempt < APPEND_ATTEMPTS_MAX; attempt++) {
            if (commit.run(writer) != CommitResult.CONFLICT) {
                journal(id).moveHeadMarkerTo(writer.head().recordNumber());
                return writer.head();
            }
        }
        throw new IOException("cannot write to the backup timeline " + id + ": its owner keeps writing first");
    }

    /**
     * Deletes the timelines (log histories) that were closed to writes at or before the cutoff. A timeline is kept
     * while a remaining timeline uses its objects. Nothing expires unless the backup has another timeline that is open
     * for writes and restorable. A small marker of each deleted timeline stays, so that its former writer cannot resume
     * writing.
     *
     * @return the number of deleted objects
     */
    public int deleteExpiredTimelines(long cutoffMillis) throws IOException {
        List<JournalHead> heads = heads();
        Set<UUID> needed = new HashSet<>();
        for (JournalHead head : heads) {
            // The clock that dated the seal may have been behind the entries.
            if (head.seal().map(seal -> seal.timeMillis() > cutoffMillis).orElse(true)
                    || head.lastPosition().timeMillis() > cutoffMillis) {
                head.sections().forEach(section -> needed.add(section.timeline()));
            }
        }
        if (heads.stream()
                .anyMatch(head -> head.seal().isEmpty() && !head.checkpoints().isEmpty())) {
            // Expire the newest timeline first. A crash then cannot leave one whose parent timeline is already gone.
            for (int i = heads.size() - 1; i >= 0; i--) {
                UUID id = heads.get(i).timeline();
                if (!needed.contains(id)) {
                    store.create(journal(id).layout().expiredMarkerKey(), ByteBuffer.allocate(0));
                }
            }
        }
        int deleted = 0;
        for (Journal journal : journals()) {
            deleted += journal.isExpired() ? Expiry.deleteTimeline(journal) : 0;
        }
        return deleted;
    }

    /**
     * Deletes the history files that no timeline needs. Fails without deleting any if a timeline is unreadable.
     *
     * @return the number of deleted objects
     */
    public int deleteExpiredHistory() throws IOException {
        return deleteExpiredHistory(name -> false, () -> true, true);
    }

    /**
     * Like {@link #deleteExpiredHistory()}, but also keeps the files that the caller's state lists, and stops when the caller
     * is no longer the writer.
     *
     * @param deletesSuperseded whether to delete the copies under other keys of the files that stay
     */
    public int deleteExpiredHistory(Predicate<String> isInUse, BooleanSupplier isWriter, boolean deletesSuperseded)
            throws IOException {
        return history().deleteGarbage(heads(), isInUse, isWriter, deletesSuperseded);
    }

    /**
     * Returns a test of whether a history file has not expired. Any other file can disappear at any time, even after a seal,
     * because a deletion that has begun does not read the journal again.
     *
     * @throws ArchiveException if a timeline is unreadable
     */
    public Predicate<String> unexpiredHistoryFiles() throws IOException {
        return history().filesNeededBy(heads());
    }

    private List<JournalHead> heads() throws IOException {
        return timelines().stream().map(Timeline::head).toList();
    }

    /**
     * Checks the whole backup for damage. The journal, which lists the backup's objects, must form an unbroken hash
     * chain. Every listed object must exist and have the expected size.
     *
     * @param readContents whether to also download every object and check its hash
     */
    public VerificationReport verify(boolean readContents, VerificationProgress progress) throws IOException {
        return new ArchiveVerifier(readContents, Optional.empty(), progress).verify(journals());
    }

    /**
     * Checks the timeline (log history) that a writer continues, including the objects that it shares with earlier
     * timelines. Like {@link #verify(boolean, VerificationProgress)} without {@code readContents}, but also downloads
     * the pieces of the newest checkpoint, because later checkpoints reuse them and would inherit their damage.
     *
     * @param suspect selects further chunks and checkpoint pieces to download, by key
     */
    public VerificationReport verifyTimelineWithInheritedObjects(
            UUID id, Predicate<String> suspect, VerificationProgress progress) throws IOException {
        return new ArchiveVerifier(false, Optional.of(suspect), progress).verify(List.of(journal(id)));
    }

    /**
     * Writes a small test object that other replicas can look for in their object store. Also checks that the store
     * rejects a second write of that object.
     *
     * @throws ArchiveException if the store allows an existing object to be overwritten
     */
    public void writeProbeObject(UUID id) throws IOException {
        store.create(storeProbeObjectKey(id), ByteBuffer.allocate(0));
        requireStoreRejectedOverwrite(store.create(storeProbeObjectKey(id), ByteBuffer.allocate(0)));
    }

    /**
     * Returns whether the store contains the test object that {@link #writeProbeObject} wrote with this ID.
     *
     * @throws MissingKeyException if that object was written with an encryption key that is not configured here
     */
    public boolean hasProbeObject(UUID id) throws IOException {
        return store.find(storeProbeObjectKey(id)).isPresent();
    }

    public void deleteProbeObject(UUID id) throws IOException {
        store.delete(storeProbeObjectKey(id));
    }

    private JournalWriter createTimeline(UUID id, TimelineOwner owner, JournalRecord first) throws IOException {
        Journal journal = journal(id);
        journal.writeHeadMarker(0);
        journal.tryCreateRecord(first);
        // Another writer may have created the first journal record before this one, so read back what is stored.
        JournalWriter writer = resumeWriter(id, owner)
                .orElseThrow(() -> new IOException("the store does not return the new backup timeline " + id));
        requireStoreRejectedOverwrite(journal.tryCreateRecord(writer.head().record()));
        journal.moveHeadMarkerTo(writer.head().recordNumber());
        return writer;
    }

    /** Throws if the object store accepted a second write to an existing key, which it must reject. */
    private static void requireStoreRejectedOverwrite(boolean created) throws ArchiveException {
        if (created) {
            throw new ArchiveException("The backup store overwrote an existing object instead of rejecting the write,"
                    + " so two writers could corrupt the backup. Set backup.s3.createOnlyHeader to the header that"
                    + " this store supports. Some stores ignore that header if the bucket has ever had versioning.");
        }
    }

    private Timeline requireTimeline(UUID id) throws IOException {
        return timeline(id)
                .orElseThrow(() -> new ArchiveException(
                        "The backup of the broker group " + group + " has no timeline " + id + "."));
    }

    private Optional<Timeline> open(Journal journal) throws IOException {
        return Timeline.open(journal, salvageMode);
    }

    private List<Journal> journals() throws IOException {
        return store.directories(directory).stream()
                .filter(TIMELINE_ID.asMatchPredicate())
                .map(name -> journal(UUID.fromString(name)))
                .toList();
    }

    private Journal journal(UUID id) {
        return new Journal(store, new TimelineLayout(directory, id), sealListener);
    }

    private String storeProbeObjectKey(UUID id) {
        return directory + "probe/" + id;
    }

    static String unescape(String name) {
        return URLDecoder.decode(name.replace('=', '%'), StandardCharsets.UTF_8);
    }

    /** Replaces each byte that is not safe in a file name or an S3 key with {@code =XX}. */
    static String escape(String name) {
        if (name.isEmpty()) {
            throw new IllegalArgumentException("The name of the broker group is empty.");
        }
        StringBuilder escaped = new StringBuilder();
        for (byte b : name.getBytes(StandardCharsets.UTF_8)) {
            boolean safe = b > 0 && (Character.isLetterOrDigit(b) || b == '_' || b == '-');
            if (safe || (b == '.' && !escaped.isEmpty())) {
                escaped.append((char) b);
            } else {
                escaped.append('=').append(HexFormat.of().withUpperCase().toHexDigits(b));
            }
        }
        return escaped.toString();
    }
}
