package io.argosy.cli.combination;

import static io.argosy.cli.combination.RocketMqConnections.resource;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.proto.v1.WhenFull;
import io.argosy.proto.v2.AckMessageRequest;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessagingServiceGrpc.MessagingServiceBlockingStub;
import io.argosy.proto.v2.ReceiveMessageRequest;
import io.argosy.proto.v2.SendMessageRequest;
import io.argosy.server.remoting.RequestCode;
import io.argosy.wire.name.ResourceNames;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/**
 * A {@code refuse} topic on g1 whose large messages fill the storage beside the scenario's topic. It knows from its clients' requests
 * alone which of them are needed: no lack of space may delete these, and no others may block a send. Its first use creates it.
 */
final class Payments {

    /** The longest retention with which acknowledged messages are not needed. */
    private static final Duration RETENTION = Duration.ofDays(10);

    private static final Duration RETRY_DELAY = Duration.ofHours(1);
    private static final int BODY_BYTES = 256 << 10;

    /** A fifth of the storage limit. */
    private static final int MESSAGES_PER_STEP = 19;

    /** The topic's share holds 57 messages. */
    private static final int NEEDED_MESSAGES_MAX = 50;

    private final Scenario scenario;
    private final String topic;
    private final String workers;
    private final String auditors;
    private final String deadLetterTopic;

    /** The IDs of the messages that each consumer group has yet to finish. */
    private final Set<String> retriedIds = new TreeSet<>();

    private final Set<String> unauditedIds = new TreeSet<>();
    private boolean exists;
    private long createdMillis;
    private boolean hasAuditors;
    private int sentCount;
    private int deadLetterCount;

    Payments(Scenario scenario) {
        this.scenario = scenario;
        this.topic = scenario.topic + "-payments";
        this.workers = topic + "-workers";
        this.auditors = topic + "-auditors";
        this.deadLetterTopic = ResourceNames.DEAD_LETTER_PREFIX + workers;
    }

    boolean exists() {
        return exists;
    }

    boolean expiresWithin(Duration time) {
        return exists && scenario.site.clock().millis() + time.toMillis() >= createdMillis + RETENTION.toMillis();
    }

    /** With auditors, a dead-letter message and its original are both needed. */
    boolean hasRoomForAStep() {
        Set<String> needed = new HashSet<>(retriedIds);
        needed.addAll(unauditedIds);
        return needed.size() + deadLetterCount + (hasAuditors ? 2 : 1) * MESSAGES_PER_STEP <= NEEDED_MESSAGES_MAX;
    }

    boolean hasUnfinishedMessages() {
        return !retriedIds.isEmpty() || !unauditedIds.isEmpty();
    }

    // ---- operations

    /** The workers fail with the first message of a step, and acknowledge the others. */
    String retryOne(RandomGenerator random) {
        List<String> ids = sendStep(random);
        retriedIds.add(ids.get(0));
        receive(workers, ids, message -> {
            if (!retriedIds.contains(idOf(message))) {
                acknowledge(workers, message);
            }
        });
        return ids.get(0);
    }

    String deadLetterAll(RandomGenerator random) {
        List<String> ids = sendStep(random);
        receive(workers, ids, message -> {
            if (ids.contains(idOf(message))) {
                deadLetter(message);
            }
        });
        // Other operations skip more than the default retention.
        setRetention(deadLetterTopic, RETENTION);
        return ids.toString();
    }

    /** A second consumer group reads up to a new message, and is absent from then on. */
    String leaveAuditorsAbsent(RandomGenerator random) {
        List<String> ids = send(1, random);
        receive(workers, ids, message -> {
            if (ids.contains(idOf(message))) {
                acknowledge(workers, message);
            }
        });
        unauditedIds.addAll(ids);
        finish(auditors, unauditedIds);
        hasAuditors = true;
        return "after " + ids;
    }

    /** The retries become due, and the absent consumer group returns. Each must get all that it has not finished. */
    String finishAll() {
        String description = retriedIds + " and " + unauditedIds;
        scenario.site.advanceTime(RETRY_DELAY);
        finish(workers, retriedIds);
        finish(auditors, unauditedIds);
        return description;
    }

    private void finish(String group, Set<String> ids) {
        receive(group, List.copyOf(ids), message -> acknowledge(group, message));
        ids.clear();
    }

    /** Messages with a retention of up to ten days stay in the log while it has space, so a move by age needs a longer one. */
    void withLongRetention(Runnable action) {
        setRetention(RETENTION.multipliedBy(2));
        action.run();
        setRetention(RETENTION);
    }

    private void setRetention(Duration retention) {
        if (exists) {
            setRetention(topic, retention);
        }
        if (deadLetterCount > 0) {
            setRetention(deadLetterTopic, retention);
        }
    }

    private void setRetention(String name, Duration retention) {
        var request = AlterTopicRequest.newBuilder()
                .setName(name)
                .setRetentionMillis(retention.toMillis())
                .setAtOnce(true);
        scenario.admin("g1", stub -> stub.alterTopic(request.build()));
    }

    /** Floods a topic without a consumer group until it loses messages, and deletes it. */
    String fillStorage(RandomGenerator random) throws IOException {
        String flood = scenario.topic + "-flood";
        scenario.admin(
                "g1",
                stub -> stub.createTopic(CreateTopicRequest.newBuilder()
                        .setName(flood)
                        .setQueueCount(1)
                        .build()));
        int count = 0;
        try {
            while (offsetOf(RequestCode.GET_MIN_OFFSET, flood) == 0) {
                sendUntilAccepted(flood, flood + "-" + count++, random);
            }
        } finally {
            scenario.deletePermanently("g1", flood);
        }
        return "with " + count + " messages";
    }

    // ---- reader

    /** Checks that all dead-letter messages are stored, and that no consumer group has lost a message. */
    void verify() throws IOException {
        if (deadLetterCount > 0) {
            assertThat(offsetOf(RequestCode.GET_MIN_OFFSET, deadLetterTopic))
                    .as("deleted dead-letter messages")
                    .isZero();
            assertThat(offsetOf(RequestCode.GET_MAX_OFFSET, deadLetterTopic)).isEqualTo(deadLetterCount);
        }
        if (sentCount > 0) {
            assertThat(scenario.lossOf("g1", workers)).isZero();
        }
        if (hasAuditors) {
            assertThat(scenario.lossOf("g1", auditors)).isZero();
        }
    }

    void deleteTopics() {
        if (exists) {
            scenario.deletePermanently("g1", topic);
        }
        if (deadLetterCount > 0) {
            scenario.deletePermanently("g1", deadLetterTopic);
        }
    }

    // ---- requests

    private void createIfMissing() {
        if (!exists) {
            var request = CreateTopicRequest.newBuilder()
                    .setName(topic)
                    .setQueueCount(1)
                    .setRetentionMillis(RETENTION.toMillis())
                    .setWhenFull(WhenFull.WHEN_FULL_REFUSE);
            scenario.admin("g1", stub -> stub.createTopic(request.build()));
            createdMillis = scenario.stepMillis;
            exists = true;
        }
    }

    private MessagingServiceBlockingStub grpc() {
        return scenario.rocketMq("g1").grpc();
    }

    private long offsetOf(RequestCode lookup, String name) throws IOException {
        return scenario.rocketMq("g1").offsetOfOtherTopic(lookup, name);
    }

    private List<String> sendStep(RandomGenerator random) {
        List<String> ids = send(MESSAGES_PER_STEP, random);
        if (hasAuditors) {
            unauditedIds.addAll(ids);
        }
        return ids;
    }

    private List<String> send(int count, RandomGenerator random) {
        createIfMissing();
        List<String> ids = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            String id = "p" + sentCount++;
            sendUntilAccepted(topic, id, random);
            ids.add(id);
        }
        return ids;
    }

    /** A send may have to wait until space is reclaimed, or until the broker has noticed the last acknowledgements. */
    private void sendUntilAccepted(String name, String id, RandomGenerator random) {
        byte[] body = new byte[BODY_BYTES];
        random.nextBytes(body);
        var request = SendMessageRequest.newBuilder();
        request.addMessagesBuilder()
                .setTopic(resource(name))
                .setBody(ByteString.copyFrom(body))
                .getSystemPropertiesBuilder()
                .setMessageId(scenario.topic + "/" + id);
        await().pollInSameThread().pollDelay(Duration.ZERO).untilAsserted(() -> {
            var status = grpc().sendMessage(request.build()).getStatus();
            assertThat(status.getCode()).as("%s", status).isEqualTo(Code.OK);
        });
    }

    /** Passes each received message to the handler, until the consumer group has got all the IDs. */
    private void receive(String group, List<String> ids, Consumer<Message> handler) {
        Set<String> missing = new TreeSet<>(ids);
        var request =
                ReceiveMessageRequest.newBuilder().setGroup(resource(group)).setBatchSize(32);
        request.getMessageQueueBuilder().setTopic(resource(topic)).setId(-1);
        request.getInvisibleDurationBuilder().setSeconds(RETRY_DELAY.toSeconds());
        request.getLongPollingTimeoutBuilder().setNanos(1_000_000);
        await().pollInSameThread().pollDelay(Duration.ZERO).untilAsserted(() -> {
            if (!missing.isEmpty()) {
                for (Message message : receiveOnce(request.build())) {
                    handler.accept(message);
                    missing.remove(idOf(message));
                }
            }
            assertThat(missing).as("messages that %s has not got", group).isEmpty();
        });
    }

    /** Reads the whole response first, as real clients do. A follower holds back a connection's later responses until then. */
    private List<Message> receiveOnce(ReceiveMessageRequest request) {
        List<Message> messages = new ArrayList<>();
        grpc().receiveMessage(request).forEachRemaining(response -> {
            if (response.hasMessage()) {
                messages.add(response.getMessage());
            }
        });
        return messages;
    }

    private String idOf(Message message) {
        return message.getSystemProperties().getMessageId().substring(scenario.topic.length() + 1);
    }

    private void acknowledge(String group, Message message) {
        var request = AckMessageRequest.newBuilder().setGroup(resource(group)).setTopic(resource(topic));
        request.addEntriesBuilder()
                .setMessageId(message.getSystemProperties().getMessageId())
                .setReceiptHandle(message.getSystemProperties().getReceiptHandle());
        assertThat(grpc().ackMessage(request.build()).getStatus().getCode()).isEqualTo(Code.OK);
    }

    private void deadLetter(Message message) {
        scenario.rocketMq("g1").deadLetter(topic, workers, message);
        deadLetterCount++;
    }
}
