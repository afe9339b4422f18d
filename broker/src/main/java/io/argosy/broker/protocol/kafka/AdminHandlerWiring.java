package io.argosy.broker.protocol.kafka;

import static io.argosy.broker.protocol.kafka.KafkaError.COORDINATOR_LOAD_IN_PROGRESS;
import static io.argosy.broker.protocol.kafka.KafkaError.COORDINATOR_NOT_AVAILABLE;
import static io.argosy.broker.protocol.kafka.KafkaError.NOT_CONTROLLER;
import static io.argosy.broker.protocol.kafka.KafkaError.NOT_COORDINATOR;
import static io.argosy.broker.protocol.kafka.KafkaError.NOT_LEADER_OR_FOLLOWER;
import static io.argosy.broker.protocol.kafka.KafkaError.REQUEST_TIMED_OUT;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.argosy.broker.protocol.common.BrokerServices;
import io.argosy.broker.protocol.common.DelegatedAdmin;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;

/** Registers the admin requests, each with the error that its clients expect for a temporary fault. */
record AdminHandlerWiring(
        KafkaHandlerTable handlers, BrokerServices services, Supplier<DelegatedAdmin> admin, AdminAccess access) {
    void register() {
        add(CreateTopics.API, NOT_CONTROLLER, TopicAdminHandler::new, TopicAdminHandler::create);
        add(CreatePartitions.API, NOT_CONTROLLER, TopicAdminHandler::new, TopicAdminHandler::addPartitions);
        add(DeleteTopics.API, NOT_CONTROLLER, TopicAdminHandler::new, TopicAdminHandler::delete);
        add(DeleteRecords.API, NOT_LEADER_OR_FOLLOWER, DeleteRecordsHandler::new, DeleteRecordsHandler::delete);
        add(DescribeLogDirs.API, REQUEST_TIMED_OUT, TopicAdminHandler::new, TopicAdminHandler::describeSizes);
        add(DescribeConfigs.API, REQUEST_TIMED_OUT, ConfigAdminHandler::new, ConfigAdminHandler::describe);
        add(AlterConfigs.API, NOT_CONTROLLER, ConfigAdminHandler::new, ConfigAdminHandler::replace);
        add(IncrementalAlterConfigs.API, NOT_CONTROLLER, ConfigAdminHandler::new, ConfigAdminHandler::change);
        add(ListGroups.API, COORDINATOR_NOT_AVAILABLE, GroupAdminHandler::new, GroupAdminHandler::list);
        add(DescribeGroups.API, NOT_COORDINATOR, GroupAdminHandler::new, GroupAdminHandler::describe);
        add(ConsumerGroupDescribe.API, NOT_COORDINATOR, GroupAdminHandler::new, GroupAdminHandler::describe);
        add(DeleteGroups.API, NOT_COORDINATOR, GroupAdminHandler::new, GroupAdminHandler::delete);
        add(ShareGroupDescribe.API, NOT_COORDINATOR, GroupAdminHandler::new, GroupAdminHandler::describe);
        add(DescribeShareGroupOffsets.API, NOT_COORDINATOR, ShareOffsetHandler::new, ShareOffsetHandler::describe);
        add(AlterShareGroupOffsets.API, NOT_COORDINATOR, ShareOffsetHandler::new, ShareOffsetHandler::alter);
        add(DeleteShareGroupOffsets.API, NOT_COORDINATOR, ShareOffsetHandler::new, ShareOffsetHandler::delete);
        add(OffsetDelete.API, NOT_COORDINATOR, GroupAdminHandler::new, GroupAdminHandler::deleteOffsets);
        add(
                ListTransactions.API,
                COORDINATOR_LOAD_IN_PROGRESS,
                TransactionAdminHandler::new,
                TransactionAdminHandler::list);
        add(DescribeTransactions.API, NOT_COORDINATOR, TransactionAdminHandler::new, TransactionAdminHandler::describe);
        add(
                DescribeProducers.API,
                NOT_LEADER_OR_FOLLOWER,
                TransactionAdminHandler::new,
                TransactionAdminHandler::describeProducers);
        add(DescribeQuorum.API, NOT_LEADER_OR_FOLLOWER, QuorumHandler::new, QuorumHandler::describe);
        add(AlterPartitionReassignments.API, REQUEST_TIMED_OUT, ReassignmentHandler::new, ReassignmentHandler::alter);
        add(ElectLeaders.API, REQUEST_TIMED_OUT, ElectionHandler::new, ElectionHandler::elect);
        var noReassignments = new ListPartitionReassignments.Response(0, KafkaError.NONE, "", List.of());
        handlers.add(ListPartitionReassignments.API, (request, call) -> call.respond(noReassignments));
        var editor = new UserTableEditor();
        var acls = new AclHandler(access, editor);
        addQuery(DescribeAcls.API, acls::describe);
        addChange(CreateAcls.API, acls::create);
        addChange(DeleteAcls.API, acls::delete);
        addChange(
                AlterClientQuotas.API,
                (exchange, request) -> new UserChangeHandler(exchange, editor).alterQuotas(request));
        addChange(
                AlterUserScramCredentials.API,
                (exchange, request) -> new UserChangeHandler(exchange, editor).alterCredentials(request));
        addQuery(DescribeClientQuotas.API, new UserHandler(access)::describeQuotas);
        addQuery(DescribeUserScramCredentials.API, new UserHandler(access)::describe);
        addUnsupported(UnsupportedChanges.AddRaftVoter.API, "'argosy raft add'");
        addUnsupported(UnsupportedChanges.RemoveRaftVoter.API, "'argosy raft remove'");
    }

    private void addUnsupported(KafkaApi<?, ?> api, String command) {
        addQuery(api, (request, call) -> {
            throw new AdminRejection(KafkaError.POLICY_VIOLATION, "Argosy does not apply " + api + "; use " + command);
        });
    }

    private <Q, R> void addQuery(KafkaApi<Q, R> api, BiFunction<Q, KafkaCall<?>, R> query) {
        handlers.add(api, (request, call) -> call.execute(() -> respond(request, call, query)));
    }

    private static <Q, R> void respond(Q request, KafkaCall<R> call, BiFunction<Q, KafkaCall<?>, R> query) {
        try {
            call.respond(query.apply(request, call));
        } catch (AdminRejection e) {
            call.respond(rejectionOf(call.api, request, call, e));
        }
    }

    private static <R> R rejectionOf(KafkaApi<?, R> api, Object request, KafkaCall<?> call, AdminRejection rejection) {
        KafkaError error = call.rejected(rejection.error, rejection.reason);
        return new LimitResponses(call.version(), error, rejection.reason).toRequest(api, request);
    }

    /** Registers a change of users, which can be rejected as a whole. */
    private <Q, R> void addChange(KafkaApi<Q, R> api, BiFunction<AdminExchange, Q, CompletableFuture<R>> change) {
        add(
                api,
                REQUEST_TIMED_OUT,
                Function.<AdminExchange>identity(),
                (exchange, request) -> completedFuture(request)
                        .thenCompose(body -> change.apply(exchange, body))
                        .exceptionally(
                                failure -> rejectionOf(api, request, exchange.call, AdminRejection.from(failure))));
    }

    private <H, Q, R> void add(
            KafkaApi<Q, R> api,
            KafkaError retriableError,
            Function<AdminExchange, H> handler,
            BiFunction<H, Q, CompletableFuture<R>> method) {
        handlers.add(api, (request, call) -> {
            var exchange = new AdminExchange(services, admin.get(), access, call, retriableError);
            call.respondWhenDone(
                    exchange.after(completedFuture(request), body -> method.apply(handler.apply(exchange), body)),
                    Function.identity());
        });
    }
}
