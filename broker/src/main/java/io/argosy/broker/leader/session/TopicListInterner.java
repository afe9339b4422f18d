package io.argosy.broker.leader.session;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.RawFilterExpression;
import io.argosy.broker.leader.core.LeaderMemoryBudget;
import io.argosy.broker.state.filter.MessageFilter;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Interns the lists of topics that clients subscribe or publish to. Clients of one application have equal lists, so
 * each list and each filter is stored once and reference-counted. Thread-safe. Operations must be fast, because they
 * run on network threads.
 */
final class TopicListInterner {

    /** The measured heap overhead per topic in a list, including the string object of its name. */
    private static final int TOPIC_BYTES = 120;

    private static final int FILTER_BYTES = 450;

    /** The heap used per character of a filter, for its text and its compiled form. */
    private static final int FILTER_CHARACTER_BYTES = 6;

    private final LeaderMemoryBudget.Account memory;
    // Guarded by this.
    private final Map<RawFilterExpression, SharedFilter> filters = new HashMap<>();
    private final Map<Map<String, SharedFilter>, TopicList> lists = new HashMap<>();

    TopicListInterner(LeaderMemoryBudget.Account memory) {
        this.memory = memory;
    }

    /** An interned filter expression, which is compared by identity. */
    static final class SharedFilter {
        private final RawFilterExpression expression;
        private final LeaderMemoryBudget.Account account;
        // The reference count. Guarded by the lock of the enclosing TopicListInterner.
        private int references;

        /** The compiled filter, created when a leader first needs it. Written before {@link #compiled}. */
        private volatile Optional<MessageFilter> filter = Optional.empty();

        private volatile String problem = "";
        private volatile boolean compiled;

        private SharedFilter(RawFilterExpression expression, LeaderMemoryBudget.Account account) {
            this.account = account;
            this.expression = expression;
        }

        RawFilterExpression expression() {
            return expression;
        }

        /** Empty if the expression is invalid, in which case receive requests are rejected. */
        Optional<MessageFilter> filter() {
            if (!compiled) {
                filter = compile();
                compiled = true;
            }
            return filter;
        }

        /** Returns why the expression is invalid, or an empty string if it is valid. */
        String problem() {
            return filter().isPresent() ? "" : problem;
        }

        private Optional<MessageFilter> compile() {
            try {
                return Optional.of(expression.compile());
            } catch (BrokerError illegal) {
                problem = illegal.text();
                return Optional.empty();
            }
        }

        private long bytes() {
            return FILTER_BYTES
                    + (long) FILTER_CHARACTER_BYTES * expression.text().length();
        }
    }

    /** An interned list of topics with their filters. */
    static final class TopicList {
        private final Map<String, SharedFilter> filters;
        private final long bytes;
        private final LeaderMemoryBudget.Account account;
        // The reference count. Guarded by the lock of the enclosing TopicListInterner.
        private int references;

        private TopicList(Map<String, SharedFilter> filters, LeaderMemoryBudget.Account account) {
            this.account = account;
            this.filters = filters;
            this.bytes = filters.keySet().stream()
                    .mapToLong(topic -> TOPIC_BYTES + topic.length())
                    .sum();
        }

        Map<String, SharedFilter> filters() {
            return filters;
        }
    }

    /**
     * Returns the shared instance of a topic list and increments its reference count. The caller must {@link #release}
     * it once.
     *
     * @param user the user to whom the memory of the list and its filters is charged, unless they are already stored
     * @param topics the filter expression of each topic
     * @return the list; empty if there is no memory for it
     */
    synchronized Optional<TopicList> acquire(String user, Map<String, RawFilterExpression> topics) {
        LeaderMemoryBudget.Account share = memory.forUser(user);
        Map<String, SharedFilter> shared = new HashMap<>();
        for (Map.Entry<String, RawFilterExpression> topic : topics.entrySet()) {
            SharedFilter filter = filters.get(topic.getValue());
            if (filter == null) {
                filter = new SharedFilter(topic.getValue(), share);
                if (!share.tryReserve(filter.bytes())) {
                    shared.values().forEach(this::release);
                    return Optional.empty();
                }
                filters.put(topic.getValue(), filter);
            }
            filter.references++;
            shared.put(topic.getKey(), filter);
        }
        TopicList list = lists.get(shared);
        if (list == null) {
            list = new TopicList(Map.copyOf(shared), share);
            if (!share.tryReserve(list.bytes)) {
                shared.values().forEach(this::release);
                return Optional.empty();
            }
            lists.put(list.filters, list);
        } else {
            shared.values().forEach(this::release);
        }
        list.references++;
        return Optional.of(list);
    }

    synchronized void release(TopicList list) {
        if (--list.references == 0) {
            lists.remove(list.filters);
            list.account.release(list.bytes);
            list.filters.values().forEach(this::release);
        }
    }

    private void release(SharedFilter filter) {
        if (--filter.references == 0) {
            filters.remove(filter.expression);
            filter.account.release(filter.bytes());
        }
    }
}
