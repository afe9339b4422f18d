package io.argosy.admin;

import com.google.protobuf.Message;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.client.ClusterDescription.Outage;
import io.argosy.client.internal.AdminCalls;
import io.argosy.client.internal.admin.BrokerGroupChooser;
import io.argosy.client.internal.admin.TopicParts;
import io.argosy.proto.v1.AdminGrpc.AdminBlockingStub;
import io.argosy.wire.route.HandleBrokerGroupParser;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Sends a query or a change to several broker groups. If a broker group is unavailable, only its part of the result is
 * missing: this class reports a warning and records that the result is incomplete.
 */
public final class BrokerGroupFanOut {

    private final Consumer<String> notePrinter;
    private final List<String> selectedGroups;

    private boolean hasPartialResult;
    /** The broker groups that could not be reached. They make the command's result partial. */
    private final Set<String> skippedGroups = new TreeSet<>();
    /** The broker groups that were unreachable or had no leader. They make {@code requireAllAvailable} fail. */
    private final Set<String> unavailableGroups = new TreeSet<>();

    public record GroupResult<T>(Group group, T response) {
        public <R> GroupResult<R> map(Function<T, R> to) {
            return new GroupResult<>(group, to.apply(response));
        }
    }

    private record LeaderCheckedResult<T>(T response, boolean leaderless) {}

    /** Selects all broker groups. {@code notes} receives notes and warnings for the user. */
    public BrokerGroupFanOut(Consumer<String> notes) {
        this(notes, List.of());
    }

    /** @param selectedGroups the names of the broker groups to use; empty for all */
    public BrokerGroupFanOut(Consumer<String> notePrinter, List<String> selectedGroups) {
        this.notePrinter = notePrinter;
        this.selectedGroups = selectedGroups;
    }

    /** Returns the selected broker groups. */
    public List<Group> groups(AdminClient admin) {
        return admin.groups(selectedGroups);
    }

    /**
     * Returns those of the selected broker groups that host the topic. If only one is selected, it is returned without
     * asking whether it hosts the topic.
     */
    public List<Group> groupsHosting(AdminClient admin, String topic) {
        List<Group> groups = groups(admin);

        return groups.size() == 1
                ? groups
                : query(
                                admin,
                                groups,
                                brokerGroup -> admin.forGroup(brokerGroup).describeTopic(topic, false))
                        .stream()
                        .map(GroupResult::group)
                        .toList();
    }

    /** Returns those of the broker groups that change the parts. Fails if an owner would also change one that is not selected. */
    public List<Group> owners(AdminClient admin, TopicParts parts, List<Group> hosts) {
        List<Group> owners = hosts.stream()
                .filter(host -> parts.owners().contains(host.name()))
                .toList();
        for (Group owner : hasGroupSelection() ? owners : List.<Group>of()) {
            List<String> absent = parts.isOwner(owner.name()) ? parts.absentParts(owner.name()) : List.of();
            CommandFailure.rejectIfPresent(absent.stream()
                    .filter(name -> !selectedGroups.contains(name)
                            && BrokerGroupChooser.names(admin.groups()).contains(name))
                    .findFirst()
                    .map(name -> "the topic also has partitions in broker group " + name
                            + ", and changes only as a whole: omit --broker-group"));
        }
        return owners;
    }

    /** Continues with one broker group, so that the others no longer affect the exit code. */
    public BrokerGroupFanOut narrowTo(Group group) {
        ignoreUnreachable();
        return new BrokerGroupFanOut(notePrinter, List.of(group.name()));
    }

    /** Returns the names of the broker groups, such as "g1,g2". */
    public static String formatGroupNames(List<? extends GroupResult<?>> results) {
        return results.stream().map(part -> part.group().name()).collect(Collectors.joining(","));
    }

    /** Like {@link #query}, but warns about each broker group without a leader, whose response may be stale. */
    public <T> List<GroupResult<T>> queryWithLeaderCheck(
            AdminClient admin, List<Group> groups, Function<Group, T> request) {
        List<GroupResult<LeaderCheckedResult<T>>> results = query(
                admin, groups, group -> new LeaderCheckedResult<>(request.apply(group), isLeaderless(admin, group)));
        for (GroupResult<LeaderCheckedResult<T>> part : results) {
            if (part.response.leaderless) {
                unavailableGroups.add(part.group.name());
                admin.config().listener().onBrokerGroupLeaderless(part.group.name());
                notePrinter.accept("note: broker group " + part.group.name()
                        + " has no leader, so this information may be stale; 'argosy raft status' shows which replicas are"
                        + " missing");
            }
        }
        return results.stream()
                .map(part -> part.map(LeaderCheckedResult::response))
                .toList();
    }

    /**
     * Queries the broker groups in parallel and returns their responses. Skips an unreachable broker group with a
     * warning, and silently skips one that lacks the requested resource.
     *
     * @param request sends the request to one broker group; it runs on a separate thread for each
     * @throws CommandFailure if no broker group responds, none has the resource, or one rejects the request
     */
    public <T> List<GroupResult<T>> query(AdminClient admin, List<Group> groups, Function<Group, T> request) {
        return collectResults(admin, groups, request, false);
    }

    /**
     * Applies a change to the broker groups in parallel. Unlike in {@link #query}, a rejection by one broker group
     * causes only a warning, provided that another one applied the change.
     */
    public <T> List<GroupResult<T>> applyChange(AdminClient admin, List<Group> groups, Function<Group, T> change) {
        return collectResults(admin, groups, change, true);
    }

    /** Sends the same change to each broker group. Failures are handled as in {@link #applyChange}. */
    public <R extends Message> List<GroupResult<R>> sendChange(
            AdminClient admin, List<Group> groups, Function<AdminBlockingStub, R> call) {
        return applyChange(admin, groups, group -> admin.request(group, call));
    }

    private <T> List<GroupResult<T>> collectResults(
            AdminClient admin, List<Group> groups, Function<Group, T> request, boolean changes) {
        List<GroupResult<T>> results = new ArrayList<>();
        List<GroupResult<CommandFailure>> failures = new ArrayList<>();
        List<Supplier<T>> responses = admin.requestInParallel(groups, request);
        for (int i = 0; i < groups.size(); i++) {
            try {
                results.add(new GroupResult<>(groups.get(i), responses.get(i).get()));
            } catch (CommandFailure e) {
                if (!changes && isRejection(e)) {
                    throw e;
                }
                failures.add(new GroupResult<>(groups.get(i), e));
            }
        }
        if (results.isEmpty() && !failures.isEmpty()) {
            // Every broker group failed. Throw "not found" only if there is no other error, because an unreachable
            // broker group may have the resource.
            throw failures.stream()
                    .map(GroupResult::response)
                    .min(Comparator.comparing(CommandFailure::isNotFound).thenComparing(e -> !isRejection(e)))
                    .orElseThrow();
        }
        for (GroupResult<CommandFailure> failure : failures) {
            if (isRejection(failure.response)) {
                reportSkipped("broker group " + failure.group.name(), failure.response);
            } else if (!failure.response.isNotFound()) {
                reportUnreachable(admin.config(), failure.group, failure.response);
            }
        }
        return results;
    }

    /** Warns that the result lacks the data of a broker group, and marks the result as partial. */
    public void reportUnreachable(ClusterConnectionConfig config, Group group, CommandFailure reason) {
        unavailableGroups.add(group.name());
        skippedGroups.add(group.name());
        config.listener().onBrokerGroupMissing(group.name());
        warn(
                "broker group " + group.name(),
                group.outage() == Outage.NO_LEADER && reason.code().isEmpty()
                        ? "it has no leader, and " + reason.getMessage()
                        : reason.getMessage());
    }

    /** Returns the sorted names of the broker groups whose data the result lacks. */
    public List<String> missingGroups() {
        return List.copyOf(skippedGroups);
    }

    private static boolean isRejection(CommandFailure failure) {
        return !failure.isNotFound() && !failure.isUnreachable();
    }

    /** Warns that a part of the operation was skipped, and marks the result as partial. */
    public void reportSkipped(String subject, CommandFailure reason) {
        hasPartialResult = true;
        warn(subject, reason.getMessage());
    }

    /** Shows a note or a warning to the user, separately from the command's result. */
    public void printNote(String note) {
        notePrinter.accept(note);
    }

    /** Makes the command exit with code 5. Prints nothing, so the caller must tell the user the reason. */
    public void markResultPartial() {
        hasPartialResult = true;
    }

    private void warn(String subject, String reason) {
        notePrinter.accept("warning: " + subject + " was skipped: " + reason);
    }

    /** Returns those of the broker groups that no request so far has found unreachable or without a leader. */
    public List<Group> availableGroups(List<Group> groups) {
        return groups.stream()
                .filter(group -> !unavailableGroups.contains(group.name()))
                .toList();
    }

    /** Fails if any broker group queried so far was unreachable or had no leader. */
    public void requireAllAvailable(String consequence) {
        requireAllAvailable(consequence, "or select the other broker groups with --broker-group");
    }

    /**
     * Fails if any broker group queried so far was unreachable or had no leader.
     *
     * @param consequence the part of the error message that says why the broker group is needed
     * @param otherwise the part of the error message that suggests an alternative to trying again later
     */
    public void requireAllAvailable(String consequence, String otherwise) {
        if (!unavailableGroups.isEmpty()) {
            throw CommandFailure.unreachable(
                    "broker group " + String.join(", ", unavailableGroups) + " is unreachable or has no leader, and "
                            + consequence + ". Try again when that broker group is available, " + otherwise);
        }
    }

    /** Stops counting the unreachable broker groups as a partial failure, so that they do not affect the exit code. */
    public void ignoreUnreachable() {
        skippedGroups.clear();
    }

    /**
     * Treats a settings change as fully successful even though some broker groups were unreachable. Those broker groups
     * will copy the settings from the others when they are back. Prints a note that tells the user so.
     *
     * @param changedMillis the change's timestamp from a broker group's response; 0 if the settings will not be copied,
     *     in which case this method does nothing
     */
    public void letUnreachableGroupsSyncLater(long changedMillis) {
        if (changedMillis != 0) {
            skippedGroups.forEach(name -> notePrinter.accept(
                    "note: broker group " + name + " will apply these settings when it is available again"));
            ignoreUnreachable();
        }
    }

    /** Sends the request to all selected broker groups, and reports any notes in the responses. */
    public <A extends Message> List<GroupResult<A>> queryWithLeaderCheck(
            AdminClient admin, Function<AdminBlockingStub, A> call) {
        List<GroupResult<A>> results = queryWithLeaderCheck(admin, groups(admin), group -> admin.request(group, call));
        for (GroupResult<A> part : results) {
            String note = AdminCalls.statusOf(part.response).getMessage();
            if (!note.isEmpty()) {
                notePrinter.accept("broker group " + part.group.name() + ": " + note);
            }
        }
        return results;
    }

    /**
     * Queries all selected broker groups, and converts each item into a row with its broker group's name. The returned
     * list is mutable.
     */
    public <T, R> List<R> queryRows(AdminClient admin, Function<Group, List<T>> request, BiFunction<T, String, R> row) {
        return toRows(queryWithLeaderCheck(admin, groups(admin), request), items -> items, row);
    }

    /** Converts the items in the responses into a mutable list of rows, each with its broker group's name. */
    public static <A, T, R> List<R> toRows(
            List<GroupResult<A>> results, Function<A, List<T>> items, BiFunction<T, String, R> row) {
        return results.stream()
                .flatMap(part -> items.apply(part.response).stream().map(item -> row.apply(item, part.group.name())))
                .collect(Collectors.toCollection(ArrayList::new));
    }

    private static boolean isLeaderless(AdminClient admin, Group group) {
        // Ignore a failure to get the leader's ID. It is needed only for a warning, and the main request has already
        // succeeded.
        return CommandFailure.emptyOnFailure(
                        any -> true,
                        () -> admin.describeIfPermitted(group)
                                .map(replica -> replica.getLeaderId() == 0)
                                .orElse(group.outage() == Outage.NO_LEADER))
                .orElse(false);
    }

    /** Returns the command's exit code: 5 if the result is partial, and otherwise 0. */
    public int exitCode() {
        return hasPartialResult || !skippedGroups.isEmpty() ? CliExitCodes.PARTIAL : CliExitCodes.OK;
    }

    /** Returns whether the caller named specific broker groups instead of using all of them. */
    public boolean hasGroupSelection() {
        return !selectedGroups.isEmpty();
    }

    /**
     * Returns the broker group that issued a handle, which is a transaction ID or the token for canceling a delayed
     * message. The handle contains the broker group's name. If no selected broker group has that name, returns any
     * available one, so that it rejects the handle with a proper error.
     */
    public Group issuingBrokerGroupOf(AdminClient admin, String handle) {
        List<Group> groups = groups(admin);
        return groups.stream()
                .filter(group -> HandleBrokerGroupParser.groupOfPendingMessageHandle(handle)
                        .equals(Optional.of(group.name())))
                .findFirst()
                .orElseGet(() -> BrokerGroupChooser.availableGroups(groups).get(0));
    }
}
