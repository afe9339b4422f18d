package io.argosy.broker.leader.publish;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Completion;
import io.argosy.broker.api.Publisher.MessageResult;
import io.argosy.broker.api.Publisher.SendResult;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;

/** Collects the results of a combined request whose messages are published one by one. Thread-safe. */
final class SeparateSendResults {

    private final Completion<SendResult> completion;

    /** Each element is written once, before {@link #outstandingCount} is decremented. */
    private final MessageResult[] results;

    private final AtomicInteger outstandingCount;
    private volatile boolean notLeader;
    private volatile boolean mayBeStored;

    SeparateSendResults(int messageCount, Completion<SendResult> completion) {
        this.completion = completion;
        this.results = new MessageResult[messageCount];
        this.outstandingCount = new AtomicInteger(messageCount);
    }

    /** Returns the completion for the request that holds only the message with this index. */
    Completion<SendResult> completionOf(int index) {
        return new MessageCompletion(index);
    }

    private void onMessageEnded() {
        if (outstandingCount.decrementAndGet() > 0) {
            return;
        }
        if (!notLeader) {
            completion.complete(new SendResult(List.of(results), 0));
        } else if (mayBeStored) {
            completion.outcomeUnknown();
        } else {
            completion.notLeader();
        }
    }

    private final class MessageCompletion implements Completion<SendResult> {
        private final int index;

        MessageCompletion(int index) {
            this.index = index;
        }

        @Override
        public void complete(SendResult result) {
            results[index] = result.messages().get(0);
            if (results[index].error().isEmpty()) {
                mayBeStored = true;
            }
            onMessageEnded();
        }

        @Override
        public void reject(BrokerError error) {
            results[index] = new MessageResult(
                    ByteBuffer.allocate(0), Optional.of(error), 0, 0, 0, Optional.empty(), Optional.empty(), false);
            onMessageEnded();
        }

        @Override
        public void notLeader() {
            notLeader = true;
            onMessageEnded();
        }

        @Override
        public void outcomeUnknown() {
            mayBeStored = true;
            notLeader();
        }

        @Override
        public boolean isCancelled() {
            return completion.isCancelled();
        }

        @Override
        public void onCancel(Runnable action) {
            completion.onCancel(action);
        }
    }
}
