package io.argosy.broker.leader.consume;

import static io.argosy.broker.leader.consume.ConsumingFixture.TOPIC_ID;
import static io.argosy.broker.leader.consume.ConsumingFixture.pushRequest;
import static io.argosy.broker.leader.consume.ConsumingFixture.receiveRequest;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.leader.consume.ConsumerGroupAdmin.ResetMode;
import io.argosy.broker.leader.consume.ConsumingFixture.Sink;
import io.argosy.broker.state.feature.Feature;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.ReceiveMessageRequest;
import io.argosy.wire.protocol.LeaseRenewalTerms;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The bounds of push leases, which hold although no connection ends and the consumer keeps polling. */
class PushLeasesTest {

    private static final long DEFAULT_TIMEOUT_MILLIS = Duration.ofMinutes(15).toMillis();

    private final ConsumingFixture f = new ConsumingFixture();

    private static ReceiveMessageRequest.Builder renewableRequest() {
        return LeaseRenewalTerms.setRenewalFlag(pushRequest("g"));
    }

    private Sink deliverOne(ReceiveMessageRequest.Builder request) {
        f.publish(0, 1);
        return f.call("c1", request);
    }

    /** Asserts that another consumer gets the message after that time, and not a second earlier. */
    private Sink assertRedeliveredAfter(long millis) {
        f.advanceTime(millis - 1_000);
        Sink next = f.call("c2", pushRequest("g"));
        assertThat(next.hasResponse()).as("redelivered early").isFalse();
        f.advanceTime(1_100);
        assertThat(next.ids()).containsExactly("M0-0");
        return next;
    }

    @Test
    void lostResponseIsRedeliveredAtTheAcknowledgementTimeout() {
        deliverOne(pushRequest("g"));
        f.ackCode("g", deliverOne(pushRequest("g")).handle(0));

        assertThat(assertRedeliveredAfter(DEFAULT_TIMEOUT_MILLIS).deliveryAttempt(0))
                .isEqualTo(1);
    }

    @Test
    void lostResponseToARenewingConsumerIsRedeliveredAfterThirtySeconds() {
        deliverOne(renewableRequest());
        f.ackCode("g", deliverOne(renewableRequest()).handle(0));

        assertThat(assertRedeliveredAfter(30_000).deliveryAttempt(0)).isEqualTo(1);
    }

    @Test
    void onlyPreUpgradeGroupsKeepTheThreeHourAckTimeout() {
        f.setFeatureLevel(Feature.ACK_TIMEOUT.level() - 1);
        f.call("c1", pushRequest("g")).cancel();
        f.advanceTime(100);
        f.setFeatureLevel(Feature.LEVEL_SUPPORTED);
        f.call("c1", pushRequest("new")).cancel();
        f.advanceTime(100);
        f.restart();

        deliverOne(pushRequest("g"));

        assertThat(f.groupTable.ackTimeout("new", false)).isEqualTo(Duration.ofMinutes(15));
        assertThat(f.groupTable.ackTimeout("new", true)).isEqualTo(Duration.ofHours(3));
        assertRedeliveredAfter(Duration.ofHours(3).toMillis());
    }

    /** The next leader may be a replica that cannot renew. */
    @Test
    void belowTheFeatureLevelARenewingConsumerGetsALongLease() {
        f.setFeatureLevel(Feature.ACK_TIMEOUT.level() - 1);
        Sink got = deliverOne(renewableRequest());

        assertThat(f.renew("c1", got.handle(0)).getStatus().getCode()).isEqualTo(Code.UNSUPPORTED);
        assertRedeliveredAfter(Duration.ofHours(3).toMillis());
    }

    @Test
    void leaseLastsUntilThirtySecondsAfterItsLastRenewal() {
        Sink got = deliverOne(renewableRequest());
        for (int renewals = 0; renewals < 20; renewals++) {
            f.advanceTime(10_000);
            f.disconnectClient("c1");
            assertThat(f.renew("c1", got.handle(0)).getEndedList()).isEmpty();
        }

        assertRedeliveredAfter(30_000);
    }

    @Test
    void renewableLeaseExpiresThirtySecondsAfterAFailover() {
        Sink got = deliverOne(renewableRequest());
        f.renew("c1", got.handle(0));
        f.assertLeadershipLossFreesMemory();
        f.advanceTime(120_000);

        f.restart();

        assertRedeliveredAfter(30_000);
    }

    @ParameterizedTest
    @CsvSource({"false,false,54", "false,true,54", "true,false,54", "true,true,54", "false,false,-54", "true,true,-54"})
    void inheritedLeaseLastsThirtySecondsDespiteAClockJump(boolean renewable, boolean loaded, int jumpSeconds) {
        deliverOne(renewable ? renewableRequest() : pushRequest("g"));
        f.advanceTime(1_000);
        f.restart();
        if (loaded) {
            f.call("c2", pushRequest("g")).cancel();
        }

        f.loop.setClockForward(Duration.ofSeconds(jumpSeconds));
        f.call("c2", pushRequest("g")).cancel();

        assertRedeliveredAfter(30_000);
    }

    @Test
    void clockJumpAfterATopicChangeDoesNotEndALease() {
        deliverOne(renewableRequest());
        f.alterTopic();

        f.loop.setClockForward(Duration.ofHours(1));

        assertRedeliveredAfter(30_000);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void crashWithSeveralMessagesCountsForNoneAfterAReload(boolean failover) {
        f.publish(0, 2);
        f.call("c1", pushRequest("g"));
        f.advanceTime(120_000);
        if (failover) {
            f.restart();
        } else {
            f.alterTopic();
        }

        f.expireClient("c1");
        f.advanceTime(DEFAULT_TIMEOUT_MILLIS);

        Sink next = f.call("c2", pushRequest("g"));
        assertThat(List.of(next.deliveryAttempt(0), next.deliveryAttempt(1))).containsExactly(1, 1);
    }

    @Test
    void renewalRestoresALeaseThatNeverReachedTheLog() {
        f.call("c1", renewableRequest()).cancel();
        f.advanceTime(100);
        Sink got = deliverOne(renewableRequest());
        f.restart();
        assertThat(f.groupTable.copyProgress("g", TOPIC_ID).values())
                .allMatch(queue -> queue.leases().isEmpty());

        assertThat(f.renew("c1", got.handle(0)).getEndedList()).isEmpty();

        assertRedeliveredAfter(30_000);
    }

    @Test
    void renewalReportsEndedLeasesWithoutRestoringThem() {
        f.publish(0, 4);
        Sink got = f.call("c1", renewableRequest());
        f.advanceTime(20_000);
        f.renew("c1", got.handle(1), got.handle(2), got.handle(3));
        f.ackCode("g", got.handle(1));
        f.changeInvisibility("g", got.handle(2), 12);
        f.advanceTime(11_000);
        assertThat(f.call("c2", pushRequest("g")).ids()).containsExactly("M0-0");

        List<Integer> ended = f.renew("c1", got.handle(0), got.handle(1), got.handle(2), got.handle(3), "no handle")
                .getEndedList();
        f.advanceTime(2_000);

        assertThat(ended).containsExactly(0, 1, 2, 4);
        assertThat(f.call("c2", pushRequest("g")).ids()).containsExactly("M0-2");
    }

    @Test
    void simpleConsumersLeaseCannotBeRenewed() {
        Sink got = deliverOne(receiveRequest("g"));

        assertThat(f.renew("c1", got.handle(0)).getEndedList()).containsExactly(0);
        assertRedeliveredAfter(10_000);
    }

    @Test
    void renewalWithoutHandlesOrWithTooManyIsRejected() {
        String[] tooMany = Collections.nCopies(LeaseRenewalTerms.RECEIPT_HANDLES_MAX + 1, "h")
                .toArray(String[]::new);

        assertThat(f.renew("c1").getStatus().getCode()).isEqualTo(Code.BAD_REQUEST);
        assertThat(f.renew("c1", tooMany).getStatus().getCode()).isEqualTo(Code.BAD_REQUEST);
    }

    @Test
    void advancedTestTimeDoesNotExpireARenewableLease() {
        deliverOne(renewableRequest());
        Duration skipped = Duration.ofHours(2);

        var _ = f.consumeService.advanceTime(skipped, () -> f.loop.setClockForward(skipped));

        assertRedeliveredAfter(30_000);
    }

    @Test
    void fifthAndLaterLeaseExpiriesCountAsAttempts() {
        f.publish(0, 1);
        List<Integer> attempts = new ArrayList<>();
        for (int deliveries = 0; deliveries < 7; deliveries++) {
            attempts.add(f.call("c1", renewableRequest()).deliveryAttempt(0));
            f.advanceTime(31_000);
        }

        assertThat(attempts).containsExactly(1, 1, 1, 1, 1, 2, 3);
    }

    @Test
    void lateAcknowledgementIsAcceptedEvenAfterRedelivery() {
        Sink first = deliverOne(pushRequest("g"));
        Sink second = assertRedeliveredAfter(DEFAULT_TIMEOUT_MILLIS);

        assertThat(f.ackCode("g", first.handle(0))).isEqualTo(Code.OK);

        assertThat(f.progress(0).isAcked(0)).isTrue();
        assertThat(f.ackCode("g", first.handle(0))).as("a retry").isEqualTo(Code.OK);
        assertThat(f.ackCode("g", second.handle(0))).isEqualTo(Code.OK);
    }

    @Test
    void lateAcknowledgementPreventsARedeliveryThatHasNotHappenedYet() {
        Sink got = deliverOne(renewableRequest());
        f.advanceTime(60_000);

        assertThat(f.ackCode("g", got.handle(0))).isEqualTo(Code.OK);

        assertThat(f.call("c2", pushRequest("g")).hasResponse()).isFalse();
    }

    @Test
    void lateAcknowledgementIsRejectedAfterAReset() {
        Sink got = deliverOne(renewableRequest());
        f.advanceTime(60_000);
        f.consumeService.admin().seek("g", TOPIC_ID, ResetMode.SEEK, Map.of(0, 0L), outcome -> {});
        f.loop.runUntilIdle();

        assertThat(f.ackCode("g", got.handle(0))).isEqualTo(Code.INVALID_RECEIPT_HANDLE);
        assertThat(f.call("c2", pushRequest("g")).ids()).containsExactly("M0-0");
    }

    @Test
    void lateNacksAndLateSimpleConsumerAcksAreRejected() {
        Sink pushed = deliverOne(renewableRequest());
        Sink simple = deliverOne(receiveRequest("g"));
        f.advanceTime(60_000);

        assertThat(f.changeInvisibility("g", pushed.handle(0), 600).changeInvisibilityCode())
                .isEqualTo(Code.INVALID_RECEIPT_HANDLE);
        assertThat(f.ackCode("g", simple.handle(0))).isEqualTo(Code.INVALID_RECEIPT_HANDLE);
    }
}
