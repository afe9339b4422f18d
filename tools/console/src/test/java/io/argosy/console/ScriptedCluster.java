package io.argosy.console;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.admin.BrokerGroupFanOut.GroupResult;
import io.argosy.admin.CliExitCodes;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.change.ConfigureGroup;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.health.ClusterHealth;
import io.argosy.admin.health.HealthIssue;
import io.argosy.admin.health.HealthIssueKind;
import io.argosy.admin.health.Samples;
import io.argosy.admin.query.ClusterQuery;
import io.argosy.admin.query.CountDeadLetters;
import io.argosy.admin.query.CountFailureReasons;
import io.argosy.admin.query.DescribeCluster;
import io.argosy.admin.query.DescribeCurrentUser;
import io.argosy.admin.query.DescribeGroup;
import io.argosy.admin.query.DisplayMessage;
import io.argosy.admin.query.FindMessages;
import io.argosy.admin.query.ListClients;
import io.argosy.admin.query.ListGroups;
import io.argosy.admin.query.ListResult;
import io.argosy.admin.query.ListTopics;
import io.argosy.admin.query.MessageFinder;
import io.argosy.admin.query.Partitions;
import io.argosy.admin.query.QueryResult;
import io.argosy.client.ClusterDescription;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.client.internal.admin.BrokerGroupAdmin.ListedTopic;
import io.argosy.console.ClusterChangeRunner.ChangeOutput;
import io.argosy.proto.v1.AccessMode;
import io.argosy.proto.v1.ClientEnd;
import io.argosy.proto.v1.ClientInfo;
import io.argosy.proto.v1.DescribeCallerResponse;
import io.argosy.proto.v1.DescribeGroupResponse;
import io.argosy.proto.v1.FoundMessage;
import io.argosy.proto.v1.TopicFigures;
import io.argosy.proto.v1.TopicInfo;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** Answers the console's queries from a script, which names each query by the equivalent CLI command. */
@FunctionalInterface
interface ScriptedCluster {

    /** @param json true for a query, false for the command behind a button */
    ChangeOutput respond(List<String> args, boolean json);

    private static String command(ClusterQuery<?> query) {
        if (query instanceof FindMessages find) {
            String key = find.filter().getKey();
            return "message " + (key.isEmpty() ? "list" : "query") + " --limit=" + find.limit() + option("--key=", key)
                    + option("--id=", find.filter().getMessageId())
                    + option("--from=", find.fromTime()) + option("--to=", find.toTime())
                    + option("-- ", find.filter().getTopic());
        }
        return Map.<ClusterQuery<?>, String>of(
                        new DescribeCurrentUser(),
                        "user whoami",
                        new DescribeCluster(false),
                        "cluster status --no-groups",
                        new ListTopics(),
                        "topic list",
                        new ListGroups(),
                        "group list",
                        new CountDeadLetters(""),
                        "dlq list",
                        new ListClients(""),
                        "client list")
                .getOrDefault(query, query.toString().replaceAll("\\W+", " "));
    }

    private static String option(String name, String value) {
        return value.isEmpty() ? "" : " " + name + value;
    }

    static ConsoleBackend backend(ScriptedCluster script) {
        ClusterQueryRunner reader = new ClusterQueryRunner() {
            @Override
            @SuppressWarnings("unchecked") // toReport returns the result type of each query.
            public <R extends QueryResult> Response<R> runQuery(ClusterQuery<R> query) {
                ChangeOutput response = runScript(script, query);
                return toResponse((R) toReport(query, parse(response)), response);
            }

            @Override
            public Response<JsonNode> runQueryAsJson(ClusterQuery<?> query) {
                ChangeOutput response = runScript(script, query);
                return toResponse(parse(response), response);
            }
        };
        return new ConsoleBackend(
                reader,
                (change, brokerGroups) -> script.respond(
                        List.of(
                                "group",
                                "resume",
                                ((ConfigureGroup) change).request().getName()),
                        false));
    }

    /** A partial result lacks broker group g2. */
    private static <R> ClusterQueryRunner.Response<R> toResponse(R report, ChangeOutput output) {
        boolean complete = output.exitCode() == CliExitCodes.OK;
        return new ClusterQueryRunner.Response<>(report, complete, output.err(), complete ? List.of() : List.of("g2"));
    }

    private static ChangeOutput runScript(ScriptedCluster script, ClusterQuery<?> query) {
        ChangeOutput response = script.respond(List.of(command(query).split(" ")), true);
        if (response.exitCode() != CliExitCodes.OK && response.exitCode() != CliExitCodes.PARTIAL) {
            throw new CommandFailure(response.exitCode(), response.err().replaceFirst("^argosy: ", ""));
        }
        return response;
    }

    private static JsonNode parse(ChangeOutput response) {
        try {
            return JsonDocuments.MAPPER.readTree(response.out());
        } catch (JsonProcessingException e) {
            throw new AssertionError(e);
        }
    }

    private static QueryResult toReport(ClusterQuery<?> query, JsonNode json) {
        JsonNode items = json.path("items");
        if (query instanceof DescribeCurrentUser) {
            AccessMode mode = AccessMode.valueOf(
                    "ACCESS_MODE_" + json.path("access").asText("off").toUpperCase(Locale.ROOT));
            return new DescribeCurrentUser.Result(
                    DescribeCallerResponse.newBuilder()
                            .setUser(json.path("user").asText())
                            .setAccess(mode)
                            .build(),
                    List.of());
        }
        if (query instanceof DescribeCluster) {
            List<HealthIssue> issues = Samples.mapItems(
                    json.path("troubles"),
                    node -> new HealthIssue(
                            HealthIssueKind.valueOf(node.path("code").asText()),
                            node.path("thing").asText(),
                            node.path("what").asText()));
            return new DescribeCluster.Result(
                    new ClusterDescription(List.of()), List.of(), new ClusterHealth(issues), "");
        }
        if (query instanceof ListTopics) {
            return new ListResult<>("Topic", Samples.mapItems(items, ScriptedCluster::topic), ListTopics.FIELDS);
        }
        if (query instanceof ListGroups) {
            return new ListResult<>("ConsumerGroup", Samples.mapItems(items, Samples::groupRow), ListGroups.FIELDS);
        }
        if (query instanceof CountDeadLetters) {
            return new ListResult<>(
                    "DeadLetters", Samples.mapItems(items, ScriptedCluster::deadLetters), CountDeadLetters.FIELDS);
        }
        if (query instanceof ListClients) {
            return new ListResult<>("Client", Samples.mapItems(items, ScriptedCluster::client), ListClients.FIELDS);
        }
        if (query instanceof FindMessages) {
            return new FindMessages.Result(
                    new MessageFinder.Result(
                            Samples.mapItems(items, ScriptedCluster::message), true, 0, List.of(), false),
                    Optional.empty());
        }
        if (query instanceof DescribeGroup group) {
            var response = DescribeGroupResponse.newBuilder();
            json.path("queueLags").forEach(lag -> response.addQueuesBuilder().setLag(lag.asLong()));
            var brokerGroup = new Group("g1", "", 1, Optional.of(1), List.of());
            return new DescribeGroup.Result(
                    group.name(), List.of(new GroupResult<>(brokerGroup, response.build())), Partitions.NONE);
        }
        if (query instanceof CountFailureReasons reasons) {
            return new CountFailureReasons.Result(reasons.group(), 0, 0, List.of());
        }
        throw new AssertionError("no scripted result for " + query);
    }

    private static ListTopics.Row topic(JsonNode row) {
        TopicInfo settings = TopicInfo.newBuilder()
                .setName(row.path("name").asText())
                .setQueueCount(row.path("queues").asInt())
                .build();
        TopicFigures figures = TopicFigures.newBuilder()
                .setMessages(row.path("messages").asLong())
                .setWritten(row.path("written").asLong())
                .build();
        return new ListTopics.Row(
                new ListedTopic(settings, row.has("messages") ? Optional.of(figures) : Optional.empty()),
                row.path("brokerGroup").asText());
    }

    private static CountDeadLetters.DeadLetterCounts deadLetters(JsonNode row) {
        return new CountDeadLetters.DeadLetterCounts(
                row.path("name").asText(),
                row.path("brokerGroup").asText(),
                row.path("letters").asLong(),
                Optional.ofNullable(row.get("waiting")).map(JsonNode::asLong),
                Optional.of(new CountDeadLetters.RepeatedFailures(
                        row.path("failedAgain").asLong(), false)));
    }

    private static ListClients.Row client(JsonNode row) {
        ClientInfo client = ClientInfo.newBuilder()
                .setClientId(row.path("name").asText())
                .setGroup(row.path("group").asText())
                .setEnd(row.has("leftAt") ? ClientEnd.CLIENT_END_GOODBYE : ClientEnd.CLIENT_END_NONE)
                .build();
        return new ListClients.Row(client, "g1", Instant.ofEpochMilli(Samples.millis(row, "leftAt")));
    }

    private static DisplayMessage message(JsonNode row) {
        var message = io.argosy.proto.v2.Message.newBuilder();
        message.getSystemPropertiesBuilder().setMessageId(row.path("messageId").asText());
        return DisplayMessage.of(
                FoundMessage.newBuilder()
                        .setMessage(message.build().toByteString())
                        .setOffset(0)
                        .setStoredMillis(Samples.millis(row, "storedAt"))
                        .build(),
                "g1");
    }
}
