package io.argosy.chaos.load;

import io.argosy.chaos.Patience;
import org.apache.rocketmq.client.apis.ClientException;

/** Retries the startup of a RocketMQ gRPC client, which fails if a response is slow, as on a busy machine. */
public final class Starting {

    private static final int TRIES = 20;
    private static final long REST_MILLIS = 500;

    /** An action that creates and starts a client. */
    public interface Start<T> {
        T run() throws ClientException;
    }

    private Starting() {}

    public static <T> T insist(Start<T> start) throws ClientException {
        for (int i = 1; ; i++) {
            try {
                return start.run();
            } catch (ClientException | RuntimeException e) {
                if (i == TRIES) {
                    throw e;
                }
                Patience.pause(REST_MILLIS);
            }
        }
    }
}
