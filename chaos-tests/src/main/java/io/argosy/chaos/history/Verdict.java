package io.argosy.chaos.history;

import io.argosy.chaos.history.Ledger.Block;
import io.argosy.chaos.history.Ledger.Seen;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/** Checks each message at the end of a run by comparing its send outcome, the log contents and its deliveries. */
@SuppressWarnings("EnumOrdinal") // The ordinals are used only within one run.
final class Verdict {

    /**
     * How long all of a client's sends of one kind may fail before this counts as an anomaly. Shorter periods occur
     * during outages and client startup.
     */
    private static final int REFUSED_MILLIS = 60_000;

    /** A summary of one producer's sends of one message kind. */
    private static final class Sent {
        private final long first;
        private int fromMillis = Integer.MAX_VALUE;
        private int toMillis;
        private boolean stored;

        private Sent(long first) {
            this.first = first;
        }
    }

    private record Kind(long producer, Sort sort) {}

    private final Ledger ledger;
    private final Trims trims;
    private final Anomalies anomalies;
    private final Set<Group> groups;
    private final boolean whole;
    private final Map<Fate, Long> fates = new EnumMap<>(Fate.class);
    private final Map<Kind, Sent> kinds = new HashMap<>();
    private long sent;
    private long unknownButStored;

    /** @param whole whether all queues were read to the end */
    Verdict(Ledger ledger, Trims trims, Anomalies anomalies, Set<Group> groups, boolean whole) {
        this.ledger = ledger;
        this.trims = trims;
        this.anomalies = anomalies;
        this.groups = groups;
        this.whole = whole;
        ledger.forEach((first, block) -> {
            for (int i = 0; i < Ledger.BLOCK; i++) {
                if (block.isSent(i)) {
                    count(first + i, block, i, judge(first + i, block, i));
                } else {
                    requireNothing(first + i, block, i);
                }
            }
        });
        kinds.forEach((kind, all) -> {
            if (!all.stored && all.toMillis - all.fromMillis > REFUSED_MILLIS) {
                add(Anomaly.REFUSED, "producer " + kind.producer + ", " + kind.sort + " from its", all.first);
            }
        });
    }

    private void add(Anomaly anomaly, String what, long id) {
        anomalies.add(anomaly, what, id, ledger.beganMillis(id));
    }

    private void count(long id, Block block, int i, Fate fate) {
        sent++;
        fates.merge(fate, 1L, Long::sum);
        if ((fate == Fate.OPEN || fate == Fate.UNKNOWN) && block.copies[i] > 0) {
            unknownButStored++;
        }
        Sent all = kinds.computeIfAbsent(new Kind(id >>> 32, block.sort(i)), first -> new Sent(id));
        all.fromMillis = Math.min(all.fromMillis, block.began[i]);
        all.toMillis = Math.max(all.toMillis, block.began[i]);
        // Recalled and rolled-back messages were acknowledged first.
        all.stored |= fate == Fate.STORED || fate == Fate.UNSURE || block.copies[i] > 0;
    }

    private void requireNothing(long id, Block block, int i) {
        boolean seen = block.copies[i] > 0 || block.letters[i] > 0;
        for (Group group : Group.values()) {
            seen |= block.times(group, i) > 0;
        }
        if (seen) {
            add(Anomaly.PHANTOM, ledger.text(id), id);
        }
    }

    private Fate judge(long id, Block block, int i) {
        Sort sort = block.sort(i);
        Fate fate = block.fate(i);
        if (sort == Sort.HALF && block.due[i] == 0) {
            // The transaction was never committed, so the message must not be visible.
            fate = Fate.NEVER;
        }
        boolean missing = whole && block.copies[i] == 0 && !trims.mayHaveTaken(block, i);
        if (fate == Fate.STORED && missing) {
            add(Anomaly.LOST, ledger.text(id), id);
        } else if (fate == Fate.NEVER && block.copies[i] > 0) {
            add(Anomaly.ABORTED, ledger.text(id) + " is stored", id);
        }
        boolean mustBeThere = fate != Fate.NEVER && block.isThere(i);
        boolean anybody = false;
        for (Group group : groups) {
            if (!group.reads(sort)) {
                continue;
            }
            if (block.times(group, i) > 0) {
                anybody = true;
                judge(id, block, i, group, fate, sort);
            } else if (mustBeThere && whole && group.mustGet(sort) && (block.copies[i] > 0 || missing)) {
                add(Anomaly.UNDELIVERED, ledger.text(id) + " to " + group.title(), id);
            }
        }
        if (anybody && missing && fate != Fate.STORED && fate != Fate.NEVER) {
            add(Anomaly.VANISHED, ledger.text(id), id);
        }
        boolean fails = (sort == Sort.FAILING && groups.contains(Group.REFUSING))
                || (sort == Sort.STUCK && groups.contains(Group.STUCK));
        if (fails && mustBeThere && whole) {
            letters(id, block, i, missing);
        }
        if (sort == Sort.TOGETHER && (int) id > 0) {
            together(id, block, i, missing);
        }
        return fate;
    }

    private void letters(long id, Block block, int i, boolean missing) {
        if (block.letters[i] > 1) {
            add(Anomaly.LETTER_TWICE, ledger.text(id), id);
        } else if (block.letters[i] == 0 && (block.copies[i] > 0 || missing)) {
            add(Anomaly.LETTER_LOST, ledger.text(id), id);
        }
    }

    /** Checks that a message and its predecessor in the same atomic send were either both stored or both not stored. */
    private void together(long id, Block block, int i, boolean missing) {
        Block before = ledger.block(id - 1);
        int at = Ledger.index(id - 1);
        if (before.sorts[at] != block.sorts[i] || before.tags[at] != block.tags[i]) {
            return;
        }
        boolean missingBefore = whole && before.copies[at] == 0 && !trims.mayHaveTaken(before, at);
        if ((missing && before.copies[at] > 0) || (missingBefore && block.copies[i] > 0)) {
            add(Anomaly.TORN, ledger.text(id) + " and the one before it", id);
        }
    }

    /** Checks the deliveries of a message to one consumer group. */
    private void judge(long id, Block block, int i, Group group, Fate fate, Sort sort) {
        Seen seen = block.seenBy(group.ordinal());
        long at = (long) seen.got[i] - Ledger.BEGIN_MILLIS;
        String what = ledger.text(id) + " to " + group.title();
        if (group == Group.PROCESSING && seen.times[i] > 1) {
            add(Anomaly.PROCESSED_TWICE, what, id);
        }
        if (fate == Fate.NEVER) {
            anomalies.add(Anomaly.ABORTED, what, id, at);
        } else if (sort == Sort.HALF && seen.got[i] < block.due[i]) {
            anomalies.add(Anomaly.BEFORE_COMMIT, what, id, at);
        } else if (sort == Sort.LATER && seen.gotDay[i] < block.due[i]) {
            anomalies.add(Anomaly.EARLY, what + ", " + (block.due[i] - seen.gotDay[i]) + " ms", id, at);
        }
        if (seen.acknowledged[i] != 0 && seen.asked[i] > seen.acknowledged[i]) {
            anomalies.add(Anomaly.AFTER_ACK, what, id, (long) seen.asked[i] - Ledger.BEGIN_MILLIS);
        }
    }

    History.Totals totals(long delivered, long again, long messageGroups) {
        return new History.Totals(
                sent,
                fates.getOrDefault(Fate.STORED, 0L),
                fates.getOrDefault(Fate.NEVER, 0L),
                fates.getOrDefault(Fate.OPEN, 0L)
                        + fates.getOrDefault(Fate.UNKNOWN, 0L)
                        + fates.getOrDefault(Fate.UNSURE, 0L),
                unknownButStored,
                delivered,
                again,
                messageGroups);
    }
}
