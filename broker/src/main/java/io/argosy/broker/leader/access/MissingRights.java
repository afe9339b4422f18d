package io.argosy.broker.leader.access;

import io.argosy.broker.api.Caller;
import io.argosy.wire.access.AccessTable;
import io.argosy.wire.access.Identity;
import io.argosy.wire.access.Right;
import io.argosy.wire.access.Right.Action;
import io.argosy.wire.name.Addresses;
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

/** What clients of this replica did, or tried, without the right to it. Any thread. */
public final class MissingRights {

    private static final Logger log = LoggerFactory.getLogger(MissingRights.class);

    /** More are not kept apart: an operator grants these first. */
    static final int MAX = 2_000;

    /** Addresses whose clients have keys that no user has. Strangers can make up as many as they like. */
    static final int ADDRESSES_MAX = 200;

    /** As rare as a job that runs once a week. */
    private static final Duration KEPT = Duration.ofDays(8);

    /** Of a client's id, and of what it names: it may choose both. */
    private static final int CHARS_MAX = 127;

    /**
     * One right, and who lacks it.
     *
     * @param onlyRoute the client has only asked where the topic is: the right to publish would do as well
     * @param clientId of the last client
     * @param address of its connection; empty if that is to another replica
     */
    public record Missing(
            Identity identity,
            Right right,
            boolean onlyRoute,
            String clientId,
            String address,
            long times,
            long lastMillis) {

        private Missing after(long before) {
            return new Missing(identity, right, onlyRoute, clientId, address, before + times, lastMillis);
        }
    }

    /** Each start of a program has another client id, so that is no part of it. */
    private record Key(Identity identity, Right right, boolean onlyRoute) {}

    private final Map<Key, Missing> uses = new ConcurrentHashMap<>();

    /** By host. */
    private final Map<String, Missing> unknownKeys = new ConcurrentHashMap<>();

    private final InstantSource clock;
    private final Noticed operators;
    private volatile AccessTable table = AccessTable.NONE;
    private volatile long sinceMillis;
    private volatile boolean incomplete;

    public MissingRights(InstantSource clock) {
        this.clock = clock;
        this.operators = new Noticed(clock);
        this.sinceMillis = clock.millis();
    }

    /** The same of operators, whose rights count in every mode of access control. */
    public Noticed operators() {
        return operators;
    }

    /** What is granted meanwhile is missing no more. */
    void judgeBy(AccessTable now) {
        if (table.isOff() && !now.isOff()) {
            forget();
        }
        table = now;
    }

    void add(Caller caller, Right wanted) {
        add(caller, wanted, false);
    }

    /**
     * A client that may do nothing with a topic has asked where it is. Whether it is to read or to write there is not
     * known.
     */
    void addRoute(Caller caller, Right toRead) {
        add(caller, toRead, true);
    }

    private void add(Caller caller, Right wanted, boolean onlyRoute) {
        Right right = new Right(wanted.action(), wanted.resource(), cut(wanted.name()), wanted.prefix());
        Missing use = new Missing(
                caller.identity(), right, onlyRoute, cut(caller.clientId()), caller.address(), 1, clock.millis());
        if (caller.identity().isUnknownKey()) {
            if (!add(unknownKeys, ADDRESSES_MAX, Addresses.host(caller.address()), use)) {
                log.debug("an unknown access key is not listed address={}", caller.address());
            }
        } else if (!add(uses, MAX, new Key(caller.identity(), right, onlyRoute), use)) {
            incomplete = true;
        }
    }

    /** @return false if there is no room for it */
    private static <K> boolean add(Map<K, Missing> to, int max, K key, Missing use) {
        if (to.size() >= max && !to.containsKey(key)) {
            return false;
        }
        to.merge(key, use, (before, again) -> again.after(before.times));
        return true;
    }

    private static String cut(String text) {
        return text.length() <= CHARS_MAX ? text : text.substring(0, CHARS_MAX);
    }

    /** The most frequent first; clients with an access key that no user has are one for each address. */
    public List<Missing> list() {
        long from = clock.millis() - KEPT.toMillis();
        uses.values().removeIf(each -> each.lastMillis < from || isGranted(each));
        unknownKeys.values().removeIf(each -> each.lastMillis < from);
        return Stream.concat(uses.values().stream(), unknownKeys.values().stream())
                .sorted(Comparator.comparingLong(Missing::times).reversed())
                .toList();
    }

    private boolean isGranted(Missing use) {
        Right right = use.right;
        return use.onlyRoute
                ? Arrays.stream(Action.values())
                        .anyMatch(action -> table.allows(
                                use.identity.user(), new Right(action, right.resource(), right.name(), right.prefix())))
                : table.allows(use.identity.user(), right);
    }

    /** Since when it counts. */
    public long sinceMillis() {
        return sinceMillis;
    }

    /** Whether there were more since then than are kept apart. */
    public boolean isIncomplete() {
        return incomplete;
    }

    /** Counts from the beginning. */
    public void forget() {
        uses.clear();
        unknownKeys.clear();
        incomplete = false;
        sinceMillis = clock.millis();
    }
}
