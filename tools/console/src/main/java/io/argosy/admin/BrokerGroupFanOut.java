package io.argosy.admin;

import com.google.protobuf.Message;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.client.internal.AdminCalls;
import io.argosy.client.internal.admin.BrokerGroupChooser;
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

    private final Consumer<String> say;
    private final List<String> wanted;

    private boolean partial;
    /** The unreachable broker groups whose results are missing. */
    private final Set<String> skipped = new TreeSet<>();
    /** The broker groups that were unreachable or had no leader. */
    private final Set<String> unavailable = new TreeSet<>();

    /** The response of one broker group. */
    public record GroupResult<T>(Group group, T answer) {
        public <R> GroupResult<R> map(Function<T, R> to) {
            return new GroupResult<>(group, to.apply(answer));
        }
    }

    private record LeaderCheckedResult<T>(T answer, boolean leaderless) {}

    /**
     * Creates an executor for all broker groups.
     *
     * @param say receives notes and warnings for the user
     */
    public BrokerGroupFanOut(Consumer<String> say) {
        this(say, List.of());
    }

    /**
     * Creates an executor for some broker groups.
     *
     * @param wanted the names of the broker groups to use; empty for all
     */
    public BrokerGroupFanOut(Consumer<String> say, List<String> wanted) {
        this.say = say;
        this.wanted = wanted;
    }

    /** Returns the selected broker groups. */
    public List<Group> groups(AdminClient admin) {
        return admin.groups(wanted);
    }

    /**
     * Returns the selected broker groups that host the topic. If only one broker group is selected, returns it without
     * a check.
     */
    public List<Group> groupsWith(AdminClient admin, String topic) {
        List<Group> groups = groups(admin);

        return groups.size() == 1
                ? groups
                : query(admin, groups, where -> admin.at(where).describeTopic(topic, false)).stream()
                        .map(GroupResult::group)
                        .toList();
    }

    /** Returns the names of the broker groups, such as "g1,g2". */
    public static String names(List<? extends GroupResult<?>> parts) {
        return parts.stream().map(part -> part.group().name()).collect(Collectors.joining(","));
    }

    /** Like {@link #query}, but also warns that a result may be stale if its broker group has no leader. */
    public <T> List<GroupResult<T>> ask(AdminClient admin, List<Group> groups, Function<Group, T> ask) {
        List<GroupResult<LeaderCheckedResult<T>>> parts =
                query(admin, groups, group -> new LeaderCheckedResult<>(ask.apply(group), isLeaderless(admin, group)));
        for (GroupResult<LeaderCheckedResult<T>> part : parts) {
            if (part.answer.leaderless) {
                unavailable.add(part.group.name());
                say.accept("note: broker group " + part.group.name()
                        + " has no leader, so this information may be stale; 'argosy raft status' shows which replicas are"
                        + " missing");
            }
        }
        return parts.stream().map(part -> part.map(LeaderCheckedResult::answer)).toList();
    }

    /**
     * Returns the responses of the broker groups, which are queried in parallel.
     *
     * @param ask runs on one thread for each broker group; "not found" is ignored if another broker group responds
     * @throws CommandFailure if no broker group responds, none has the resource, or one rejects the request
     */
    public <T> List<GroupResult<T>> query(AdminClient admin, List<Group> groups, Function<Group, T> ask) {
        return collect(admin, groups, ask, false);
    }

    /** As {@link #query}, but a rejection is only a warning if another broker group applied the change. */
    public <T> List<GroupResult<T>> change(AdminClient admin, List<Group> groups, Function<Group, T> change) {
        return collect(admin, groups, change, true);
    }

    /** As {@link #change}, with the same request for each broker group. */
    public <R extends Message> List<GroupResult<R>> send(
            AdminClient admin, List<Group> groups, Function<AdminBlockingStub, R> call) {
        return change(admin, groups, group -> admin.ask(group, call));
    }

    private <T> List<GroupResult<T>> collect(
            AdminClient admin, List<Group> groups, Function<Group, T> ask, boolean changes) {
        List<GroupResult<T>> parts = new ArrayList<>();
        List<GroupResult<CommandFailure>> failures = new ArrayList<>();
        List<Supplier<T>> answers = admin.inParallel(groups, ask);
        for (int i = 0; i < groups.size(); i++) {
            try {
                parts.add(new GroupResult<>(groups.get(i), answers.get(i).get()));
            } catch (CommandFailure e) {
                if (!changes && isRejection(e)) {
                    throw e;
                }
                failures.add(new GroupResult<>(groups.get(i), e));
            }
        }
        if (parts.isEmpty() && !failures.isEmpty()) {
            // Report "not found" last, because an unreachable broker group may have the resource.
            throw failures.stream()
                    .map(GroupResult::answer)
                    .min(Comparator.comparing(CommandFailure::isMissing).thenComparing(e -> !isRejection(e)))
                    .orElseThrow();
        }
        for (GroupResult<CommandFailure> failure : failures) {
            if (isRejection(failure.answer)) {
                skip("broker group " + failure.group.name(), failure.answer);
            } else if (!failure.answer.isMissing()) {
                unavailable.add(failure.group.name());
                skipped.add(failure.group.name());
                warn("broker group " + failure.group.name(), failure.answer);
            }
        }
        return parts;
    }

    private static boolean isRejection(CommandFailure failure) {
        return !failure.isMissing() && !failure.isUnreachable();
    }

    /** Warns that a part of the operation was skipped, and marks the result as partial. */
    public void skip(String what, CommandFailure why) {
        partial = true;
        warn(what, why);
    }

    /** Reports a note or a warning beside the result. */
    public void say(String note) {
        say.accept(note);
    }

    /** Marks the result as partial, so that the command exits with code 5. The caller has reported the reason. */
    public void markPartial() {
        partial = true;
    }

    private void warn(String what, CommandFailure why) {
        say.accept("warning: " + what + " was skipped: " + why.getMessage());
    }

    /** Fails if any broker group queried so far was unreachable or had no leader. */
    public void requireAll(String consequence) {
        requireAll(consequence, "or select the other broker groups with --broker-group");
    }

    /** Like {@link #requireAll(String)}, but suggests the given alternative to waiting. */
    public void requireAll(String consequence, String otherwise) {
        if (!unavailable.isEmpty()) {
            throw CommandFailure.unreachable(
                    "broker group " + String.join(", ", unavailable) + " is unreachable or has no leader, and "
                            + consequence + ". Try again when that broker group is available, " + otherwise);
        }
    }

    /** Treats the result as complete without the unreachable broker groups. */
    public void ignoreUnreachable() {
        skipped.clear();
    }

    /**
     * Treats a settings change as complete although some broker groups were unreachable, if they can copy it from the
     * others later.
     *
     * @param changedMillis the change's timestamp from a broker group's response; 0 if the settings cannot be copied
     *     from that broker group
     */
    public void deferUnreachable(long changedMillis) {
        if (changedMillis != 0) {
            skipped.forEach(name ->
                    say.accept("note: broker group " + name + " will apply these settings when it is available again"));
            ignoreUnreachable();
        }
    }

    /** Sends the request to all selected broker groups, and reports any notes in the responses. */
    public <A extends Message> List<GroupResult<A>> ask(AdminClient admin, Function<AdminBlockingStub, A> call) {
        List<GroupResult<A>> parts = ask(admin, groups(admin), group -> admin.ask(group, call));
        for (GroupResult<A> part : parts) {
            String note = AdminCalls.statusOf(part.answer).getMessage();
            if (!note.isEmpty()) {
                say.accept("broker group " + part.group.name() + ": " + note);
            }
        }
        return parts;
    }

    /**
     * Queries all selected broker groups, and converts each item into a row with its broker group's name. The returned
     * list is mutable.
     */
    public <T, R> List<R> list(AdminClient admin, Function<Group, List<T>> ask, BiFunction<T, String, R> row) {
        return rows(ask(admin, groups(admin), ask), items -> items, row);
    }

    /** Converts the items in the responses into a mutable list of rows, each with its broker group's name. */
    public static <A, T, R> List<R> rows(
            List<GroupResult<A>> parts, Function<A, List<T>> items, BiFunction<T, String, R> row) {
        return parts.stream()
                .flatMap(part -> items.apply(part.answer).stream().map(item -> row.apply(item, part.group.name())))
                .collect(Collectors.toCollection(ArrayList::new));
    }

    private static boolean isLeaderless(AdminClient admin, Group group) {
        // The broker group has just served the actual request, so a failure here is ignored.
        return CommandFailure.unless(any -> true, () -> admin.describe(group).getLeaderId() == 0)
                .orElse(false);
    }

    /** Returns the command's exit code: 5 if the result is partial, and otherwise 0. */
    public int exitCode() {
        return partial || !skipped.isEmpty() ? CliExitCodes.PARTIAL : CliExitCodes.OK;
    }

    /** Whether the caller named the broker groups. */
    public boolean isSelective() {
        return !wanted.isEmpty();
    }

    /**
     * Returns the broker group that issued a recall handle or transaction ID. If the text names no selected broker
     * group, returns any available one, so that a broker reports the error.
     */
    public Group issuerOf(AdminClient admin, String handle) {
        List<Group> groups = groups(admin);
        return groups.stream()
                .filter(group -> HandleBrokerGroupParser.ofPending(handle).equals(Optional.of(group.name())))
                .findFirst()
                .orElseGet(() -> BrokerGroupChooser.up(groups).get(0));
    }
}
