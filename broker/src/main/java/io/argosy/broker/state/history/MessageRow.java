package io.argosy.broker.state.history;

import io.argosy.broker.state.command.MessagePayload;

/** The messages [firstOffset, endOffset) of one queue, as copied out of one log entry. The payload of a gap has no bytes. */
public record MessageRow(int topicId, int queueId, long firstOffset, long endOffset, MessagePayload payload) {

    public boolean contains(int topicId, int queueId, long offset) {
        return this.topicId == topicId && this.queueId == queueId && offset >= firstOffset && offset < endOffset;
    }

    public MessageRow withUnsharedPayload() {
        return new MessageRow(topicId, queueId, firstOffset, endOffset, payload.copy());
    }
}
