package io.argosy.cli.groups;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.AdminClient;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.EachBrokerGroup;
import io.argosy.admin.ExitCodes;
import io.argosy.admin.Waits;
import io.argosy.admin.format.ClockTimes;
import io.argosy.admin.format.ControlCharacters;
import io.argosy.admin.format.Durations;
import io.argosy.admin.format.Json;
import io.argosy.admin.health.GroupFacts;
import io.argosy.admin.health.GroupRow;
import io.argosy.admin.health.GroupSum;
import io.argosy.admin.health.GroupTroubles;
import io.argosy.admin.health.Limit;
import io.argosy.admin.health.Trouble;
import io.argosy.admin.health.TroubleKind.Level;
import io.argosy.admin.health.UnreadTroubles;
import io.argosy.admin.query.CountDeadLetters;
import io.argosy.admin.query.DescribeGroup;
import io.argosy.admin.query.ListClients;
import io.argosy.admin.query.Query;
import io.argosy.admin.query.Report;
import io.argosy.cli.connection.OnCluster;
import io.argosy.client.ClusterDescription.Group;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code argosy group explain}: diagnoses why a consumer group is lagging or stuck, and suggests a fix. */
@Command(
        name = "explain",
        description = {
            "Diagnoses why a consumer group is lagging or stuck, and suggests a fix.",
            "Takes two samples to measure the consumption rate.",
            "Exits with code 5 if it reports a serious finding, which the output marks with !!."
                    + " NO_CONSUMER, GROWS, FEWER and STANDS mean that the consumer group is falling behind or"
                    + " is stalled. ALL_FAIL means that every delivery fails. REFUSED_FILTER means that a filter"
                    + " was rejected. DIFFERENT_FILTERS, DIFFERENT_TOPICS and SAME_CLIENT_ID mean that the"
                    + " consumers conflict with each other. TOPIC_FULL means that the unread messages of the"
                    + " consumer group block a topic.",
            "Exits with code 0 for all other findings, such as a lag that is steady or shrinking, single failing"
                    + " messages, dead-letter messages or a pause."
        },
        footer = "argosy group explain billing")
final class ExplainGroupCommand extends OnCluster implements Callable<Integer> {

    /** The default time between the two samples. */
    static final Duration MEASURED = Duration.ofSeconds(3);

    @Parameters(paramLabel = "GROUP", description = "Name of the consumer group")
    private String name = "";

    @Option(names = "--for", paramLabel = "DURATION", description = "Time between the two samples (default: 3s)")
    private Duration measured = MEASURED;

    @Option(
            names = "--late",
            paramLabel = "DURATION",
            description = "Lag threshold, as a message age. The command predicts when the oldest unread message will"
                    + " reach this age (default: 15m)")
    private Duration late = Duration.ofSeconds((long) Limit.GROUP_LAG_SECONDS.value());

    /** One timestamped sample of the consumer group's statistics. */
    private record Look(long nanos, GroupSum seen) {}

    @Override
    public Integer call() {
        CommandFailure.usageIf(late.toSeconds() < 1, "--late must be 1s or more");
        try (AdminClient admin = common.admin()) {
            var described = read(admin, new DescribeGroup(name)).merged();
            List<Group> groups = admin.groups();
            Look first = look(admin, groups);
            Waits.sleep(first.seen.known() ? measured : Duration.ZERO);
            Look second = look(admin, groups);
            if (!second.seen.known()) {
                throw CommandFailure.failed(
                        "the brokers did not report consumer lag. Either there is no leader, or the brokers run an"
                                + " older version; check 'argosy raft status'");
            }
            var clients = read(admin, new ListClients(name)).items();
            var letters = read(admin, new CountDeadLetters(name)).items();
            List<Trouble> ofCluster = new ArrayList<>();
            groups.forEach(where -> ofCluster.addAll(toldByLeader(admin, where)));
            GroupFacts facts = GroupFacts.between(name, first.seen, second.seen, (second.nanos - first.nanos) / 1e9)
                    .with(ListClients.disconnected(clients), described);
            return show(GroupTroubles.explain(facts, CountDeadLetters.sums(letters), ofCluster), lateIn(facts, late));
        }
    }

    private static <R extends Report> R read(AdminClient admin, Query.Admin<R> query) {
        try {
            return query.run(admin, new EachBrokerGroup(warning -> {}));
        } catch (CommandFailure e) {
            // A query is rejected if the consumer group does not exist or is hidden from this user.
            throw e.isRefused() ? CommandFailure.missing(e.getMessage()) : e;
        }
    }

    /**
     * Returns the health issues about unread messages that the leader reports. Empty if the user may not describe the
     * cluster.
     */
    private static List<Trouble> toldByLeader(AdminClient admin, Group where) {
        return UnreadTroubles.of(CommandFailure.unless(CommandFailure::isRefused, () -> admin.describe(where)).stream()
                .toList());
    }

    private Look look(AdminClient admin, List<Group> groups) {
        List<GroupRow> rows = new ArrayList<>();
        admin.atOnce(groups, where -> admin.at(where).group(name).map(group -> new GroupRow(group, where.name())))
                .forEach(row -> row.get().ifPresent(rows::add));
        return new Look(System.nanoTime(), GroupSum.of(rows));
    }

    /** Returns the predicted time until the lag reaches the limit. See {@link GroupFacts#lateInSeconds}. */
    static Optional<Duration> lateIn(GroupFacts facts, Duration limit) {
        return facts.lateInSeconds(limit.toMillis() / 1e3).stream()
                .mapToObj(seconds -> Duration.ofSeconds((long) Math.ceil(seconds)))
                .findFirst();
    }

    private int show(List<Trouble> reasons, Optional<Duration> lateIn) {
        Optional<Instant> lateAt = lateIn.map(Instant.now().truncatedTo(ChronoUnit.SECONDS)::plus);
        boolean wrong = reasons.stream().anyMatch(reason -> reason.kind().level() == Level.WRONG);
        ObjectNode body = Json.object().put("name", name);
        lateAt.ifPresent(at -> body.put("lateAt", at.toString()));
        var list = body.putArray("reasons");
        reasons.forEach(reason -> list.add(reason.json()));
        common.show("ConsumerGroupExplanation", body, () -> {
            StringBuilder text = new StringBuilder();
            for (Trouble reason : reasons) {
                text.append(reason.kind().level() == Level.WRONG ? "!! " : "")
                        .append(ControlCharacters.shown(reason.what()))
                        .append(System.lineSeparator());
                if (!reason.next().isEmpty()) {
                    text.append("   ")
                            .append(ControlCharacters.shown(reason.next()))
                            .append(System.lineSeparator());
                }
            }
            if (lateIn.filter(time -> !time.isZero()).isPresent()) {
                text.append("At this rate, the consumer group will lag by " + Durations.format(late) + " at "
                        + ClockTimes.shown(lateAt.orElseThrow()) + "." + System.lineSeparator());
            }
            return text.toString();
        });
        return wrong ? ExitCodes.PARTIAL : ExitCodes.OK;
    }
}
