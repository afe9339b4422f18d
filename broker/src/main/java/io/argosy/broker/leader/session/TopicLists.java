package io.argosy.broker.leader.session;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.MessageSelector;
import io.argosy.broker.leader.core.WorkingMemory;
import io.argosy.broker.state.filter.Filter;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * What clients read and write. Clients of one application have equal lists, and each list, and each filter, is kept
 * once for all of them. Thread-safe; nothing here takes long, because clients tell their lists on network threads.
 */
final class TopicLists {

    /** Of heap, with its name and its place in a list; measured. */
    private static final int TOPIC_BYTES = 120;

    private static final int FILTER_BYTES = 450;

    /** Of its text, and of the condition that is made of it. */
    private static final int FILTER_CHARACTER_BYTES = 6;

    private final WorkingMemory.Account memory;
    // Guarded by this.
    private final Map<MessageSelector, SharedFilter> filters = new HashMap<>();
    private final Map<Map<String, SharedFilter>, TopicList> lists = new HashMap<>();

    TopicLists(WorkingMemory.Account memory) {
        this.memory = memory;
    }

    /** Equal to itself only: there is one for each expression. */
    static final class SharedFilter {
        private final MessageSelector expression;
        private final WorkingMemory.Account charged;
        // Guarded by the lists.
        private int uses;

        /** Made when a leader first needs it; written before {@link #made}. */
        private volatile Optional<Filter> filter = Optional.empty();

        private volatile String problem = "";
        private volatile boolean made;

        private SharedFilter(MessageSelector expression, WorkingMemory.Account charged) {
            this.charged = charged;
            this.expression = expression;
        }

        MessageSelector expression() {
            return expression;
        }

        /** Empty if the expression is illegal: receives that ask for it are refused. */
        Optional<Filter> filter() {
            if (!made) {
                filter = make();
                made = true;
            }
            return filter;
        }

        /** Why the expression is illegal; empty if it is not. */
        String problem() {
            return filter().isPresent() ? "" : problem;
        }

        private Optional<Filter> make() {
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

    /** One list, for all clients that have it. */
    static final class TopicList {
        private final Map<String, SharedFilter> filters;
        private final long bytes;
        private final WorkingMemory.Account charged;
        // Guarded by the lists.
        private int uses;

        private TopicList(Map<String, SharedFilter> filters, WorkingMemory.Account charged) {
            this.charged = charged;
            this.filters = filters;
            this.bytes = filters.keySet().stream()
                    .mapToLong(topic -> TOPIC_BYTES + topic.length())
                    .sum();
        }

        /** By topic. */
        Map<String, SharedFilter> filters() {
            return filters;
        }
    }

    /**
     * Keeps a list for one more client: {@link #release} it once.
     *
     * @param user whose share is charged for the list and the filters that no other client has yet
     * @param topics with what is wanted of each
     * @return empty if there is no room for it
     */
    synchronized Optional<TopicList> keep(String user, Map<String, MessageSelector> topics) {
        WorkingMemory.Account share = memory.of(user);
        Map<String, SharedFilter> shared = new HashMap<>();
        for (Map.Entry<String, MessageSelector> topic : topics.entrySet()) {
            SharedFilter filter = filters.get(topic.getValue());
            if (filter == null) {
                filter = new SharedFilter(topic.getValue(), share);
                if (!share.take(filter.bytes())) {
                    shared.values().forEach(this::release);
                    return Optional.empty();
                }
                filters.put(topic.getValue(), filter);
            }
            filter.uses++;
            shared.put(topic.getKey(), filter);
        }
        TopicList list = lists.get(shared);
        if (list == null) {
            list = new TopicList(Map.copyOf(shared), share);
            if (!share.take(list.bytes)) {
                shared.values().forEach(this::release);
                return Optional.empty();
            }
            lists.put(list.filters, list);
        } else {
            shared.values().forEach(this::release);
        }
        list.uses++;
        return Optional.of(list);
    }

    synchronized void release(TopicList list) {
        if (--list.uses == 0) {
            lists.remove(list.filters);
            list.charged.giveBack(list.bytes);
            list.filters.values().forEach(this::release);
        }
    }

    private void release(SharedFilter filter) {
        if (--filter.uses == 0) {
            filters.remove(filter.expression);
            filter.charged.giveBack(filter.bytes());
        }
    }
}
