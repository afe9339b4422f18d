package io.argosy.broker.state.offsetcopy;

import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.offsetcopy.OffsetCopyChange.Announce;
import io.argosy.broker.state.offsetcopy.OffsetCopyChange.Begin;
import io.argosy.broker.state.offsetcopy.OffsetCopyChange.Confirm;
import io.argosy.broker.state.offsetcopy.OffsetCopyChange.Defer;
import io.argosy.broker.state.offsetcopy.OffsetCopyChange.Drop;
import io.argosy.broker.state.offsetcopy.OffsetCopyChange.Loaded;
import io.argosy.broker.state.offsetcopy.OffsetCopyChange.Mark;
import io.argosy.broker.state.offsetcopy.OffsetCopyChange.Remove;
import io.argosy.broker.state.offsetcopy.OffsetCopyChange.Replace;
import io.argosy.broker.state.store.CommandApplier;
import io.argosy.broker.state.store.StateStore;
import io.argosy.raft.LogEntry;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.LongSupplier;

/** The copies of all hosts. The applier thread writes; any thread may read. */
public final class OffsetCopyTable implements CommandApplier {

    /**
     * The state of one host's copy.
     *
     * @param loaded whether the host has reported all its consumer groups since the origin was stored
     */
    public record Host(CopyOrigin origin, boolean loaded) {}

    private final OffsetCopyRows rows;
    private final LongSupplier coordinatorEpoch;
    private final Map<UUID, Copy> copies = new ConcurrentSkipListMap<>();

    /** Loads the table. The supplier returns this broker group's coordinator epoch, as of the log entry being applied. */
    public OffsetCopyTable(StateStore store, LongSupplier coordinatorEpoch) {
        this.rows = new OffsetCopyRows(store);
        this.coordinatorEpoch = coordinatorEpoch;
        reload(store);
    }

    public List<UUID> hosts() {
        return List.copyOf(copies.keySet());
    }

    public Optional<Host> host(UUID host) {
        return find(host).map(copy -> copy.state);
    }

    /** Returns empty if the copy does not list the consumer group. */
    public Optional<CopyStatus> status(UUID host, String group) {
        return find(host).map(copy -> copy.groups.get(group));
    }

    /** Returns the sorted names of the consumer groups after the first given name, up to and including the last. */
    public List<String> groups(UUID host, String after, Optional<String> last) {
        Copy copy = copies.get(host);
        if (copy == null) {
            return List.of();
        }
        NavigableMap<String, CopyStatus> following = copy.groups.tailMap(after, /* inclusive= */ false);
        return List.copyOf(last.map(name -> following.headMap(name, /* inclusive= */ true))
                .orElse(following)
                .keySet());
    }

    public boolean hasUnsettledGroups(UUID host) {
        Copy copy = copies.get(host);
        return copy != null && !copy.unsettled.isEmpty();
    }

    /** Returns one offset. May block on the state store. */
    public Optional<CopiedOffset> offset(UUID host, String group, CopiedOffset.Key key) {
        return rows.readOffset(host, group, key);
    }

    /** Returns all offsets of a consumer group. May block on the state store. */
    public Map<CopiedOffset.Key, CopiedOffset> offsets(UUID host, String group) {
        return rows.readOffsets(host, group);
    }

    private Optional<Copy> find(UUID host) {
        return Optional.ofNullable(copies.get(host));
    }

    /** Deletes all copies, because the consumers of another coordinator change the offsets. Applier thread only. */
    public void clear() {
        copies.keySet().forEach(rows::deleteHost);
        copies.clear();
    }

    @Override
    public Set<Command.Kind> kinds() {
        return Set.of(Command.Kind.OFFSET_COPY);
    }

    @Override
    public void reload(StateStore store) {
        copies.clear();
        rows.load(
                (host, state) -> copies.put(host, new Copy(host, state)),
                (host, group, status) ->
                        Objects.requireNonNull(copies.get(host)).remember(group, status));
    }

    @Override
    public Object applyInMemory(LogEntry entry, ByteBuffer payload, long entryTimeMillis) {
        UpdateOffsetCopy command = UpdateOffsetCopy.decode(payload);
        boolean isCurrent = command.term() == entry.term() && command.epoch() == coordinatorEpoch.getAsLong();
        Set<Integer> rejected = new HashSet<>();
        for (int i = 0; i < command.changes().size(); i++) {
            if (!isCurrent || !apply(command.host(), command.changes().get(i))) {
                rejected.add(i);
            }
        }
        return new UpdateOffsetCopy.Rejections(rejected);
    }

    private boolean apply(UUID host, OffsetCopyChange change) {
        if (change instanceof Begin begin) {
            var loading = new Host(begin.origin(), false);
            copies.computeIfAbsent(host, absent -> new Copy(host, loading)).store(loading);
            return true;
        }
        Copy copy = copies.get(host);
        return copy != null && copy.apply(change);
    }

    /** The next entry reads the offsets from the store. */
    @Override
    public boolean endsBatch() {
        return true;
    }

    @Override
    public void writeChanges(StateStore.Batch batch) {
        rows.writeTo(batch);
    }

    private final class Copy {

        final UUID host;
        final NavigableMap<String, CopyStatus> groups = new ConcurrentSkipListMap<>();
        final Set<String> unsettled = ConcurrentHashMap.newKeySet();
        volatile Host state;

        Copy(UUID host, Host state) {
            this.host = host;
            this.state = state;
        }

        /** Returns whether the change is accepted. */
        boolean apply(OffsetCopyChange change) {
            if (change instanceof Confirm confirm) {
                return confirm(confirm);
            } else if (change instanceof Mark mark) {
                return mark(mark.group());
            } else if (change instanceof Defer defer) {
                return defer(defer);
            } else if (change instanceof Announce announce) {
                CopyStatus status = statusOf(announce.group());
                store(announce.group(), announce.unstable() ? status.asUnstable() : status);
            } else if (change instanceof Replace replace) {
                HostedOffsets report = replace.report();
                rows.replaceOffsets(host, report.group(), report.offsets());
                store(report.group(), statusOf(report.group()).settledBy(report));
            } else if (change instanceof Remove remove) {
                rows.deleteGroup(host, remove.group());
                groups.remove(remove.group());
                unsettled.remove(remove.group());
            } else if (change instanceof Loaded) {
                store(new Host(state.origin(), true));
            } else if (change instanceof Drop) {
                rows.deleteHost(host);
                copies.remove(host);
            }
            return true;
        }

        private boolean confirm(Confirm commit) {
            CopyStatus status = statusOf(commit.group());
            if (status.isUnsettled() || status.oversized()) {
                return false;
            }
            store(commit.group(), status);
            rows.putOffset(host, commit.group(), commit.key(), CopiedOffset.confirmed(commit.topic(), commit.offset()));
            return true;
        }

        private boolean mark(String group) {
            CopyStatus status = statusOf(group);
            if (!status.isUsable()) {
                return false;
            }
            store(group, status.asMarked());
            return true;
        }

        /** A lower offset must wait for the host, which drops a pending commit below its own value. */
        private boolean defer(Defer defer) {
            CopyStatus status = statusOf(defer.group());
            if (!status.isUsable()) {
                return false;
            }
            Optional<CopiedOffset> before = rows.currentOffset(host, defer.group(), defer.key());
            CommittedOffset latest = before.flatMap(CopiedOffset::latest).orElse(new CommittedOffset(-1, ""));
            CommittedOffset next = defer.commit().offset();
            if (next.offset() == latest.offset() && next.metadata().equals(latest.metadata())) {
                return true;
            }
            if (next.offset() < Math.max(0, latest.offset())) {
                return false;
            }
            store(defer.group(), status.withPending());
            rows.putOffset(host, defer.group(), defer.key(), withPending(defer, status, before));
            return true;
        }

        private CopiedOffset withPending(Defer defer, CopyStatus status, Optional<CopiedOffset> before) {
            if (!status.marked()) {
                // The position is not from the copy, and is as valid as if the host had got the commit.
                return CopiedOffset.pendingAfter(defer.topic(), new CommittedOffset(0, ""), defer.commit());
            }
            // Clients treat a negative offset like a missing one.
            Optional<CommittedOffset> confirmed =
                    before.flatMap(CopiedOffset::confirmed).filter(offset -> offset.offset() >= 0);
            if (confirmed.isPresent()) {
                return CopiedOffset.pendingAfter(defer.topic(), confirmed.get(), defer.commit());
            }
            OptionalLong first = before.map(CopiedOffset::firstPendingOffset).orElse(OptionalLong.empty());
            return CopiedOffset.pendingWithoutOffset(
                    defer.topic(), first.orElse(defer.commit().offset().offset()), defer.commit());
        }

        private CopyStatus statusOf(String group) {
            return groups.getOrDefault(group, CopyStatus.NEW);
        }

        void store(Host next) {
            state = next;
            rows.putHost(host, next);
        }

        private void store(String group, CopyStatus status) {
            if (!status.equals(groups.get(group))) {
                remember(group, status);
                rows.putGroup(host, group, status);
            }
        }

        void remember(String group, CopyStatus status) {
            groups.put(group, status);
            if (status.isUnsettled()) {
                unsettled.add(group);
            } else {
                unsettled.remove(group);
            }
        }
    }
}
