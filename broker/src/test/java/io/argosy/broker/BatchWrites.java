package io.argosy.broker;

import io.argosy.broker.api.BatchPublisher;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Caller;
import io.argosy.broker.api.Completion;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import java.util.Optional;
import java.util.function.Consumer;

/** Publishes batches through the API, and reports each result as an {@link Outcome} that tests can compare. */
public final class BatchWrites {

    private BatchWrites() {}

    /** Publishes a request with one batch. */
    public static void publish(
            BatchPublisher publisher, Caller caller, String topic, byte[] batch, Consumer<Outcome<Long>> listener) {
        BatchPublisher.Writer writer = publisher.openWriter(caller, topic, 1);
        publish(writer, batch, listener);
        writer.flush();
    }

    public static void publish(BatchPublisher.Writer writer, byte[] batch, Consumer<Outcome<Long>> listener) {
        writer.publish(batch, 0, batch.length, completion(listener));
    }

    public static <R> Completion<R> completion(Consumer<Outcome<R>> listener) {
        return new Completion<>() {
            @Override
            public void complete(R result) {
                listener.accept(new Outcome.Done<>(result));
            }

            @Override
            public void reject(BrokerError error) {
                listener.accept(new Outcome.Rejected<>(error));
            }

            @Override
            public void notLeader() {
                listener.accept(new Outcome.NotLeader<>(Optional.empty()));
            }

            @Override
            public void outcomeUnknown() {
                listener.accept(new Outcome.Unknown<>());
            }

            @Override
            public boolean isCancelled() {
                return false;
            }

            @Override
            public void onCancel(Runnable action) {}
        };
    }
}
