package io.argosy.server.remoting;

import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Names of half messages. Official clients have a text for them; classic ones send back two numbers, the position of
 * the message in the log of a server and in a table, of which these are made.
 */
public interface Tickets {

    /** For servers that have no messages. */
    Tickets NONE = new Tickets() {
        @Override
        public Optional<Half> half(String transactionId) {
            return Optional.empty();
        }

        @Override
        public String transactionId(Half half, String messageId) {
            return "";
        }

        @Override
        public Map<String, Set<String>> open() {
            return Map.of();
        }
    };

    /** The two numbers. */
    record Half(long topicId, long ticket) {}

    /** Empty if it is no half message. */
    Optional<Half> half(String transactionId);

    String transactionId(Half half, String messageId);

    /**
     * Topics in which groups of classic producers have open transactions, by {@link AllProducers#groupOf}. Returns at
     * once.
     */
    Map<String, Set<String>> open();
}
