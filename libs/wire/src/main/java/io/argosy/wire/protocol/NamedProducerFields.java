package io.argosy.wire.protocol;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.argosy.proto.v2.SendMessageRequest;
import io.argosy.proto.v2.SendResultEntry;
import java.util.List;
import java.util.OptionalInt;

/** The protobuf fields that Argosy adds to SendMessage for messages whose IDs the application has chosen. */
public final class NamedProducerFields {

    /** The string field of the request that holds the producer's name. All IDs in such a request count as chosen. */
    public static final int NAME_FIELD = 1001;

    /** The repeated field of a result that begins with the queue ID. Remoting producers get it too. */
    public static final int LOCATION_FIELD = 1000;

    /** The boolean field of a result that is true if the message was dropped as a duplicate. */
    public static final int DUPLICATE_FIELD = 1001;

    private NamedProducerFields() {}

    public static SendMessageRequest.Builder setName(SendMessageRequest.Builder request, String name) {
        var field = UnknownFieldSet.Field.newBuilder().addLengthDelimited(ByteString.copyFromUtf8(name));
        return request.mergeUnknownFields(
                UnknownFieldSet.newBuilder().addField(NAME_FIELD, field.build()).build());
    }

    /** Returns the queue of the message, or of its original if it is a duplicate; empty if the broker ignored the name. */
    public static OptionalInt queueIdOf(SendResultEntry result) {
        List<Long> location = result.getUnknownFields().getField(LOCATION_FIELD).getVarintList();
        return location.isEmpty()
                ? OptionalInt.empty()
                : OptionalInt.of(location.get(0).intValue());
    }

    public static boolean isDuplicate(SendResultEntry result) {
        return result.getUnknownFields()
                .getField(DUPLICATE_FIELD)
                .getVarintList()
                .contains(1L);
    }
}
