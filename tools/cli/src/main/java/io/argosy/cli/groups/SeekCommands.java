package io.argosy.cli.groups;

import io.argosy.admin.CommandFailure;
import io.argosy.admin.change.ClusterChange;
import io.argosy.admin.change.ResetGroupOffsets;
import io.argosy.admin.format.TimeArgumentParser;
import io.argosy.cli.connection.ClusterChangeCommand;
import io.argosy.proto.v1.SeekGroupRequest;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands that reset a consumer group's offsets: {@code argosy group seek} and {@code argosy group skip}. */
final class SeekCommands {

    private SeekCommands() {}

    /** The mutually exclusive options that select the new offset. */
    static final class SeekTargetOptions {

        @Option(
                names = "--to-time",
                paramLabel = "TIME",
                description = "Reset to the first message stored at or after this time: " + TimeArgumentParser.EXAMPLES)
        private @Nullable String time;

        @Option(names = "--to-offset", paramLabel = "N", description = "Reset to this offset in each queue")
        private @Nullable Long offset;

        @Option(names = "--to-earliest", description = "Reset to the oldest retained message")
        private boolean earliest;

        @Option(names = "--to-latest", description = "Reset to the end of each queue, skipping all existing messages")
        private boolean latest;

        SeekGroupRequest.Builder buildRequest() {
            SeekGroupRequest.Builder request = SeekGroupRequest.newBuilder();
            if (time != null) {
                String wanted = time;
                Instant at = TimeArgumentParser.tryParse(wanted)
                        .orElseThrow(() -> CommandFailure.usage(
                                "invalid --to-time " + wanted + ": use a time such as " + TimeArgumentParser.EXAMPLES));
                CommandFailure.throwUsageErrorIf(
                        at.isAfter(Instant.now()),
                        "--to-time " + wanted + " is in the future; use --to-latest to skip all messages");
                return request.setTimeMillis(at.toEpochMilli());
            }
            if (offset != null) {
                CommandFailure.throwUsageErrorIf(offset < 0, "--to-offset must be 0 or more");
                return request.setOffset(offset);
            }
            return request.setEarliest(earliest && !latest);
        }
    }

    /** The base class of commands that reset the offsets of one consumer group in one topic. */
    abstract static class OffsetResetCommand extends ClusterChangeCommand {

        @Parameters(index = "0", paramLabel = "GROUP", description = "Name of the consumer group")
        private String group = "";

        @Parameters(index = "1", paramLabel = "TOPIC", description = "Name of the topic")
        private String topic = "";

        @Option(names = "--dry-run", description = "Show the effect without changing anything")
        private boolean dryRun;

        /** Builds a request with the target position from the command-line options. */
        abstract SeekGroupRequest.Builder buildRequest();

        @Override
        protected ClusterChange change() {
            return reset();
        }

        final ResetGroupOffsets reset() {
            return new ResetGroupOffsets(buildRequest()
                    .setGroup(group)
                    .setTopic(topic)
                    .setDryRun(dryRun)
                    .build());
        }
    }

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
    static final class Seek extends OffsetResetCommand {

        @ArgGroup(multiplicity = "1")
        private SeekTargetOptions target = new SeekTargetOptions();

        @Option(names = "--queue", paramLabel = "N", description = "Reset only this queue")
        private @Nullable Integer queue;

        @Option(
                names = "--partition",
                paramLabel = "N",
                description = "Reset only this Kafka partition of a pinned topic")
        private @Nullable Integer partition;

        @Override
        protected ClusterChange change() {
            CommandFailure.throwUsageErrorIf(
                    queue != null && partition != null, "specify either --queue or --partition");
            return partition == null ? reset() : reset().ofPartition(partition);
        }

        @Override
        SeekGroupRequest.Builder buildRequest() {
            SeekGroupRequest.Builder request = target.buildRequest();
            return queue == null ? request : request.setQueueId(queue);
        }
    }

    @Command(
            name = "skip",
            description = "Makes a consumer group skip the unread messages of a topic that are older than a given age.",
            footer = "argosy group skip billing orders --older-than 1h")
    static final class Skip extends OffsetResetCommand {

        @Option(
                names = "--older-than",
                paramLabel = "DURATION",
                required = true,
                description = "Skip messages older than this, such as 1h")
        private Duration olderThan = Duration.ZERO;

        @Override
        SeekGroupRequest.Builder buildRequest() {
            return ResetGroupOffsets.skipOlderThan(olderThan);
        }
    }
}
