package io.argosy.broker.leader.core;

import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the heap, in estimated bytes, of leader state that grows with in-flight messages and backlogs. When the memory
 * is exhausted, the requesting component rejects the request, waits or retries later. Each category of use gets at most
 * half of the total, so it cannot starve the others. Within a category, one user cannot hold more bytes than remain
 * free (ADR 33). Thread-safe.
 */
public final class LeaderMemoryBudget {

    /** The leader's state may use a quarter of the heap. Client requests and responses share another quarter. */
    private static final int HEAP_PARTS = 4;

    /** A category of memory use, with its own limit and metric. */
    public enum Use {
        /** Messages that were delivered and are not yet acknowledged. */
        HELD_MESSAGES("held_messages"),
        /**
         * The failure reasons of nacked messages that await redelivery. This category has a lower limit, because it
         * grows together with {@link #HELD_MESSAGES}, and the two would otherwise take all the memory.
         */
        FAILURE_TEXTS("failure_texts", 8),
        /** The acknowledged offsets that follow an unacknowledged message. */
        ACKNOWLEDGED_MESSAGES("acknowledged_messages"),
        /** The index from message groups to their messages in a backlog. */
        MESSAGE_GROUPS("message_groups"),
        /** The results of applying a consumer group's filters to a backlog. */
        FILTERED_MESSAGES("filtered_messages"),
        /** The subscriptions and published topics that clients have reported. */
        SUBSCRIPTIONS("subscriptions"),
        /** The status checks of open transactions. */
        PRODUCER_QUESTIONS("producer_questions");

        private final String label;
        private final int parts;

        Use(String label) {
            this(label, 2);
        }

        /**
         * Creates a category.
         *
         * @param parts the category may take at most {@code 1/parts} of the total memory
         */
        Use(String label, int parts) {
            this.label = label;
            this.parts = parts;
        }

        /** Returns the label value in metrics. */
        public String label() {
            return label;
        }
    }

    private final long maxBytes;
    private final AtomicLong takenBytes = new AtomicLong();
    private final Map<Use, Account> accounts = new EnumMap<>(Use.class);

    public LeaderMemoryBudget(long maxBytes) {
        this.maxBytes = maxBytes;
        for (Use use : Use.values()) {
            accounts.put(use, new Account(maxBytes / use.parts));
        }
    }

    public static LeaderMemoryBudget ofProcess() {
        return new LeaderMemoryBudget(Runtime.getRuntime().maxMemory() / HEAP_PARTS);
    }

    public long maxBytes() {
        return maxBytes;
    }

    public Account of(Use use) {
        return Objects.requireNonNull(accounts.get(use));
    }

    /** Tracks the bytes reserved for one category of memory use, either in total or by one user. */
    public final class Account {

        /** The bytes reserved in this category, summed over all users. */
        private final AtomicLong bytes;

        private final long ownMaxBytes;
        private final Map<String, Account> ofUsers;

        /** The bytes reserved through this account. */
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
         * Returns the sub-account of a user. Sub-accounts are never removed, so pass only authenticated users. Bytes
         * must be released through the account that reserved them.
         *
         * @param user empty for a caller without a user, which gets this account
         */
        public Account of(String user) {
            return user.isEmpty() ? this : ofUsers.computeIfAbsent(user, first -> new Account(this));
        }

        /**
         * Reserves all requested bytes, or none if a limit would be exceeded.
         *
         * @return whether the bytes were reserved; if so, the caller must release them once with {@link #release}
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

        /**
         * Reserves bytes even above the limit, for data that cannot be dropped. Less memory remains for other callers.
         */
        public void forceTake(long wanted) {
            bytes.addAndGet(wanted);
            takenBytes.addAndGet(wanted);
            heldBytes.addAndGet(wanted);
        }

        public void release(long taken) {
            forceTake(-taken);
        }

        /** Returns whether any further reservation would fail. */
        public boolean isFull() {
            return freeBytes() <= 0 || exceedsShare(1);
        }

        /** Returns the bytes reserved in this category, summed over all users. */
        public long bytes() {
            return bytes.get();
        }
    }
}
