package io.argosy.broker.protocol.rocketmq;

import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.UnknownFieldSet.Field;
import io.argosy.broker.api.PullByOffsetApi.FollowerPermit;
import io.argosy.proto.v2.PullMessageRequest;
import io.argosy.proto.v2.PullMessageResponse;
import java.util.List;
import java.util.Optional;

/**
 * Encodes a {@link FollowerPermit} and the request for one, in an extra protobuf field of a forwarded pull and of its last
 * response. A leader of an older version ignores the request, so its followers forward every pull.
 */
final class FollowerPermitFields {

    private static final int FIELD_NUMBER = 1001;

    private FollowerPermitFields() {}

    static void askForPermit(PullMessageRequest.Builder request) {
        request.mergeUnknownFields(fields(Field.newBuilder().addVarint(1)));
    }

    static boolean asksForPermit(PullMessageRequest request) {
        return request.getUnknownFields().hasField(FIELD_NUMBER);
    }

    static void addPermit(PullMessageResponse.Builder response, FollowerPermit permit) {
        response.mergeUnknownFields(
                fields(Field.newBuilder().addVarint(permit.topicId()).addVarint(permit.endOffset())));
    }

    static Optional<FollowerPermit> permitOf(PullMessageResponse response) {
        List<Long> values = response.getUnknownFields().getField(FIELD_NUMBER).getVarintList();
        return values.size() < 2
                ? Optional.empty()
                : Optional.of(new FollowerPermit(values.get(0).intValue(), values.get(1)));
    }

    private static UnknownFieldSet fields(Field.Builder value) {
        return UnknownFieldSet.newBuilder()
                .addField(FIELD_NUMBER, value.build())
                .build();
    }
}
