package io.argosy.broker.leader.core;

import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Heap for what a leader keeps in memory because clients hold messages or because backlogs are long. All of it is
 * counted here, in estimated bytes. When there is no more room, the part that asks does with less: it refuses, waits,
 * or looks again later. Each use gets half of all at most, so that one of them cannot stop the others. Within a
 * use, a user can hold no more than remains free (ADR 33). Any thread.
 */
public final class WorkingMemory {

    /** A quarter of the heap; requests and answers of clients get another quarter together. */
    private static final int HEAP_PARTS = 4;

    /** What the heap is used for. */
    public enum Use {
        /** Messages that were handed out and are not acknowledged. */
        HELD_MESSAGES("held_messages"),
        /**
         * Why consumers refused messages that are not handed out again yet. They grow together with held messages: with
         * half of all each, groups that fail would leave nothing for the other uses.
         */
        FAILURE_TEXTS("failure_texts", 8),
        /** Which messages are acknowledged that come after one that is not. */
        ACKNOWLEDGED_MESSAGES("acknowledged_messages"),
        /** Which messages of a backlog belong to which message group. */
        MESSAGE_GROUPS("message_groups"),
        /** What the filters of a consumer group want of a backlog. */
        FILTERED_MESSAGES("filtered_messages"),
        /** What clients read and write, as they told it. */
        SUBSCRIPTIONS("subscriptions"),
        /** Questions to producers about their open transactions. */
        PRODUCER_QUESTIONS("producer_questions");

        private final String label;
        private final int parts;

        Use(String label) {
            this(label, 2);
        }

        /** @param parts it gets one of so many at most */
        Use(String label, int parts) {
            this.label = label;
            this.parts = parts;
        }

        /** Its name in metrics. */
        public String label() {
            return label;
        }
    }

    private final long maxBytes;
    private final AtomicLong takenBytes = new AtomicLong();
    private final Map<Use, Account> accounts = new EnumMap<>(Use.class);

    public WorkingMemory(long maxBytes) {
        this.maxBytes = maxBytes;
        for (Use use : Use.values()) {
            accounts.put(use, new Account(maxBytes / use.parts));
        }
    }

    public static WorkingMemory ofProcess() {
        return new WorkingMemory(Runtime.getRuntime().maxMemory() / HEAP_PARTS);
    }

    public long maxBytes() {
        return maxBytes;
    }

    public Account of(Use use) {
        return Objects.requireNonNull(accounts.get(use));
    }

    /** The memory of one use, or one user's share of that memory. */
    public final class Account {

        /** The bytes of the whole use. */
        private final AtomicLong bytes;

        private final long ownMaxBytes;
        private final Map<String, Account> ofUsers;

        /** The bytes that were taken through this object. */
        private final AtomicLong heldBytes = new AtomicLong();

        private final boolean isShare;

        private Account(long ownMaxBytes) {
            this.bytes = new AtomicLong();
            this.ownMaxBytes = ownMaxBytes;
            this.ofUsers = new ConcurrentHashMap<>();
            this.isShare = false;
        }

        private Account(Account whole) {
            this.bytes = whole.bytes;
            this.ownMaxBytes = whole.ownMaxBytes;
            this.ofUsers = whole.ofUsers;
            this.isShare = true;
        }

        /**
         * Returns the share of a user. Shares are kept, so the user must be authenticated. Bytes must be given back to
         * the share that took them.
         *
         * @param user empty for a caller without a user, which gets this object
         */
        public Account of(String user) {
            return user.isEmpty() ? this : ofUsers.computeIfAbsent(user, first -> new Account(this));
        }

        /**
         * Takes them all, or none if that would be too many.
         *
         * @return whether they are taken; then {@link #giveBack} them once
         */
        public boolean take(long wanted) {
            if (exceedsShare(wanted) || !add(bytes, wanted, ownMaxBytes)) {
                return false;
            }
            if (!add(takenBytes, wanted, maxBytes)) {
                bytes.addAndGet(-wanted);
                return false;
            }
            heldBytes.addAndGet(wanted);
            return true;
        }

        private boolean exceedsShare(long wanted) {
            long held = heldBytes.get();
            return isShare && held > 0 && held + wanted > freeBytes() - wanted;
        }

        private long freeBytes() {
            return Math.min(ownMaxBytes - bytes.get(), maxBytes - takenBytes.get());
        }

        private boolean add(AtomicLong sum, long wanted, long max) {
            long now;
            do {
                now = sum.get();
                if (now + wanted > max) {
                    return false;
                }
            } while (!sum.compareAndSet(now, now + wanted));
            return true;
        }

        /** For what must be kept whether there is room or not: others find less. */
        public void takeAnyway(long wanted) {
            bytes.addAndGet(wanted);
            takenBytes.addAndGet(wanted);
            heldBytes.addAndGet(wanted);
        }

        public void giveBack(long taken) {
            takeAnyway(-taken);
        }

        /** Nothing more fits. */
        public boolean isFull() {
            return freeBytes() <= 0 || exceedsShare(1);
        }

        /** Returns the bytes of the whole use. */
        public long bytes() {
            return bytes.get();
        }
    }
}
