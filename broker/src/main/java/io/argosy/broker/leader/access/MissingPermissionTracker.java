package io.argosy.broker.leader.access;

import io.argosy.broker.api.Caller;
import io.argosy.wire.access.AccessPermission;
import io.argosy.wire.access.AccessPermission.Action;
import io.argosy.wire.access.AccessTable;
import io.argosy.wire.access.AuthenticationResult;
import io.argosy.wire.name.HostPortFormat;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records the permissions that this replica's clients needed but did not have, so that an operator can grant them.
 * Callable from any thread.
 */
public final class MissingPermissionTracker {

    private static final Logger log = LoggerFactory.getLogger(MissingPermissionTracker.class);

    /** At this limit, new missing permissions are recorded only after an operator has granted some. */
    static final int ENTRIES_MAX = 2_000;

    /** Hosts with unknown access keys have their own limit, so that made-up keys cannot crowd out real users. */
    static final int ADDRESSES_MAX = 200;

    /** Counted from the last occurrence. Long enough to catch a client that runs only weekly. */
    private static final Duration RETENTION = Duration.ofDays(8);

    /** The maximum length of a recorded client ID or invalid resource name, both of which the client chooses. */
    private static final int CHARS_MAX = 127;

    /** The size of the longest valid name, that of a transactional ID. A grant needs the whole name. */
    private static final int NAME_BYTES_MAX = 1024;

    /**
     * A permission that a user's clients needed but did not have.
     *
     * @param routeLookupOnly whether the client only looked up the topic's route. It is then unknown whether the client needs
     *     the subscribe or the publish permission.
     * @param clientId the ID of the most recent client that lacked the permission
     * @param address that client's remote address; empty if it is connected to another replica
     */
    public record MissingPermission(
            AuthenticationResult identity,
            AccessPermission permission,
            boolean routeLookupOnly,
            String clientId,
            String address,
            long count,
            long lastSeenMillis) {

        private MissingPermission plusCount(long before) {
            return new MissingPermission(
                    identity, permission, routeLookupOnly, clientId, address, before + count, lastSeenMillis);
        }
    }

    /**
     * The key under which occurrences of a missing permission are merged. It excludes the client ID, which changes
     * whenever an application restarts.
     */
    private record Key(String user, String failureReason, AccessPermission permission, boolean routeLookupOnly) {
        Key(AuthenticationResult identity, AccessPermission permission, boolean routeLookupOnly) {
            this(identity.user(), identity.failureReason(), permission, routeLookupOnly);
        }
    }

    private final Map<Key, MissingPermission> entries = new ConcurrentHashMap<>();

    /** The clients with unknown access keys, by host. */
    private final Map<String, MissingPermission> unknownAccessKeyEntries = new ConcurrentHashMap<>();

    private final InstantSource clock;
    private final AccessAuditor auditor;
    private volatile AccessTable table = AccessTable.NONE;
    private volatile long sinceMillis;
    private volatile boolean incomplete;

    public MissingPermissionTracker(InstantSource clock) {
        this.clock = clock;
        this.auditor = new AccessAuditor(clock);
        this.sinceMillis = clock.millis();
    }

    /** Returns the auditor of admin callers, whose permissions, unlike clients', are enforced in every mode. */
    public AccessAuditor auditor() {
        return auditor;
    }

    /** Missing permissions that the new table grants are no longer listed. */
    void setAccessTable(AccessTable now) {
        if (table.isAccessControlOff() && !now.isAccessControlOff()) {
            reset();
        }
        table = now;
    }

    void add(Caller caller, AccessPermission wanted) {
        add(caller, wanted, false);
    }

    /** Records a lookup without any permission on the topic. Whether the client will read or write is unknown. */
    void recordRouteLookup(Caller caller, AccessPermission toRead) {
        add(caller, toRead, true);
    }

    private void add(Caller caller, AccessPermission wanted, boolean onlyRoute) {
        boolean isTooLong = wanted.name().getBytes(StandardCharsets.UTF_8).length > NAME_BYTES_MAX;
        AccessPermission permission = isTooLong
                ? new AccessPermission(
                        wanted.action(), wanted.resource(), truncate(wanted.name()), wanted.isPrefixMatch())
                : wanted;
        MissingPermission use = new MissingPermission(
                caller.identity(),
                permission,
                onlyRoute,
                truncate(caller.clientId()),
                caller.address(),
                1,
                clock.millis());
        if (caller.identity().isUnknownKey()) {
            if (!add(unknownAccessKeyEntries, ADDRESSES_MAX, HostPortFormat.host(caller.address()), use)) {
                log.debug("an unknown access key is not listed address={}", caller.address());
            }
        } else if (!add(entries, ENTRIES_MAX, new Key(caller.identity(), permission, onlyRoute), use)) {
            incomplete = true;
        }
    }

    /** Adds or merges an entry. Returns false if the key is new and the map already has {@code max} entries. */
    private static <K> boolean add(Map<K, MissingPermission> to, int max, K key, MissingPermission use) {
        if (to.size() >= max && !to.containsKey(key)) {
            return false;
        }
        to.merge(key, use, (before, again) -> again.plusCount(before.count));
        return true;
    }

    private static String truncate(String text) {
        return text.length() <= CHARS_MAX ? text : text.substring(0, CHARS_MAX);
    }

    /** Returns the missing permissions, most frequent first. Unknown access keys have one entry per host. */
    public List<MissingPermission> list() {
        long from = clock.millis() - RETENTION.toMillis();
        entries.values().removeIf(permission -> permission.lastSeenMillis < from || isGranted(permission));
        unknownAccessKeyEntries.values().removeIf(permission -> permission.lastSeenMillis < from);
        return Stream.concat(entries.values().stream(), unknownAccessKeyEntries.values().stream())
                .sorted(Comparator.comparingLong(MissingPermission::count).reversed())
                .toList();
    }

    private boolean isGranted(MissingPermission use) {
        AccessPermission permission = use.permission;
        return use.routeLookupOnly
                ? Arrays.stream(Action.values())
                        .anyMatch(action -> table.allows(
                                use.identity.user(),
                                new AccessPermission(
                                        action, permission.resource(), permission.name(), permission.isPrefixMatch())))
                : table.allows(use.identity.user(), permission);
    }

    /** Returns the time when recording started or was last reset. */
    public long sinceMillis() {
        return sinceMillis;
    }

    /** Returns whether missing permissions were dropped because the list was full. */
    public boolean isIncomplete() {
        return incomplete;
    }

    /** Clears all records and restarts recording. */
    public void reset() {
        entries.clear();
        unknownAccessKeyEntries.clear();
        incomplete = false;
        sinceMillis = clock.millis();
    }
}
