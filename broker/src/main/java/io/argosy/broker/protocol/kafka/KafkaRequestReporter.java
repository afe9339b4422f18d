package io.argosy.broker.protocol.kafka;

import io.argosy.broker.protocol.common.ProtocolMetrics;
import io.argosy.broker.state.store.StoreClosedException;
import io.argosy.proto.v2.Code;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Records the metrics of Kafka requests, and logs rejections, because few responses have room for a reason. */
final class KafkaRequestReporter {
    private static final Logger log = LoggerFactory.getLogger(KafkaRequestReporter.class);
    private static final long LOG_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final int REASON_CHARS_MAX = 500;

    /** Why the broker closes a connection. The names are values of a metric's label. */
    enum CloseCause {
        NOT_ADMITTED,
        UNSUPPORTED_API,
        INVALID_FRAME,
        MEMORY_FULL,
        SLOW_CLIENT,
        REQUEST_FAILED
    }

    private final ProtocolMetrics metrics;
    private final LongSupplier nanoClock;
    private final Map<String, ProtocolMetrics.RequestMeter> meters = new ConcurrentHashMap<>();
    private final Map<String, Long> lastLoggedNanos = new HashMap<>();

    KafkaRequestReporter(ProtocolMetrics metrics, LongSupplier nanoClock) {
        this.metrics = metrics;
        this.nanoClock = nanoClock;
    }

    void ended(KafkaApi<?, ?> api, long startNanos) {
        meters.computeIfAbsent(api.name, name -> metrics.requestMeter("Kafka" + name))
                .recordResponse(Code.OK_VALUE, nanoClock.getAsLong() - startNanos);
    }

    void rejected(KafkaApi<?, ?> api, KafkaError error, String client, String reason) {
        if (countAndMayLog(api.name, error.name())) {
            log.warn(
                    "rejected a Kafka request api={} error={} client={} reason={}",
                    api,
                    error,
                    client,
                    printable(reason, REASON_CHARS_MAX));
        }
    }

    void closed(CloseCause cause, String address, String reason) {
        if (countAndMayLog("Connection", cause.name())) {
            log.warn(
                    "closing a Kafka connection cause={} address={} reason={}",
                    cause,
                    address,
                    printable(reason, REASON_CHARS_MAX));
        }
    }

    void failed(String address, Throwable cause) {
        if (cause instanceof StoreClosedException) {
            log.debug("a Kafka request was cancelled by shutdown address={}", address);
        } else if (countAndMayLog("Connection", "INTERNAL_ERROR")) {
            log.error("closing a Kafka connection after an internal error address={}", address, cause);
        }
    }

    private boolean countAndMayLog(String subject, String reason) {
        metrics.countRejection("Kafka" + subject, reason);
        String key = subject + reason;
        long now = nanoClock.getAsLong();
        synchronized (lastLoggedNanos) {
            Long last = lastLoggedNanos.get(key);
            if (last != null && now - last < LOG_INTERVAL_NANOS) {
                return false;
            }
            lastLoggedNanos.put(key, now);
            return true;
        }
    }

    /** Shortens a client's text and replaces its control characters, for logs and terminals. */
    static String printable(String text, int charsMax) {
        char[] chars = text.substring(0, Math.min(text.length(), charsMax)).toCharArray();
        for (int i = 0; i < chars.length; i++) {
            chars[i] = Character.isISOControl(chars[i]) ? '?' : chars[i];
        }
        return new String(chars);
    }
}
