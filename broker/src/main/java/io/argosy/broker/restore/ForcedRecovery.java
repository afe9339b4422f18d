package io.argosy.broker.restore;

import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.MarkRestored;
import io.argosy.broker.state.command.RaiseFeatureLevel;
import io.argosy.broker.state.feature.Feature;
import io.argosy.raft.node.QuorumLossRecovery;
import io.argosy.raft.node.QuorumLossRecovery.PlanResult.RecoveryPlan;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;

/** Ends a forced recovery with the same command as a restore, because both undo log entries that clients have seen. */
public final class ForcedRecovery {

    private ForcedRecovery() {}

    /**
     * Executes the plan, and returns whether the feature level has allowed the command.
     *
     * @param storedLevel the feature level in the state store of the plan's source. Its log may raise that level
     */
    public static boolean execute(
            QuorumLossRecovery recovery, RecoveryPlan plan, int storedLevel, long nowMillis, RandomGenerator random)
            throws IOException {
        int[] level = {storedLevel};
        recovery.forEachUnappliedCommand(plan, command -> {
            if (Command.kindOf(command) == Command.Kind.RAISE_LEVEL) {
                level[0] = Math.max(level[0], RaiseFeatureLevel.decode(command).level());
            }
        });
        boolean allowed = level[0] >= Feature.RESTORE_POINTS.level();
        long ticketShift = random.nextLong(MarkRestored.TICKET_SHIFT_MIN, MarkRestored.TICKET_SHIFT_MAX);
        var mark = new MarkRestored(nowMillis, ticketShift, Optional.empty(), /* forcedRecovery= */ true);
        recovery.execute(plan, allowed ? List.of(mark.encode()) : List.of());
        return allowed;
    }
}
