package io.argosy.broker.leader.consume;

import static io.argosy.broker.BrokerFixtures.anonymousContext;
import static io.argosy.broker.TestProtos.assertOk;
import static io.argosy.broker.TestProtos.propertiesWithId;
import static io.argosy.broker.TestProtos.sendRequest;
import static io.argosy.broker.TestProtos.textMessage;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.leader.consume.ConsumingFixture.Sink;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.FullLogPolicy;
import io.argosy.broker.state.command.TopicType;
import io.argosy.broker.state.feature.Feature;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessageType;
import io.argosy.proto.v2.ReceiveMessageRequest;
import io.argosy.wire.protocol.PushBatchSizePolicy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A consumer with one assignment and the probe, whose batch sizes reveal what it holds of a FIFO topic. */
class LostDeliveriesTest extends ConsumerGroupFixture {

    private static final int PROBE = PushBatchSizePolicy.CAPACITY_PROBE_QUEUE_ID;

    private final List<Message> cache = new ArrayList<>();
    private final Map<Integer, Sink> polls = new HashMap<>();
    private List<Integer> assignments = List.of(0, PROBE);
    private String version = "5.2.0";
    private String broker = "g1/1";
    private int capacity = 113;
    private int advertised = 1024;
    private int heldByProbe;
    private int attempts;

    @BeforeEach
    void createTopic() {
        leader.commit(new CreateTopic(1, "orders", 1, Duration.ofDays(3), FullLogPolicy.DELETE_OLDEST, TopicType.FIFO));
    }

    /** The client does not reuse its attempt ID after a broken connection (rocketmq-clients#1321). */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void lostMessageIsRedeliveredWithinTwoSeconds(boolean leaderFails) {
        loseDeliveryOf("a1");
        send("a2");
        failReplica(leaderFails);

        assertThat(consumeFor(2)).containsExactly("a1");
        assertThat(cache.get(0).getSystemProperties().getDeliveryAttempt()).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void slowListenerKeepsItsMessageAndGetsOtherMessageGroups(boolean leaderFails) {
        deliver("a1");
        failReplica(leaderFails);
        send("a2");
        assertThat(consumeFor(12)).isEmpty();

        send("b1");
        assertThat(consumeFor(1)).containsExactly("b1");
        acknowledge(cache.remove(0));
        assertThat(consumeFor(1)).containsExactly("a2");
    }

    /** Without a later request, the broker cannot tell a lost delivery from one that has crashed the consumer. */
    @ParameterizedTest
    @CsvSource({"true,true,1", "true,false,2", "false,true,2"})
    void crashCountsAsAnAttemptUnlessTheConsumerHasReportedAnEmptyCache(
            boolean lost, boolean reports, int nextAttempt) {
        if (lost) {
            loseDeliveryOf("a1");
        } else {
            deliver("a1");
        }
        failReplica(false);
        if (reports) {
            poll(PROBE, capacity, "probe");
            poll(0, capacity - cache.size(), "report");
        }

        failReplica(false);
        clientGoneListeners.forEach(listener -> listener.accept("c"));
        cache.clear();
        advanceTime(10);

        assertThat(consumeFor(1)).containsExactly("a1");
        assertThat(cache.get(0).getSystemProperties().getDeliveryAttempt()).isEqualTo(nextAttempt);
    }

    @Test
    void lostMessageWaitsUntilTheListenerHasFinishedTheOthersOfItsAssignment() {
        deliver("a1");
        loseDeliveryOf("b1");
        failReplica(true);
        assertThat(consumeFor(12)).isEmpty();

        acknowledge(cache.remove(0));

        assertThat(consumeFor(1)).containsExactly("b1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"5.0.7", "5.2.1"})
    void otherClientVersionsWaitThirtySeconds(String other) {
        version = other;
        loseDeliveryOf("a1");
        failReplica(true);

        assertThat(consumeFor(29)).isEmpty();
        assertThat(consumeFor(2)).containsExactly("a1");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 32, 1024})
    void batchSizeAtALimitProvesNothing(int limit) {
        capacity = 5000;
        advertised = limit;
        deliver("a1");
        failReplica(true);

        assertThat(consumeFor(12)).isEmpty();
    }

    @Test
    void probeThatGotAMessageFromALeaderOfAnEarlierReleaseProvesNothing() {
        version = "as an earlier leader treats it";
        send("b1");
        heldByProbe = poll(PROBE, capacity, "probe").ids().size();
        version = "5.2.0";
        failReplica(true);
        deliver("a1");
        failReplica(false);

        assertThat(consumeFor(12)).isEmpty();
    }

    /** Replicas of two releases announce different assignments, and the older ones do not record the change. */
    @Test
    void cacheThatWasReplacedUnnoticedDuringAnUpgradeProvesNothing() {
        leader.startAtLevel(Feature.LEASE_ASSIGNMENTS.level() - 1);
        deliver("a1");
        failReplica(true);
        replaceAssignments(broker);
        assertThat(consumeFor(6)).isEmpty();

        leader.raiseLevel(Feature.LEVEL_SUPPORTED);
        assertThat(consumeFor(6)).isEmpty();
    }

    @Test
    void lostMessageIsRedeliveredAfterAnElectionOfSeveralTerms() {
        loseDeliveryOf("a1");
        failReplica(true);
        failReplica(true);

        assertThat(consumeFor(2)).containsExactly("a1");
    }

    @Test
    void outdatedCapacityProvesNothing() {
        deliver("a1");
        failReplica(false);
        capacity++;
        assignments = List.of(0);

        assertThat(consumeFor(12)).isEmpty();
    }

    @Test
    void oldRequestsFromAResumedFollowerProveNothing() {
        deliver("a1");
        failReplica(false);
        assignments = List.of(PROBE);

        for (int i = 0; i < 5; i++) {
            Sink timedOut = poll(0, capacity, "reused");
            assertThat(consumeFor(1)).isEmpty();
            assertThat(timedOut.receiveStatusCode()).isEqualTo(Code.MESSAGE_NOT_FOUND);
        }
        for (int i = 0; i < 5; i++) {
            assertThat(poll(0, capacity, "buffered-" + i).hasResponse()).isFalse();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void assignmentThatReturnsWithANewCacheProvesNothing(boolean failsFirst) {
        deliver("a1");
        if (failsFirst) {
            failReplica(true);
        }
        replaceAssignments("g1");
        assertThat(consumeFor(5)).isEmpty();
        if (!failsFirst) {
            failReplica(true);
        }
        replaceAssignments("g1/1");

        assertThat(consumeFor(12)).isEmpty();
    }

    @Test
    void cacheThatWasReplacedAfterAPauseOfTheClientProvesNothing() {
        deliver("a1");
        advanceTime(70);
        replaceAssignments(broker);
        failReplica(true);

        assertThat(consumeFor(12)).isEmpty();
    }

    /** An empty response would make the client give up its attempt ID (rocketmq#10827). */
    @ParameterizedTest
    @ValueSource(strings = {"5.2.0", "as an earlier leader treats it"})
    void retryWithTheSameAttemptIdGetsItsMessageAtOnce(String versionAtFirst) {
        version = versionAtFirst;
        loseDeliveryOf("a1");
        version = "5.2.0";
        failReplica(true);
        poll(PROBE, capacity, "probe");

        assertThat(poll(0, capacity, "lost").ids()).containsExactly("a1");
    }

    @Test
    void probeGetsNoMessageAndEndsAfterFiveSeconds() {
        send("a1");
        Sink probe = poll(PROBE, capacity, "probe");
        send("b1");
        advanceTime(4);
        assertThat(probe.hasResponse()).isFalse();
        advanceTime(1);

        assertThat(probe.receiveStatusCode()).isEqualTo(Code.MESSAGE_NOT_FOUND);
    }

    /** The first letter of the ID is the message group. */
    private void send(String id) {
        var system = propertiesWithId(id).setMessageType(MessageType.FIFO).setMessageGroup(id.substring(0, 1));
        assertOk(leader.send(sendRequest(textMessage("orders", system, id))).getStatus());
        loop.runUntilIdle();
    }

    private void deliver(String id) {
        send(id);
        assertThat(consumeFor(1)).containsExactly(id);
    }

    private void loseDeliveryOf(String id) {
        cancelPolls();
        send(id);
        assertThat(poll(0, capacity - cache.size(), "lost").ids()).containsExactly(id);
    }

    private void failReplica(boolean leaderFails) {
        cancelPolls();
        if (leaderFails) {
            failOver();
        } else {
            disconnectListeners.forEach(listener -> listener.accept("c"));
        }
        loop.runUntilIdle();
    }

    /** The listener continues with the messages of the former cache. */
    private void replaceAssignments(String newBroker) {
        broker = newBroker;
        polls.clear();
        cache.clear();
    }

    private void cancelPolls() {
        polls.values().forEach(Sink::cancel);
        polls.clear();
        loop.runUntilIdle();
    }

    /** Polls like the client, and returns the IDs of the messages that arrive. */
    private List<String> consumeFor(int seconds) {
        List<String> ids = new ArrayList<>();
        for (int step = 0; step < seconds * 20; step++) {
            for (int assignment : assignments) {
                int batchSize = Math.min(advertised, capacity - (assignment == PROBE ? heldByProbe : cache.size()));
                Sink poll = polls.computeIfAbsent(assignment, id -> poll(id, batchSize, "attempt-" + ++attempts));
                if (poll.hasResponse()) {
                    polls.remove(assignment);
                    if (poll.receiveStatusCode() != Code.MESSAGE_NOT_FOUND) {
                        cache.addAll(poll.messages());
                        ids.addAll(poll.ids());
                    }
                }
            }
            loop.advance(Duration.ofMillis(50));
        }
        return ids;
    }

    private Sink poll(int assignment, int batchSize, String attemptId) {
        ReceiveMessageRequest.Builder request = ConsumingFixture.pushRequest("g")
                .clearLongPollingTimeout()
                .setBatchSize(batchSize)
                .setAttemptId(attemptId);
        request.getMessageQueueBuilder().setId(assignment).getBrokerBuilder().setName(broker);
        return receiveFrom(
                "orders",
                anonymousContext("c", "JAVA", version, "", "grpc-java", loop.nanoTime() + 30_000_000_000L),
                request);
    }
}
