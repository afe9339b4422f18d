package io.argosy.cli.basics;

import io.argosy.admin.CommandFailure;
import io.argosy.broker.restore.PromotionLoss;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine.Option;

/** The option that lets a promotion proceed although one of its checks has found a loss. */
public final class AcceptLossOption {

    @Option(
            names = "--accept-loss",
            split = ",",
            paramLabel = "LOSS",
            description = "Accept the loss that a failed check of the restore has named: newer-entries, newer-users,"
                    + " user-secrets, oldest-messages, restore-times, damaged-messages, offloaded-messages or split-transactions."
                    + " Can be repeated")
    private List<String> acceptedLossNames = new ArrayList<>();

    /** Returns the names of the accepted losses, or fails with a usage error if one is unknown. */
    public List<String> acceptedLossNames() {
        List<String> known =
                Stream.of(PromotionLoss.values()).map(PromotionLoss::label).toList();
        for (String name : acceptedLossNames) {
            CommandFailure.throwUsageErrorIf(
                    !known.contains(name),
                    "invalid --accept-loss '" + name + "': use one of " + String.join(", ", known));
        }
        return acceptedLossNames;
    }
}
