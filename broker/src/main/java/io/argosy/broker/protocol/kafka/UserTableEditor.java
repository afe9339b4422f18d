package io.argosy.broker.protocol.kafka;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.InvalidProtocolBufferException;
import io.argosy.broker.protocol.kafka.AdminRejection.Kind;
import io.argosy.broker.protocol.kafka.ResourceBatch.Outcome;
import io.argosy.broker.state.feature.Feature;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.DescribeSettingsRequest;
import io.argosy.proto.v1.DescribeSettingsResponse;
import io.argosy.proto.v1.ReplaceSettingsRequest;
import io.argosy.proto.v1.SettingsStamp;
import io.argosy.proto.v1.SettingsTable;
import io.argosy.wire.access.ClusterSettingsValidator;
import io.argosy.wire.route.RouteSource.BrokerGroup;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Changes users and permissions for Kafka's requests as {@code argosy user} does (ADR 17): it reads the table from its home,
 * edits it, and sends it back with the same audited admin call, which fails if the table has changed meanwhile. The response
 * then waits briefly until all replicas have the change, because a failed login stops a Kafka client. Thread-safe.
 */
final class UserTableEditor {
    private static final Duration RETRY_DELAY = Duration.ofMillis(100);

    /** Leaves time for the last attempt within the default request timeout of Kafka's clients. */
    private static final Duration RETRIES_MAX = Duration.ofSeconds(12);

    /** Bounds each wait for other broker groups, without which a change still succeeds. */
    private static final Duration WAIT_MAX = Duration.ofSeconds(3);

    /** The requests of one replica take turns, because tools send many at once, and only one per version would succeed. */
    private final AtomicReference<CompletableFuture<Void>> lastTurn = new AtomicReference<>(completedFuture(null));

    /**
     * Applies all changes of a request in one step, and returns their results in order.
     *
     * @param change can run several times. It may throw an {@link AdminRejection} before it has changed the draft
     */
    <T, V> CompletableFuture<List<V>> edit(
            AdminExchange exchange,
            List<T> items,
            BiFunction<T, UserTableDraft, V> change,
            BiFunction<T, AdminRejection, V> rejected) {
        CompletableFuture<List<Outcome<V>>> outcomes = completedFuture(items).thenCompose(all -> {
            exchange.access.requireUserChange(
                    exchange.call, exchange.access.authorizer().table().settings());
            return exchange.reserveResults(all.size(), AdminExchange.RESULT_BYTES)
                    ? runInTurn(new Edit<V>(
                            exchange,
                            draft -> all.stream()
                                    .map(item -> outcomeOf(change, item, draft))
                                    .toList()))
                    : CompletableFuture.failedFuture(exchange.retriable("there is no memory for the results"));
        });
        return outcomes.exceptionally(
                        failure -> Collections.nCopies(items.size(), Outcome.rejected(AdminRejection.from(failure))))
                .thenApply(all -> exchange.toResults(items, all, rejected));
    }

    private static <T, V> Outcome<V> outcomeOf(BiFunction<T, UserTableDraft, V> change, T item, UserTableDraft draft) {
        try {
            return new Outcome<>(change.apply(item, draft), null);
        } catch (AdminRejection e) {
            return Outcome.rejected(e);
        }
    }

    private <V> CompletableFuture<List<Outcome<V>>> runInTurn(Edit<V> edit) {
        var turn = new CompletableFuture<Void>();
        AdminExchange exchange = edit.exchange;
        exchange.call.onCancel(() -> turn.complete(null));
        return exchange.after(lastTurn.getAndSet(turn), ready -> edit.commit())
                .whenComplete((outcomes, failure) -> turn.complete(null))
                .thenCompose(outcomes -> edit.awaitCopies().thenApplyAsync(copied -> outcomes, exchange.call::execute));
    }

    /** A table that was sent to the home, and the results that hold if it was stored. */
    private record Proposal<V>(ClusterSettings settings, SettingsStamp base, List<Outcome<V>> outcomes) {}

    /** The change of one request. Its steps follow each other, so it needs no lock. */
    private static final class Edit<V> {
        final AdminExchange exchange;
        private final Function<UserTableDraft, List<Outcome<V>>> changes;
        private List<BrokerGroup> groups = List.of();
        private @Nullable Proposal<V> proposal;
        private boolean isUnconfirmed;

        Edit(AdminExchange exchange, Function<UserTableDraft, List<Outcome<V>>> changes) {
            this.exchange = exchange;
            this.changes = changes;
        }

        CompletableFuture<List<Outcome<V>>> commit() {
            return exchange.after(readFromHome(), this::replace).exceptionallyCompose(failure -> {
                AdminRejection rejection = AdminRejection.from(failure);
                isUnconfirmed |= rejection.kind == Kind.UNCONFIRMED;
                if (rejection.kind == Kind.PERMANENT) {
                    throw rejection;
                } else if (exchange.call.isCancelled() || exchange.call.elapsedNanos() > RETRIES_MAX.toNanos()) {
                    String prefix = isUnconfirmed ? "the change may still take effect: " : "";
                    throw new AdminRejection(KafkaError.REQUEST_TIMED_OUT, prefix + rejection.reason);
                }
                return exchange.after(delay(RETRY_DELAY), elapsed -> commit());
            });
        }

        /** This replica's copy names the home. It exists, because the caller is one of its users. */
        private CompletableFuture<SettingsTable> readFromHome() {
            var ownCopy = exchange.after(exchange.services.metadata().describeCluster(), cluster -> {
                groups = cluster.routes();
                return exchange.query(
                        exchange.ownBrokerGroup(),
                        AdminGrpc.getDescribeSettingsMethod(),
                        DescribeSettingsRequest.getDefaultInstance());
            });
            return ownCopy.thenApply(DescribeSettingsResponse::getTable).thenCompose(own -> {
                SettingsStamp stamp = own.getStamp();
                return ask(homeOf(stamp), stamp).thenApply(reply -> {
                    DescribeSettingsResponse response = reply.orElseThrow(() -> homeUnavailable(stamp));
                    SettingsTable newest = response.hasTable() ? response.getTable() : own;
                    if (!newest.getStamp().getClusterId().equals(stamp.getClusterId())
                            || !newest.getStamp().getHome().equals(stamp.getHome())) {
                        throw exchange.retriable(
                                "broker group " + stamp.getHome() + " is no longer the home of the users; try again");
                    }
                    return newest;
                });
            });
        }

        /** Returns the leader's response, with its table if that is newer; empty if the leader does not respond. */
        private CompletableFuture<Optional<DescribeSettingsResponse>> ask(BrokerGroup group, SettingsStamp known) {
            var reply = exchange.admin
                    .queryLeader(group, AdminGrpc.getDescribeSettingsMethod(), newerThan(known))
                    .handle((response, failure) ->
                            failure == null && response.getStatus().getCode() == AdminCode.ADMIN_CODE_OK
                                    ? Optional.of(response)
                                    : Optional.<DescribeSettingsResponse>empty());
            return reply.applyToEither(delay(WAIT_MAX).thenApply(elapsed -> Optional.empty()), Function.identity());
        }

        private static DescribeSettingsRequest newerThan(SettingsStamp known) {
            return DescribeSettingsRequest.newBuilder().setKnown(known).build();
        }

        private BrokerGroup homeOf(SettingsStamp stamp) {
            return groups.stream()
                    .filter(group -> group.name().equals(stamp.getHome()))
                    .findFirst()
                    .orElseThrow(() -> homeUnavailable(stamp));
        }

        private AdminRejection homeUnavailable(SettingsStamp stamp) {
            return exchange.retriable(
                    "broker group " + stamp.getHome() + ", which handles changes to users and permissions, is"
                            + " unavailable. If it is permanently lost, select another home with 'argosy cluster home GROUP'");
        }

        private CompletableFuture<List<Outcome<V>>> replace(SettingsTable table) {
            ClusterSettings before = parse(table);
            if (proposal != null && proposal.settings.equals(before)) {
                return completedFuture(proposal.outcomes); // Only the response to the last attempt was lost.
            }
            // This replica may not have learned yet that the caller is no longer a superuser.
            exchange.access.requireUserChange(exchange.call, before);
            var draft = new UserTableDraft(before);
            List<Outcome<V>> outcomes = changes.apply(draft);
            ClusterSettings next = draft.build();
            if (next.equals(before)) {
                return completedFuture(outcomes);
            }
            ClusterSettingsValidator.validationError(next).ifPresent(problem -> {
                throw new AdminRejection(KafkaError.POLICY_VIOLATION, problem);
            });
            SettingsStamp base = table.getStamp();
            var supported = ClusterSettingsValidator.addsKafkaUsers(before, next)
                    ? requireSupport(base)
                    : CompletableFuture.allOf();
            return exchange.after(supported, checked -> send(new Proposal<>(next, base, outcomes)));
        }

        private CompletableFuture<List<Outcome<V>>> send(Proposal<V> next) {
            proposal = next;
            var request = ReplaceSettingsRequest.newBuilder()
                    .setChanged(next.base.getVersion())
                    .setTable(SettingsTable.newBuilder()
                            .setStamp(next.base.toBuilder().setVersion(next.base.getVersion() + 1))
                            .setContent(next.settings.toByteString()))
                    .build();
            return exchange.send(
                            homeOf(next.base),
                            AdminGrpc.getReplaceSettingsMethod(),
                            request,
                            code -> KafkaError.POLICY_VIOLATION)
                    .thenApply(response -> {
                        if (response.getOutdated()) {
                            throw exchange.retriable("another request changed the users at the same time; try again");
                        }
                        return next.outcomes;
                    });
        }

        private static ClusterSettings parse(SettingsTable table) {
            try {
                return ClusterSettings.parseFrom(table.getContent());
            } catch (InvalidProtocolBufferException e) {
                throw new AdminRejection(
                        KafkaError.POLICY_VIOLATION, "the users and permissions cannot be read: " + e.getMessage());
            }
        }

        /** An older broker group that does not respond would only grant less, until it is upgraded. */
        private CompletableFuture<Void> requireSupport(SettingsStamp known) {
            var checks = groups.stream()
                    .filter(BrokerGroup::available)
                    .map(group -> ask(group, known).thenAccept(reply -> {
                        if (reply.isPresent() && !reply.get().getAppliesKafkaUsers()) {
                            throw new AdminRejection(
                                    KafkaError.POLICY_VIOLATION,
                                    "ACLs and SCRAM credentials need feature level " + Feature.KAFKA_USERS.level()
                                            + " in broker group " + group.name() + "; finish its upgrade");
                        }
                    }));
            return CompletableFuture.allOf(checks.toArray(CompletableFuture[]::new));
        }

        CompletableFuture<?> awaitCopies() {
            if (proposal == null) {
                return completedFuture(null);
            }
            SettingsStamp base = proposal.base;
            CompletableFuture<Void> deadline = delay(WAIT_MAX);
            var copies =
                    groups.stream().filter(BrokerGroup::available).map(group -> awaitCopies(group, base, deadline));
            return CompletableFuture.anyOf(deadline, CompletableFuture.allOf(copies.toArray(CompletableFuture[]::new)));
        }

        /** Does not wait for a replica that is down. */
        private CompletableFuture<Void> awaitCopies(
                BrokerGroup group, SettingsStamp base, CompletableFuture<Void> deadline) {
            CompletableFuture<Boolean> copied = completedFuture(true);
            for (var reply :
                    exchange.admin.queryReplicas(group, AdminGrpc.getDescribeSettingsMethod(), newerThan(base))) {
                copied = copied.thenCombine(
                        reply.handle((response, failure) -> failure != null || response.hasTable()),
                        Boolean::logicalAnd);
            }
            return copied.thenCompose(all -> all || deadline.isDone()
                    ? completedFuture(null)
                    : exchange.after(delay(RETRY_DELAY), elapsed -> awaitCopies(group, base, deadline)));
        }

        private CompletableFuture<Void> delay(Duration duration) {
            var elapsed = new CompletableFuture<Void>();
            var _ = exchange.services.timers().schedule(duration.toNanos(), () -> elapsed.complete(null));
            return elapsed;
        }
    }
}
