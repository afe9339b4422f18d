package io.argosy.cli.users;

import static io.argosy.cli.TestClusters.pushConsumer;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.admin.CliExitCodes;
import io.argosy.cli.OperatedCluster;
import io.argosy.cli.Run;
import io.argosy.cli.TestClusters;
import io.argosy.client.ArgosyClient;
import io.argosy.client.PushConsumer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Operators who log in as users, without the cluster secret. Their permissions apply even with access control off. */
final class OperatorUsersTest {

    @TempDir
    private static Path directory;

    @AutoClose
    private static OperatedCluster cluster;

    @BeforeAll
    static void start() throws IOException {
        cluster = OperatedCluster.startWithOneReplica(directory);
        saveSecret("root", cluster.run("user create root --superuser -o json"));
    }

    private static void saveSecret(String user, Run created) throws IOException {
        created.assertSucceeded();
        Files.writeString(directory.resolve(user), created.text("secret"));
    }

    /** Puts the login options before the command. */
    private static Run runAs(String user, String... args) {
        String secretFile = directory.resolve(user).toString();
        String[] login = {"--user", user, "--user-secret-file", secretFile, "--endpoints", cluster.endpoints()};
        return Run.runWithOptions(login, Run.splitArgs(args));
    }

    private static Run runOk(String user, String... args) {
        return runAs(user, args).assertSucceeded();
    }

    private static void assertRejected(String grant, String user, String... args) {
        Run run = runAs(user, args);
        assertThat(run.exitCode()).as(String.join(" ", args)).isEqualTo(CliExitCodes.REJECTED);
        run.assertErrContains("'argosy acl grant " + user + " " + grant + "'");
    }

    private static List<String> names(Run list) throws IOException {
        return list.items().findValuesAsText("name");
    }

    private static List<String> topicsWithKey(String user, String key) throws IOException {
        return runOk(user, "message query --key", key, "-o", "json").items().findValuesAsText("topic");
    }

    @Test
    void superuserManagesUsersAndPermissionsWithoutClusterSecret() throws IOException {
        saveSecret("lead", runOk("root", "user create lead --superuser -o json"));
        // The whole output, as a shell redirection would save it.
        Files.writeString(
                directory.resolve("lead"), runOk("lead", "user secret lead").out());
        runOk("lead", "user secret lead --end");

        assertThat(names(runOk("lead", "user list -o json"))).contains("root", "lead");
        runOk("lead", "user whoami").assertOutContains("lead is a superuser");
        runOk("lead", "acl test lead manage cluster").assertOutContains("yes");
        runOk("lead", "cluster status");
        runOk("lead", "raft status");
        runAs("lead", "raft transfer").assertFailed(CliExitCodes.REJECTED, "ARGOSY_SECRET_FILE");
    }

    @Test
    void listingRequiresDescribePermissionAndReadingRequiresSubscribePermission() throws IOException {
        saveSecret("clerk", runOk("root", "user create clerk -o json"));
        for (String topic : List.of("clerk-a", "clerk-b")) {
            runOk("root", "topic create", topic);
            cluster.run("produce", topic, "-m", "a secret text", "-k", "key-7");
        }
        assertThat(names(runOk("clerk", "topic list -o json"))).isEmpty();
        runOk("clerk", "topic list")
                .assertErrContains("only resources for which this user has the describe permission");
        assertRejected("describe topic:clerk-a", "clerk", "topic describe clerk-a");
        assertRejected("describe cluster", "clerk", "raft status");
        runOk("clerk", "cluster status").assertErrContains("describe cluster");

        runOk("root", "acl grant clerk describe topic:clerk-a");
        assertThat(names(runOk("clerk", "topic list -o json"))).containsExactly("clerk-a");
        assertThat(runOk("clerk", "topic list").out()).contains("STORED").doesNotContain("LOG FREE");
        assertThat(runOk("clerk", "topic describe clerk-a").out())
                .contains("STORED")
                .doesNotContain("LOG FREE");
        JsonNode found = runOk("clerk", "message list clerk-a -o json").items().get(0);
        assertThat(found.toString())
                .contains("\"lacks\":\"subscribe topic:clerk-a\"")
                .doesNotContain("secret text", "key-7");
        assertRejected("subscribe topic:clerk-a", "clerk", "message query clerk-a --key key-7");
        assertThat(topicsWithKey("clerk", "key-7")).isEmpty();
        String id = found.get("messageId").asText();
        assertThat(runOk("clerk", "message explain", id, "-o", "json").out())
                .contains("stored in clerk-a")
                .doesNotContain("secret text", "key-7");
        assertRejected("manage topic:clerk-a", "clerk", "topic alter clerk-a --retention 2h");

        runOk("root", "acl grant clerk subscribe topic:clerk-a");
        runOk("clerk", "message get", id).assertOutContains("a secret text", "key-7");
        assertThat(topicsWithKey("clerk", "key-7")).containsExactly("clerk-a");
        assertThat(topicsWithKey("root", "key-7")).containsExactly("clerk-b", "clerk-a");
        runOk("root", "acl grant clerk manage topic:clerk-*");
        runOk("clerk", "topic alter clerk-b --retention 2h");
        runOk("clerk", "topic delete clerk-b --yes");

        runOk("root", "topic create vault");
        runOk("root", "topic delete vault --yes");
        assertThat(runOk("clerk", "topic list --deleted").out())
                .contains("clerk-b")
                .doesNotContain("vault");
        runAs("clerk", "topic undelete vault --as clerk-c").assertErrContains("no deleted topic vault");
        runOk("root", "acl grant clerk describe topic:vault");
        assertRejected("manage topic:vault", "clerk", "topic undelete vault --as clerk-c");
        assertRejected("manage topic:vault", "clerk", "topic undelete clerk-b --as vault");
        assertRejected("subscribe topic:clerk-b", "clerk", "topic undelete clerk-b --as clerk-c");
        runOk("root", "acl grant clerk subscribe topic:clerk-b");
        assertRejected("publish topic:clerk-a", "clerk", "topic undelete clerk-b --as clerk-a --replace");
        runOk("root", "acl grant clerk publish topic:clerk-c");
        runOk("clerk", "topic undelete clerk-b --as clerk-c");
        await().untilAsserted(
                        () -> assertThat(auditEvents("changes")).contains("'clerk' undelete topic topic:clerk-b done"));
        runOk("clerk", "topic delete clerk-c --yes");
        runOk("clerk", "topic undelete clerk-c"); // The original name needs no subscribe permission.
        runOk("clerk", "topic delete clerk-c --permanent --yes");

        runOk("root", "acl grant clerk manage group:clerk-*");
        runOk("clerk", "group create clerk-g");
        runOk("clerk", "group delete clerk-g --yes");
        for (String group : List.of("group:clerk-g", "group:clerk-h")) {
            assertRejected("subscribe " + group, "clerk", "group undelete clerk-g --as clerk-h");
            runOk("root", "acl grant clerk subscribe", group);
        }
        runOk("clerk", "group undelete clerk-g --as clerk-h");
        runOk("clerk", "group delete clerk-h --permanent --yes");
    }

    @Test
    void consumerFailureTextRequiresPermissionsOnItsTopicAndGroup() throws IOException {
        runOk("root", "topic create loans");
        runOk("root", "group create lenders --delays 1h");
        List<String> ids = new ArrayList<>();
        for (String key : List.of("loan-1", "loan-22")) {
            ids.add(cluster.run("produce loans -m x -k", key, "-o", "json").text("messageId"));
        }
        try (ArgosyClient client = TestClusters.client(cluster.endpoints())) {
            PushConsumer lenders = pushConsumer(client, "lenders", "loans", message -> {
                throw new IllegalStateException("broke: " + message.keys());
            });
            try (lenders) {
                await().atMost(Duration.ofSeconds(90))
                        .until(() -> runOk("root", "group describe lenders")
                                .out()
                                .contains("retry: 2, last failure: java.lang.IllegalStateException: broke: [loan-#]"));
            }
        }

        assertThat(runOk("root", "group describe lenders -o json").json().get("clients"))
                .noneMatch(client -> client.asText().isEmpty());
        for (List<String> rights :
                List.of(List.of("topic:loans"), List.of("group:lenders"), List.of("topic:loans", "group:lenders"))) {
            String user = "reads-" + String.join("-", rights).replace(':', '-');
            saveSecret(user, runOk("root", "user create", user, "-o", "json"));
            runOk("root", "acl grant", user, "describe", "topic:loans");
            runOk("root", "acl grant", user, "describe", "group:lenders");
            rights.forEach(right -> runOk("root", "acl grant", user, "subscribe", right));

            for (Run told : List.of(
                    runOk(user, "group describe lenders -o json"),
                    runOk(user, "message explain", ids.get(0), "-o", "json"))) {
                assertThat(told.out().contains("broke: "))
                        .as(user + ": " + told.out())
                        .isEqualTo(rights.size() == 2);
            }
        }
    }

    @Test
    void idsAndHandlesLeakNothingAboutUnauthorizedTopics() throws IOException {
        saveSecret("nosy", runOk("root", "user create nosy -o json"));
        runOk("root", "topic create hidden");
        String id = cluster.run("produce hidden -m a -o json").text("messageId");
        String unknown = id.substring(0, id.length() - 1) + (id.endsWith("0") ? "1" : "0");

        for (String command : List.of("get", "explain")) {
            Run hidden = runAs("nosy", "message", command, id);
            Run none = runAs("nosy", "message", command, unknown);

            assertThat(hidden.exitCode()).isEqualTo(none.exitCode()).isEqualTo(CliExitCodes.REJECTED);
            assertThat(hidden.err().replace(id, "ID"))
                    .isEqualTo(none.err().replace(unknown, "ID"))
                    .contains("no message has the ID ID");
        }
        String handle = cluster.run("produce hidden -m a --after 1h -o json").text("recallHandle");
        assertThat(runAs("nosy", "timer recall", handle))
                .satisfies(rejected -> assertThat(rejected.exitCode()).isEqualTo(CliExitCodes.REJECTED))
                .satisfies(rejected -> assertThat(rejected.err()).doesNotContain("hidden"));
    }

    @Test
    void changesAreAuditedWithTheOperatorsNameAndWithoutSecrets() throws IOException {
        Run created = runOk("root", "user create noted -o json");
        saveSecret("noted", created);
        runOk("root", "topic create noted");
        assertThat(runAs("root", "topic create noted").exitCode()).isNotZero();
        cluster.run("topic alter noted --retention 2h");

        await().untilAsserted(() -> assertThat(auditEvents("changes"))
                .containsSubsequence(
                        "'' alter topic topic:noted done",
                        "'root' create topic topic:noted refused",
                        "'root' create topic topic:noted done",
                        "'root' change cluster settings  done"));
        assertThat(runOk("root", "audit list").out())
                .contains("create user noted", "(cluster secret)")
                .doesNotContain(created.text("secret"));
        assertThat(runOk("root", "audit list -n 1 --since 1h -o json").items()).hasSize(1);
        runAs("noted", "audit list").assertExitCode(CliExitCodes.REJECTED);
    }

    @Test
    void auditLogRecordsReadsAndRejectionsAndFailedLogins() throws IOException {
        saveSecret("reader", runOk("root", "user create reader -o json"));
        runOk("root", "topic create letters");
        cluster.run("produce letters -m", "a secret text");
        runOk("root", "acl grant reader subscribe topic:letters");
        assertRejected("describe topic:letters", "reader", "message list letters");
        runOk("root", "acl grant reader describe topic:letters");
        runOk("reader", "message list letters");
        runOk("reader", "message list letters");
        Files.writeString(directory.resolve("guest"), "guessed");
        for (int i = 0; i < 5; i++) {
            runAs("guest", "user whoami").assertErrContains("there is no user 'guest' with this secret");
        }
        runAs("guest", "user whoami").assertErrContains("after 5 consecutive wrong secrets");

        await().untilAsserted(() ->
                assertThat(auditEvents("reads")).containsOnlyOnce("'reader' read messages topic:letters done"));
        await().untilAsserted(() ->
                assertThat(auditEvents("refusals")).contains("'reader' find messages topic:letters refused"));
        await().untilAsserted(() -> assertThat(auditEvents("logins")).contains("'' log in user:guest refused"));
        assertThat(auditEvents("rights"))
                .isNotEmpty()
                .allMatch(change -> change.startsWith("'root' change cluster settings")
                        || change.startsWith("'lead' change cluster settings")
                        || change.startsWith("'' change cluster settings"));
        assertThat(auditEvents("changes")).noneMatch(change -> change.contains("read messages"));
        runOk("root", "audit list --kind all")
                .assertOutContains("read messages topic:letters", "log in user:guest", "create user reader");
    }

    @Test
    void eachRejectedCommandIsAuditedPerTopic() throws IOException {
        saveSecret("rival", runOk("root", "user create rival -o json"));
        for (String topic : List.of("rival-a", "rival-b")) {
            runOk("root", "topic create", topic);
            assertRejected("manage topic:" + topic, "rival", "topic alter", topic, "--retention", "2h");
            assertRejected("manage topic:" + topic, "rival", "topic delete", topic, "--yes");
        }

        await().untilAsserted(() -> assertThat(auditEvents("refusals"))
                .contains(
                        "'rival' alter topic topic:rival-a refused",
                        "'rival' alter topic topic:rival-b refused",
                        "'rival' delete topic topic:rival-a refused",
                        "'rival' delete topic topic:rival-b refused"));
    }

    private static List<String> auditEvents(String kind) throws IOException {
        List<String> changes = new ArrayList<>();
        for (JsonNode change :
                runOk("root", "audit list --kind", kind, "-o", "json").items()) {
            changes.add("'" + change.get("user").asText() + "' "
                    + change.get("action").asText() + " "
                    + change.get("resource").asText() + " "
                    + change.get("outcome").asText());
        }
        return changes;
    }

    @Test
    void rejectedSuperuserCommandNamesTheRequiredRole() throws IOException {
        saveSecret("plain", runOk("root", "user create plain -o json"));

        for (String line : List.of("acl missing", "namespace list", "user secret plain", "audit list", "user list")) {
            Run run = runAs("plain", line);
            assertThat(run.exitCode()).as(line).isEqualTo(CliExitCodes.REJECTED);
            assertThat(run.out()).isEmpty();
            assertThat(run.err())
                    .contains("user 'plain' is not a superuser, and only superusers can")
                    .doesNotContain("--superuser true", "1970", "unreachable");
        }
    }

    @Test
    void remotingAdminAccessAndTopicAndGroupQuotasAreSetPerUser() throws IOException {
        runOk("root", "user create tenant --remoting-admin false");

        JsonNode limited =
                runOk("root", "user alter tenant --topics 5 --groups 7 -o json").json();
        JsonNode enabled =
                runOk("root", "user alter tenant --remoting-admin true -o json").json();

        assertThat(limited.get("quotas").toString()).isEqualTo("{\"topics\":5,\"groups\":7}");
        assertThat(limited.get("remotingAdmin").asBoolean()).isFalse();
        assertThat(enabled.get("remotingAdmin").asBoolean()).isTrue();
        runOk("root", "audit list --kind rights -o json")
                .assertOutContains("user tenant remoting-admin false", "user tenant topics 5");
    }

    @Test
    void unauthenticatedCallersCannotRunAdminCommands() throws IOException {
        Files.writeString(directory.resolve("stranger"), "guessed");

        runAs("stranger", "topic list")
                .assertFailed(CliExitCodes.REJECTED, "there is no user 'stranger' with this secret");
    }
}
