package io.argosy.broker.protocol.admin;

import static io.argosy.broker.TestProtos.assertOk;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.broker.LeaderFixture;
import io.argosy.broker.leader.access.AccessAuditor;
import io.argosy.broker.log.search.MessageHistory;
import io.argosy.broker.log.search.MessageSearch;
import io.argosy.broker.log.search.MessageSearchQuery;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.FindMessagesRequest;
import io.argosy.proto.v1.FindMessagesResponse;
import io.argosy.proto.v1.PassedOnBy;
import io.argosy.raft.RaftNode.NotCommittedException;
import io.argosy.wire.access.AccessTable;
import io.grpc.Context;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class MessageSearchCommandsTest {

    private static final MessageSearch.Page EMPTY_PAGE =
            new MessageSearch.Page(List.of(), "", 0, 0, "1:0", false, false);

    /** With the cluster secret. */
    private static final AdminCaller OPERATOR = new AdminCaller(
            PassedOnBy.newBuilder()
                    .setPrincipal("admin")
                    .setAddress("127.0.0.1:1")
                    .build(),
            Optional.empty(),
            true,
            false,
            AccessTable.ofPermissions(ClusterSettings.getDefaultInstance()));

    private final LeaderFixture leader = new LeaderFixture(new InMemoryStateStore());

    private MessageSearchCommands commands(Supplier<MessageSearch.Page> search) {
        return new MessageSearchCommands(
                leader.state,
                InstantSource.system(),
                new AdminDependencies.MessageLookup() {
                    @Override
                    public MessageSearch.Page findMessages(MessageSearchQuery query) {
                        return search.get();
                    }

                    @Override
                    public MessageHistory history(MessageHistory.Query query) {
                        return new MessageHistory(Optional.empty(), List.of(), List.of(), true, 0, false);
                    }
                },
                new AccessAuditor(InstantSource.system()));
    }

    private static CompletableFuture<FindMessagesResponse> findMessages(MessageSearchCommands commands) {
        CompletableFuture<FindMessagesResponse> response = new CompletableFuture<>();
        StreamObserver<FindMessagesResponse> responses = new StreamObserver<>() {
            @Override
            public void onNext(FindMessagesResponse value) {
                response.complete(value);
            }

            @Override
            public void onError(Throwable failure) {
                response.completeExceptionally(failure);
            }

            @Override
            public void onCompleted() {}
        };
        OPERATOR.attachTo(Context.current())
                .run(() -> commands.find(
                        FindMessagesRequest.newBuilder().setMessageId("x").build(), responses));
        return response;
    }

    /** Callers repeat a call that was turned away, and none that was refused. */
    private static void assertRetriableRejection(CompletableFuture<FindMessagesResponse> response) {
        assertThatThrownBy(response::join)
                .satisfies(failure ->
                        assertThat(Status.fromThrowable(failure).getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED));
    }

    @Test
    void thirdConcurrentSearchIsRejected() throws InterruptedException {
        CountDownLatch begun = new CountDownLatch(2);
        CountDownLatch end = new CountDownLatch(1);
        MessageSearchCommands commands = commands(() -> {
            begun.countDown();
            await(end);
            return EMPTY_PAGE;
        });
        // On two cores, the common pool may have only one thread.
        Executor ownThread = task -> new Thread(task, "search").start();
        List<CompletableFuture<FindMessagesResponse>> first = List.of(
                CompletableFuture.supplyAsync(() -> findMessages(commands).join(), ownThread),
                CompletableFuture.supplyAsync(() -> findMessages(commands).join(), ownThread));
        begun.await();

        assertRetriableRejection(findMessages(commands));
        end.countDown();

        first.forEach(response -> assertThat(response.join().getEnd()).isEqualTo("1:0"));
        assertOk(findMessages(commands).join().getStatus());
    }

    private static void await(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void replicaThatRebuildsItsLogRejectsSearches() {
        assertRetriableRejection(findMessages(commands(() -> {
            throw new NotCommittedException("a snapshot takes the place of the log");
        })));
    }
}
