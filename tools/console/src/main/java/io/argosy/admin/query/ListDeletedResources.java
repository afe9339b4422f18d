package io.argosy.admin.query;

import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.format.ColumnLayout;
import io.argosy.admin.format.OutputFields;

/** Lists the deleted topics or consumer groups that can be restored, most recently deleted first. */
public record ListDeletedResources(DeletedResource.Kind kind)
        implements ClusterQuery.Admin<ListResult<DeletedResource>> {

    @Override
    public ListResult<DeletedResource> run(AdminClient admin, BrokerGroupFanOut each) {
        boolean ofTopics = kind == DeletedResource.Kind.TOPIC;
        OutputFields<DeletedResource> fields = new OutputFields<DeletedResource>()
                .both(ofTopics ? "TOPIC" : "GROUP", "name", row -> row.info().getName())
                .both("ID", "id", row -> row.info().getId())
                .both("BROKER GROUP", "brokerGroup", row -> row.where().name(), ColumnLayout.PLAIN.leftOut(2))
                .both("RESTORABLE UNTIL", "until", row -> DeletedResource.time(row.untilMillis()));
        if (ofTopics) {
            fields.both("MESSAGES", "messages", row -> row.info().getMessages());
        }
        fields.both(
                ofTopics ? "READ BY" : "TOPICS",
                ofTopics ? "consumerGroups" : "topics",
                row -> row.info().getProgressList(),
                ColumnLayout.PLAIN.leftOut(1).wrapped());
        return new ListResult<>("Deleted" + kind.json, kind.find(admin, each, ""), fields);
    }
}
