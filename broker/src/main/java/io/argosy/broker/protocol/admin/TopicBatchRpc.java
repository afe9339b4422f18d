package io.argosy.broker.protocol.admin;

import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.CreateTopicBatchRequest;
import io.argosy.proto.v1.CreateTopicBatchResponse;
import io.argosy.proto.v1.CreateTopicBatchResponse.Result;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.proto.v1.CreateTopicResponse;
import io.argosy.proto.v1.PassedOnBy;
import io.grpc.Status;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** Both ends of the call that carries several CreateTopic requests. Each request passes through the whole admin service. */
record TopicBatchRpc(Supplier<DelegatedAdminService> admin) {
    /** Ends before the call does, so that a slow request does not hide the results of the others. */
    private static final Duration REQUEST_TIMEOUT = PeerAdminClient.TIMEOUT.minusSeconds(1);

    /** Returns a future for each request. Uses single calls if the batch is too large, or if the broker is older. */
    @SuppressWarnings("FutureReturnValueIgnored") // The inner futures are composed into the results.
    static List<CompletableFuture<CreateTopicResponse>> send(
            List<CreateTopicRequest> requests,
            Function<CreateTopicBatchRequest, CompletableFuture<CreateTopicBatchResponse>> batchCall,
            Function<CreateTopicRequest, CompletableFuture<CreateTopicResponse>> singleCall) {
        var batch =
                CreateTopicBatchRequest.newBuilder().addAllRequests(requests).build();
        if (requests.size() == 1 || batch.getSerializedSize() > AdminListener.REQUEST_BYTES_MAX) {
            return requests.stream().map(singleCall).toList();
        }
        CompletableFuture<CreateTopicBatchResponse> call = batchCall.apply(batch);
        return IntStream.range(0, requests.size())
                .mapToObj(index -> call.handle((response, failure) -> {
                            if (failure == null) {
                                return resultOf(response, index);
                            }
                            if (Status.fromThrowable(failure).getCode() == Status.Code.UNIMPLEMENTED) {
                                return singleCall.apply(requests.get(index));
                            }
                            return CompletableFuture.<CreateTopicResponse>failedFuture(failure);
                        })
                        .thenCompose(result -> result))
                .toList();
    }

    private static CompletableFuture<CreateTopicResponse> resultOf(CreateTopicBatchResponse batch, int index) {
        if (batch.getStatus().getCode() != AdminCode.ADMIN_CODE_OK) {
            return CompletableFuture.completedFuture(CreateTopicResponse.newBuilder()
                    .setStatus(batch.getStatus())
                    .build());
        }
        Result result = batch.getResults(index);
        Status status = Status.fromCodeValue(result.getGrpcCode());
        return status.isOk()
                ? CompletableFuture.completedFuture(result.getResponse())
                : CompletableFuture.failedFuture(status.asRuntimeException());
    }

    void serve(CreateTopicBatchRequest batch, AdminCall<CreateTopicBatchResponse> call) {
        List<CompletableFuture<Result>> results = batch.getRequestsList().stream()
                .map(request -> execute(call.caller().origin(), request))
                .toList();
        call.after(CompletableFuture.allOf(results.toArray(CompletableFuture[]::new)), done -> {
            var response = CreateTopicBatchResponse.newBuilder().setStatus(AdminResponses.OK);
            results.forEach(result -> response.addResults(result.join()));
            call.respond(response.build());
        });
    }

    private CompletableFuture<Result> execute(PassedOnBy caller, CreateTopicRequest request) {
        return admin.get()
                .callInProcess(caller, AdminGrpc.getCreateTopicMethod(), request, REQUEST_TIMEOUT)
                .handle((response, failure) -> failure == null
                        ? Result.newBuilder().setResponse(response).build()
                        : Result.newBuilder()
                                .setGrpcCode(
                                        Status.fromThrowable(failure).getCode().value())
                                .build());
    }
}
