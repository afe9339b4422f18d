package io.argosy.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.admin.CommandFailure;
import io.argosy.admin.change.AlterTopic;
import io.argosy.admin.change.ClusterChange;
import io.argosy.admin.change.ConfigureGroup;
import io.argosy.admin.change.CreateTopic;
import io.argosy.admin.change.DeleteGroupOffsets;
import io.argosy.admin.change.EndTransaction;
import io.argosy.admin.change.RecallDelayedMessage;
import io.argosy.admin.change.RedriveDeadLetters;
import io.argosy.admin.change.ResetGroupOffsets;
import io.argosy.admin.change.SendMessage;
import io.argosy.admin.change.TransferLeadership;
import io.argosy.admin.change.UndoDeletion;
import io.argosy.admin.format.Durations;
import io.argosy.admin.format.TextFormatting;
import io.argosy.admin.query.DeletedResource;
import io.argosy.client.Compression;
import io.argosy.client.Message;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.ConfigureGroupRequest;
import io.argosy.proto.v1.SeekGroupRequest;
import io.argosy.proto.v1.TopicType;
import io.argosy.proto.v1.WhenFull;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Decodes the request that a button in the web console sends into a {@link ClusterChange}. The request consists of the
 * arguments of the equivalent CLI command, which the page also shows to the user. Only the commands and options that
 * the console uses are accepted.
 */
final class ChangeRequestDecoder {

    private static final String BROKER_GROUP = "--broker-group";

    private static final Set<String> FLAGS =
            Set.of("--replace", "--to-earliest", "--to-latest", "--dry-run", "--yes", "--only-this-group");

    /**
     * A CLI command that the web console may run.
     *
     * @param nameCount the number of positional arguments that the command requires
     * @param options the accepted options, separated by spaces
     */
    private record Operation(
            String command, int nameCount, String options, Function<ChangeRequestDecoder, ClusterChange> decode) {}

    private static final List<Operation> OPERATIONS = List.of(
            new Operation("topic create", 1, "--queues --type", ChangeRequestDecoder::createTopic),
            new Operation("topic alter", 1, "--retention", ChangeRequestDecoder::alterTopic),
            new Operation("topic undelete", 1, "--id --replace --as", r -> r.undelete(DeletedResource.Kind.TOPIC)),
            new Operation("group undelete", 1, "--id --replace --as", r -> r.undelete(DeletedResource.Kind.GROUP)),
            new Operation("produce", 1, "-m -k --message-group", ChangeRequestDecoder::send),
            new Operation("group pause", 1, "--for --reason", ChangeRequestDecoder::pause),
            new Operation("group resume", 1, "", ChangeRequestDecoder::resume),
            new Operation("group seek", 2, "--to-earliest --to-latest --dry-run", ChangeRequestDecoder::reset),
            new Operation("group skip", 2, "--older-than --dry-run", ChangeRequestDecoder::skip),
            new Operation("group forget", 2, "--yes", ChangeRequestDecoder::deleteOffsets),
            new Operation(
                    "dlq redrive", 1, "--only-this-group --where --rate --dry-run", ChangeRequestDecoder::redrive),
            new Operation("timer recall", 1, "", r -> new RecallDelayedMessage(r.name())),
            new Operation("txn commit", 1, "", r -> new EndTransaction(r.name(), true)),
            new Operation("txn rollback", 1, "", r -> new EndTransaction(r.name(), false)),
            new Operation("raft transfer", 0, "--to", ChangeRequestDecoder::transfer));

    private final Operation operation;
    private final Map<String, String> options = new HashMap<>();
    private final List<String> names = new ArrayList<>();

    /**
     * Parses the arguments of a CLI command, such as {@code topic create orders}.
     *
     * @throws CommandFailure if the console does not offer the command or one of its options
     */
    ChangeRequestDecoder(List<String> args) {
        List<String> command = args.subList(0, args.get(0).equals("produce") ? 1 : Math.min(2, args.size()));
        operation = OPERATIONS.stream()
                .filter(known -> List.of(known.command.split(" ")).equals(command))
                .findFirst()
                .orElseThrow(() ->
                        CommandFailure.rejected("this command is not allowed in the console; use the CLI instead"));
        Iterator<String> rest = args.listIterator(command.size());
        while (rest.hasNext()) {
            String word = rest.next();
            String[] option = word.split("=", 2);
            if (word.equals("--")) {
                rest.forEachRemaining(names::add);
            } else if (word.startsWith("-")) {
                CommandFailure.rejectIf(
                        !option[0].equals(BROKER_GROUP)
                                && !List.of(operation.options.split(" ")).contains(option[0]),
                        "the option " + option[0] + " is not allowed in the console; use the CLI instead");
                boolean valueFollows = option.length == 1 && !FLAGS.contains(word) && rest.hasNext();
                options.put(option[0], valueFollows ? rest.next() : option.length == 2 ? option[1] : "");
            } else {
                names.add(word);
            }
        }
    }

    /**
     * Builds the cluster change that the command's arguments describe.
     *
     * @throws CommandFailure if a positional argument or an option value is missing or invalid
     */
    ClusterChange change() {
        CommandFailure.usageIf(
                names.size() != operation.nameCount,
                "'" + operation.command + "' requires " + TextFormatting.count(operation.nameCount, "name"));
        return operation.decode.apply(this);
    }

    List<String> brokerGroups() {
        return options.containsKey(BROKER_GROUP) ? List.of(text(BROKER_GROUP).split(",")) : List.of();
    }

    private ClusterChange createTopic() {
        CommandFailure.usageIf(!text("--type").matches("|normal|fifo"), "--type must be normal or fifo");
        TopicType type = text("--type").equals("fifo") ? TopicType.TOPIC_TYPE_FIFO : TopicType.TOPIC_TYPE_UNSPECIFIED;
        return new CreateTopic(name(), number("--queues"), null, null, WhenFull.WHEN_FULL_UNSPECIFIED, 0, type, false);
    }

    private ClusterChange alterTopic() {
        return AlterTopic.of(name(), AlterTopicRequest.newBuilder(), "", duration("--retention"), false);
    }

    private ClusterChange undelete(DeletedResource.Kind kind) {
        return new UndoDeletion(kind, name(), text("--as"), flag("--replace"), number("--id"));
    }

    private ClusterChange send() {
        CommandFailure.usageIf(!options.containsKey("-m"), "-m is required");
        Message.Builder message = Message.builder(name(), text("-m").getBytes(UTF_8));
        Optional.ofNullable(options.get("-k")).ifPresent(message::keys);
        Optional.ofNullable(options.get("--message-group")).ifPresent(message::messageGroup);
        return new SendMessage(message.build(), Compression.NONE);
    }

    private ClusterChange pause() {
        return configure(ConfigureGroup.pause(duration("--for"), text("--reason")));
    }

    private ClusterChange resume() {
        return configure(ConfigureGroupRequest.newBuilder().setPauseMillis(0));
    }

    private ClusterChange configure(ConfigureGroupRequest.Builder settings) {
        return new ConfigureGroup(settings.setName(name()).build());
    }

    private ClusterChange reset() {
        CommandFailure.usageIf(
                flag("--to-earliest") == flag("--to-latest"), "specify either --to-earliest or --to-latest");
        return seek(SeekGroupRequest.newBuilder().setEarliest(flag("--to-earliest")));
    }

    private ClusterChange skip() {
        return seek(ResetGroupOffsets.skipOlderThan(duration("--older-than")));
    }

    private ClusterChange seek(SeekGroupRequest.Builder target) {
        return new ResetGroupOffsets(target.setGroup(name())
                .setTopic(names.get(1))
                .setDryRun(flag("--dry-run"))
                .build());
    }

    private ClusterChange deleteOffsets() {
        CommandFailure.usageIf(!flag("--yes"), "--yes is required");
        return new DeleteGroupOffsets(name(), names.get(1));
    }

    private ClusterChange redrive() {
        return new RedriveDeadLetters(
                name(), flag("--only-this-group"), "", text("--where"), number("--rate"), flag("--dry-run"));
    }

    private ClusterChange transfer() {
        return new TransferLeadership(Objects.requireNonNullElse(number("--to"), 0));
    }

    private String name() {
        return names.get(0);
    }

    private String text(String option) {
        return options.getOrDefault(option, "");
    }

    private boolean flag(String option) {
        CommandFailure.usageIf(!text(option).isEmpty(), option + " takes no value");
        return options.containsKey(option);
    }

    private @Nullable Integer number(String option) {
        try {
            return options.containsKey(option) ? Integer.valueOf(text(option)) : null;
        } catch (NumberFormatException e) {
            throw invalidValue(option, "an int");
        }
    }

    private Duration duration(String option) {
        return Durations.parse(text(option))
                .orElseThrow(() -> invalidValue(option, "a duration such as 500ms, 10s, 2m, 72h or 3d"));
    }

    private CommandFailure invalidValue(String option, String expected) {
        return CommandFailure.usage(TextFormatting.format(
                "Invalid value for option '%s': '%s' is not %s%nTry 'argosy %s --help'.",
                option, text(option), expected, operation.command));
    }
}
