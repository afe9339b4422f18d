package io.argosy.chaos.flood;

import com.google.protobuf.ByteString;
import io.argosy.chaos.PollingWaiter;
import io.argosy.chaos.ProcessCluster;
import io.argosy.chaos.RawGrpcClient;
import io.argosy.chaos.history.FloodHistoryChecker;
import io.argosy.chaos.history.TestMessageBody;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.SendMessageResponse;
import io.argosy.proto.v2.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.regex.Pattern;

/**
 * Sends one message at a time over the RocketMQ gRPC protocol. It retries after failures such as a killed leader, but
 * reports every rejection for lack of space, which a client library would hide behind its own retries. Not thread-safe.
 */
final class RetryingSender implements AutoCloseable {

    /** Shorter than the time for which the broker deduplicates retries. */
    private static final Duration RETRY_TIMEOUT = Duration.ofSeconds(50);

    private static final long RETRY_PAUSE_MILLIS = 100;

    /** Distinguishes a lack of space from overload, which has the same error code. */
    private static final Pattern OUT_OF_SPACE_ERROR = Pattern.compile("\\b(log|reserve|unread|disk)\\b");

    private final ProcessCluster cluster;
    private final FloodHistoryChecker checker;
    private final String topic;
    private int replica = 1;
    private RawGrpcClient client;

    RetryingSender(ProcessCluster cluster, FloodHistoryChecker checker, String topic) {
        this.cluster = cluster;
        this.checker = checker;
        this.topic = topic;
        this.client = new RawGrpcClient(cluster.replicaAddress(replica), topic);
    }

    /** Returns the offset of the message, or empty if the broker rejected it for lack of space. */
    OptionalLong send(long id, int queue, int sizeBytes) {
        Message.Builder message = RawGrpcClient.message(topic, "ID" + id, "")
                .setBody(ByteString.copyFrom(TestMessageBody.of(id, sizeBytes)));
        message.getSystemPropertiesBuilder().setQueueId(queue);
        long endNanos = System.nanoTime() + RETRY_TIMEOUT.toNanos();
        while (true) {
            String failure;
            try {
                SendMessageResponse response = client.send(message.build());
                Status status = response.getStatus();
                if (status.getCode() == Code.OK) {
                    return OptionalLong.of(response.getEntries(0).getOffset());
                }
                if (status.getCode() == Code.TOO_MANY_REQUESTS
                        && OUT_OF_SPACE_ERROR.matcher(status.getMessage()).find()) {
                    checker.onRejected(topic, status.getMessage());
                    return OptionalLong.empty();
                }
                failure = status.getCode() + ": " + status.getMessage();
            } catch (StatusRuntimeException e) {
                failure = e.toString();
            }
            if (System.nanoTime() - endNanos > 0) {
                throw new IllegalStateException("cannot send to " + topic + ": " + failure);
            }
            PollingWaiter.pause(RETRY_PAUSE_MILLIS);
            client.close();
            replica = replica % FloodRun.NEW_REPLICA + 1;
            client = new RawGrpcClient(cluster.replicaAddress(replica), topic);
        }
    }

    @Override
    public void close() {
        client.close();
    }
}
