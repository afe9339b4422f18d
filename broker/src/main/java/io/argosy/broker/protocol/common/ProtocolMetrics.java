package io.argosy.broker.protocol.common;

import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;

/** Registers the metrics of a client protocol. */
public interface ProtocolMetrics {

    void registerCounter(String name, String description, LongSupplier total);

    void registerGauge(String name, String description, DoubleSupplier value);

    /** Counts a rejection whose reason is not a RocketMQ code. Both labels must come from a fixed set. */
    void countRejection(String method, String reason);

    /** Counts messages that were delivered to a consumer. */
    void countDelivered(int messages);

    /** Returns a recorder for the latency and errors of requests, which are reported under the given method name. */
    RequestMeter requestMeter(String method);

    interface RequestMeter {

        /** Records a response, on any thread. The code is the numeric value of an apache.rocketmq.v2.Code. */
        void recordResponse(int code, long tookNanos);
    }
}
