package io.argosy.broker.protocol.rocketmq;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.InvalidProtocolBufferException;
import io.argosy.proto.v1.SendTogetherResponse;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.SendMessageResponse;
import io.argosy.proto.v2.SendResultEntry;
import io.argosy.proto.v2.Status;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

final class RetriedSendResponseRewriterTest {

    @ParameterizedTest
    @EnumSource(
            value = Code.class,
            names = {"TOO_MANY_REQUESTS", "TOPIC_NOT_FOUND", "FORBIDDEN"})
    void rejectedRetryNeverClaimsThatNothingWasStored(Code code) throws InvalidProtocolBufferException {
        SendMessageResponse response = SendMessageResponse.newBuilder()
                .setStatus(Status.newBuilder().setCode(Code.MULTIPLE_RESULTS))
                .addEntries(SendResultEntry.newBuilder()
                        .setStatus(Status.newBuilder().setCode(Code.OK)))
                .addEntries(SendResultEntry.newBuilder()
                        .setStatus(Status.newBuilder().setCode(code).setMessage("why")))
                .build();

        SendMessageResponse told =
                SendMessageResponse.parseFrom(RetriedSendResponseRewriter.rewrite(response.toByteString()));

        assertThat(told.getStatus()).isEqualTo(response.getStatus());
        assertThat(told.getEntries(0)).isEqualTo(response.getEntries(0));
        assertThat(told.getEntries(1).getStatus().getCode()).isEqualTo(Code.PROXY_TIMEOUT);
        assertThat(told.getEntries(1).getStatus().getMessage()).contains(code.name(), "why");
    }

    @ParameterizedTest
    @CsvSource({"OK, OK", "INVALID_RECEIPT_HANDLE, INVALID_RECEIPT_HANDLE", "TOPIC_NOT_FOUND, PROXY_TIMEOUT"})
    void rejectedAtomicSendRetryNeverClaimsThatNothingWasStored(Code said, Code told)
            throws InvalidProtocolBufferException {
        SendTogetherResponse response = SendTogetherResponse.newBuilder()
                .setStatus(Status.newBuilder().setCode(said))
                .build();

        assertThat(SendTogetherResponse.parseFrom(
                                RetriedSendResponseRewriter.rewriteAtomicSendResponse(response.toByteString()))
                        .getStatus()
                        .getCode())
                .isEqualTo(told);
    }
}
