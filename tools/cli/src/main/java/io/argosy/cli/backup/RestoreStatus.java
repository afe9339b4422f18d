package io.argosy.cli.backup;

import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.query.ListResult;
import io.argosy.cli.backup.RestoringGroup.Replica;
import io.argosy.cli.output.OutputOptions;
import io.argosy.cli.output.TerminalTable;
import java.util.List;
import java.util.stream.Collectors;

/** Prints the replicas of restored broker groups for {@code argosy backup status --admin}. */
final class RestoreStatus {

    private RestoreStatus() {}

    /** Prints one row per replica, and each problem once. A problem makes the command exit with code 5. */
    static void printStatus(OutputOptions output, BrokerGroupFanOut fanOut, List<RestoringGroup> groups) {
        List<Replica> replicas =
                groups.stream().flatMap(group -> group.replicas().stream()).toList();
        String problems = replicas.stream()
                .filter(replica -> !replica.problem().isEmpty())
                .map(replica -> "%s: %s%n".formatted(replica.group(), replica.problem()))
                .distinct()
                .collect(Collectors.joining());
        output.output()
                .printList(
                        new ListResult<>("Restore", replicas, RestoringGroup.FIELDS),
                        () -> TerminalTable.render(RestoringGroup.FIELDS, replicas) + problems);
        if (!problems.isEmpty()) {
            fanOut.markResultPartial();
        }
    }
}
