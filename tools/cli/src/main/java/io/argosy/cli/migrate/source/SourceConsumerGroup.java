package io.argosy.cli.migrate.source;

import io.argosy.server.remoting.RemotingJson;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * The settings of a RocketMQ consumer group.
 *
 * @param ordered whether gRPC and POP consumers receive messages in order
 * @param maxRetries the number of deliveries after the first one
 * @param retryDelays the delay before each retry, of which the last one repeats; empty for RocketMQ's default
 */
public record SourceConsumerGroup(
        String name,
        boolean consumeEnabled,
        boolean ordered,
        int retryQueues,
        int maxRetries,
        List<Duration> retryDelays) {

    /** A customized policy lists delay levels, and the first retry has the third one. */
    private static final int UNUSED_LEVELS = 2;

    private static final int EXPONENT_MAX = 32;

    static SourceConsumerGroup of(String name, RemotingJson json) {
        return new SourceConsumerGroup(
                name,
                json.getBoolean("consumeEnable"),
                json.getBoolean("consumeMessageOrderly"),
                (int) json.getLong("retryQueueNums"),
                (int) json.getLong("retryMaxTimes"),
                delaysOf(json.getObject("groupRetryPolicy")));
    }

    private static List<Duration> delaysOf(RemotingJson policy) {
        if (!policy.text("type").orElse("").equals("EXPONENTIAL")) {
            List<String> levels = SourceResponses.texts(policy.getObject("customizedRetryPolicy"), "next");
            return levels.stream()
                    .skip(Math.max(0, Math.min(UNUSED_LEVELS, levels.size() - 1)))
                    .map(millis -> Duration.ofMillis(Long.parseLong(millis)))
                    .toList();
        }
        RemotingJson growth = policy.getObject("exponentialRetryPolicy");
        List<Duration> delays = new ArrayList<>();
        for (int retry = 0; retry <= EXPONENT_MAX && !growth.members().isEmpty(); retry++) {
            Duration delay = Duration.ofMillis((long) Math.min(
                    (double) growth.getLong("max"),
                    (double) growth.getLong("initial") * Math.pow((double) growth.getLong("multiplier"), retry)));
            if (!delays.contains(delay)) {
                delays.add(delay);
            }
        }
        return delays;
    }
}
