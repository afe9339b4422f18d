package io.argosy.cli.groups;

import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.BrokerGroupFanOut.GroupResult;
import io.argosy.admin.change.ConfigureGroup;
import io.argosy.admin.format.ControlCharEscaper;
import io.argosy.admin.health.ConsumerConflictIssues;
import io.argosy.admin.health.RetryBacklog;
import io.argosy.admin.query.DescribeGroup;
import io.argosy.cli.basics.ParentCommand;
import io.argosy.cli.connection.MultiBrokerGroupCommand;
import io.argosy.cli.output.TerminalTable;
import io.argosy.proto.v1.AbsentFilter;
import io.argosy.proto.v1.DescribeGroupResponse;
import io.argosy.proto.v1.GroupFailure;
import io.argosy.proto.v1.GroupFilter;
import io.argosy.proto.v1.RefusedFilter;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code argosy group}: manages consumer groups, including their lag, settings and offsets. */
@Command(
        name = "group",
        description = "Manages consumer groups: their lag, settings and offsets.",
        subcommands = {
            ExplainGroupCommand.class,
            ListGroupsCommand.class,
            ConsumerGroupCommand.Describe.class,
            GroupSettingsCommands.Create.class,
            GroupSettingsCommands.Alter.class,
            GroupSettingsCommands.Pause.class,
            GroupSettingsCommands.Resume.class,
            SeekCommands.Seek.class,
            SeekCommands.Skip.class,
            DropFilterCommand.class,
            DeleteGroupOffsetsCommand.class,
            DeleteGroupCommand.class,
            UndeleteGroupCommand.class
        },
        footer = {"argosy group list", "argosy group describe billing"})
public final class ConsumerGroupCommand extends ParentCommand {

    @Command(
            name = "describe",
            description = {
                "Shows the offsets and lag of a consumer group for each queue, in all broker groups.",
                "Exits with code 5 if a broker group could not be queried."
            },
            footer = "argosy group describe billing")
    static final class Describe extends MultiBrokerGroupCommand {
        @Parameters(paramLabel = "GROUP", description = "Name of the consumer group")
        private String name = "";

        @Override
        protected void run(AdminClient admin, BrokerGroupFanOut fanOut) {
            DescribeGroup.Result group = new DescribeGroup(name).run(admin, fanOut);
            connection.printResult(group, () -> formatGroup(group));
        }

        private String formatGroup(DescribeGroup.Result group) {
            long deletedUnread = group.queues().stream()
                    .mapToLong(row -> row.queue().getDeletedUnread())
                    .sum();
            String head = "group " + name + ", lag " + group.lag()
                    + (deletedUnread == 0 ? "" : ", deleted unread " + deletedUnread) + ", clients: "
                    + (group.clientIds().isEmpty() ? "none" : String.join(", ", group.clientIds()));
            String newline = System.lineSeparator();
            String text = ControlCharEscaper.escape(head)
                    + newline
                    + String.join(newline, notes(group))
                    + newline
                    + TerminalTable.render(DescribeGroup.OFFSET_FIELDS, group.queues());
            if (!group.members().isEmpty()) {
                text += newline + TerminalTable.render(DescribeGroup.MEMBER_FIELDS, group.members());
            }
            return group.failingMessages().isEmpty()
                    ? text
                    : text + newline
                            + "messages that failed at least once (the first in each queue); in a FIFO topic, each blocks its"
                            + " message group:" + newline
                            + TerminalTable.render(DescribeGroup.FAILING_MESSAGE_FIELDS, group.failingMessages());
        }

        Set<String> notes(DescribeGroup.Result group) {
            Set<String> notes = new LinkedHashSet<>();
            if (group.usesOnlyKafka()) {
                notes.add("protocol: Kafka");
            } else if (group.usesKafka()) {
                notes.add("protocols: Kafka and others; the following settings do not apply to Kafka consumers");
            }
            for (GroupResult<DescribeGroupResponse> part : group.results()) {
                DescribeGroupResponse response = part.response();
                if (!group.usesOnlyKafka()) {
                    notes.add(ConfigureGroup.formatSettings(response.getSettings()));
                }
                if (response.hasRemotingMode()) {
                    notes.add(GroupSettingsCommands.noteForRemotingConsumers(response.getSettings()));
                }
                if (group.memberConflicts().isEmpty() && !group.isBroadcasting()) {
                    notes.addAll(filterNotes(response.getFiltersList()));
                }
                response.getRefusedFiltersList().forEach(filter -> notes.add(rejectedFilterNote(filter)));
                response.getAbsentFiltersList().forEach(filter -> notes.add(offlineFilterNote(filter)));
            }
            group.memberConflicts().stream()
                    .flatMap(conflict -> ConsumerConflictIssues.issueFor(name, conflict).stream())
                    .forEach(issue -> notes.add(
                            "!! " + ControlCharEscaper.escape(issue.description() + " " + issue.suggestedFix())));
            if (group.messagesWithoutOffset() > 0) {
                notes.add(
                        "messages in queues without a committed offset: " + group.messagesWithoutOffset()
                                + ". They are not lag, but retention counts them as unread until a commit or 'argosy group seek'");
            }
            if (group.isBroadcasting()) {
                notes.add("broadcasting consumers store their own offsets, so the broker cannot show their lag");
            }
            group.retries()
                    .filter(RetryBacklog::hasMessages)
                    .ifPresent(retries -> notes.add("pending retries of remoting consumers: " + retries.messages()
                            + ", due now: " + retries.dueCount()));
            group.failures().forEach(failure -> notes.add(formatPendingRetriesNote(failure.failure())));
            group.expired()
                    .forEach(count -> notes.add("topic " + count.getTopic() + ": expired messages: "
                            + count.getDeadLettered() + " dead-lettered, " + count.getDiscarded() + " discarded, "
                            + (count.getMoreWaiting() ? "at least " : "") + count.getWaiting() + " still in the lag"));
            group.warnings().forEach(warning -> notes.add("!! " + ControlCharEscaper.escape(warning)));
            return notes;
        }

        private static String formatPendingRetriesNote(GroupFailure counted) {
            return "topic " + counted.getTopic() + ": messages waiting for a retry: " + counted.getMessages()
                    + (counted.getMore() ? " or more" : "") + ", last failure: "
                    + ControlCharEscaper.escape(counted.getFailure());
        }

        private static String offlineFilterNote(AbsentFilter filter) {
            return "topic " + filter.getTopic() + ": no consumer since " + Instant.ofEpochMilli(filter.getSinceMillis())
                    + " for "
                    + (filter.getSql() ? "SQL " : "tags ") + ControlCharEscaper.escape(filter.getExpression())
                    + ", pending messages: " + filter.getMessages() + (filter.getMore() ? " or more" : "");
        }

        /** Describes the filters of each topic, and warns if the consumers of the group use different filters. */
        private static List<String> filterNotes(List<GroupFilter> filters) {
            Map<String, List<String>> byTopic = new TreeMap<>();
            filters.forEach(filter -> byTopic.computeIfAbsent(filter.getTopic(), topic -> new ArrayList<>())
                    .add((filter.getSql() ? "SQL " : "tags ") + ControlCharEscaper.escape(filter.getExpression())));
            return byTopic.entrySet().stream()
                    .filter(topic -> !topic.getValue().equals(List.of("tags *")))
                    .map(topic -> topic.getValue().size() == 1
                            ? "topic " + topic.getKey() + ": "
                                    + topic.getValue().get(0)
                            : "!! topic " + topic.getKey()
                                    + ": consumers of this consumer group use different filters: "
                                    + String.join("; ", topic.getValue())
                                    + ". Use a separate consumer group for each filter")
                    .toList();
        }

        private static String rejectedFilterNote(RefusedFilter filter) {
            return "!! topic " + filter.getTopic() + ": client " + ControlCharEscaper.escape(filter.getClientId())
                    + " receives nothing, because its filter was rejected: " + (filter.getSql() ? "SQL " : "tags ")
                    + ControlCharEscaper.escape(filter.getExpression()) + ": "
                    + ControlCharEscaper.escape(filter.getReason());
        }
    }
}
