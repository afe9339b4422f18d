package io.argosy.admin.health;

import io.argosy.admin.format.ControlCharEscaper;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.proto.v1.KafkaTransaction;
import io.argosy.wire.name.ShellQuoting;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Reports the transactional IDs whose new producers wait for a transaction of a former coordinator. */
public final class WaitingProducerRules {

    private static final int NAMED_IDS_MAX = 5;

    private WaitingProducerRules() {}

    /** Returns one issue for each former coordinator. */
    public static List<HealthIssue> findIssues(List<KafkaTransaction> awaited) {
        return awaited.stream()
                .collect(Collectors.groupingBy(KafkaTransaction::getCoordinator, TreeMap::new, Collectors.toList()))
                .values()
                .stream()
                .map(WaitingProducerRules::issueOf)
                .toList();
    }

    private static HealthIssue issueOf(List<KafkaTransaction> awaited) {
        KafkaTransaction first = awaited.get(0);
        String coordinator = first.getCoordinator();
        List<String> ids = awaited.stream()
                .map(KafkaTransaction::getTransactionalId)
                .distinct()
                .toList();
        String named = ids.stream()
                .limit(NAMED_IDS_MAX)
                .map(ControlCharEscaper::escape)
                .collect(Collectors.joining(", "));
        boolean more = ids.size() > NAMED_IDS_MAX;
        String participants = awaited.stream()
                .flatMap(transaction -> transaction.getParticipantsList().stream())
                .distinct()
                .sorted()
                .collect(Collectors.joining(", "));
        return new HealthIssue(
                HealthIssueKind.WAITING_PRODUCER,
                coordinator,
                "New Kafka producers with the transactional " + (ids.size() == 1 ? "ID " : "IDs ") + named
                        + (more ? " and others" : "") + " wait until the former coordinator, broker group "
                        + coordinator
                        + ", has ended their earlier transactions in " + participants + ".",
                "Make these broker groups reachable, or run 'argosy broker-group forget " + coordinator
                        + "' if it is permanently lost. To discard a transaction now, which can leave it partial:"
                        + " argosy txn abort --begin-index " + first.getBeginIndex() + " "
                        + ControlCharEscaper.escape(ShellQuoting.quoteLastArgument(first.getTransactionalId())),
                JsonDocuments.newObject()
                        .put("transactionalIds", named)
                        .put("more", more)
                        .put("brokerGroups", participants)
                        .put("transactionalId", first.getTransactionalId())
                        .put("beginIndex", first.getBeginIndex()));
    }
}
