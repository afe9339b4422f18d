package io.argosy.chaos.load;

import io.argosy.chaos.PollingWaiter;
import org.apache.rocketmq.client.apis.ClientException;

/** Retries the startup of a RocketMQ gRPC client, which fails if a response is slow, as on a busy machine. */
public final class ClientStartupRetrier {

    private static final int ATTEMPTS_MAX = 20;
    private static final long BACKOFF_MILLIS = 500;

    public interface StartAction<T> {
        T run() throws ClientException;
    }

    private ClientStartupRetrier() {}

    public static <T> T retry(StartAction<T> start) throws ClientException {
        for (int i = 1; ; i++) {
            try {
                return start.run();
            } catch (ClientException | RuntimeException e) {
                if (i == ATTEMPTS_MAX) {
                    throw e;
                }
                PollingWaiter.pause(BACKOFF_MILLIS);
            }
        }
    }
}
