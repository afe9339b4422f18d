package io.argosy.console;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.admin.CliExitCodes;
import io.argosy.admin.health.ClusterHealth;
import io.argosy.admin.query.ClusterQuery;
import io.argosy.admin.query.DescribeCluster;
import io.argosy.admin.query.DescribeCurrentUser;
import io.argosy.admin.query.QueryResult;
import io.argosy.client.ClusterDescription;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.console.ClusterChangeRunner.ChangeOutput;
import io.argosy.proto.v1.DescribeCallerResponse;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The pages of a user who gets less from broker group g2 than the console's polls do. */
final class PartialPagesTest {

    private static final InstantSource CLOCK = InstantSource.fixed(Instant.ofEpochSecond(1));
    private static final String ORDERS_IN_G1 = "{\"name\": \"orders\", \"brokerGroup\": \"g1\"}";
    private static final String SALARIES_IN_G1 = "{\"name\": \"salaries\", \"brokerGroup\": \"g1\"}";
    private static final String SALARIES_IN_G2 = "{\"name\": \"salaries\", \"brokerGroup\": \"g2\"}";

    @AutoClose
    private final ClusterPoller poller = new ClusterPoller(
            backend("", ORDERS_IN_G1, SALARIES_IN_G1, SALARIES_IN_G2).queryRunner(), CLOCK, Duration.ofHours(1));

    @AutoClose
    private final BackgroundChangeRunner changes = new BackgroundChangeRunner(Duration.ofSeconds(1));

    @BeforeEach
    void poll() {
        poller.poll();
    }

    @Test
    void listNamesTheBrokerGroupThatOnlyTheUserCannotQuery() {
        JsonNode page = page("topics", backend("topic list", ORDERS_IN_G1), List.of());

        assertThat(page.path("items").findValuesAsText("name")).containsExactly("orders");
        assertLacksG2(page);
    }

    @Test
    void pageNamesTheBrokerGroupThatItsOwnQueryLacks() {
        assertLacksG2(page("clients", backend("client list", ORDERS_IN_G1), List.of()));
        assertLacksG2(page("transactions", backend("ListTransactions", ORDERS_IN_G1), List.of()));
        assertThat(page("clients", backend("", ORDERS_IN_G1), List.of()).has("lacks"))
                .isFalse();
    }

    @Test
    void outdatedBrokerGroupRevealsNoTopicWhosePermissionWasRevoked() {
        ConsoleBackend user = backend("", ORDERS_IN_G1, SALARIES_IN_G2);
        assertThat(page("topics", user, List.of()).toString()).contains("salaries");

        JsonNode page = page("topics", user, List.of("g2"));

        assertThat(page.toString()).contains("orders").doesNotContain("salaries");
        assertLacksG2(page);
    }

    private static void assertLacksG2(JsonNode page) {
        assertThat(page.path("missingBrokerGroups")).hasToString("[\"g2\"]");
        assertThat(page.path("lacks").asText()).contains("g2 was skipped");
    }

    /** @param partial the start of the command whose result lacks g2; empty for none */
    private static ConsoleBackend backend(String partial, String... topics) {
        return ScriptedCluster.backend((words, json) -> {
            String command = String.join(" ", words);
            String out = command.equals("topic list") ? "{\"items\": [" + String.join(",", topics) + "]}" : "{}";
            return !partial.isEmpty() && command.startsWith(partial)
                    ? new ChangeOutput(CliExitCodes.PARTIAL, out, "warning: broker group g2 was skipped")
                    : new ChangeOutput(CliExitCodes.OK, out, "");
        });
    }

    private JsonNode page(String path, ConsoleBackend user, List<String> outdated) {
        var cluster = new ClusterDescription(Stream.of("g1", "g2")
                .map(name -> new Group(name, "", 1, Optional.of(1), List.of()))
                .toList());
        Map<ClusterQuery<?>, QueryResult> results = Map.of(
                ClusterPoller.STATUS_QUERY,
                new DescribeCluster.Result(cluster, List.of(), new ClusterHealth(List.of()), ""),
                new DescribeCurrentUser(),
                new DescribeCurrentUser.Result(DescribeCallerResponse.getDefaultInstance(), outdated));
        ClusterQueryRunner withTwoBrokerGroups = new ClusterQueryRunner() {
            @Override
            @SuppressWarnings("unchecked") // Each result has the type of its query.
            public <R extends QueryResult> Response<R> runQuery(ClusterQuery<R> query) {
                QueryResult result = results.get(query);
                return result == null
                        ? user.queryRunner().runQuery(query)
                        : new Response<>((R) result, true, "", List.of());
            }
        };
        var visible = new UserSnapshotFilter(poller, withTwoBrokerGroups, () -> 0);
        return new ConsoleApiHandler(poller, visible, user, "anna", changes, CLOCK)
                .handleRead(path, Map.of())
                .body();
    }
}
