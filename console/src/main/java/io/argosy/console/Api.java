package io.argosy.console;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.ExitCodes;
import io.argosy.admin.QueueReading;
import io.argosy.admin.change.Change;
import io.argosy.admin.change.SeekGroup;
import io.argosy.admin.format.Json;
import io.argosy.admin.health.GroupFacts;
import io.argosy.admin.health.GroupState;
import io.argosy.admin.health.GroupTroubles;
import io.argosy.admin.health.LetterSum;
import io.argosy.admin.health.Trouble;
import io.argosy.admin.health.TroubleKind;
import io.argosy.admin.query.CountFailureReasons;
import io.argosy.admin.query.CountTimers;
import io.argosy.admin.query.Deleted;
import io.argosy.admin.query.DescribeGroup;
import io.argosy.admin.query.DescribeTopic;
import io.argosy.admin.query.FindMessages;
import io.argosy.admin.query.ListBrokerGroups;
import io.argosy.admin.query.ListClients;
import io.argosy.admin.query.ListDeleted;
import io.argosy.admin.query.ListTimers;
import io.argosy.admin.query.ListTransactions;
import io.argosy.admin.query.Listing;
import io.argosy.client.ArgosyException;
import io.argosy.client.ClusterDescription;
import io.argosy.console.Known.Group;
import io.argosy.console.Known.Topic;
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
 * Serves the console's JSON API for one identity. Lists are paginated from the cached cluster snapshot; detail pages
 * query the cluster.
 */
final class Api {

    private static final int FOUND_MAX = 5;

    /** The maximum number of transactions listed per broker group. */
    private static final int TRANSACTIONS_MAX = 100;

    /** The maximum number of deleted topics, and of deleted consumer groups, that are listed. */
    private static final int DELETED_SHOWN = 100;

    private static final int LETTERS_SHOWN = 8;

    /** The pages that are not covered by the cached snapshot and always query the cluster. */
    private static final Set<String> ASKED = Set.of("messages", "timers", "transactions", "clients");

    /** An HTTP status and JSON body. */
    record Reply(int status, JsonNode body) {}

    private final Watcher watcher;
    private final ClusterReader reader;
    private final MessageAnswers messages;
    private final ChangeRunner changes;
    private final Jobs jobs;
    private final Lately<Listing<ListClients.Row>> clients;
    private final InstantSource clock;
    private final Supplier<Known> sight;
    private final String user;

    /**
     * Creates the API for one identity.
     *
     * @param sight supplies the part of the cluster snapshot that this identity may see
     * @param backend the cluster access of the user, or of the console itself
     * @param user the user's name; empty for the console itself
     */
    Api(Watcher watcher, Supplier<Known> sight, Backend backend, String user, Jobs jobs, InstantSource clock) {
        ClusterReader reader = backend.reader();
        this.jobs = jobs;
        this.watcher = watcher;
        this.sight = sight;
        this.user = user;
        this.reader = reader;
        this.messages = new MessageAnswers(reader);
        this.changes = backend.changes();
        this.clients = new Lately<>(reader, new ListClients(""), System::nanoTime);
        this.clock = clock;
    }

    static ObjectNode error(String text) {
        return Json.object().put("error", text);
    }

    /**
     * Handles a read request.
     *
     * @param path the decoded path below {@code /api/}
     */
    Reply read(String path, Map<String, String> query) {
        int slash = path.indexOf('/');
        String page = slash < 0 ? path : path.substring(0, slash);
        String thing = slash < 0 ? "" : path.substring(slash + 1);
        Known known = sight.get();
        ObjectNode answer = Json.object();
        if (!user.isEmpty()) {
            answer.put("user", user);
        }
        answer.put("now", clock.millis()).put("at", known.atMillis());
        known.problem().ifPresent(problem -> answer.put("problem", problem));
        known.lacks().ifPresent(lacks -> answer.put("lacks", lacks));
        List<Trouble> troubles = known.troubles();
        marks(answer.putObject("marks"), troubles);
        answer.put("down", known.down());
        ArrayNode leaderless = answer.putArray("leaderless");
        troubles.stream()
                .filter(trouble -> trouble.kind() == TroubleKind.NO_LEADER)
                .forEach(trouble -> leaderless.add(trouble.thing()));
        if (known.cluster().isEmpty()) {
            return new Reply(known.problem().isEmpty() ? 202 : 200, answer);
        }
        ArrayNode brokerGroups = answer.putArray("brokerGroups");
        known.cluster().orElseThrow().groups().forEach(group -> brokerGroups.add(group.name()));
        if (known.down() && (ASKED.contains(page) || !thing.isEmpty())) {
            // The cluster is down, so a query would only wait for its timeout.
            return new Reply(200, answer.put("failed", known.problem().orElseThrow()));
        }
        try {
            switch (page) {
                case "overview" -> overview(answer, known, troubles);
                case "find" -> find(answer, known, query.getOrDefault("text", ""));
                case "topics" -> {
                    if (thing.isEmpty()) {
                        Lists.list(
                                answer,
                                known.topics(),
                                query,
                                Topic::name,
                                Lists.topicOrder(query),
                                topic -> Lists.json(topic, clock.millis()));
                        Lists.put(answer, "rate", known.sum(known.topics(), Topic::rate));
                    } else {
                        topic(answer, known, thing);
                    }
                }
                case "groups" -> {
                    if (thing.isEmpty()) {
                        Lists.list(answer, known.groups(), query, Group::name, Lists.groupOrder(query), Lists::json);
                        Lists.putStates(answer, known.groups());
                    } else {
                        group(answer, known, thing, query);
                    }
                }
                case "dead" -> {
                    if (thing.isEmpty()) {
                        Lists.put(answer, "letters", known.waitingLetters());
                        Lists.list(
                                answer,
                                known.letters().stream()
                                        .filter(letters -> letters.waiting().orElse(letters.all()) > 0)
                                        .toList(),
                                query,
                                LetterSum::group,
                                Comparator.comparingLong(LetterSum::known)
                                        .reversed()
                                        .thenComparing(LetterSum::group),
                                Lists::json);
                    } else {
                        letters(answer, known, thing, query);
                    }
                }
                case "messages" -> {
                    if (thing.isEmpty()) {
                        messages.list(answer, known, query);
                    } else {
                        messages.life(answer, thing);
                    }
                }
                case "deleted" -> {
                    deleted(answer, Deleted.Kind.TOPIC);
                    deleted(answer, Deleted.Kind.GROUP);
                }
                case "timers" -> {
                    answer.set("hours", hours());
                    answer.set("next", reader.json(new ListTimers("", "", 20)));
                }
                case "transactions" -> {
                    answer.put("most", TRANSACTIONS_MAX);
                    answer.set("list", reader.json(new ListTransactions(false, TRANSACTIONS_MAX)));
                }
                case "cluster" -> {
                    answer.set("cluster", known.cluster().orElseThrow().json());
                    whatIsLeft(answer, known.cluster().orElseThrow());
                    ArrayNode listed = answer.putArray("troubles");
                    troubles.stream()
                            .filter(trouble -> trouble.kind().page() == TroubleKind.Page.CLUSTER)
                            .forEach(trouble -> listed.add(trouble.json()));
                }
                case "clients" -> clients(answer, query);
                default -> {
                    return new Reply(404, error("unknown API path"));
                }
            }
        } catch (CommandFailure e) {
            answer.put("failed", e.getMessage()).put("refused", e.isPermanent());
        }
        return new Reply(200, answer);
    }

    /** Adds the most recently deleted resources and their total number. */
    private void deleted(ObjectNode answer, Deleted.Kind kind) {
        Listing<Deleted> all = reader.report(new ListDeleted(kind));
        ArrayNode shown =
                answer.putObject(kind.command).put("all", all.items().size()).putArray("items");
        all.items().stream().limit(DELETED_SHOWN).map(all::json).forEach(shown::add);
    }

    /**
     * Counts delayed messages in 15-minute intervals, which the page groups into local hours. Returns an empty object
     * if the user may not see cluster-wide counts.
     */
    private JsonNode hours() {
        return CommandFailure.unless(
                        CommandFailure::isPermanent, () -> reader.json(new CountTimers(Duration.ofMinutes(15), 96)))
                .orElseGet(Json::object);
    }

    /** Applies the change that the request describes, and returns its exit code and output. */
    Reply change(String path, JsonNode request) {
        List<String> words = new ArrayList<>();
        request.path("words").forEach(word -> words.add(word.asText()));
        if (!path.equals("run") || words.isEmpty()) {
            return new Reply(404, error("unknown API path"));
        }
        if (watcher.known().cluster().isEmpty()) {
            // Until the access control mode is known, the request may need a login.
            return new Reply(503, error("the console has not connected to the cluster yet; retry in a moment"));
        }
        ChangeRequest decoded;
        try {
            decoded = new ChangeRequest(words);
        } catch (CommandFailure e) {
            return new Reply(403, error(e.getMessage()));
        }
        Optional<ChangeRunner.Answer> ended = jobs.run(user, () -> apply(decoded));
        if (ended.isEmpty()) {
            return new Reply(202, Json.object().put("running", true));
        }
        ChangeRunner.Answer answer = ended.get();
        return new Reply(
                200,
                Json.object()
                        .put("exitCode", answer.exitCode())
                        .put("out", answer.out().strip())
                        .put("err", answer.err().strip().replaceFirst("^argosy: ", "")));
    }

    /** Adds the remaining data of each draining broker group that reports it. */
    private void whatIsLeft(ObjectNode answer, Known.Status cluster) {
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

    /** Adds the menu badges: for each page, the number of issues that need attention and their highest severity. */
    private static void marks(ObjectNode marks, List<Trouble> troubles) {
        for (Trouble trouble : troubles) {
            TroubleKind kind = trouble.kind();
            if (kind.level().needsSomebody()) {
                ObjectNode mark = marks.withObjectProperty(TroubleKind.word(kind.page()));
                mark.put("count", mark.path("count").asInt() + 1)
                        .put("kind", mark.path("kind").asText(TroubleKind.word(kind.level())));
            }
        }
    }

    private void overview(ObjectNode answer, Known known, List<Trouble> all) {
        ArrayNode troubles = answer.putArray("troubles");
        Trouble.shown(all).forEach(trouble -> troubles.add(trouble.json()));
        answer.put("more", all.size() - troubles.size())
                .put(
                        "needed",
                        all.stream()
                                .filter(trouble -> trouble.kind().level().needsSomebody())
                                .count());
        Lists.putStates(answer, known.groups());
        ObjectNode figures = answer.putObject("figures");
        Lists.put(figures, "in", known.sum(known.topics(), Topic::rate));
        Lists.put(
                figures, "out", known.sum(known.groups(), group -> group.facts().taking()));
        figures.put("topics", known.topics().size());
        figures.put("groups", known.groups().size());
        Lists.put(figures, "letters", known.waitingLetters());
        ArrayNode behind = answer.putArray("behind");
        known.groups().stream()
                .sorted(Lists.groupOrder(Map.of()))
                .limit(FOUND_MAX)
                .forEach(group -> behind.add(Lists.json(group)));
        ArrayNode busy = answer.putArray("busy");
        known.topics().stream()
                .sorted(Lists.topicOrder(Map.of()))
                .limit(FOUND_MAX)
                .forEach(topic -> busy.add(Lists.json(topic, clock.millis())));
    }

    private static void find(ObjectNode answer, Known known, String text) {
        ArrayNode found = answer.putArray("found");
        known.groups().stream()
                .map(Group::name)
                .filter(name -> Lists.has(name, text))
                .limit(FOUND_MAX)
                .forEach(name -> found.addObject().put("page", "groups").put("name", name));
        known.topics().stream()
                .map(Topic::name)
                .filter(name -> Lists.has(name, text))
                .limit(FOUND_MAX)
                .forEach(name -> found.addObject().put("page", "topics").put("name", name));
    }

    private void topic(ObjectNode answer, Known known, String name) {
        answer.set("topic", reader.json(new DescribeTopic(name)));
        known.topic(name).ifPresent(topic -> answer.set("figures", Lists.json(topic, clock.millis())));
        List<Group> all = known.groups().stream()
                .filter(group -> group.topics().contains(name))
                .map(group -> group.in(name))
                .sorted(Lists.groupOrder(Map.of()))
                .toList();
        answer.put("readerCount", all.size()).put("moreMayRead", !known.isWhole());
        Lists.putStates(answer, all);
        ArrayNode readers = answer.putArray("readers");
        all.stream().limit(Lists.PAGE).forEach(group -> readers.add(Lists.json(group)));
    }

    /**
     * Adds the dead-letter details of a consumer group.
     *
     * @param group the consumer group, which may have been deleted
     * @param query may contain {@code counted} from the previous response; the messages are not read again while it
     *     matches
     */
    private void letters(ObjectNode answer, Known known, String group, Map<String, String> query) {
        Optional<LetterSum> sum = known.lettersOf(group);
        sum.ifPresent(letters -> answer.set("figures", Lists.json(letters)));
        String counted = String.join(
                " ", user, group, String.valueOf(sum.map(LetterSum::all).orElse(0L)));
        answer.put("counted", counted);
        if (counted.equals(query.get("counted"))) {
            return;
        }
        var reasons = reader.report(new CountFailureReasons(group, CountFailureReasons.COUNT_DEFAULT));
        answer.set("letters", reasons.document());
        if (reasons.stored() > 0) {
            var newest = FindMessagesRequest.newBuilder().setNewestFirst(true);
            answer.set(
                    "newest",
                    reader.json(new FindMessages(
                            newest.setTopic(ResourceNames.DEAD_LETTER_PREFIX + group)
                                    .build(),
                            "",
                            "",
                            LETTERS_SHOWN)));
        }
    }

    private void group(ObjectNode answer, Known known, String name, Map<String, String> query) {
        DescribeGroup.Result described = reader.report(new DescribeGroup(name));
        answer.set("group", described.document());
        Optional<Group> seen = known.group(name);
        if (seen.isPresent()) {
            answer.set("figures", Lists.json(seen.get()));
            ArrayNode reasons = answer.putArray("reasons");
            List<ListClients.Row> clients = clientsOf(name);
            if (seen.get().state() != GroupState.UNKNOWN) {
                GroupFacts facts = seen.get().facts().with(ListClients.disconnected(clients), described.merged());
                GroupTroubles.explain(facts, known.letters(), known.ofCluster())
                        .forEach(reason -> reasons.add(reason.json()));
            }
            members(answer.putObject("members"), clients);
            Past.Span span = query.getOrDefault("hours", "2").equals("24") ? Past.Span.DAY : Past.Span.TWO_HOURS;
            answer.put("stepMillis", span.stepMillis);
            ArrayNode past = answer.putArray("past");
            seen.get().past().writeTo(past, known.atMillis(), span);
            if (seen.get().state() != GroupState.UNKNOWN) {
                // The watcher may have recorded a newer lag while the queries above ran.
                past.set(past.size() - 1, seen.get().facts().lag());
            }
        }
    }

    /** Returns the group's connected and recently disconnected consumers, or an empty list if the query fails. */
    private List<ListClients.Row> clientsOf(String group) {
        // Without a leader, or with older brokers, the rest of the page is still worth showing.
        return CommandFailure.unless(
                        any -> true, () -> reader.report(new ListClients(group)).items())
                .orElse(List.of());
    }

    /** Adds each connected consumer's rate in messages per second, summed over all broker groups. */
    private static void members(ObjectNode members, List<ListClients.Row> clients) {
        Map<String, Double> rates = new LinkedHashMap<>();
        for (ListClients.Row row : clients) {
            row.takenPerSecond()
                    .filter(rate -> row.isHere())
                    .ifPresent(rate -> rates.merge(row.client().getClientId(), rate, Double::sum));
        }
        rates.forEach(members::put);
    }

    /** Adds one page of the client list, which has a row for each client and broker group. */
    private void clients(ObjectNode answer, Map<String, String> query) {
        Listing<ListClients.Row> all = clients.get();
        List<ListClients.Row> found = all.items().stream()
                .filter(row -> row.isHere() || !row.client().getGroup().equals(QueueReading.READER_GROUP))
                .filter(row -> Lists.has(nameAndGroup(row), query.getOrDefault("find", "")))
                .toList();
        Set<String> connected = found.stream()
                .filter(ListClients.Row::isHere)
                .map(row -> row.client().getClientId())
                .collect(Collectors.toSet());
        answer.put("connected", connected.size());
        Comparator<ListClients.Row> order = Comparator.comparing(row -> !row.isHere());
        Lists.list(answer, found, query, Api::nameAndGroup, order.thenComparing(Api::nameAndGroup), all::json);
    }

    private static String nameAndGroup(ListClients.Row row) {
        return row.client().getClientId() + " " + row.client().getGroup();
    }

    private ChangeRunner.Answer apply(ChangeRequest request) {
        try {
            Change change = request.change();
            ChangeRunner.Answer answer = changes.run(change, request.brokerGroups());
            if (change instanceof SeekGroup seek && !seek.request().getDryRun()) {
                watcher.moved(seek.request().getGroup());
            }
            return answer;
        } catch (CommandFailure e) {
            return new ChangeRunner.Answer(e.exitCode(), "", e.getMessage());
        } catch (RuntimeException e) {
            return new ChangeRunner.Answer(
                    e instanceof ArgosyException.Refused ? ExitCodes.REFUSED : ExitCodes.FAILED,
                    "",
                    String.valueOf(e.getMessage()));
        } finally {
            watcher.lookSoon();
        }
    }
}
