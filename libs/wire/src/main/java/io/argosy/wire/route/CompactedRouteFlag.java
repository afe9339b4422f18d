package io.argosy.wire.route;

import com.google.protobuf.UnknownFieldSet;
import io.argosy.proto.v2.QueryRouteResponse;

/** Tells the Argosy client that a topic is compacted, in a field that RocketMQ's route response does not define. */
public final class CompactedRouteFlag {

    /** A varint that is present only for a compacted topic. */
    public static final int FIELD_NUMBER = 1000;

    private CompactedRouteFlag() {}

    static void set(QueryRouteResponse.Builder route) {
        var flag = UnknownFieldSet.Field.newBuilder().addVarint(1).build();
        route.mergeUnknownFields(
                UnknownFieldSet.newBuilder().addField(FIELD_NUMBER, flag).build());
    }

    public static boolean isSet(QueryRouteResponse route) {
        return route.getUnknownFields().hasField(FIELD_NUMBER);
    }
}
