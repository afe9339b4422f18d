package io.argosy.broker.protocol.admin;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.CreateTopicBatchResponse;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.proto.v1.CreateTopicResponse;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class TopicBatchRpcTest {
    private static final CreateTopicResponse CREATED =
            CreateTopicResponse.newBuilder().setStatus(AdminResponses.OK).build();

    private final List<String> sentAlone = new ArrayList<>();

    private List<CompletableFuture<CreateTopicResponse>> send(CompletableFuture<CreateTopicBatchResponse> response) {
        var requests = Stream.of("a", "b")
                .map(name -> CreateTopicRequest.newBuilder().setName(name).build())
                .toList();
        return TopicBatchRpc.send(requests, batch -> response, request -> {
            sentAlone.add(request.getName());
            return completedFuture(CREATED);
        });
    }

    private static Status.Code codeOf(CompletableFuture<?> failed) {
        return Status.fromThrowable(catchThrowable(failed::join)).getCode();
    }

    @Test
    void eachRequestHasItsOwnResult() {
        var response = CreateTopicBatchResponse.newBuilder().setStatus(AdminResponses.OK);
        response.addResultsBuilder().setGrpcCode(Status.Code.RESOURCE_EXHAUSTED.value());
        response.addResultsBuilder().setResponse(CREATED);

        var results = send(completedFuture(response.build()));

        assertThat(codeOf(results.get(0))).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
        assertThat(results.get(1)).isCompletedWithValue(CREATED);
    }

    @Test
    void statusOfARejectedBatchAppliesToEveryRequest() {
        AdminStatus noLeader = AdminResponses.noLeader("g2");

        var results = send(completedFuture(
                CreateTopicBatchResponse.newBuilder().setStatus(noLeader).build()));

        assertThat(results).extracting(result -> result.join().getStatus()).containsExactly(noLeader, noLeader);
    }

    @Test
    void olderBrokerGetsSingleCalls() {
        var results = send(failedFuture(Status.UNIMPLEMENTED.asRuntimeException()));

        assertThat(results).extracting(result -> result.join()).containsExactly(CREATED, CREATED);
        assertThat(sentAlone).containsExactly("a", "b");
    }

    @Test
    void batchWithAnUnknownOutcomeIsNotSentAgain() {
        var results = send(failedFuture(Status.DEADLINE_EXCEEDED.asRuntimeException()));

        assertThat(results).allMatch(result -> codeOf(result) == Status.Code.DEADLINE_EXCEEDED);
        assertThat(sentAlone).isEmpty();
    }
}
