package io.argosy.client;

/**
 * Receives the outcome of asynchronous sends. It is called on a network thread, or on the sending thread if the
 * producer did not accept the message, and must not block. One listener may serve many messages, which is cheaper than
 * one future per message.
 */
public interface SendListener {

    /**
     * Called when a majority of replicas has stored the message. The message is on disk, unless the broker group
     * flushes asynchronously.
     */
    void stored(SendReceipt receipt);

    /**
     * Called when the message was not stored or the outcome is unknown. {@link ArgosyException#retryable()} tells
     * whether sending it again may succeed.
     */
    void failed(ArgosyException failure);
}
