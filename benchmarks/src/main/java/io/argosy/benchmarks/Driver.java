package io.argosy.benchmarks;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The adapter between the benchmarks and one system's client. Drivers are loaded through
 * {@link java.util.ServiceLoader} and selected by the name of their {@link Provider}.
 */
public interface Driver extends Closeable {

    /** Creates a topic and waits until it can be written. */
    void createTopic(String topic, int queues) throws Exception;

    void deleteTopic(String topic) throws Exception;

    /** Creates a producer, with its own connections if the system's client supports that. */
    Sender sender() throws Exception;

    /**
     * Starts consuming all queues of a topic in a new consumer group, until the result is closed.
     *
     * @param fromStart true to start at the oldest message, false to start at the end
     * @param receiver called with each message body, concurrently and on any thread
     */
    Closeable consumer(String topic, boolean fromStart, Consumer<ByteBuffer> receiver) throws Exception;

    /** Returns the node, numbered from 1, that leads the topic's first queue. */
    int leader(String topic) throws Exception;

    /** Returns whether the failure is transient, so that the application can send the same message again. */
    boolean retryable(Throwable failure);

    /** Returns the system's own performance tools, or empty if the driver cannot run them. */
    default Optional<Tools> tools() {
        return Optional.empty();
    }

    /** Performance tools that generate and measure their own load. Each returns the messages per second that it reports. */
    interface Tools {
        /** Sends the messages at maximum speed. The rate excludes the first {@code leadInMessages} of them. */
        double produce(String topic, int bodyBytes, long messages, long leadInMessages) throws Exception;

        /**
         * Reads the topic from its start in a new consumer group, or in as many at once as the option
         * {@code consumerGroups} says. The rate counts the messages of all groups, and excludes the time to join.
         * With the option {@code shareConsumers}, that many consumers read and acknowledge in one new share group.
         */
        double consume(String topic, long messages) throws Exception;
    }

    /** Returns the servers' log write counters, or empty if the system does not expose them. */
    default Optional<LogWrites> logWriteStats() throws Exception {
        return Optional.empty();
    }

    /**
     * The cumulative log write counters of the leader broker since it started.
     *
     * @param messages the number of stored messages
     * @param bytes the bytes written to the log for those messages
     * @param fsyncs the number of fsyncs of the log
     */
    record LogWrites(double messages, double bytes, double fsyncs) {}

    /** Receives the outcome of sends, on any thread. One call can report several messages that were sent as a batch. */
    interface Completion {
        void done(int messages, @Nullable Throwable failure);
    }

    /** A thread-safe producer. */
    interface Sender extends Closeable {

        int ANY_QUEUE = -1;

        /**
         * Sends a message asynchronously. May block while the client's buffer is full.
         *
         * @param queue the zero-based queue index, or {@link #ANY_QUEUE}
         */
        void send(String topic, int queue, byte[] body, Completion completion) throws Exception;

        void sendAndWait(String topic, byte[] body) throws Exception;

        /** Waits until all sent messages have been acknowledged or have failed. */
        void flush() throws Exception;
    }

    interface Provider {
        String name();

        Driver open(Setup setup) throws Exception;
    }

    /**
     * The connection settings of a driver.
     *
     * @param options the driver-specific options
     * @param control the program that kills and restarts the system's nodes
     */
    record Setup(String endpoints, Map<String, String> options, Optional<Path> control) {
        public Setup {
            options = Map.copyOf(options);
        }

        public String option(String name, String otherwise) {
            return options.getOrDefault(name, otherwise);
        }

        /**
         * Runs a topic command through the control program if {@code -O topics=control} is set, and returns whether it did.
         * That option is for systems whose topics the driver's client cannot manage.
         */
        public boolean isDoneByControl(String... arguments) throws IOException, InterruptedException {
            if (!option("topics", "").equals("control")) {
                return false;
            }
            new NodeControlScript(control.orElseThrow()).run(arguments);
            return true;
        }

        public int option(String name, int otherwise) {
            return Integer.parseInt(option(name, Integer.toString(otherwise)));
        }
    }
}
