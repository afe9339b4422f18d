package io.argosy.console;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.CliExitCodes;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.TopicBrowser;
import io.argosy.admin.change.ClusterChange;
import io.argosy.admin.change.ResetGroupOffsets;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.health.ConsumerGroupHealth;
import io.argosy.admin.health.ConsumerGroupHealthRules;
import io.argosy.admin.health.DeadLetterTotals;
import io.argosy.admin.health.GroupMeasurements;
import io.argosy.admin.health.HealthIssue;
import io.argosy.admin.health.HealthIssueKind;
import io.argosy.admin.query.CountDelayedMessages;
import io.argosy.admin.query.CountFailureReasons;
import io.argosy.admin.query.DeletedResource;
import io.argosy.admin.query.DescribeBackup;
import io.argosy.admin.query.DescribeGroup;
import io.argosy.admin.query.DescribeTopic;
import io.argosy.admin.query.FindMessages;
import io.argosy.admin.query.ListBrokerGroups;
import io.argosy.admin.query.ListClients;
import io.argosy.admin.query.ListDelayedMessages;
import io.argosy.admin.query.ListDeletedResources;
import io.argosy.admin.query.ListResult;
import io.argosy.admin.query.ListTransactions;
import io.argosy.admin.query.LogUsage;
import io.argosy.client.ArgosyException;
import io.argosy.client.ClusterDescription;
import io.argosy.console.CachedClusterSnapshot.GroupSummary;
import io.argosy.console.CachedClusterSnapshot.TopicSummary;
import io.argosy.console.ClusterChangeRunner.ChangeOutput;
import io.argosy.proto.v1.FindMessagesRequest;
import io.argosy.wire.name.ResourceNames;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Serves the web console's JSON API with the permissions of one logged-in user, or of the console itself. Lists are
 * paginated from the cached cluster snapshot; detail pages query the cluster.
 */
final class ConsoleApiHandler {

    private static final int FOUND_MAX = 5;

    /** The maximum number of transactions listed per broker group. */
    private static final int TRANSACTIONS_MAX = 100;

    /**
     * The console's list of restorable resources shows at most this many deleted topics, and as many deleted consumer
     * groups.
     */
    private static final int DELETED_SHOWN = 100;

    private static final int LETTERS_SHOWN = 8;

    /** The pages that are not covered by the cached snapshot and always query the cluster. */
    private static final Set<String> UNCACHED = Set.of("messages", "timers", "transactions", "backup", "clients");

    /** An HTTP status and JSON body. */
    record JsonResponse(int status, ObjectNode body) {

        static JsonResponse error(int status, String text) {
            return new JsonResponse(status, JsonDocuments.object().put("error", text));
        }
    }

    private final ClusterPoller watcher;
    private final ClusterQueryRunner reader;
    private final MessagePageHandler messages;
    private final ClusterChangeRunner changes;
    private final BackgroundChangeRunner jobs;
    private final CachedQuery<ListResult<ListClients.Row>> clients;
    private final InstantSource clock;
    private final Supplier<CachedClusterSnapshot> sight;
    private final String user;

    /**
     * Creates the API handler for a logged-in user, or for the console itself if there are no logins.
     *
     * @param sight supplies the part of the cached cluster snapshot that the user may see
     * @param backend runs queries and changes with the user's credentials
     * @param user the user's name; empty for the console itself
     */
    ConsoleApiHandler(
            ClusterPoller watcher,
            Supplier<CachedClusterSnapshot> sight,
            ConsoleBackend backend,
            String user,
            BackgroundChangeRunner jobs,
            InstantSource clock) {

        this.jobs = jobs;
        this.watcher = watcher;
        this.sight = sight;
        this.user = user;
        this.reader = backend.reader();
        this.messages = new MessagePageHandler(reader);
        this.changes = backend.changes();
        this.clients = new CachedQuery<>(reader, new ListClients(""), System::nanoTime);
        this.clock = clock;
    }

    /**
     * Handles a read request.
     *
     * @param path the decoded path below {@code /api/}
     */
    JsonResponse read(String path, Map<String, String> query) {
        int slash = path.indexOf('/');
        String page = slash < 0 ? path : path.substring(0, slash);
        String thing = slash < 0 ? "" : path.substring(slash + 1);
        CachedClusterSnapshot known = sight.get();
        ObjectNode answer = JsonDocuments.object();
        if (!user.isEmpty()) {
            answer.put("user", user);
        }
        answer.put("now", clock.millis()).put("at", known.atMillis());
        known.problem().ifPresent(problem -> answer.put("problem", problem));
        known.lacks().ifPresent(lacks -> answer.put("lacks", lacks));
        List<HealthIssue> issues = known.issues();
        marks(answer.putObject("marks"), issues);
        answer.put("down", known.down());
        ArrayNode leaderless = answer.putArray("leaderless");
        issues.stream()
                .filter(issue -> issue.kind() == HealthIssueKind.NO_LEADER)
                .forEach(issue -> leaderless.add(issue.thing()));
        if (known.cluster().isEmpty()) {
            return new JsonResponse(known.problem().isEmpty() ? 202 : 200, answer);
        }
        ArrayNode brokerGroups = answer.putArray("brokerGroups");
        known.cluster().orElseThrow().groups().forEach(group -> brokerGroups.add(group.name()));
        if (known.down() && (UNCACHED.contains(page) || !thing.isEmpty())) {
            // The cluster is down, so a query would only wait for its timeout.
            return new JsonResponse(200, answer.put("failed", known.problem().orElseThrow()));
        }
        try {
            switch (page) {
                case "overview" -> overview(answer, known, issues);
                case "find" -> find(answer, known, query.getOrDefault("text", ""));
                case "topics" -> {
                    if (thing.isEmpty()) {
                        PagedListJson.list(
                                answer,
                                known.topics(),
                                query,
                                TopicSummary::name,
                                PagedListJson.topicOrder(query),
                                topic -> PagedListJson.json(topic, clock.millis()));
                        PagedListJson.put(answer, "rate", known.sum(known.topics(), TopicSummary::rate));
                        answer.set("logs", LogUsage.FIELDS.array(known.logs()));
                    } else {
                        topic(answer, known, thing);
                    }
                }
                case "groups" -> {
                    if (thing.isEmpty()) {
                        var order = PagedListJson.groupOrder(query);
                        PagedListJson.list(
                                answer, known.groups(), query, GroupSummary::name, order, PagedListJson::json);
                        PagedListJson.putStates(answer, known.groups());
                    } else {
                        group(answer, known, thing, query);
                    }
                }
                case "dead" -> {
                    if (thing.isEmpty()) {
                        PagedListJson.put(answer, "letters", known.waitingLetters());
                        var pending = known.letters().stream()
                                .filter(letters -> letters.waiting().orElse(letters.all()) > 0)
                                .toList();
                        var order = Comparator.comparingLong(DeadLetterTotals::known)
                                .reversed()
                                .thenComparing(DeadLetterTotals::group);
                        PagedListJson.list(answer, pending, query, DeadLetterTotals::group, order, PagedListJson::json);
                    } else {
                        letters(answer, known, thing, query);
                    }
                }
                case "messages" -> {
                    if (thing.isEmpty()) {
                        messages.list(answer, known, query);
                    } else {
                        messages.trace(answer, thing);
                    }
                }
                case "deleted" -> {
                    deleted(answer, DeletedResource.Kind.TOPIC);
                    deleted(answer, DeletedResource.Kind.GROUP);
                }
                case "timers" -> {
                    answer.set("hours", hours());
                    answer.set("next", reader.json(new ListDelayedMessages("", "", 20)));
                }
                case "transactions" -> {
                    answer.put("most", TRANSACTIONS_MAX);
                    answer.set("list", reader.json(new ListTransactions(false, TRANSACTIONS_MAX)));
                }
                case "cluster" -> {
                    answer.set("cluster", known.cluster().orElseThrow().json());
                    drainStatus(answer, known.cluster().orElseThrow());
                    listIssues(answer.putArray("troubles"), issues, HealthIssueKind.ConsolePage.CLUSTER);
                }
                case "backup" -> {
                    answer.set("list", reader.json(new DescribeBackup()));
                    listIssues(answer.putArray("issues"), issues, HealthIssueKind.ConsolePage.BACKUP);
                }
                case "clients" -> clients(answer, query);
                default -> {
                    return JsonResponse.error(404, "unknown API path");
                }
            }
        } catch (CommandFailure e) {
            answer.put("failed", e.getMessage()).put("refused", e.isPermanent());
        }
        return new JsonResponse(200, answer);
    }

    /**
     * Adds the most recently deleted topics or consumer groups to the response, along with the number of all restorable
     * ones.
     */
    private void deleted(ObjectNode answer, DeletedResource.Kind kind) {
        ListResult<DeletedResource> all = reader.report(new ListDeletedResources(kind));
        ArrayNode shown =
                answer.putObject(kind.command).put("all", all.items().size()).putArray("items");
        all.items().stream().limit(DELETED_SHOWN).map(all::json).forEach(shown::add);
    }

    /**
     * Counts the delayed messages that are due in the next 24 hours. Uses 15-minute intervals, so that the browser can
     * group them into hours of its own time zone. Returns an empty object if the user may not see cluster-wide counts.
     */
    private JsonNode hours() {
        return CommandFailure.unless(
                        CommandFailure::isPermanent,
                        () -> reader.json(new CountDelayedMessages(Duration.ofMinutes(15), 96)))
                .orElseGet(JsonDocuments::object);
    }

    /** Applies the change that the request describes, and returns its exit code and output. */
    JsonResponse change(String path, JsonNode request) {
        List<String> words = new ArrayList<>();
        request.path("words").forEach(word -> words.add(word.asText()));
        if (!path.equals("run") || words.isEmpty()) {
            return JsonResponse.error(404, "unknown API path");
        }
        if (watcher.snapshot().cluster().isEmpty()) {
            // Reject changes until the console has reached the cluster, because it cannot know yet whether a login is
            // required.
            return JsonResponse.error(503, "the console has not connected to the cluster yet; retry in a moment");
        }
        ChangeRequestDecoder decoded;
        try {
            decoded = new ChangeRequestDecoder(words);
        } catch (CommandFailure e) {
            return JsonResponse.error(403, e.getMessage());
        }
        Optional<ChangeOutput> ended = jobs.run(user, () -> apply(decoded));
        if (ended.isEmpty()) {
            return new JsonResponse(202, JsonDocuments.object().put("running", true));
        }
        ChangeOutput answer = ended.get();
        return new JsonResponse(
                200,
                JsonDocuments.object()
                        .put("exitCode", answer.exitCode())
                        .put("out", answer.out().strip())
                        .put("err", answer.err().strip().replaceFirst("^argosy: ", "")));
    }

    /** Adds to the response what still prevents the removal of each broker group that is being drained. */
    private void drainStatus(ObjectNode answer, CachedClusterSnapshot.Status cluster) {
        ObjectNode left = answer.putObject("left");
        if (cluster.groups().stream().anyMatch(ClusterDescription.Group::leaving)) {
            for (ListBrokerGroups.Row row :
                    reader.report(new ListBrokerGroups()).items()) {
                row.left()
                        .ifPresent(data ->
                                left.set(row.group().name(), data.fields().array(data.items())));
            }
        }
    }

    private static void listIssues(ArrayNode listed, List<HealthIssue> issues, HealthIssueKind.ConsolePage page) {
        issues.stream().filter(issue -> issue.kind().page() == page).forEach(issue -> listed.add(issue.json()));
    }

    /** Adds the menu badges: for each page, the number of issues that need attention and their highest severity. */
    private static void marks(ObjectNode marks, List<HealthIssue> issues) {
        for (HealthIssue issue : issues) {
            HealthIssueKind kind = issue.kind();
            if (kind.level().needsAttention()) {
                ObjectNode mark = marks.withObjectProperty(HealthIssueKind.word(kind.page()));
                mark.put("count", mark.path("count").asInt() + 1)
                        .put("kind", mark.path("kind").asText(HealthIssueKind.word(kind.level())));
            }
        }
    }

    private void overview(ObjectNode answer, CachedClusterSnapshot known, List<HealthIssue> all) {
        ArrayNode issues = answer.putArray("troubles");
        HealthIssue.shown(all).forEach(issue -> issues.add(issue.json()));
        long needed = all.stream()
                .filter(issue -> issue.kind().level().needsAttention())
                .count();
        answer.put("more", all.size() - issues.size()).put("needed", needed);
        PagedListJson.putStates(answer, known.groups());
        ObjectNode figures = answer.putObject("figures");
        PagedListJson.put(figures, "in", known.sum(known.topics(), TopicSummary::rate));
        PagedListJson.put(
                figures, "out", known.sum(known.groups(), group -> group.facts().taking()));
        figures.put("topics", known.topics().size());
        figures.put("groups", known.groups().size());
        PagedListJson.put(figures, "letters", known.waitingLetters());
        answer.set("cluster", known.cluster().orElseThrow().json());
        ArrayNode behind = answer.putArray("behind");
        known.groups().stream()
                .sorted(PagedListJson.groupOrder(Map.of()))
                .limit(FOUND_MAX)
                .forEach(group -> behind.add(PagedListJson.json(group)));
        ArrayNode busy = answer.putArray("busy");
        known.topics().stream()
                .sorted(PagedListJson.topicOrder(Map.of()))
                .limit(FOUND_MAX)
                .forEach(topic -> busy.add(PagedListJson.json(topic, clock.millis())));
    }

    private static void find(ObjectNode answer, CachedClusterSnapshot known, String text) {
        ArrayNode found = answer.putArray("found");
        known.groups().stream()
                .map(GroupSummary::name)
                .filter(name -> PagedListJson.has(name, text))
                .limit(FOUND_MAX)
                .forEach(name -> found.addObject().put("page", "groups").put("name", name));
        known.topics().stream()
                .map(TopicSummary::name)
                .filter(name -> PagedListJson.has(name, text))
                .limit(FOUND_MAX)
                .forEach(name -> found.addObject().put("page", "topics").put("name", name));
    }

    private void topic(ObjectNode answer, CachedClusterSnapshot known, String name) {
        answer.set("topic", reader.json(new DescribeTopic(name)));
        known.topic(name).ifPresent(topic -> answer.set("figures", PagedListJson.json(topic, clock.millis())));
        List<GroupSummary> all = known.groups().stream()
                .filter(group -> group.topics().contains(name))
                .map(group -> group.in(name))
                .sorted(PagedListJson.groupOrder(Map.of()))
                .toList();
        answer.put("readerCount", all.size()).put("moreMayRead", !known.isWhole());
        PagedListJson.putStates(answer, all);
        ArrayNode readers = answer.putArray("readers");
        all.stream().limit(PagedListJson.PAGE).forEach(group -> readers.add(PagedListJson.json(group)));
    }

    /**
     * Adds a consumer group's dead-letter counts, failure reasons and newest dead letters to the response.
     *
     * @param group the consumer group, which may have been deleted
     * @param query the URL parameters; {@code counted} works like an ETag, so the messages are not read again if it is
     *     still current
     */
    private void letters(ObjectNode answer, CachedClusterSnapshot known, String group, Map<String, String> query) {
        Optional<DeadLetterTotals> sum = known.lettersOf(group);
        sum.ifPresent(letters -> answer.set("figures", PagedListJson.json(letters)));
        String counted =
                user + " " + group + " " + sum.map(DeadLetterTotals::all).orElse(0L);
        answer.put("counted", counted);
        if (counted.equals(query.get("counted"))) {
            return;
        }
        var reasons = reader.report(new CountFailureReasons(group, CountFailureReasons.COUNT_DEFAULT));
        answer.set("letters", reasons.document());
        if (reasons.stored() > 0) {
            var newest = FindMessagesRequest.newBuilder()
                    .setNewestFirst(true)
                    .setTopic(ResourceNames.DEAD_LETTER_PREFIX + group);
            answer.set("newest", reader.json(new FindMessages(newest.build(), "", "", LETTERS_SHOWN)));
        }
    }

    private void group(ObjectNode answer, CachedClusterSnapshot known, String name, Map<String, String> query) {
        DescribeGroup.Result described = reader.report(new DescribeGroup(name));
        answer.set("group", described.document());
        Optional<GroupSummary> seen = known.group(name);
        if (seen.isPresent()) {
            answer.set("figures", PagedListJson.json(seen.get()));
            ArrayNode reasons = answer.putArray("reasons");
            List<ListClients.Row> clients = clientsOf(name);
            if (seen.get().state() != ConsumerGroupHealth.UNKNOWN) {
                GroupMeasurements facts =
                        seen.get().facts().with(ListClients.disconnected(clients), described.merged());
                ConsumerGroupHealthRules.explain(facts, known.letters(), known.ofCluster())
                        .forEach(reason -> reasons.add(reason.json()));
            }
            members(answer.putObject("members"), clients);
            MetricHistory.ChartRange span = query.getOrDefault("hours", "2").equals("24")
                    ? MetricHistory.ChartRange.DAY
                    : MetricHistory.ChartRange.TWO_HOURS;
            answer.put("stepMillis", span.stepMillis);
            ArrayNode past = answer.putArray("past");
            seen.get().past().writeTo(past, known.atMillis(), span);
            if (seen.get().state() != ConsumerGroupHealth.UNKNOWN) {
                // Set the last point of the lag chart to the lag that the page shows as a number. They could otherwise
                // differ, because the background poller may have recorded a newer lag in the meantime.
                past.set(past.size() - 1, seen.get().facts().lag());
            }
        }
    }

    /** Returns the group's connected and recently disconnected consumers, or an empty list if the query fails. */
    private List<ListClients.Row> clientsOf(String group) {
        // Ignore any failure to list the consumers, as happens without a leader or with older brokers. The rest of the
        // consumer group's page is still useful.
        return CommandFailure.unless(
                        any -> true, () -> reader.report(new ListClients(group)).items())
                .orElse(List.of());
    }

    /**
     * Adds each connected consumer's consumption rate to {@code members}, in messages per second summed over all broker
     * groups.
     */
    private static void members(ObjectNode members, List<ListClients.Row> clients) {
        Map<String, Double> rates = new LinkedHashMap<>();
        for (ListClients.Row row : clients) {
            row.takenPerSecond()
                    .filter(rate -> row.isConnected())
                    .ifPresent(rate -> rates.merge(row.client().getClientId(), rate, Double::sum));
        }
        rates.forEach(members::put);
    }

    /** Adds one page of the client list, which has a row for each client and broker group. */
    private void clients(ObjectNode answer, Map<String, String> query) {
        ListResult<ListClients.Row> all = clients.get();
        List<ListClients.Row> found = all.items().stream()
                .filter(row -> row.isConnected() || !row.client().getGroup().equals(TopicBrowser.READER_GROUP))
                .filter(row -> PagedListJson.has(nameAndGroup(row), query.getOrDefault("find", "")))
                .toList();
        Set<String> connected = found.stream()
                .filter(ListClients.Row::isConnected)
                .map(row -> row.client().getClientId())
                .collect(Collectors.toSet());
        answer.put("connected", connected.size());
        var order = Comparator.comparing((ListClients.Row row) -> !row.isConnected())
                .thenComparing(ConsoleApiHandler::nameAndGroup);
        PagedListJson.list(answer, found, query, ConsoleApiHandler::nameAndGroup, order, all::json);
    }

    private static String nameAndGroup(ListClients.Row row) {
        return row.client().getClientId() + " " + row.client().getGroup();
    }

    private ChangeOutput apply(ChangeRequestDecoder request) {
        try {
            ClusterChange change = request.change();
            ChangeOutput answer = changes.run(change, request.brokerGroups());
            if (change instanceof ResetGroupOffsets seek && !seek.request().getDryRun()) {
                watcher.onOffsetReset(seek.request().getGroup());
            }
            return answer;
        } catch (CommandFailure e) {
            return new ChangeOutput(e.exitCode(), "", e.getMessage());
        } catch (RuntimeException e) {
            int exitCode = e instanceof ArgosyException.Refused ? CliExitCodes.REFUSED : CliExitCodes.FAILED;
            return new ChangeOutput(exitCode, "", String.valueOf(e.getMessage()));
        } finally {
            watcher.pollSoon();
        }
    }
}
