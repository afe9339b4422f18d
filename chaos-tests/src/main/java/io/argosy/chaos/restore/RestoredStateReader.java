package io.argosy.chaos.restore;

import static io.argosy.chaos.restore.RecordingWorkload.GROUP;
import static io.argosy.chaos.restore.RecordingWorkload.TOPIC;
import static io.argosy.chaos.restore.RecordingWorkload.idOf;

import io.argosy.chaos.PollingWaiter;
import io.argosy.chaos.ProcessCluster;
import io.argosy.chaos.QueueReader;
import io.argosy.chaos.ReplicaAdminConnections;
import io.argosy.chaos.RocketMqClientFactory;
import io.argosy.chaos.restore.RestoredState.QueuedMessage;
import io.argosy.client.ArgosyClient;
import io.argosy.client.PullConsumer;
import io.argosy.client.QueueRef;
import io.argosy.proto.v1.ListGroupsRequest;
import io.argosy.proto.v1.ListTimersRequest;
import io.argosy.proto.v1.ListTransactionsRequest;
import io.argosy.proto.v1.TimerInfo;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.rocketmq.client.apis.ClientException;
import org.apache.rocketmq.client.apis.consumer.SimpleConsumer;
import org.apache.rocketmq.client.apis.message.MessageView;

/**
 * Reads the state of a broker group after a restore from a backup: its queues, delayed messages and open transactions.
 * Also consumes the messages that the test's consumer group has not acknowledged yet.
 */
final class RestoredStateReader {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private RestoredStateReader() {}

    static RestoredState read(ProcessCluster cluster, int leader) throws ClientException, IOException {
        List<Long> waiting = pendingIds(cluster, leader);
        try (ArgosyClient client = ProcessCluster.client(cluster.endpoints()).build()) {
            return new RestoredState(queuedMessages(client), waiting, consumeBacklog(cluster, leader));
        }
    }

    private static List<Long> pendingIds(ProcessCluster cluster, int leader) {
        try (ReplicaAdminConnections admin = new ReplicaAdminConnections()) {
            List<TimerInfo> timers = new ArrayList<>();
            long soonMillis = System.currentTimeMillis() + TIMEOUT.toMillis();
            // Wait until all delayed messages that are due have entered their queues. Ignore a timeout, because the
            // checker later reports any that have not.
            boolean _ = PollingWaiter.waitUntil(TIMEOUT, () -> {
                timers.clear();
                timers.addAll(admin.stubOf(cluster, leader)
                        .listTimers(ListTimersRequest.getDefaultInstance())
                        .getTimersList());
                return timers.stream().allMatch(timer -> timer.getDueMillis() > soonMillis);
            });
            List<Long> ids = new ArrayList<>();
            timers.forEach(timer -> ids.add(idOf(timer.getKeysList())));
            admin.stubOf(cluster, leader)
                    .listTransactions(ListTransactionsRequest.getDefaultInstance())
                    .getTransactionsList()
                    .forEach(transaction -> ids.add(idOf(transaction.getKeysList())));
            return ids;
        }
    }

    private static List<QueuedMessage> queuedMessages(ArgosyClient client) {
        List<QueuedMessage> messages = new ArrayList<>();
        try (PullConsumer reader = client.pullConsumer("chaos-checker").build()) {
            for (QueueRef queue : client.queues(TOPIC)) {
                QueueReader.readToEnd(
                        reader,
                        queue,
                        0,
                        message -> messages.add(new QueuedMessage(
                                idOf(message.keys()),
                                queue.queueId(),
                                message.queueOffset(),
                                ByteBuffer.wrap(message.body()))));
            }
        }
        return messages;
    }

    /** Returns the IDs consumed until there is no lag. After a timeout, the checker reports the missing messages. */
    private static Set<Long> consumeBacklog(ProcessCluster cluster, int leader) throws ClientException, IOException {
        Set<Long> delivered = new HashSet<>();
        var clients = new RocketMqClientFactory(cluster.endpoints(), false, TIMEOUT);
        try (SimpleConsumer consumer = clients.simpleConsumer(GROUP, TOPIC, Duration.ofSeconds(1))) {
            boolean _ = PollingWaiter.waitUntil(TIMEOUT, () -> {
                List<MessageView> batch;
                do {
                    batch = consumer.receive(32, TIMEOUT);
                    batch.forEach(view -> delivered.add(idOf(view.getKeys())));
                    batch.stream().map(consumer::ackAsync).toList().forEach(CompletableFuture::join);
                } while (!batch.isEmpty());
                return hasNoLag(cluster, leader);
            });
        }
        return delivered;
    }

    private static boolean hasNoLag(ProcessCluster cluster, int leader) {
        try (ReplicaAdminConnections admin = new ReplicaAdminConnections()) {
            return admin
                    .stubOf(cluster, leader)
                    .listGroups(ListGroupsRequest.newBuilder().setFigures(true).build())
                    .getFiguresList()
                    .stream()
                    .anyMatch(group -> group.getName().equals(GROUP)
                            && group.getTopicsList().contains(TOPIC)
                            && group.getLag() == 0);
        }
    }
}
