package io.argosy.admin.change;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.BrokerGroupFanOut.GroupResult;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.format.TextFormatting;
import io.argosy.admin.query.DeletedResource;
import io.argosy.admin.query.DeletedResource.Kind;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.client.internal.admin.BrokerGroupAdmin;
import io.argosy.client.internal.admin.SettingsRequestBuilder;
import io.argosy.client.internal.admin.TopicParts;
import io.argosy.proto.v1.DeleteGroupRequest;
import io.argosy.proto.v1.DeleteTopicRequest;
import io.argosy.proto.v1.DeletedInfo;
import io.argosy.proto.v1.DescribeGroupResponse;
import io.argosy.proto.v1.DescribeTopicResponse;
import io.argosy.proto.v1.TopicType;
import io.argosy.proto.v1.UndeleteRequest;
import io.argosy.proto.v1.UndeleteResponse;
import io.argosy.wire.name.ShellQuoting;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Restores a deleted topic or consumer group.
 *
 * @param originalName the name that it had when it was deleted
 * @param newName the name to restore it under; empty for the original name
 * @param replace whether to delete another topic or consumer group that now has the name
 * @param id the ID of the deletion to undo; null for the most recent one
 */
public record UndoDeletion(
        Kind kind,
        String originalName,
        String newName,
        boolean replace,
        @Nullable Integer id) implements ClusterChange {

    /** The change time of a topic that still has the settings with which it was created. It says nothing about its age. */
    private static final long NEVER_ALTERED_MILLIS = 1;

    private record RestoreResult(DeletedInfo info, UndeleteResponse response) {}

    /**
     * An existing topic or consumer group, in one broker group, that occupies the name under which a deleted one is to
     * be restored.
     *
     * @param messageCount the number of stored messages; 0 for a consumer group
     * @param restorable whether deleting it could be undone
     * @param id its ID, which is higher for resources created later; 0 if the broker does not report it
     * @param changedMillis when the topic's settings were last changed or it was restored with {@code --replace}; 0 if
     *     unknown
     * @param fifo whether it is a FIFO topic
     * @param mapUuid identifies the partition map of which it is a part; empty if it has none
     */
    private record ConflictingResource(
            long messageCount, boolean restorable, int id, long changedMillis, boolean fifo, String mapUuid) {}

    public UndoDeletion {
        CommandFailure.throwUsageErrorIf(
                originalName.isEmpty(),
                "the name is empty; specify the name of the deleted topic or consumer group to restore");
    }

    @Override
    public ChangeResult apply(AdminClient admin, BrokerGroupFanOut fanOut) {
        String name = newName.isEmpty() ? originalName : newName;
        Map<Group, DeletedResource> parts = new LinkedHashMap<>();
        List<DeletedResource> all = kind.find(admin, fanOut, originalName);
        fanOut.requireAllAvailable("so nothing was restored");
        matchingDeletions(all).forEach(part -> parts.put(part.brokerGroup(), part));
        List<Group> groups = fanOut.groups(admin);
        if (kind == Kind.GROUP) {
            GroupSettingsByBrokerGroup.requireNoConsumers(admin, fanOut, groups, name, "so nothing was restored");
        }
        List<GroupResult<ConflictingResource>> others = findConflictingResources(admin, fanOut, groups, name);
        fanOut.requireAllAvailable("so nothing was restored");
        List<GroupResult<ConflictingResource>> permanently =
                others.stream().filter(other -> !other.response().restorable()).toList();
        CommandFailure.rejectIfPresent(
                !permanently.isEmpty(),
                "the name is taken in " + BrokerGroupFanOut.formatGroupNames(permanently)
                        + ", so nothing was restored: "
                        + notRestorableText(name)
                        + ". Run 'argosy raft features' to see why the feature level has not risen, or use --as NAME"
                        + " to restore under another name");
        CommandFailure.rejectIfPresent(
                !others.isEmpty() && !replace,
                "the name is taken: another " + kind.label + " " + name
                        + (kind == Kind.TOPIC ? " has " + formatMessageCount(totalMessages(others)) : " exists")
                        + (groups.size() > 1 ? " in " + BrokerGroupFanOut.formatGroupNames(others) : "")
                        + ". Use --replace to delete the one that has the name now (restorable for 24 hours), or use"
                        + " --as NAME to restore under another name");
        if (!others.isEmpty() && id == null) {
            rejectRepeatedReplace(name, name.equals(originalName) ? all : kind.find(admin, fanOut, name), others);
        }

        long changedMillis = System.currentTimeMillis();
        BiFunction<Group, Boolean, RestoreResult> ask = (brokerGroup, dryRun) -> {
            DeletedResource part = Optional.ofNullable(parts.get(brokerGroup)).orElseThrow();
            UndeleteRequest request = UndeleteRequest.newBuilder()
                    .setName(originalName)
                    .setId(part.info().getId())
                    .setNewName(newName)
                    .setReplace(replace)
                    .setReplacesAllCopies(
                            replace && kind == Kind.TOPIC && groups.size() > 1 && !fanOut.hasGroupSelection())
                    .setOnlyCopy(kind == Kind.TOPIC && parts.size() == 1 && fanOut.hasGroupSelection())
                    .setChangedMillis(changedMillis)
                    .setDryRun(dryRun)
                    .build();
            UndeleteResponse response = admin.request(
                    brokerGroup,
                    stub -> kind == Kind.TOPIC ? stub.undeleteTopic(request) : stub.undeleteGroup(request));
            return new RestoreResult(part.info(), response);
        };
        TopicParts copies = DeletedResource.parts(parts.values());
        List<Group> places = fanOut.owners(admin, copies, List.copyOf(parts.keySet()));
        if (places.size() > 1) {
            // First do a dry run in every broker group, so that the restore does not succeed in only some of them. A
            // broker group may reject it because of consumers that only it can see.
            fanOut.query(admin, places, brokerGroup -> ask.apply(brokerGroup, true));
            fanOut.requireAllAvailable("so nothing was restored");
        }
        List<GroupResult<RestoreResult>> restored =
                new ArrayList<>(fanOut.applyChange(admin, places, brokerGroup -> ask.apply(brokerGroup, false)));
        // The owner of a partition map has restored the other parts, and replaced all copies.
        boolean byOwner = copies.isOwner(places.get(0).name());
        parts.values().stream()
                .filter(part -> !places.contains(part.brokerGroup()))
                .forEach(part -> restored.add(new GroupResult<>(
                        part.brokerGroup(), new RestoreResult(part.info(), UndeleteResponse.getDefaultInstance()))));
        // With --replace, the restored topic or consumer group takes the place of an existing one with the same name.
        // The existing one must also be deleted in broker groups where nothing was restored. Delete it only after the
        // restore, or clients would auto-create it again.
        List<Group> elsewhere =
                groups.stream().filter(group -> !parts.containsKey(group)).toList();
        if (replace && !byOwner && !elsewhere.isEmpty()) {
            deleteConflictingResources(admin, fanOut, elsewhere, name);
        }
        reportStillDeleted(fanOut, all, elsewhere);
        restored.forEach(part -> parts.remove(part.group()));
        if (!parts.isEmpty()) {
            fanOut.markResultPartial();
            reportRemainingSteps(
                    fanOut, parts.keySet().stream().map(Group::name).collect(Collectors.joining(",")));
        }
        List<String> notes = new ArrayList<>();
        if (others.stream()
                .anyMatch(other -> other.response().fifo() && other.response().messageCount() > 0)) {
            notes.add("warning: the replaced FIFO topic had newer messages than the restored topic. If consumers"
                    + " have already read the newer messages, message groups were processed out of order. If"
                    + " they have not, let consumers finish the restored topic before they read the replaced topic");
        }
        return buildResult(name, restored, others, notes);
    }

    /** Describes the existing topic or consumer group with the given name. Fails with "not found" if there is none. */
    private ConflictingResource describeConflictingResource(AdminClient admin, Group brokerGroup, String taken) {
        if (kind == Kind.GROUP) {

            DescribeGroupResponse group = admin.forGroup(brokerGroup).describeGroup(taken);
            return new ConflictingResource(0, group.getCanComeBack(), group.getGroupId(), 0, false, "");
        }
        DescribeTopicResponse topic = admin.forGroup(brokerGroup).describeTopic(taken, false);
        return new ConflictingResource(
                BrokerGroupAdmin.messageCount(topic),
                topic.getCanComeBack(),
                topic.getTopic().getTopicId(),
                SettingsRequestBuilder.lastChangeMillis(topic.getTopic()),
                topic.getTopic().getType() == TopicType.TOPIC_TYPE_FIFO,
                topic.getTopic().getPartitionMap().getTopicUuid());
    }

    /** @param isPart whether the broker group passes the request on to the owner of a partition map, which deletes all parts */
    private Object delete(AdminClient admin, Group brokerGroup, String name, boolean isPart) {
        var topic = DeleteTopicRequest.newBuilder()
                .setName(name)
                .setRequireAllGroups(isPart)
                .build();
        var group = DeleteGroupRequest.newBuilder().setName(name).build();
        return admin.request(
                brokerGroup, stub -> kind == Kind.TOPIC ? stub.deleteTopic(topic) : stub.deleteGroup(group));
    }

    /**
     * Fails if {@code undelete --replace} appears to be run a second time. The first run restored an old topic or
     * consumer group, and deleted the newer one of the same name. A second run would swap them back. It is recognized
     * by age: the existing resource is older than the most recently deleted one.
     *
     * @param deleted all deletions of the name, newest first
     */
    private void rejectRepeatedReplace(
            String name, List<DeletedResource> deleted, List<GroupResult<ConflictingResource>> holders) {
        if (deleted.isEmpty()) {
            return;
        }
        for (DeletedResource part : deleted.get(0).withRelatedDeletions(deleted)) {
            CommandFailure.rejectIfPresent(
                    holders.stream().anyMatch(holder -> isOlderThanDeleted(holder, part)),
                    kind.label + " " + name
                            + " has already been restored, and --replace would delete it again. Nothing was changed. To"
                            + " replace it anyway, look up the ID of the deletion with 'argosy " + kind.command
                            + " list --deleted', and pass it with --id");
        }
    }

    /**
     * Returns whether the existing topic or consumer group is older than the deleted one of the same name. Timestamps
     * are compared, and also IDs if both are in the same broker group.
     */
    private static boolean isOlderThanDeleted(GroupResult<ConflictingResource> holder, DeletedResource deleted) {
        ConflictingResource current = holder.response();
        boolean sameBrokerGroup =
                holder.group().name().equals(deleted.brokerGroup().name());
        return (sameBrokerGroup
                        && current.id() != 0
                        && current.id() < deleted.info().getId())
                || (current.changedMillis() > NEVER_ALTERED_MILLIS
                        && current.changedMillis() <= deleted.deletedMillis());
    }

    /**
     * Deletes the topic or consumer group with this name in the given broker groups, which took no part in the restore.
     * Looks the name up afresh, because a client may have auto-created it in the meantime.
     */
    private void deleteConflictingResources(
            AdminClient admin, BrokerGroupFanOut fanOut, List<Group> groups, String name) {
        List<Group> copies = new ArrayList<>();
        Map<String, Group> onePartByMap = new LinkedHashMap<>();
        for (GroupResult<ConflictingResource> other : findConflictingResources(admin, fanOut, groups, name)) {
            if (!other.response().restorable()) {
                fanOut.reportSkipped(
                        "broker group " + other.group().name(), CommandFailure.rejected(notRestorableText(name)));
            } else if (other.response().mapUuid().isEmpty()) {
                copies.add(other.group());
            } else {
                onePartByMap.putIfAbsent(other.response().mapUuid(), other.group());
            }
        }
        copies.addAll(onePartByMap.values());
        if (!copies.isEmpty()) {
            fanOut.applyChange(
                    admin,
                    copies,
                    host -> CommandFailure.emptyIfNotFound(
                            () -> delete(admin, host, name, onePartByMap.containsValue(host))));
        }
    }

    private String notRestorableText(String name) {
        return "the feature level there is below 9, so --replace would delete the other " + kind.label + " " + name
                + " permanently";
    }

    private List<DeletedResource> matchingDeletions(List<DeletedResource> all) {
        return all.stream()
                .filter(deleted -> id == null || deleted.info().getId() == id)
                .findFirst()
                .orElseThrow(() -> CommandFailure.rejected(
                        "no deleted " + kind.label + " " + originalName + (id == null ? "" : " with the ID " + id)
                                + " can be restored; to see what can be restored, run 'argosy " + kind.command
                                + " list --deleted'"))
                .withRelatedDeletions(all);
    }

    private List<GroupResult<ConflictingResource>> findConflictingResources(
            AdminClient admin, BrokerGroupFanOut fanOut, List<Group> groups, String name) {
        return fanOut
                .query(
                        admin,
                        groups,
                        brokerGroup -> CommandFailure.emptyIfNotFound(
                                () -> describeConflictingResource(admin, brokerGroup, name)))
                .stream()
                .filter(part -> part.response().isPresent())
                .map(part -> part.map(Optional::orElseThrow))
                .toList();
    }

    /**
     * Tells the user about broker groups in which the topic or consumer group is still deleted. A restore covers only
     * the deletions that happened at about the same time. A delayed deletion or a wrong clock can therefore leave a
     * broker group out.
     */
    private void reportStillDeleted(BrokerGroupFanOut fanOut, List<DeletedResource> all, List<Group> elsewhere) {
        String where = all.stream()
                .map(DeletedResource::brokerGroup)
                .filter(elsewhere::contains)
                .map(Group::name)
                .distinct()
                .sorted()
                .collect(Collectors.joining(","));
        if (!where.isEmpty()) {
            fanOut.printNote("note: a " + kind.label + " " + originalName + " was deleted in " + where
                    + " at a different time and was not restored; to restore it too, run: "
                    + kind.undeleteCommand("--broker-group " + where + newNameOption(), originalName));
        }
    }

    private String newNameOption() {
        return newName.isEmpty() ? "" : " --as=" + ShellQuoting.quote(newName);
    }

    /**
     * Prints a command that finishes the restore in the broker groups where it failed. The original command cannot
     * simply be repeated, because it would find the name taken in the broker groups where it succeeded.
     */
    private void reportRemainingSteps(BrokerGroupFanOut fanOut, String left) {
        String options = "--replace --broker-group " + left + newNameOption();
        fanOut.printNote("note: the restore did not complete in " + left + "; to finish, run: "
                + kind.undeleteCommand(options, originalName));
    }

    private ChangeResult buildResult(
            String name,
            List<GroupResult<RestoreResult>> restored,
            List<GroupResult<ConflictingResource>> replaced,
            List<String> notes) {
        long messages = restored.stream()
                .mapToLong(part -> part.response().info().getMessages())
                .sum();
        SortedSet<String> progress = new TreeSet<>();
        restored.forEach(part -> progress.addAll(part.response().info().getProgressList()));
        ObjectNode body = JsonDocuments.newObject()
                .put("name", name)
                .put("brokerGroup", BrokerGroupFanOut.formatGroupNames(restored))
                .put("replaced", !replaced.isEmpty());
        progress.forEach(body.putArray(kind == Kind.TOPIC ? "consumerGroups" : "topics")::add);
        StringBuilder text = new StringBuilder(kind.label + " " + name + " was restored");
        if (kind == Kind.TOPIC) {
            body.put("messages", messages);
            text.append(" with ").append(formatMessageCount(messages));
        }
        if (!progress.isEmpty()) {
            text.append(kind == Kind.TOPIC ? " and the offsets of " : " with its offsets in ")
                    .append(String.join(", ", progress));
        }
        if (!replaced.isEmpty()) {
            long others = totalMessages(replaced);
            text.append(System.lineSeparator())
                    .append(
                            kind == Kind.TOPIC
                                    ? "to restore the replaced topic, with " + formatMessageCount(others) + ": "
                                    : "to restore the replaced consumer group: ")
                    .append(kind.undeleteCommand("--as=" + ShellQuoting.quote(name + "-new"), name));
        }
        if (kind == Kind.TOPIC && !progress.isEmpty() && !name.equals(originalName)) {
            text.append(System.lineSeparator())
                    .append("consumers of " + originalName + " do not read the restored topic. Subscribe them to "
                            + name + " too, until 'argosy group describe' shows no lag for that topic");
        }
        if (kind == Kind.TOPIC) {
            long open = restored.stream()
                    .mapToLong(part -> part.response().response().getOpenTransactions())
                    .sum();
            body.put("openTransactions", open);
            if (open > 0 && !name.equals(originalName)) {
                boolean more = restored.stream()
                        .anyMatch(part -> part.response().response().getMoreWaiting());
                text.append(System.lineSeparator())
                        .append(more ? "at least " : "")
                        .append(TextFormatting.formatCount(open, "open transaction"))
                        .append(": producers of " + originalName
                                + " receive no status checks under the new name. List the transactions with 'argosy txn list', and"
                                + " resolve each with 'argosy txn commit' or 'argosy txn rollback'");
            }
        }
        return new ChangeResult(kind.jsonName + "Undeleted", body, text.toString(), notes);
    }

    private static String formatMessageCount(long number) {
        return TextFormatting.formatCount(number, "message");
    }

    private static long totalMessages(List<GroupResult<ConflictingResource>> others) {
        return others.stream()
                .mapToLong(other -> other.response().messageCount())
                .sum();
    }
}
