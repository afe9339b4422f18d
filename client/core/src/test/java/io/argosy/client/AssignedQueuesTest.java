package io.argosy.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.client.sim.SimulatedGroup;
import io.argosy.client.sim.SimulatedHost;
import io.argosy.proto.v1.CallsGrpc;
import io.argosy.proto.v1.ShareQueuesRequest;
import io.argosy.proto.v1.ShareQueuesResponse;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.GetOffsetResponse;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.QueryOffsetResponse;
import io.argosy.proto.v2.Status;
import io.argosy.proto.v2.UpdateOffsetResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A consumer whose queues the test assigns, in virtual time. */
final class AssignedQueuesTest extends SimulationFixture {

    private static final Status OK = Status.newBuilder().setCode(Code.OK).build();

    private final SimulatedGroup group = cluster.createBrokerGroup("g1", 1);
    private final SimulatedHost server = group.hosts().get(0);
    private final List<String> events = new ArrayList<>();
    private final Map<Integer, Long> committedOffsets = new HashMap<>();
    private Set<Integer> assignedQueueIds = Set.of();
    private Status status = OK;
    private int serverDelayMillis;
    private Runnable onRevoked = () -> {};
    private ShareQueuesRequest lastRequest = ShareQueuesRequest.getDefaultInstance();

    private ArgosyClient client() {
        cluster.createTopic("t", 4);
        return newClient("g1-1");
    }

    private PullConsumer consumer(ArgosyClient client) {
        return client.pullConsumer("readers")
                .rebalanceListener(new RebalanceListener() {
                    @Override
                    public void assigned(Set<QueueRef> queues) {
                        events.add("assigned " + queueIds(queues));
                    }

                    @Override
                    public void revoked(Set<QueueRef> queues) {
                        events.add("revoked " + queueIds(queues));
                        onRevoked.run();
                    }
                })
                .build();
    }

    private static Set<Integer> queueIds(Set<QueueRef> queues) {
        Set<Integer> ids = new TreeSet<>();
        queues.forEach(queue -> ids.add(queue.queueId()));
        return ids;
    }

    private PullConsumer subscribedConsumer() {
        installHandlers();
        PullConsumer consumer = consumer(client());
        time.await(consumer.subscribeAsync("t"));
        return consumer;
    }

    private void installHandlers() {
        server.registerMethod(CallsGrpc.getShareQueuesMethod(), responses -> request -> {
            if (!Set.copyOf(lastRequest.getHeldList()).equals(Set.copyOf(request.getHeldList()))) {
                events.add("holds " + new TreeSet<>(request.getHeldList()));
            }
            lastRequest = request;
            server.runAfter(
                    serverDelayMillis, () -> respondWhenAssignmentChanges(request, request.getWaitMillis(), responses));
        });
        server.registerUnaryMethod(
                MessagingServiceGrpc.getGetOffsetMethod(),
                request -> GetOffsetResponse.newBuilder()
                        .setStatus(OK)
                        .setOffset(committedOffsets.getOrDefault(
                                request.getMessageQueue().getId(), 0L))
                        .build());
        server.registerUnaryMethod(
                MessagingServiceGrpc.getQueryOffsetMethod(),
                request -> QueryOffsetResponse.newBuilder().setStatus(OK).build());
        server.registerUnaryMethod(MessagingServiceGrpc.getUpdateOffsetMethod(), request -> {
            if (!status.equals(OK)) {
                return UpdateOffsetResponse.newBuilder().setStatus(status).build();
            }
            events.add("committed " + request.getMessageQueue().getId() + " at " + request.getOffset());
            committedOffsets.put(request.getMessageQueue().getId(), request.getOffset());
            return UpdateOffsetResponse.newBuilder().setStatus(OK).build();
        });
    }

    private void respondWhenAssignmentChanges(
            ShareQueuesRequest request, long millisLeft, SimulatedHost.Outgoing<ShareQueuesResponse> responses) {
        if (millisLeft <= 0
                || !Set.copyOf(request.getHeldList()).equals(assignedQueueIds)
                || status.getCode() != Code.OK) {
            responses.send(ShareQueuesResponse.newBuilder()
                    .setStatus(status)
                    .addAllQueues(assignedQueueIds)
                    .build());
            responses.close(io.grpc.Status.OK);
        } else {
            server.runAfter(10, () -> respondWhenAssignmentChanges(request, millisLeft - 10, responses));
        }
    }

    private List<String> pollFor(PullConsumer consumer, Duration duration) {
        List<String> bodies = new ArrayList<>();
        for (Duration passed = Duration.ZERO; passed.compareTo(duration) < 0; passed = passed.plusMillis(50)) {
            consumer.poll(Duration.ZERO).forEach(message -> bodies.add(new String(message.body(), UTF_8)));
            time.advance(Duration.ofMillis(50));
        }
        return bodies;
    }

    private void send(ArgosyClient client, int queue, int count) {
        Producer producer = client.producer().buffer(1 << 20, Duration.ZERO).build();
        List<CompletableFuture<SendReceipt>> sends = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            sends.add(producer.sendAsync(Message.builder("t", (queue + "/" + i).getBytes(UTF_8))
                    .queueIndex(queue)
                    .build()));
        }
        sends.forEach(time::await);
    }

    @Test
    void revokedQueueIsCommittedBeforeItIsReleased() {
        installHandlers();
        ArgosyClient client = client();
        time.await(client.link().route("t", Duration.ofSeconds(1)));
        send(client, 1, 3);
        committedOffsets.put(1, 1L);
        assignedQueueIds = Set.of(0, 1);
        PullConsumer consumer = consumer(client);
        time.await(consumer.subscribeAsync("t"));
        assertThat(pollFor(consumer, Duration.ofSeconds(3))).containsExactly("1/1", "1/2");

        assignedQueueIds = Set.of(0);
        assertThat(pollFor(consumer, Duration.ofSeconds(1))).isEmpty();

        assertThat(events)
                .containsExactly("holds [0, 1]", "assigned [0, 1]", "revoked [1]", "committed 1 at 3", "holds [0]");
        assertThat(queueIds(consumer.assigned())).containsExactly(0);
    }

    @Test
    void rebalanceDoesNotInterruptRetainedQueues() {
        assignedQueueIds = Set.of(0, 1, 2);
        PullConsumer consumer = subscribedConsumer();
        pollFor(consumer, Duration.ofSeconds(1));

        assignedQueueIds = Set.of(0, 2, 3);
        pollFor(consumer, Duration.ofSeconds(1));

        assertThat(events).contains("revoked [1]", "assigned [3]").noneMatch(event -> event.startsWith("committed 0"));
        assertThat(queueIds(consumer.assigned())).containsExactly(0, 2, 3);
    }

    @Test
    void disconnectedConsumerDropsItsQueuesWithoutCommitBeforeReassignment() {
        assignedQueueIds = Set.of(0, 1);
        PullConsumer consumer = subscribedConsumer();
        pollFor(consumer, Duration.ofSeconds(1));

        server.freeze();
        pollFor(consumer, Duration.ofSeconds(5));
        assertThat(queueIds(consumer.assigned())).containsExactly(0, 1);
        pollFor(consumer, Duration.ofSeconds(4));
        assertThat(consumer.assigned()).isEmpty();
        assertThat(events).containsExactly("holds [0, 1]", "assigned [0, 1]", "revoked [0, 1]");

        server.thaw();
        pollFor(consumer, Duration.ofSeconds(8));
        assertThat(queueIds(consumer.assigned())).containsExactly(0, 1);
        assertThat(committedOffsets).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {900, 1_100, 2_200})
    void consumerKeepsItsQueuesWhileTheLeaderIsSlow(int delayMillis) {
        assignedQueueIds = Set.of(0);
        PullConsumer consumer = subscribedConsumer();
        pollFor(consumer, Duration.ofSeconds(1));

        serverDelayMillis = delayMillis;
        pollFor(consumer, Duration.ofSeconds(30));
        assertThat(events).containsExactly("holds [0]", "assigned [0]");

        serverDelayMillis = 0;
        pollFor(consumer, Duration.ofSeconds(6));
        assertThat(lastRequest.getWaitMillis()).as("long polls resume").isPositive();
    }

    @Test
    void commitIsNotRetriedAfterTheQueueIsLost() {
        assignedQueueIds = Set.of(0);
        PullConsumer consumer = subscribedConsumer();
        pollFor(consumer, Duration.ofSeconds(1));

        assertCommitEndsWhenTheQueueIsLost(consumer);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void listenerOfALeavingConsumerCommitsOnlyWhileItOwnsTheQueue(boolean closes) {
        assignedQueueIds = Set.of(0);
        PullConsumer consumer = subscribedConsumer();
        pollFor(consumer, Duration.ofSeconds(1));
        onRevoked = () -> {
            consumer.commitAsync().forEach(time::await);
            assertThat(committedOffsets).containsEntry(0, 0L);
            assertCommitEndsWhenTheQueueIsLost(consumer);
            Thread.currentThread().interrupt(); // Skips the wait for the leave request, which uses real time.
        };

        if (closes) {
            consumer.close();
        } else {
            consumer.unsubscribe("t");
        }

        assertThat(Thread.interrupted()).as("the listener has run").isTrue();
    }

    private void assertCommitEndsWhenTheQueueIsLost(PullConsumer consumer) {
        status = Status.newBuilder().setCode(Code.HA_NOT_AVAILABLE).build();
        time.advance(Duration.ofSeconds(4));

        List<CompletableFuture<?>> commits = consumer.commitAsync();
        time.awaitWithin(Duration.ofSeconds(5), () -> consumer.assigned().isEmpty());
        time.advance(Duration.ofMillis(100));
        committedOffsets.put(0, 7L);
        status = OK;
        time.advance(Duration.ofSeconds(10));

        assertThat(committedOffsets).as("the commit of the next owner").containsEntry(0, 7L);
        assertThat(commits.get(0))
                .failsWithin(Duration.ZERO)
                .withThrowableThat()
                .withMessageContaining("no longer owns the queue");
    }

    @Test
    void consumerThatStopsPollingLosesItsQueuesUntilPollingResumes() {
        assignedQueueIds = Set.of(0);
        PullConsumer consumer = subscribedConsumer();
        pollFor(consumer, Duration.ofSeconds(1));

        time.advance(Duration.ofMinutes(4));
        assertThat(queueIds(consumer.assigned())).containsExactly(0);
        time.advance(Duration.ofMinutes(2));
        assertThat(consumer.assigned()).isEmpty();

        pollFor(consumer, Duration.ofSeconds(3));
        assertThat(queueIds(consumer.assigned())).containsExactly(0);
    }

    @Test
    void brokerRejectionAfterSubscribingFailsExactlyOnePoll() {
        PullConsumer consumer = subscribedConsumer();
        status = Status.newBuilder()
                .setCode(Code.FORBIDDEN)
                .setMessage("topic t gives no messages")
                .build();
        time.advance(Duration.ofSeconds(5));

        List<String> failures = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            try {
                pollFor(consumer, Duration.ofSeconds(1));
            } catch (ArgosyException.Refused e) {
                failures.add(e.getMessage());
            }
        }

        assertThat(failures).singleElement().asString().contains("topic t gives no messages");
    }

    @Test
    void serverWithoutQueueAssignmentIsReportedAsTooOld() {
        PullConsumer consumer = consumer(client());

        CompletableFuture<Void> subscribing = consumer.subscribeAsync("t");
        time.awaitWithin(Duration.ofSeconds(20), subscribing::isDone);

        assertThat(subscribing)
                .isCompletedExceptionally()
                .failsWithin(Duration.ZERO)
                .withThrowableThat()
                .withMessageContaining("older than this client and must be upgraded");
        // Its queues can still be assigned by the application.
        consumer.unassign(new QueueRef("t", "g1", 0));
    }
}
