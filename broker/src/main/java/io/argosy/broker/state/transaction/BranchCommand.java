package io.argosy.broker.state.transaction;

import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.CommandCodec;
import io.argosy.broker.state.command.CommandStringCodec;
import io.argosy.broker.state.command.EnumCodes;
import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.UpdateConsumerProgress;
import io.argosy.broker.state.group.UpdateConsumerProgress.QueueChange;
import io.argosy.broker.state.transaction.TransactionCommand.Claim;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;

/**
 * One step of a Kafka transaction across broker groups, in a log or in a call between them. Its result is a {@link BranchOutcome}.
 *
 * @param brokerGroup the participant in a step of the coordinator, and the coordinator in a step of a participant. It is a name,
 *     because a restore changes the UUID
 * @param beginIndex where the transaction began in the coordinator's log. Indexes repeat after a lossy restore, but producer IDs do not
 * @param lossMillis the participant's {@link BranchTable#lossMillis} when it joined
 * @param seenEndIndex the participant's {@link BranchTable#lastEndIndex} before it asked to join
 */
public record BranchCommand(
        long timestampMillis,
        Step step,
        Claim claim,
        String brokerGroup,
        long beginIndex,
        long lossMillis,
        int timeoutMillis,
        long userHash,
        long seenEndIndex,
        long newProducerId,
        List<QueueChange> offsets)
        implements Command {

    /** The codes are stored. A participant executes OPEN, STAGE, COMMIT, ABORT and DISCARD, and the coordinator executes the others. */
    public enum Step {
        JOIN(0),
        /** Like JOIN, but begins a transaction if none is open (KIP-890). */
        BEGIN_AND_JOIN(1),
        OPEN(2),
        STAGE(3),
        /** Its outcome is FENCED if the participant may have lost a part of the branch. */
        COMMIT(4),
        ABORT(5),
        /** All branches have ended. */
        FINISH(6),
        /** Like FINISH, but fences the producer, whose commit is split or whose branch may still be open in a replaced participant. */
        FINISH_SPLIT(7),
        /** Its outcome is NOT_OPEN if the coordinator will not end the branch. It is not stored. */
        ASK(8),
        /** Aborts the open transactions that the participant joined before it lost entries. It is not stored. */
        REPORT_LOSS(9),
        /** Like ASK, but first aborts the transaction unless it is decided. The participant must delete its records. It is not stored. */
        REQUEST_ABORT(10),
        /**
         * Like ABORT, but the coordinator that began the transaction may still commit it, so the participant remembers the branch. Its
         * outcome is NOT_OPEN if the branch has ended in another way.
         */
        DISCARD(11);

        private final byte code;

        Step(int code) {
            this.code = (byte) code;
        }
    }

    public static BranchCommand of(
            long nowMillis, Step step, Claim claim, String brokerGroup, long beginIndex, long lossMillis) {
        return new BranchCommand(nowMillis, step, claim, brokerGroup, beginIndex, lossMillis, 0, 0, 0, 0, List.of());
    }

    /** Returns the OPEN that follows this join. */
    public BranchCommand toOpen(String coordinator, BranchOutcome joined, long lastEndIndex) {
        return new BranchCommand(
                timestampMillis,
                Step.OPEN,
                claim,
                coordinator,
                joined.beginIndex(),
                lossMillis,
                joined.timeoutMillis(),
                joined.userHash(),
                lastEndIndex,
                0,
                List.of());
    }

    public BranchCommand toStage(long nowMillis, Map<GroupQueueKey, CommittedOffset> staged) {
        return new BranchCommand(
                nowMillis,
                Step.STAGE,
                claim,
                brokerGroup,
                beginIndex,
                0,
                0,
                0,
                0,
                0,
                TransactionCommand.toChanges(staged));
    }

    public static BranchCommand finish(
            long nowMillis, DistributedTransaction ended, boolean split, long newProducerId) {
        return new BranchCommand(
                nowMillis,
                split ? Step.FINISH_SPLIT : Step.FINISH,
                ended.claim(),
                "",
                ended.beginIndex(),
                0,
                0,
                0,
                0,
                newProducerId,
                List.of());
    }

    /** Returns a received step with the receiver's time, so that the sender's clock cannot move the time of this log. */
    public BranchCommand at(long nowMillis) {
        return of(nowMillis, step, claim, brokerGroup, beginIndex, lossMillis);
    }

    @Override
    public Kind kind() {
        return Kind.BRANCH;
    }

    @Override
    public ByteBuffer encode() {
        byte[] producer = claim.encode();
        byte[] name = CommandStringCodec.encode(brokerGroup);
        ByteBuffer progress = offsets.isEmpty()
                ? ByteBuffer.allocate(0)
                : TransactionCommand.toProgress(timestampMillis, offsets).encode();
        return CommandCodec.allocate(this, 45 + producer.length + name.length + progress.remaining())
                .put(step.code)
                .put(producer)
                .put(name)
                .putLong(beginIndex)
                .putLong(lossMillis)
                .putInt(timeoutMillis)
                .putLong(userHash)
                .putLong(seenEndIndex)
                .putLong(newProducerId)
                .put(progress)
                .flip();
    }

    public static BranchCommand decode(ByteBuffer payload) {
        return CommandCodec.decode(
                payload,
                Kind.BRANCH,
                (millis, in) -> new BranchCommand(
                        millis,
                        EnumCodes.find(Step.values(), each -> each.code, in.get(), "step of a branch"),
                        Claim.decode(in),
                        CommandStringCodec.get(in),
                        in.getLong(),
                        in.getLong(),
                        in.getInt(),
                        in.getLong(),
                        in.getLong(),
                        in.getLong(),
                        in.hasRemaining() ? UpdateConsumerProgress.decode(in).changes() : List.of()));
    }
}
