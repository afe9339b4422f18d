package io.argosy.admin.query;

import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.format.ColumnLayout;
import io.argosy.admin.format.OutputFields;

/** Lists the deleted topics or consumer groups that can be restored, most recently deleted first. */
public record ListDeletedResources(DeletedResource.Kind kind)
        implements ClusterQuery.Admin<ListResult<DeletedResource>> {

    @Override
    public ListResult<DeletedResource> run(AdminClient admin, BrokerGroupFanOut fanOut) {
        boolean ofTopics = kind == DeletedResource.Kind.TOPIC;
        OutputFields<DeletedResource> fields = new OutputFields<DeletedResource>()
                .columnAndJson(
                        ofTopics ? "TOPIC" : "GROUP", "name", row -> row.info().getName())
                .columnAndJson("ID", "id", row -> row.info().getId())
                .columnAndJson(
                        "BROKER GROUP",
                        "brokerGroup",
                        row -> row.brokerGroup().name(),
                        ColumnLayout.PLAIN.withHideOrder(2))
                .columnAndJson("RESTORABLE UNTIL", "until", row -> DeletedResource.toInstant(row.expiryMillis()));
        if (ofTopics) {
            fields.columnAndJson("MESSAGES", "messages", row -> row.info().getMessages());
        }
        fields.columnAndJson(
                ofTopics ? "READ BY" : "TOPICS",
                ofTopics ? "consumerGroups" : "topics",
                row -> row.info().getProgressList(),
                ColumnLayout.PLAIN.withHideOrder(1).wrapped());
        return new ListResult<>("Deleted" + kind.jsonName, kind.find(admin, fanOut, ""), fields);
    }
}
