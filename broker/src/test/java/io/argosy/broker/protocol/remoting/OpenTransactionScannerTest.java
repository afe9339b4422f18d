package io.argosy.broker.protocol.remoting;

import static io.argosy.broker.TestProtos.assertOk;
import static io.argosy.broker.TestProtos.propertiesWithId;
import static io.argosy.broker.TestProtos.textMessage;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.UnknownFieldSet;
import io.argosy.broker.LeaderFixture;
import io.argosy.broker.leader.timer.TransactionCheckScheduler;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.proto.v1.ClassicPart;
import io.argosy.proto.v1.ClassicProperty;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessageType;
import io.argosy.proto.v2.SendMessageRequest;
import io.argosy.wire.name.Namespaces;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How a newly started replica finds the remoting producers that can receive transaction checks. */
final class OpenTransactionScannerTest {

    private static final long DAY_MILLIS = 86_400_000;

    private final LeaderFixture leader = new LeaderFixture(new InMemoryStateStore());
    private long nowNanos;
    private long clockErrorMillis;

    private OpenTransactionScanner newScanner(int rowsMax) {
        return new OpenTransactionScanner(
                leader.pendingTable,
                leader.pendingReader,
                leader.topics,
                () -> Namespaces.of(List.of("shop")),
                Runnable::run,
                () -> leader.clock.instant().plusMillis(clockErrorMillis),
                () -> nowNanos,
                TransactionCheckScheduler.FIRST_CHECK_MILLIS,
                rowsMax);
    }

    private void advanceToNextCheck() {
        leader.nowMillis.addAndGet(TransactionCheckScheduler.FIRST_CHECK_MILLIS);
        nowNanos += TimeUnit.MILLISECONDS.toNanos(TransactionCheckScheduler.FIRST_CHECK_MILLIS);
    }

    private void sendHalfMessage(String topic, String group) {
        ClassicPart part = ClassicPart.newBuilder()
                .addProperties(ClassicProperty.newBuilder().setName("PGROUP").setValue(group))
                .build();
        var field = UnknownFieldSet.Field.newBuilder().addLengthDelimited(part.toByteString());
        var unknown = UnknownFieldSet.newBuilder().addField(1000, field.build()).build();
        var properties = propertiesWithId(topic + group).setMessageType(MessageType.TRANSACTION);
        Message half =
                textMessage(topic, properties, "body").setUnknownFields(unknown).build();
        assertOk(leader.send(SendMessageRequest.newBuilder().addMessages(half).build())
                .getStatus());
    }

    @Test
    void topicsWithOpenTransactionsAreListedByProducerGroup() {
        OpenTransactionScanner tickets = newScanner(100);
        sendHalfMessage("bills", "tx");
        sendHalfMessage("letters", "tx");
        sendHalfMessage("shop%bills", "tx");
        sendHalfMessage("shop%bills", "shop%old");
        assertThat(tickets.openTransactions()).isEmpty();

        advanceToNextCheck();

        tickets.openTransactions(); // Looks, and tells what it knew before.
        assertThat(tickets.openTransactions())
                .isEqualTo(Map.of(
                        "tx", Set.of("bills", "letters"),
                        "shop%tx", Set.of("shop%bills"),
                        "shop%old", Set.of("shop%bills")));
    }

    @ParameterizedTest
    @ValueSource(longs = {DAY_MILLIS, 30_000})
    void clockThatIsSetBackDoesNotSuspendTheLookups(long errorMillis) {
        OpenTransactionScanner tickets = newScanner(100);
        clockErrorMillis = errorMillis;
        assertThat(tickets.openTransactions()).isEmpty();

        clockErrorMillis = 0;
        sendHalfMessage("bills", "tx");
        advanceToNextCheck();

        assertThat(tickets.openTransactions()).containsOnlyKeys("tx");
    }

    @Test
    void scanStopsAtItsRowBudgetAndTheNextResumes() {
        OpenTransactionScanner budgeted = newScanner(2);
        List.of("a", "b", "c").forEach(group -> sendHalfMessage("bills", group));

        advanceToNextCheck();
        assertThat(budgeted.openTransactions()).containsOnlyKeys("a", "b");
        advanceToNextCheck();
        assertThat(budgeted.openTransactions()).containsOnlyKeys("a", "b", "c");

        advanceToNextCheck();
        assertThat(budgeted.openTransactions())
                .as("an incomplete pass forgets nothing")
                .containsOnlyKeys("a", "b", "c");
    }
}
