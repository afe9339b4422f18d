package io.argosy.broker.leader.deadletter;

import static io.argosy.broker.BrokerFixtures.ALLOW_ALL;
import static io.argosy.broker.BrokerFixtures.OPEN_WRITE_GATE;
import static io.argosy.broker.BrokerFixtures.anonymousContext;
import static io.argosy.broker.TestProtos.propertiesWithId;
import static io.argosy.broker.TestProtos.resource;
import static io.argosy.broker.TestProtos.textMessage;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.LeaderFixture;
import io.argosy.broker.leader.core.TopicAccessChecker;
import io.argosy.broker.leader.publish.WriteGate;
import io.argosy.broker.protocol.rocketmq.LeaderRpcHandler;
import io.argosy.broker.protocol.rocketmq.RemotingRpcMethods;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.proto.v1.BuryCopyRequest;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.Status;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Dead-letter messages of remoting consumers are writes like any other. */
class RemotingDeadLetterWriterTest {

    private static final String DLQ_TOPIC = "%DLQ%billing";

    private final LeaderFixture leader = new LeaderFixture(new InMemoryStateStore());

    private Status writeDeadLetter(WriteGate gate) {
        RemotingDeadLetterWriter deadLetters = new RemotingDeadLetterWriter(
                new TopicAccessChecker(leader.topics, ALLOW_ALL),
                leader.topics,
                leader.proposer,
                gate,
                CreateTopic.RETENTION_DEFAULT,
                leader.clock);
        BuryCopyRequest request = BuryCopyRequest.newBuilder()
                .setGroup(resource("billing"))
                .setTopic(resource("orders"))
                .setMessage(textMessage(propertiesWithId("a"), "body").build().toByteString())
                .build();
        LeaderFixture.Response response = new LeaderFixture.Response();
        LeaderRpcHandler.withRequestParser(
                        BuryCopyRequest.parser(), RemotingRpcMethods.deadLetterCopyHandler(deadLetters))
                .handle(anonymousContext("c", "JAVA", "4", "", "", Long.MAX_VALUE), request.toByteString(), response);
        return response.response().orElseThrow().getStatus();
    }

    @Test
    void fullLogRejectsTheMessageAndCreatesNoTopic() {
        Status status = writeDeadLetter(() -> Optional.of("the log is full"));

        assertThat(status.getCode()).isEqualTo(Code.TOO_MANY_REQUESTS);
        assertThat(status.getMessage()).contains("the log is full");
        assertThat(leader.topics.topic(DLQ_TOPIC)).isEmpty();
    }

    @Test
    void fullDeadLetterQueueRejectsTheMessageUntilItHasSpace() {
        assertThat(writeDeadLetter(LeaderFixture.rejectingWriteGate(DLQ_TOPIC, "the topic is full"))
                        .getMessage())
                .contains("the topic is full");
        int topicId = leader.topics.topic(DLQ_TOPIC).orElseThrow().topicId();
        assertThat(leader.messages(topicId, 0)).isEmpty();

        assertThat(writeDeadLetter(OPEN_WRITE_GATE).getCode()).isEqualTo(Code.OK);
        assertThat(leader.messages(topicId, 0)).hasSize(1);
    }
}
