package io.argosy.broker.protocol.stream;

/** Records the status code and the latency of each produced batch. Called on any thread. */
@FunctionalInterface
public interface ProduceMeter {

    /**
     * Records that the broker has answered one batch of a producer.
     *
     * @param code the batch's status, as the numeric value of an apache.rocketmq.v2.Code
     */
    void answered(int code, long tookNanos);
}
