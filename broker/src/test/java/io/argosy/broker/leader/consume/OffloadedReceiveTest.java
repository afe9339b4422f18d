package io.argosy.broker.leader.consume;

import static io.argosy.broker.TestProtos.propertiesWithId;
import static io.argosy.broker.TestProtos.sendRequest;
import static io.argosy.broker.TestProtos.textMessage;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.leader.consume.ConsumingFixture.Sink;
import io.argosy.broker.leader.history.OffloadFixture;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.FullLogPolicy;
import io.argosy.broker.state.command.TopicType;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.FilterExpression;
import io.argosy.proto.v2.FilterType;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessageType;
import io.argosy.proto.v2.ReceiveMessageRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Consumers with leases wait for offloaded files, at no cost to the messages. */
class OffloadedReceiveTest extends ConsumerGroupFixture {

    private static final Duration STEP = Duration.ofMillis(100);
    private static final Duration TTL = Duration.ofMinutes(5);

    enum Reader {
        PLAIN,
        TAG_FILTER,
        SQL_FILTER,
        FIFO,
        TTL
    }

    private final OffloadFixture offload = new OffloadFixture(leader);
    private final List<Message> received = new ArrayList<>();

    OffloadedReceiveTest() throws IOException {}

    /** Stores two messages in each of three files, of which the cache holds one. */
    private void offloadMessages(Reader reader) throws IOException {
        leader.nowMillis.set(loop.millis());
        TopicType type = reader == Reader.FIFO ? TopicType.FIFO : TopicType.NORMAL;
        leader.commit(new CreateTopic(1, "orders", 1, Duration.ofDays(3), FullLogPolicy.DELETE_OLDEST, type));
        for (int i = 0; i < 6; i++) {
            var system = propertiesWithId("M" + i).setTag("paid");
            if (reader == Reader.FIFO) {
                system.setMessageType(MessageType.FIFO).setMessageGroup("key");
            }
            var message = textMessage("orders", system, "body").putUserProperties("color", "red");
            if (reader == Reader.TTL) {
                message.putUserProperties("ARGOSY_TTL_MS", Long.toString(TTL.toMillis()));
            }
            assertThat(leader.send(sendRequest(message)).getStatus().getCode()).isEqualTo(Code.OK);
            if (i % 2 == 1) {
                offload.offloadLog();
            }
        }
        offload.limitToFiles(1);
        setRetryPolicy(2, 1);
    }

    private void consumeFor(Duration duration, Reader reader) {
        var filter = FilterExpression.newBuilder()
                .setType(reader == Reader.SQL_FILTER ? FilterType.SQL : FilterType.TAG)
                .setExpression(
                        reader == Reader.SQL_FILTER ? "color = 'red'" : reader == Reader.TAG_FILTER ? "paid" : "*");
        long endMillis = loop.millis() + duration.toMillis();
        while (loop.millis() < endMillis) {
            Sink sink = awaitResponseTo(ConsumingFixture.receiveRequest("g").setFilterExpression(filter));
            assertThat(sink.receiveStatusCode()).isIn(Code.OK, Code.MESSAGE_NOT_FOUND);
            for (Message message : sink.receiveStatusCode() == Code.OK ? sink.messages() : List.<Message>of()) {
                received.add(message);
                assertThat(acknowledge(message)).isEqualTo(Code.OK);
            }
        }
    }

    private void assertAllReceivedInTheirFirstAttempt() {
        assertThat(received)
                .map(message -> message.getSystemProperties().getMessageId())
                .containsExactly("M0", "M1", "M2", "M3", "M4", "M5");
        assertThat(received)
                .map(message -> message.getSystemProperties().getDeliveryAttempt())
                .containsOnly(1);
        assertThat(lag()).isZero();
    }

    @ParameterizedTest
    @EnumSource
    void cacheOfOneFileServesEveryMessage(Reader reader) throws IOException {
        offloadMessages(reader);

        consumeFor(Duration.ofSeconds(10), reader);

        assertAllReceivedInTheirFirstAttempt();
    }

    @ParameterizedTest
    @EnumSource
    void outageOfTheStoreSpendsNoAttempt(Reader reader) throws IOException {
        offloadMessages(reader);
        offload.store.downloadFailure = new IOException("timed out");
        consumeFor(Duration.ofMinutes(1), reader);
        assertThat(received).isEmpty();

        offload.store.downloadFailure = null;
        consumeFor(Duration.ofMinutes(2), reader);

        assertAllReceivedInTheirFirstAttempt();
    }

    @ParameterizedTest
    @EnumSource
    void workOfTheEventLoopDoesNotGrowDuringAnOutage(Reader reader) throws IOException {
        offloadMessages(reader);
        offload.store.downloadFailure = new IOException("timed out");

        consumeFor(Duration.ofSeconds(40), reader);

        assertThat(loop.submittedTaskCount()).isLessThan(500);
    }

    @Test
    void messagesThatExpireDuringAnOutageAreNotDelivered() throws IOException {
        offloadMessages(Reader.TTL);
        offload.store.downloadFailure = new IOException("timed out");
        consumeFor(TTL.plusSeconds(1), Reader.TTL);

        offload.store.downloadFailure = null;
        consumeFor(Duration.ofMinutes(3), Reader.TTL);

        assertThat(received).isEmpty();
        assertThat(deadLetters()).hasSize(6);
    }

    @Test
    void missingObjectStopsOnlyItsQueueAndIsNamed() throws IOException {
        leader.nowMillis.set(loop.millis());
        leader.commit(
                new CreateTopic(1, "orders", 2, Duration.ofDays(3), FullLogPolicy.DELETE_OLDEST, TopicType.NORMAL));
        sendToQueue(0, "lost");
        offload.deleteObjectOf(offload.offloadLog());
        offload.limitToFiles(1);
        assertThat(receiveOnce().receiveStatusMessage()).contains("topic orders, queue 0, offsets 0 to 0");

        for (int i = 0; i < 3; i++) {
            sendToQueue(1, "M" + i);
            loop.advance(Duration.ofSeconds(i));
            Sink sink = receiveOnce();
            assertThat(sink.receiveStatusCode()).isEqualTo(Code.OK);
            assertThat(sink.messages())
                    .map(message -> message.getSystemProperties().getMessageId())
                    .containsExactly("M" + i);
            assertThat(acknowledge(sink.messages().get(0))).isEqualTo(Code.OK);
        }
        assertThat(receiveOnce().receiveStatusCode()).isEqualTo(Code.INTERNAL_ERROR);
        assertThat(lag()).isOne();
    }

    private void sendToQueue(int queueId, String id) {
        var message = textMessage("orders", propertiesWithId(id).setQueueId(queueId), "body");
        assertThat(leader.send(sendRequest(message)).getStatus().getCode()).isEqualTo(Code.OK);
    }

    private Sink receiveOnce() {
        return awaitResponseTo(ConsumingFixture.receiveRequest("g"));
    }

    private Sink awaitResponseTo(ReceiveMessageRequest.Builder request) {
        Sink sink = receiveFrom("orders", client("grpc-java"), request);
        for (int i = 0; i < 100 && !sink.hasResponse(); i++) {
            offload.advance(STEP);
            loop.advance(STEP);
        }
        return sink;
    }
}
