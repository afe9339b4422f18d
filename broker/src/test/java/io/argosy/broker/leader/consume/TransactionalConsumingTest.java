package io.argosy.broker.leader.consume;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.api.RecordReader;
import io.argosy.broker.leader.consume.ConsumingFixture.Sink;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.transaction.TransactionCommand.Claim;
import io.argosy.broker.state.transaction.TransactionFixture;
import io.argosy.proto.v2.FilterExpression;
import io.argosy.proto.v2.FilterType;
import java.time.Duration;
import java.util.Collections;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Consumers of every kind wait for an open transaction, and pass aborted ones. */
class TransactionalConsumingTest extends ConsumerGroupFixture {

    private final TransactionFixture steps = new TransactionFixture(() -> leader);

    @ParameterizedTest
    @CsvSource({"TAG, *", "SQL, missing IS NULL"})
    void waitingReceiveGetsOnlyCommittedRecordsAndTheLagReachesZero(FilterType type, String expression) {
        leader.commit(new CreateTopic(1, "orders", 1, Duration.ofDays(3)));
        filters = Optional.of(Set.of());
        var request = ConsumingFixture.receiveRequest("g")
                .setFilterExpression(FilterExpression.newBuilder().setType(type).setExpression(expression));
        Claim open = steps.begin(steps.init("open"));
        steps.send(open, 0, Collections.nCopies(500, "aborted").toArray(String[]::new));
        steps.run(true, "committed");
        steps.run(false, "aborted");
        Sink sink = receiveFrom("orders", client("grpc-java"), request);
        assertThat(sink.hasResponse()).isFalse();

        steps.end(open, false);
        loop.runUntilIdle();

        assertThat(sink.messages())
                .map(message -> message.getBody().toStringUtf8())
                .containsExactly("committed");
        acknowledge(sink.messages().get(0));
        advanceTime(5);
        assertThat(lag()).isZero();
    }

    @Test
    void committedFetchWaitsWithoutSpinningAndEndsAtTheStableOffset() {
        var kafka = new RecordReadFixture();
        var producer = new TransactionFixture(() -> kafka.leader);
        Claim open = producer.begin(producer.init("open"));
        producer.send(open, 0, "a");
        producer.run(true, "b");
        var fetch = kafka.fetch(RecordReadFixture.queueAt(0, 0));
        assertThat(fetch.outcome()).isEqualTo("waiting");
        assertThat(kafka.taskCount).isOne();
        assertThat(kafka.find(RecordReader.Target.END, 0).outcome()).isEqualTo("0@-1");

        producer.end(open, true);

        assertThat(fetch.outcome()).isEqualTo("0a 1b");
    }
}
