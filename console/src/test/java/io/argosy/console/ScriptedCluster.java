package io.argosy.console;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.ExitCodes;
import io.argosy.admin.format.Json;
import io.argosy.admin.query.CountDeadLetters;
import io.argosy.admin.query.DescribeCaller;
import io.argosy.admin.query.DescribeCluster;
import io.argosy.admin.query.FindMessages;
import io.argosy.admin.query.ListClients;
import io.argosy.admin.query.ListGroups;
import io.argosy.admin.query.ListTopics;
import io.argosy.admin.query.Query;
import java.util.List;
import java.util.Map;

/** Answers the console's queries from a script, which names each query by the equivalent CLI command. */
@FunctionalInterface
interface ScriptedCluster {

    /** @param json true for a query, false for the command behind a button */
    Commands.Answer answer(List<String> words, boolean json);

    static Backend backend(ScriptedCluster script) {
        return new Backend(
                query -> response(script.answer(List.of(command(query).split(" ")), true)),
                words -> script.answer(words, false));
    }

    private static ClusterReader.Response response(Commands.Answer answer) {
        if (answer.exitCode() != ExitCodes.OK && answer.exitCode() != ExitCodes.PARTIAL) {
            throw new CommandFailure(answer.exitCode(), answer.err().replaceFirst("^argosy: ", ""));
        }
        try {
            return new ClusterReader.Response(
                    Json.MAPPER.readTree(answer.out()), answer.exitCode() == ExitCodes.OK, answer.err());
        } catch (JsonProcessingException e) {
            throw new AssertionError(e);
        }
    }

    private static String command(Query<?> query) {
        if (query instanceof FindMessages find) {
            String key = find.filter().getKey();
            return "message " + (key.isEmpty() ? "list" : "query") + " --limit=" + find.limit() + option("--key=", key)
                    + option("--from=", find.from()) + option("--to=", find.to())
                    + option("-- ", find.filter().getTopic());
        }
        return Map.<Query<?>, String>of(
                        new DescribeCaller(),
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
}
