package io.argosy.admin.query;

import io.argosy.admin.AdminClient;
import io.argosy.admin.EachBrokerGroup;
import io.argosy.admin.format.Fields;
import io.argosy.admin.format.Look;

/** Lists the deleted topics or consumer groups that can be restored, most recently deleted first. */
public record ListDeleted(Deleted.Kind kind) implements Query.Admin<Listing<Deleted>> {

    @Override
    public Listing<Deleted> run(AdminClient admin, EachBrokerGroup each) {
        boolean ofTopics = kind == Deleted.Kind.TOPIC;
        Fields<Deleted> fields = new Fields<Deleted>()
                .both(ofTopics ? "TOPIC" : "GROUP", "name", row -> row.info().getName())
                .both("ID", "id", row -> row.info().getId())
                .both("BROKER GROUP", "brokerGroup", row -> row.where().name(), Look.PLAIN.leftOut(2))
                .both("CAN COME BACK UNTIL", "until", row -> Deleted.time(row.untilMillis()));
        if (ofTopics) {
            fields.both("MESSAGES", "messages", row -> row.info().getMessages());
        }
        fields.both(
                ofTopics ? "READ BY" : "TOPICS",
                ofTopics ? "consumerGroups" : "topics",
                row -> row.info().getProgressList(),
                Look.PLAIN.leftOut(1).broken());
        return new Listing<>("Deleted" + kind.json, kind.find(admin, each, ""), fields);
    }
}
