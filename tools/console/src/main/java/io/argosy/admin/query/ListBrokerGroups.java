package io.argosy.admin.query;

import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.KnownOutages;
import io.argosy.admin.format.OutputFields;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.client.ClusterDescription.Replica;
import java.util.List;
import java.util.Optional;

/** Lists the broker groups, and the data that remains in each broker group that is being drained. */
public record ListBrokerGroups() implements ClusterQuery.Admin<ListResult<ListBrokerGroups.Row>> {

    /** @param drainStatus the remaining data; empty if the group is not being drained or could not be queried */
    public record Row(Group group, Optional<BrokerGroupDrainStatus> drainStatus) {}

    private static final OutputFields<Row> FIELDS = new OutputFields<Row>()
            .columnAndJson("BROKER GROUP", "name", row -> row.group.name())
            .json("stage", row -> row.group.leaving() ? "leaving" : "serving")
            .column("STAGE", row -> row.group.leaving() ? "draining" : "serving")
            .columnAndJson("REPLICAS", "replicas", row -> row.group.replicas().size())
            .columnAndJson(
                    "CONNECTED",
                    "connected",
                    row -> row.group.replicas().stream()
                            .filter(Replica::connected)
                            .count())
            .json(
                    "left",
                    row -> row.drainStatus.map(
                            drainStatus -> drainStatus.remainingItemFields().toJsonArray(drainStatus.remainingItems())))
            .json(
                    "passedProducers",
                    row -> row.drainStatus.map(
                            drainStatus -> drainStatus.producersStillSending().size()));

    private static Optional<BrokerGroupDrainStatus> drainStatus(
            Group group, List<Group> all, AdminClient admin, BrokerGroupFanOut fanOut) {
        try {
            BrokerGroupDrainStatus drainStatus = BrokerGroupDrainStatus.fetch(group, all, admin);
            drainStatus.activeProducersWarning().ifPresent(fanOut::printNote);
            return Optional.of(drainStatus);
        } catch (CommandFailure e) {
            fanOut.printNote("warning: cannot determine what is left in " + group.name() + ": " + e.getMessage());
            fanOut.markResultPartial();
            admin.config().listener().onBrokerGroupMissing(group.name());
            return Optional.empty();
        }
    }

    @Override
    public ListResult<Row> run(AdminClient admin, BrokerGroupFanOut fanOut) {
        List<Group> all = admin.groups();
        all.stream()
                .filter(KnownOutages::isAbsent)
                .forEach(group -> fanOut.printNote("warning: " + KnownOutages.absenceText(group)));
        List<Row> rows = all.stream()
                .map(group ->
                        new Row(group, group.leaving() ? drainStatus(group, all, admin, fanOut) : Optional.empty()))
                .toList();
        return new ListResult<>("BrokerGroupList", rows, FIELDS);
    }
}
