package io.argosy.cli.groups;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.AdminClient;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.EachBrokerGroup;
import io.argosy.admin.EachBrokerGroup.Part;
import io.argosy.admin.change.GroupPlaces;
import io.argosy.admin.format.Fields;
import io.argosy.admin.format.Json;
import io.argosy.admin.format.Look;
import io.argosy.admin.format.PastTime;
import io.argosy.admin.format.Words;
import io.argosy.cli.connection.OnEachGroup;
import io.argosy.cli.output.Table;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.proto.v1.ConfigureGroupRequest;
import io.argosy.proto.v1.SeekGroupRequest;
import io.argosy.proto.v1.SeekGroupResponse;
import io.argosy.proto.v1.SoughtQueue;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands that reset a consumer group's offsets: {@code argosy group seek} and {@code argosy group skip}. */
final class SeekCommands {

    private SeekCommands() {}

    /** The mutually exclusive options that select the new offset. */
    static final class Where {

        @Option(
                names = "--to-time",
                paramLabel = "TIME",
                description = "Reset to the first message stored at or after this time: " + PastTime.EXAMPLES)
        private @Nullable String time;

        @Option(names = "--to-offset", paramLabel = "N", description = "Reset to this offset in each queue")
        private @Nullable Long offset;

        @Option(names = "--to-earliest", description = "Reset to the oldest retained message")
        private boolean earliest;

        @Option(names = "--to-latest", description = "Reset to the end of each queue, skipping all existing messages")
        private boolean latest;

        SeekGroupRequest.Builder request() {
            SeekGroupRequest.Builder request = SeekGroupRequest.newBuilder();
            if (time != null) {
                String wanted = time;
                Instant at = PastTime.of(wanted)
                        .orElseThrow(() -> CommandFailure.usage(
                                "invalid --to-time " + wanted + ": use a time such as " + PastTime.EXAMPLES));
                if (at.isAfter(Instant.now())) {
                    throw CommandFailure.usage(
                            "--to-time " + wanted + " is in the future; use --to-latest to skip all messages");
                }
                return request.setTimeMillis(at.toEpochMilli());
            }
            if (offset != null) {
                CommandFailure.usageIf(offset < 0, "--to-offset must be 0 or more");
                return request.setOffset(offset);
            }
            return request.setEarliest(earliest && !latest);
        }
    }

    /** The base class of commands that reset the offsets of one consumer group in one topic. */
    private abstract static class Move extends OnEachGroup {

        @Parameters(index = "0", paramLabel = "GROUP", description = "Name of the consumer group")
        private String group = "";

        @Parameters(index = "1", paramLabel = "TOPIC", description = "Name of the topic")
        private String topic = "";

        @Option(names = "--dry-run", description = "Show the effect without changing anything")
        private boolean dryRun;

        private SeekGroupRequest request = SeekGroupRequest.getDefaultInstance();

        /** Builds a request with the target position from the command-line options. */
        abstract SeekGroupRequest.Builder request();

        @Override
        protected final void checkWords() {
            request =
                    request().setGroup(group).setTopic(topic).setDryRun(dryRun).build();
        }

        @Override
        protected final void run(AdminClient admin, EachBrokerGroup each) {
            List<Part<SeekGroupResponse>> parts =
                    each.change(admin, places(admin, each), where -> admin.ask(where, stub -> stub.seekGroup(request)));
            if (parts.stream().allMatch(part -> part.answer().getConsumersUnknown())) {
                common.say("note: the broker has not seen consumer group " + group + " read " + topic + ". If its"
                        + " consumers are RocketMQ broadcast consumers, this command has no effect on them: edit or"
                        + " delete their offsets.json under ~/.rocketmq_offsets instead");
            }
            List<Row> queues = EachBrokerGroup.rows(
                    parts, SeekGroupResponse::getQueuesList, (queue, where) -> new Row(queue, where, parts.size() > 1));
            long again = queues.stream().mapToLong(row -> row.queue.getAgain()).sum();
            long skipped =
                    queues.stream().mapToLong(row -> row.queue.getSkipped()).sum();
            ObjectNode body = Json.object()
                    .put("name", group)
                    .put("topic", topic)
                    .put("brokerGroup", EachBrokerGroup.names(parts))
                    .put("dryRun", dryRun)
                    .put("again", again)
                    .put("skipped", skipped);
            body.set("queues", FIELDS.array(queues));
            common.show(
                    "ConsumerGroupSought",
                    body,
                    () -> Words.format(
                                    "%s: consumer group %s receives %,d messages of %s again and skips %,d unread messages%n",
                                    dryRun ? "dry run, nothing was changed" : "done", group, again, topic, skipped)
                            + Table.of(FIELDS, queues));
        }

        private List<Group> places(AdminClient admin, EachBrokerGroup each) {
            List<Group> places = each.groupsWith(admin, topic);
            if (request.hasQueueId() || request.hasOffset()) {
                // Queue numbers and offsets are unique only within a broker group.
                each.requireAll("may have the queue");
                return List.of(AdminClient.theOnly(places));
            }
            if (admin.groups().size() > 1 && !dryRun) {
                // Create the consumer group in the broker groups where it has not read yet, so that the reset applies
                // there too.
                GroupPlaces known = GroupPlaces.of(admin, each, places, group);
                if (known.having(true).isEmpty()) {
                    known = GroupPlaces.of(admin, each, admin.groups(), group);
                }
                if (!known.having(true).isEmpty()) {
                    known.change(
                            admin,
                            each,
                            known.having(false).stream()
                                    .filter(places::contains)
                                    .toList(),
                            ConfigureGroupRequest.newBuilder().setName(group).build());
                }
            }
            return places;
        }
    }

    /**
     * The table row of one queue.
     *
     * @param oneOfMany whether the topic spans several broker groups
     */
    private record Row(SoughtQueue queue, String brokerGroup, boolean oneOfMany) {}

    private static final Fields<Row> FIELDS = new Fields<Row>()
            .both("QUEUE", "queueId", row -> row.queue.getQueueId())
            .both("FROM", "from", row -> row.queue.getFromOffset(), Look.PLAIN.leftOut(1))
            .both("TO", "to", row -> row.queue.getToOffset())
            .both("AGAIN", "again", row -> row.queue.getAgain())
            .both("SKIPPED", "skipped", row -> row.queue.getSkipped())
            .json("brokerGroup", Row::brokerGroup)
            .column("BROKER GROUP", row -> row.oneOfMany ? row.brokerGroup : "", Look.SPARSE.leftOut(2));

    /** {@code argosy group seek}: resets a consumer group's offsets in a topic, backward or forward. */
    @Command(
            name = "seek",
            description = {
                "Resets the offsets of a consumer group in a topic, backward or forward. Push and simple"
                        + " consumers can stay connected; pull consumers must be stopped first.",
                "In-flight messages after the new offset are redelivered, even if a consumer acknowledges"
                        + " the earlier delivery after the reset."
            },
            footer = {
                "argosy group seek billing orders --to-earliest --dry-run",
                "argosy group seek billing orders --to-time 2026-01-31T12:00:00Z"
            })
    static final class Seek extends Move {

        @ArgGroup(multiplicity = "1")
        private Where where = new Where();

        @Option(names = "--queue", paramLabel = "N", description = "Reset only this queue")
        private @Nullable Integer queue;

        @Override
        SeekGroupRequest.Builder request() {
            SeekGroupRequest.Builder request = where.request();
            return queue == null ? request : request.setQueueId(queue);
        }
    }

    /** {@code argosy group skip}: skips a consumer group's unread messages that are older than a given age. */
    @Command(
            name = "skip",
            description = "Makes a consumer group skip the unread messages of a topic that are older than a given age.",
            footer = "argosy group skip billing orders --older-than 1h")
    static final class Skip extends Move {

        @Option(
                names = "--older-than",
                paramLabel = "DURATION",
                required = true,
                description = "Skip messages older than this, such as 1h")
        private Duration age = Duration.ZERO;

        @Override
        SeekGroupRequest.Builder request() {
            return SeekGroupRequest.newBuilder()
                    .setTimeMillis(Math.max(0, System.currentTimeMillis() - age.toMillis()))
                    .setAheadOnly(true);
        }
    }
}
