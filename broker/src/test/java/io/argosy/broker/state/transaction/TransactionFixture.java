package io.argosy.broker.state.transaction;

import static io.argosy.broker.TestProtos.parse;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.LeaderFixture;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.PublishRecords;
import io.argosy.broker.state.queue.RecordBatchApplier;
import io.argosy.broker.state.records.RecordBatch;
import io.argosy.broker.state.records.RecordBatchOutcome;
import io.argosy.broker.state.records.TestRecordBatch;
import io.argosy.broker.state.transaction.TransactionCommand.Claim;
import io.argosy.proto.v2.Message;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Runs the steps of Kafka transactions on the state machine of a leader. */
public final class TransactionFixture {

    private final Supplier<LeaderFixture> leader;
    private final Map<List<Long>, Integer> sequences = new HashMap<>();
    private long lastProducerId = 1000;

    public TransactionFixture(Supplier<LeaderFixture> leader) {
        this.leader = leader;
    }

    long now() {
        return leader.get().nowMillis.get();
    }

    private <R> R apply(Command command, Class<R> type) {
        List<R> results = new ArrayList<>();
        leader.get().proposer.propose(command, type, outcome -> results.add(((Outcome.Done<R>) outcome).result()));
        return results.get(0);
    }

    public TransactionOutcome apply(TransactionCommand command) {
        return apply(command, TransactionOutcome.class);
    }

    TransactionOutcome init(Claim claim, long userHash) {
        return apply(TransactionCommand.init(now(), claim, ++lastProducerId, 60_000, userHash));
    }

    public Claim init(String id) {
        return claimOf(id, init(new Claim(id, -1, (short) -1), 0));
    }

    static Claim claimOf(String id, TransactionOutcome outcome) {
        assertThat(outcome.status()).isEqualTo(TransactionOutcome.Status.DONE);
        return new Claim(id, outcome.producerId(), outcome.epoch());
    }

    public Claim begin(Claim claim) {
        return claimOf(claim.transactionalId(), apply(TransactionCommand.begin(now(), claim)));
    }

    public TransactionOutcome end(Claim claim, boolean commits) {
        return end(claim, commits, false);
    }

    TransactionOutcome end(Claim claim, boolean commits, boolean newProtocol) {
        return apply(TransactionCommand.end(now(), claim, commits, newProtocol, ++lastProducerId));
    }

    /** Sends records to topic 1. A text is the value, and its first character the key. */
    public RecordBatchOutcome.Status send(Claim claim, int queueId, String... texts) {
        List<Long> key = List.of(claim.producerId(), (long) claim.epoch(), (long) queueId);
        var batch = TestRecordBatch.of().producer(claim.producerId(), claim.epoch(), sequences.getOrDefault(key, 0));
        Stream.of(texts).forEach(text -> batch.add(now(), text.substring(0, 1).getBytes(UTF_8), text.getBytes(UTF_8)));
        ByteBuffer bytes =
                batch.bytes().putShort(RecordBatch.ATTRIBUTES_POSITION, (short) RecordBatch.TRANSACTIONAL_FLAG);
        var command = new PublishRecords(
                now(), 1, queueId, 0, ++lastProducerId, RecordBatch.of(TestRecordBatch.withChecksum(bytes)));
        var status =
                apply(command, RecordBatchApplier.Outcomes.class).parts().get(0).status();
        sequences.merge(key, status == RecordBatchOutcome.Status.STORED ? texts.length : 0, Integer::sum);
        return status;
    }

    /** Runs a whole transaction of a new producer in queue 0. */
    public void run(boolean commits, String... texts) {
        Claim claim = begin(init("whole"));
        send(claim, 0, texts);
        end(claim, commits);
    }

    /** Returns the values that a RocketMQ consumer receives from a queue of topic 1. */
    public List<String> values(int queueId) {
        return leader.get().messages(1, queueId).stream()
                .filter(message -> !message.isLost())
                .map(message ->
                        parse(Message.parser(), message.bytes()).getBody().toStringUtf8())
                .toList();
    }
}
