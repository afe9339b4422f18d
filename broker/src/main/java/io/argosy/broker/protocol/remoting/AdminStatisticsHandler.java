package io.argosy.broker.protocol.remoting;

import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.DescribeReplicaRequest;
import io.argosy.proto.v1.DescribeReplicaResponse;
import io.argosy.proto.v1.FlushMode;
import io.argosy.proto.v1.GroupFigures;
import io.argosy.proto.v1.GroupQueueInfo;
import io.argosy.proto.v1.QueueInfo;
import io.argosy.proto.v1.TopicFigures;
import io.argosy.server.remoting.RemotingJson;
import io.argosy.server.remoting.RemotingRequest;
import io.argosy.server.remoting.RemotingResponseCode;
import io.argosy.server.remoting.RemotingRouteHandler;
import java.time.Duration;
import java.time.InstantSource;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoUnit;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;

/**
 * Handles the requests of {@code mqadmin} and RocketMQ's dashboard for the statistics of a replica, topic or consumer
 * group. Only the leader reports message counts, because these tools query all replicas in a route and add up the
 * responses.
 */
final class AdminStatisticsHandler {

    private final AdminQueryHandler adminQueries;
    private final BooleanSupplier isLeader;
    private final InstantSource clock;
    private final MessageRateTracker rates = new MessageRateTracker();

    AdminStatisticsHandler(AdminQueryHandler adminQueries, BooleanSupplier isLeader, InstantSource clock) {
        this.adminQueries = adminQueries;
        this.isLeader = isLeader;
        this.clock = clock;
    }

    private MessageRateTracker.CounterHistory recordSample(String name, long count) {
        // A follower reports 0, because admin tools add up the message counts of all replicas. Only the leader records
        // the samples from which rates are computed.
        return isLeader.getAsBoolean()
                ? rates.recordSample(name, count, clock.millis())
                : new MessageRateTracker().recordSample(name, 0, clock.millis());
    }

    // ---- statistics of this replica ----

    /** Responds with the configuration of this replica in the format of a properties file. */
    void queryConfig(RemotingRequest request) {
        describeReplica(
                request,
                state -> request.respondOk(String.join(
                        "\n",
                        "brokerClusterName=" + RemotingRouteHandler.CLUSTER_NAME,
                        "brokerName=" + state.getGroupName(),
                        "brokerId=" + state.getReplicaId(),
                        "brokerRole=" + state.getRole(),
                        "flushDiskType=" + (state.getFlush() == FlushMode.FLUSH_MODE_ASYNC ? "ASYNC" : "SYNC")
                                + "_FLUSH")));
    }

    void respondWithReplicaStats(RemotingRequest request) {
        describeReplica(request, state -> {
            if (!isLeader.getAsBoolean()) {
                respondWithReplicaStats(request, state, 0, 0);
                return;
            }
            AdminQueryHandler.listTopicsAndGroups(request, true, (topics, groups) -> {
                long written = sum(topics.getFiguresList(), TopicFigures::getWritten);
                respondWithReplicaStats(request, state, written, sum(groups.getFiguresList(), GroupFigures::getDone));
            });
        });
    }

    private void respondWithReplicaStats(
            RemotingRequest request, DescribeReplicaResponse state, long written, long done) {
        Map<String, String> table = new LinkedHashMap<>();
        table.put("brokerVersionDesc", "argosy-" + state.getVersion());
        table.put("role", state.getRole());
        // Track the message totals separately for each user, because they include only the topics and consumer groups
        // that the user may see.
        putTrafficStats(table, recordSample("in " + request.user, written), "msgPutTotal", "putTps");
        MessageRateTracker.CounterHistory consumed = recordSample("out " + request.user, done);
        putTrafficStats(table, consumed, "msgGetTotal", "getTotalTps", "getTransferredTps", "getTransferedTps");
        // Report 0 for RocketMQ's thread pool queues and page cache lock. Argosy has neither, but tools require these
        // entries.
        for (String number : List.of(
                "sendThreadPoolQueueSize",
                "pullThreadPoolQueueSize",
                "sendThreadPoolQueueHeadWaitTimeMills",
                "pullThreadPoolQueueHeadWaitTimeMills",
                "pageCacheLockTimeMills")) {
            table.put(number, "0");
        }
        table.put("earliestMessageTimeStamp", "");
        double used = state.getDiskBytes() == 0 ? 0 : 1 - (double) state.getDiskFreeBytes() / state.getDiskBytes();
        table.put("commitLogDiskRatio", String.format(Locale.ROOT, "%.4f", used));
        String entries = RemotingJson.join(
                table.entrySet(), e -> RemotingJson.quoted(e.getKey()) + ':' + RemotingJson.quoted(e.getValue()));
        request.respondOk("{\"table\":{" + entries + "}}");
    }

    private void putTrafficStats(
            Map<String, String> table, MessageRateTracker.CounterHistory count, String total, String... rateNames) {
        String rate = formatDecimal(count.perSecond());
        for (String name : rateNames) {
            // Admin tools expect three rates, for different time spans.
            table.put(name, rate + ' ' + rate + ' ' + rate);
        }
        ZonedDateTime midnight = clock.instant().atZone(ZoneId.systemDefault()).truncatedTo(ChronoUnit.DAYS);
        table.put(total + "YesterdayMorning", formatCountAt(count, midnight.minusDays(1)));
        table.put(total + "TodayMorning", formatCountAt(count, midnight));
        table.put(total + "TodayNow", Long.toString(count.latestCount()));
    }

    private static String formatCountAt(MessageRateTracker.CounterHistory count, ZonedDateTime time) {
        return Long.toString(count.valueAt(time.toInstant().toEpochMilli()));
    }

    private static void describeReplica(RemotingRequest request, Consumer<DescribeReplicaResponse> callback) {
        AdminQueryHandler.callAdminRpc(
                request, AdminGrpc.getDescribeReplicaMethod(), DescribeReplicaRequest.getDefaultInstance(), callback);
    }

    // ---- statistics of topics and consumer groups ----

    /** Responds with the rate at which a topic receives messages, or a consumer group processes them. */
    void respondWithMessageRate(RemotingRequest request) {
        String key = request.stringField("statsKey");
        int at = key.indexOf('@');
        String kind = request.stringField("statsName");
        if (kind.equals("TOPIC_PUT_NUMS")) {
            AdminQueryHandler.describeTopic(request, key, topic -> {
                respondWithMessageRate(
                        request, recordSample("topic " + key, sum(topic.getQueuesList(), QueueInfo::getMaxOffset)));
            });
        } else if (kind.equals("GROUP_GET_NUMS") && at > 0) {
            String topic = key.substring(0, at);
            String group = key.substring(at + 1);
            fetchQueueProgress(
                    request,
                    group,
                    topic,
                    queues -> respondWithMessageRate(request, consumedCountHistory(group, topic, queues)));
        } else {
            request.respond(
                    RemotingResponseCode.ERROR, "Argosy does not count " + kind + " for tools: see its metrics");
        }
    }

    private void respondWithMessageRate(RemotingRequest request, MessageRateTracker.CounterHistory count) {
        double perSecond = count.perSecond();
        request.respondOk("{\"statsMinute\":" + statsItemJson(Math.round(perSecond * 60), perSecond) + ",\"statsHour\":"
                + statsItemJson(count, Duration.ofHours(1)) + ",\"statsDay\":"
                + statsItemJson(count, Duration.ofDays(1)) + '}');
    }

    private String statsItemJson(MessageRateTracker.CounterHistory count, Duration span) {
        long sum = count.latestCount() - count.valueAt(clock.millis() - span.toMillis());
        return statsItemJson(sum, (double) sum / span.toSeconds());
    }

    private static String statsItemJson(long sum, double perSecond) {
        return "{\"avgpt\":0.0,\"sum\":" + sum + ",\"tps\":" + formatDecimal(perSecond) + '}';
    }

    void queryConsumerProgress(RemotingRequest request) {
        String group = request.stringField("consumerGroup");
        String topic = request.stringFieldOr("topic", "");
        fetchQueueProgress(request, group, topic, queues -> {
            String rate =
                    formatDecimal(consumedCountHistory(group, topic, queues).perSecond());
            request.respondOk("{\"consumeTps\":" + rate + ",\"offsetTable\":{"
                    + RemotingJson.join(queues, this::queueProgressJson) + "}}");
        });
    }

    private String queueProgressJson(GroupQueueInfo queue) {
        // Admin tools compute the in-flight count as pullOffset minus consumerOffset, so pullOffset must include the
        // messages in flight.
        long pulled = Math.max(queue.getPulledOffset(), consumedCount(queue) + queue.getInFlight());
        return adminQueries.messageQueueJson(queue.getTopic(), queue.getQueueId()) + ":{\"brokerOffset\":"
                + queue.getMaxOffset()
                + ",\"consumerOffset\":" + consumedCount(queue) + ",\"lastTimestamp\":" + queue.getLastConsumedMillis()
                + ",\"pullOffset\":" + Math.min(pulled, queue.getMaxOffset()) + '}';
    }

    /** An empty {@code topic} selects all topics of the consumer group. */
    private static void fetchQueueProgress(
            RemotingRequest request, String group, String topic, Consumer<List<GroupQueueInfo>> callback) {
        AdminQueryHandler.describeGroup(
                request,
                group,
                described -> callback.accept(described.getQueuesList().stream()
                        .filter(queue -> topic.isEmpty() || topic.equals(queue.getTopic()))
                        .toList()));
    }

    private MessageRateTracker.CounterHistory consumedCountHistory(
            String group, String topic, List<GroupQueueInfo> queues) {
        // Queries for consumer groups or topics that do not exist all share one rate counter. The number of counters is
        // limited, and such queries could otherwise evict the real ones.
        return recordSample(
                queues.isEmpty() ? "" : "group " + group + ' ' + topic,
                sum(queues, AdminStatisticsHandler::consumedCount));
    }

    private static long consumedCount(GroupQueueInfo queue) {
        return queue.getNoCommittedOffset() ? queue.getMinOffset() : queue.getMaxOffset() - queue.getLag();
    }

    private static <T> long sum(List<T> items, ToLongFunction<T> value) {
        return items.stream().mapToLong(value).sum();
    }

    private static String formatDecimal(double number) {
        return String.format(Locale.ROOT, "%.2f", number);
    }
}
