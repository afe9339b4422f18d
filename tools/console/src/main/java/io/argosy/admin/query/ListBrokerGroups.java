package io.argosy.admin.query;

import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.OutputFields;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.client.ClusterDescription.Replica;
import java.util.List;
import java.util.Optional;

/** Lists the broker groups, and the data that remains in each broker group that is being drained. */
public record ListBrokerGroups() implements ClusterQuery.Admin<ListResult<ListBrokerGroups.Row>> {

    /**
     * The table row of one broker group.
     *
     * @param left the remaining data; empty if the group is not being drained or could not be queried
     */
    public record Row(Group group, Optional<BrokerGroupDrainStatus> left) {}

    private static final OutputFields<Row> FIELDS = new OutputFields<Row>()
            .both("BROKER GROUP", "name", row -> row.group.name())
            .json("stage", row -> row.group.leaving() ? "leaving" : "serving")
            .column("STAGE", row -> row.group.leaving() ? "draining" : "serving")
            .both("REPLICAS", "replicas", row -> row.group.replicas().size())
            .both(
                    "CONNECTED",
                    "connected",
                    row -> row.group.replicas().stream()
                            .filter(Replica::connected)
                            .count())
            .json("left", row -> row.left.map(left -> left.fields().array(left.items())))
            .json("passedProducers", row -> row.left.map(left -> left.passed().size()));

    private static Optional<BrokerGroupDrainStatus> left(
            Group group, List<Group> all, AdminClient admin, BrokerGroupFanOut each) {
        try {
            BrokerGroupDrainStatus left = BrokerGroupDrainStatus.in(group, all, admin);
            left.warning().ifPresent(each::say);
            return Optional.of(left);
        } catch (CommandFailure e) {
            each.say("warning: cannot determine what is left in " + group.name() + ": " + e.getMessage());
            each.markPartial();
            return Optional.empty();
        }
    }

    @Override
    public ListResult<Row> run(AdminClient admin, BrokerGroupFanOut each) {
        List<Group> all = admin.groups();
        List<Row> rows = all.stream()
                .map(group -> new Row(group, group.leaving() ? left(group, all, admin, each) : Optional.empty()))
                .toList();
        return new ListResult<>("BrokerGroupList", rows, FIELDS);
    }
}
