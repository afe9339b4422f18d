package io.argosy.broker.leader.consume;

import static io.argosy.broker.BrokerFixtures.anonymousContext;
import static io.argosy.broker.leader.consume.ConsumingFixture.pushRequest;
import static io.argosy.broker.leader.consume.ConsumingFixture.receiveRequest;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.leader.consume.ConsumingFixture.Sink;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.FilterExpression;
import io.argosy.proto.v2.FilterType;
import io.argosy.proto.v2.ReceiveMessageRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The fast path, and retried requests: lost responses that are redelivered before the acknowledgement timeout. */
class LostResponsesTest {

    private final ConsumingFixture f = new ConsumingFixture();

    @Test
    void responseLostWithItsConnectionIsRedeliveredAfterThirtySeconds() {
        f.publish(0, 3);
        Sink lost = f.call("c1", pushRequest("g"));
        assertThat(lost.ids()).hasSize(3);
        f.disconnectClient("c1");

        f.advanceTime(29_000);
        Sink next = f.call("c1", pushRequest("g"));
        assertThat(next.hasResponse()).isFalse();
        f.advanceTime(2_000);

        assertThat(next.ids()).hasSize(3);
        assertThat(next.deliveryAttempt(0)).isEqualTo(1);
    }

    @Test
    void responseThatIsStalledAtAFollowerIsRedeliveredAtOnce() {
        f.publish(0, 1);
        f.call("c1", pushRequest("g"));
        f.publish(0, 2);
        Sink stalled = f.call("c1", pushRequest("g"));
        Sink next = f.call("c1", pushRequest("g"));

        stalled.stallResponse.run();
        f.loop.runUntilIdle();

        assertThat(next.ids()).isEqualTo(stalled.ids());
        assertThat(next.deliveryAttempt(0)).isEqualTo(1);
    }

    /** The consumer may reconnect and poll long before the broker detects the end of the first connection. */
    @Test
    void lostResponseIsRedeliveredEvenIfTheConsumerHasPolledSince() {
        f.publish(0, 3);
        Sink lost = f.call("c1", pushRequest("g"));
        f.publish(0, 1);
        f.ackCode("g", f.call("c1", pushRequest("g")).handle(0));
        f.advanceTime(80_000);

        f.disconnectClient("c1");
        f.advanceTime(31_000);

        assertThat(f.call("c2", pushRequest("g")).ids()).isEqualTo(lost.ids());
    }

    @Test
    void lostConnectionDoesNotShortenTheLeasesOfOtherConsumers() {
        f.publish(0, 1);
        f.call("c1", pushRequest("g"));

        f.disconnectClient("c2");
        f.advanceTime(60_000);

        assertThat(f.call("c2", pushRequest("g")).hasResponse()).isFalse();
    }

    @Test
    void leaseOlderThanNinetySecondsSurvivesALostConnectionAndAFailover() {
        f.publish(0, 3);
        f.call("c1", pushRequest("g"));
        f.advanceTime(96_000);

        f.disconnectClient("c1");
        f.restart();
        f.advanceTime(60_000);

        assertThat(f.call("c2", pushRequest("g")).hasResponse()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void alteringTheTopicDoesNotResetTheAgeOfALease(boolean consumerPollsAgain) {
        f.publish(0, 3);
        f.call("c1", pushRequest("g"));
        f.advanceTime(80_000);
        f.alterTopic();
        if (consumerPollsAgain) {
            f.call("c1", pushRequest("g"));
        }
        f.advanceTime(16_000);

        f.restart();
        f.advanceTime(60_000);

        assertThat(f.call("c2", pushRequest("g")).hasResponse()).isFalse();
    }

    @Test
    void recentLeaseIsStillShortenedAfterTheTopicWasAltered() {
        f.publish(0, 3);
        Sink lost = f.call("c1", pushRequest("g"));
        f.alterTopic();
        f.advanceTime(60_000);

        f.disconnectClient("c1");
        f.advanceTime(31_000);

        assertThat(f.call("c2", pushRequest("g")).ids()).isEqualTo(lost.ids());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 600})
    void responseLostWithItsLeaderIsRedeliveredThirtySecondsAfterTheElection(int secondsWithoutLeader) {
        f.publish(0, 1);
        f.call("c1", pushRequest("g"));
        f.advanceTime(100);
        f.assertLeadershipLossFreesMemory();
        f.advanceTime(secondsWithoutLeader * 1_000L);

        f.restart();
        f.advanceTime(29_000);
        Sink next = f.call("c2", pushRequest("g"));
        assertThat(next.hasResponse()).isFalse();
        f.advanceTime(2_000);

        assertThat(next.deliveryAttempt(0)).isEqualTo(1);
    }

    @Test
    void disconnectLongBeforeALeaderChangeDoesNotShortenLeases() {
        f.publish(0, 1);
        f.call("c1", pushRequest("g"));
        f.advanceTime(100);
        f.assertLeadershipLossFreesMemory();
        f.disconnectClient("c1");
        f.advanceTime(60_000);

        f.changeLeader();

        assertThat(f.call("c2", pushRequest("g")).hasResponse()).isFalse();
    }

    @Test
    void repeatedFailoversDoNotExtendAShortenedLease() {
        f.publish(0, 1);
        f.call("c1", pushRequest("g"));
        f.disconnectClient("c1");
        for (int failovers = 0; failovers < 3; failovers++) {
            f.advanceTime(10_500);
            f.restart();
            f.ackCode("g", "opens the subscription");
        }

        assertThat(f.call("c2", pushRequest("g")).ids()).containsExactly("M0-0");
    }

    @Test
    void nackedMessageKeepsItsDelayAfterADisconnect() {
        f.publish(0, 1);
        Sink had = f.call("c1", pushRequest("g"));
        f.changeInvisibility("g", had.handle(0), 3600);
        f.disconnectClient("c1");
        f.advanceTime(60_000);

        assertThat(f.call("c2", pushRequest("g")).hasResponse()).isFalse();
    }

    @Test
    void consumerCanAckAfterItsConnectionBreaks() {
        f.publish(0, 1);
        Sink had = f.call("c1", pushRequest("g"));
        f.disconnectClient("c1");
        f.advanceTime(20_000);

        assertThat(f.ackCode("g", had.handle(0))).isEqualTo(Code.OK);
    }

    @Test
    void newLeaderCountsNoAttemptForPossiblyLostDeliveries() {
        f.publish(0, 1);
        f.call("c1", pushRequest("g"));
        f.disconnectClient("c1");
        f.advanceTime(10_000);

        f.restart();
        f.call("c2", pushRequest("g"));
        f.advanceTime(22_000);

        assertThat(f.call("c3", pushRequest("g")).deliveryAttempt(0)).isEqualTo(1);
    }

    /** Though it looks like one that never arrived. */
    @Test
    void messageThatCrashesEveryConsumerUsesOneAttemptPerCrash() {
        f.publish(0, 1);
        assertThat(receiveThenCrashClient("c1").deliveryAttempt(0)).isEqualTo(1);
        assertThat(receiveThenCrashClient("c2").deliveryAttempt(0)).isEqualTo(2);

        assertThat(f.call("c3", pushRequest("g")).deliveryAttempt(0)).isEqualTo(3);
    }

    /** Our own push consumer has several receives at a time, and repeats each until it is answered. */
    @Test
    void retriedReceiveRecoversItsLostResponseDespiteConcurrentReceives() {
        for (int second : new int[] {1, -1}) {
            int first = Math.min(second, 0); // Of older clients all have the same number.
            f.publish(0, 2);
            Sink lost = f.call(argosyCaller(), receive(first, "a" + second).setBatchSize(1));
            f.call(argosyCaller(), receive(second, "b" + second).setBatchSize(1));
            f.call(argosyCaller(), receive(second, "c" + second).setBatchSize(1));
            f.advanceTime(5_000);

            assertThat(f.call(argosyCaller(), receive(first, "a" + second)).ids())
                    .isEqualTo(lost.ids());
        }
    }

    /** Answers that wait for a quorum hold the memory, so that the next ones have room for few messages. */
    @Test
    void messagesThatDoNotFitIntoARepeatedResponseAreRedelivered() {
        f.publish(0, 4, ByteString.copyFrom(new byte[40_000]));
        assertThat(f.call(argosyCaller(), receive(0, "a")).ids()).hasSize(4);
        long mostBytes = (64 << 20) - 100_000;
        assertThat(f.responseBudget.tryReserve(mostBytes)).isTrue();
        Sink part = f.call(argosyCaller(), receive(0, "a"));
        assertThat(part.ids()).hasSizeBetween(1, 3);
        f.responseBudget.release(mostBytes);
        for (int i = 0; i < part.ids().size(); i++) {
            f.ackCode("g", part.handle(i));
        }

        f.call(argosyCaller(), receive(0, "b"));
        f.advanceTime(29_500);
        Sink rest = f.call("c2", pushRequest("g"));
        f.advanceTime(2_000);

        assertThat(rest.ids()).hasSize(4 - part.ids().size()).doesNotContainAnyElementsOf(part.ids());
    }

    private CallContext argosyCaller() {
        return anonymousContext(
                "c1", "JAVA", "0.1", "", "argosy-client/0.1 grpc-java", f.loop.nanoTime() + 30_000_000_000L);
    }

    private static ReceiveMessageRequest.Builder receive(int number, String attemptId) {
        ReceiveMessageRequest.Builder request = pushRequest("g").setAttemptId(attemptId);
        request.getMessageQueueBuilder().setId(number);
        return request;
    }

    /**
     * Clients in Node.js take no message of the largest size, and ask again with the same attempt id for as long as
     * they get it.
     */
    @Test
    void undeliverableMessageFailsWithoutBlockingOtherMessages() {
        f.publish(0, 30);
        Set<String> taken = new TreeSet<>();
        int attempts = 0;
        for (int response = 0, asked = 0; response < 100; response++) {
            Sink sink = f.call("c1", receive(0, "a" + asked).setBatchSize(10));
            while (!sink.hasResponse()) {
                f.advanceTime(1_000);
            }
            if (sink.receiveStatusCode() != Code.OK) {
                asked++;
                continue;
            }
            if (sink.ids().contains("M0-3")) {
                attempts = sink.deliveryAttempt(sink.ids().indexOf("M0-3"));
            } else {
                asked++;
                for (int i = 0; i < sink.ids().size(); i++) {
                    taken.add(sink.ids().get(i));
                    f.ackCode("g", sink.handle(i));
                }
            }
            f.advanceTime(1_000);
        }

        assertThat(taken).hasSize(29).doesNotContain("M0-3");
        assertThat(attempts).isGreaterThan(2);
    }

    /** With filters each change wakes the receives that wait, also the one that has just given up the message. */
    @Test
    void undeliverableMessageFailsEvenWhenAloneInTheQueue() {
        f.publish(0, 1, "large");
        List<Integer> attempts = new ArrayList<>();
        for (int i = 0; i < 40; i++) {
            Sink sink = f.call("c1", tagFilteredRequest("a0"));
            while (!sink.hasResponse()) {
                f.advanceTime(1_000);
            }
            if (sink.receiveStatusCode() == Code.OK && sink.ids().contains("M0-0")) {
                attempts.add(sink.deliveryAttempt(0));
            }
            if (i == 20) {
                f.publish(0, 1, "small");
            }
            f.advanceTime(1_000);
        }

        assertThat(attempts).isSorted().contains(1, 2, 3, 4);
        // Its next consumer gets it as soon as this one is gone.
        f.disconnectClient("c1");
        f.expireClient("c1");
        f.advanceTime(60_000);
        assertThat(f.call("c2", tagFilteredRequest("b0")).ids()).contains("M0-0");
    }

    private static ReceiveMessageRequest.Builder tagFilteredRequest(String attemptId) {
        return receive(0, attemptId)
                .setFilterExpression(
                        FilterExpression.newBuilder().setType(FilterType.TAG).setExpression("large || small"));
    }

    /** On a slow line, say: each of them may be the one. */
    @Test
    void messagesOfAnUndeliverableResponseAreRedeliveredToOtherConsumers() {
        f.publish(0, 2);
        for (int i = 0; i < 7; i++) {
            f.call("c1", receive(0, "a0"));
            f.advanceTime(1_000);
        }
        f.advanceTime(20_000);

        Sink other = f.call("c2", receive(0, "b0"));
        assertThat(other.ids()).isNotEmpty();
        assertThat(other.deliveryAttempt(0)).isEqualTo(1);
    }

    @Test
    void consumerCrashCountsNoAttemptForANackedMessage() {
        f.publish(0, 2);
        Sink had = f.call("c", pushRequest("g"));
        f.changeInvisibility("g", had.handle(0), 3600);
        f.expireClient("c");
        f.advanceTime(2_000);
        Sink next = f.call("c2", pushRequest("g"));

        assertThat(next.ids()).containsExactly("M0-1");
        assertThat(next.deliveryAttempt(0)).isEqualTo(2);
    }

    @Test
    void firstCrashWithSeveralMessagesInFlightCountsNoAttempt() {
        f.publish(0, 2);
        receiveThenCrashClient("c1");
        Sink next = f.call("c2", pushRequest("g"));

        assertThat(next.ids()).hasSize(2);
        assertThat(next.deliveryAttempt(0)).isEqualTo(1);
    }

    @Test
    void crashCountsNoAttemptIfTheBrokerHasEndedTheOtherLease() {
        f.publish(0, 1);
        f.call("c1", receiveRequest("other"));
        f.call("c1", pushRequest("g"));
        f.advanceTime(60_000);
        assertThat(f.call("c3", receiveRequest("other")).ids()).hasSize(1);

        crashClient("c1");

        assertThat(f.call("c2", pushRequest("g")).deliveryAttempt(0)).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void crashCountsAnAttemptIfTheOtherMessageWasAcknowledged(int acknowledged) {
        f.publish(0, 2);
        f.ack("g", f.call("c1", pushRequest("g")).handle(acknowledged));

        crashClient("c1");

        assertThat(f.call("c2", pushRequest("g")).deliveryAttempt(0)).isEqualTo(2);
    }

    @Test
    void crashCountsNoAttemptIfAnEarlierConsumerAcknowledgedTheOtherMessage() {
        f.publish(0, 1);
        Sink late = receiveThenCrashClient("c0");
        f.publish(0, 1);
        assertThat(f.call("c1", pushRequest("g")).ids()).hasSize(2);
        f.ack("g", late.handle(0));

        crashClient("c1");

        Sink next = f.call("c2", pushRequest("g"));
        assertThat(next.ids()).hasSize(1);
        assertThat(next.deliveryAttempt(0)).isEqualTo(1);
    }

    private Sink receiveThenCrashClient(String client) {
        Sink had = f.call(client, pushRequest("g"));
        crashClient(client);
        return had;
    }

    private void crashClient(String client) {
        f.disconnectClient(client);
        f.expireClient(client);
        f.advanceTime(2_000);
    }
}
