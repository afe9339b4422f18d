package io.argosy.broker.leader.consume;

import static io.argosy.broker.TestProtos.propertiesWithId;
import static io.argosy.broker.TestProtos.sendRequest;
import static io.argosy.broker.TestProtos.textMessage;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.LeaderFixture;
import io.argosy.broker.leader.consume.ConsumingFixture.Sink;
import io.argosy.broker.leader.leases.FilterScanner;
import io.argosy.broker.leader.leases.QueueMessageSource;
import io.argosy.broker.leader.retention.TrimFixture;
import io.argosy.broker.log.HistoryFileName;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.FullLogPolicy;
import io.argosy.broker.state.command.TopicType;
import io.argosy.broker.state.filter.MessageFilter;
import io.argosy.broker.state.queue.ConsecutiveMessageRange;
import io.argosy.broker.state.queue.QueueReader;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.FilterExpression;
import io.argosy.proto.v2.FilterType;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessageType;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Consumers wait for a history file that this replica lacks, and skip none of its messages. */
class UnreadableHistoryFileTest extends ConsumerGroupFixture {

    enum Reader {
        PLAIN,
        TAG_FILTER,
        SQL_FILTER,
        FIFO,
        TTL
    }

    private record RemovedFile(HistoryFileName name, ByteBuffer content) {}

    private final List<Message> received = new ArrayList<>();

    /** Stores two messages in each of three files, and removes the second file. */
    private RemovedFile storeMessagesAndRemoveAFile(Reader reader) throws IOException {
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
                message.putUserProperties("ARGOSY_TTL_MS", "86400000");
            }
            assertThat(leader.send(sendRequest(message)).getStatus().getCode()).isEqualTo(Code.OK);
            if (i % 2 == 1) {
                TrimFixture.moveAndTrimWholeLog(leader);
            }
        }
        var directory = leader.state.localHistory().directory();
        HistoryFileName name = directory.names().get(1);
        byte[] content = leader.disk.content(LeaderFixture.HISTORY_PATH.resolve(name.toString()));
        directory.delete(name);
        loop.runUntilIdle();
        return new RemovedFile(name, ByteBuffer.wrap(content));
    }

    private void consumeForAMinute(Reader reader) {
        var filter = FilterExpression.newBuilder()
                .setType(reader == Reader.SQL_FILTER ? FilterType.SQL : FilterType.TAG)
                .setExpression(
                        reader == Reader.SQL_FILTER ? "color = 'red'" : reader == Reader.TAG_FILTER ? "paid" : "*");
        for (int i = 0; i < 10; i++) {
            Sink sink = receiveFrom(
                    "orders",
                    client("grpc-java"),
                    ConsumingFixture.receiveRequest("g").setFilterExpression(filter));
            advanceTime(6);
            for (Message message : sink.receiveStatusCode() == Code.OK ? sink.messages() : List.<Message>of()) {
                received.add(message);
                assertThat(acknowledge(message)).isEqualTo(Code.OK);
            }
        }
    }

    @ParameterizedTest
    @EnumSource(Reader.class)
    void leasesResumeAfterTheRepair(Reader reader) throws IOException {
        RemovedFile file = storeMessagesAndRemoveAFile(reader);
        setRetryPolicy(2, 1);

        consumeForAMinute(reader);
        assertThat(received)
                .map(message -> message.getSystemProperties().getMessageId())
                .startsWith("M0", "M1")
                .doesNotContain("M2", "M3");

        leader.state.localHistory().directory().install(file.name, file.content);
        consumeForAMinute(reader);

        List<String> ids = received.stream()
                .map(message -> message.getSystemProperties().getMessageId())
                .toList();
        assertThat(reader == Reader.FIFO ? ids : ids.stream().sorted().toList())
                .containsExactly("M0", "M1", "M2", "M3", "M4", "M5");
        assertThat(deadLetters()).isEmpty();
        assertThat(lag()).isZero();
    }

    @Test
    void deadlinesEndBeforeTheFile() throws IOException {
        storeMessagesAndRemoveAFile(Reader.TTL);

        assertThat(source().deadlines(1, 0, 0, 6)).hasSize(2).doesNotContain(ConsecutiveMessageRange.NO_DEADLINE);
    }

    private QueueMessageSource source() {
        return QueueMessageSource.of(leader.queues, new QueueReader(leader.messageLog, leader.topics, leader.queues));
    }

    /** Pulls, counts and dead-letter lists handle only a failure of the future. */
    @Test
    void tagScanStopsBeforeTheFileAndThenFailsThroughItsFuture() throws IOException {
        storeMessagesAndRemoveAFile(Reader.TAG_FILTER);
        var scanner = new FilterScanner(source(), Runnable::run);
        MessageFilter filter = MessageFilter.ofTags("paid");

        assertThat(scanner.scanQueue(1, 0, filter, 0, 6, 10, 1 << 20).join().endOffset())
                .isEqualTo(2);
        assertThat(scanner.scanQueue(1, 0, filter, 2, 6, 10, 1 << 20)).isCompletedExceptionally();
    }
}
