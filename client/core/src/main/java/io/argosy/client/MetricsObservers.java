package io.argosy.client;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Notifies observers of every send and every listener call in one client. Without observers, it reads no clock and
 * allocates nothing. Thread-safe.
 */
final class MetricsObservers {

    /**
     * Receives the duration and outcome of each send and each listener call. Its methods run on the thread that
     * completes the operation, and must not block.
     */
    interface Observer {

        /** Reports a completed send. The failure is empty if the message was stored. */
        void onSent(String topic, Optional<ArgosyException> failure, long nanos);

        void onConsumed(String group, String topic, boolean success, long nanos);
    }

    private final List<Observer> observers = new CopyOnWriteArrayList<>();

    void add(Observer observer) {
        observers.add(observer);
    }

    void remove(Observer observer) {
        observers.remove(observer);
    }

    boolean isEmpty() {
        return observers.isEmpty();
    }

    /**
     * Wraps a send's listener so that the send's duration and outcome are reported to the metrics observers. Returns
     * the listener unchanged if there are no observers.
     */
    SendListener observeSend(Message message, SendListener listener) {
        return observers.isEmpty() ? listener : new TimedSend(message.topic(), listener);
    }

    /**
     * Wraps a push consumer's listener so that the duration and outcome of each call are reported to the metrics
     * observers. Each message of a batch is reported with its share of the duration.
     */
    BatchMessageListener observeListener(String group, BatchMessageListener listener) {
        return messages ->
                observers.isEmpty() ? listener.consume(messages) : consumeAndRecordDuration(group, listener, messages);
    }

    private ConsumeResult consumeAndRecordDuration(
            String group, BatchMessageListener listener, List<ReceivedMessage> messages) throws Exception {
        long startNanos = System.nanoTime();
        ConsumeResult result = ConsumeResult.FAILURE;
        try {
            result = listener.consume(messages);
            return result;
        } finally {
            long nanos = System.nanoTime() - startNanos;
            for (Observer observer : observers) {
                for (ReceivedMessage message : messages) {
                    observer.onConsumed(
                            group, message.topic(), result == ConsumeResult.SUCCESS, nanos / messages.size());
                }
            }
        }
    }

    /**
     * A send listener that reports the send's duration to the metrics observers and then calls the application's
     * listener. This order ensures that a send is counted before it returns. The application's listener is called even
     * if an observer throws.
     */
    private final class TimedSend implements SendListener {
        private final String topic;
        private final SendListener delegate;
        private final long startNanos = System.nanoTime();

        TimedSend(String topic, SendListener delegate) {
            this.topic = topic;
            this.delegate = delegate;
        }

        @Override
        public void stored(SendReceipt receipt) {
            try {
                recordOutcome(Optional.empty());
            } finally {
                delegate.stored(receipt);
            }
        }

        @Override
        public void failed(ArgosyException failure) {
            try {
                recordOutcome(Optional.of(failure));
            } finally {
                delegate.failed(failure);
            }
        }

        private void recordOutcome(Optional<ArgosyException> failure) {
            long nanos = System.nanoTime() - startNanos;
            for (Observer observer : observers) {
                observer.onSent(topic, failure, nanos);
            }
        }
    }
}
