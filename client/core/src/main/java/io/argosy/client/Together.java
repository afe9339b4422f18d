package io.argosy.client;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/** @deprecated Use {@link AtomicSend}, which has the same methods. */
@Deprecated
public final class Together {

    private final AtomicSend delegate;

    Together(AtomicSend delegate) {
        this.delegate = delegate;
    }

    public Together add(Message message) {
        delegate.add(message);
        return this;
    }

    public Together acknowledge(String group, ReceivedMessage message) {
        delegate.acknowledge(group, message);
        return this;
    }

    public List<SendReceipt> send() {
        return delegate.send();
    }

    public CompletableFuture<List<SendReceipt>> sendAsync() {
        return delegate.sendAsync();
    }
}
