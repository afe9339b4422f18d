package io.argosy.wire.protocol;

import com.google.protobuf.ByteString;
import com.google.protobuf.WireFormat;

/**
 * The field that marks a SendMessage request whose messages were separate sends of a remoting client (ADR 117). It holds
 * their number, and comes first in the request, so that limits and metrics can read it without parsing the messages.
 */
public final class CombinedSends {

    /** The most sends in one request. */
    public static final int SENDS_MAX = 256;

    /** The number of the field, which has the type fixed32. */
    public static final int COUNT_FIELD = 1002;

    private static final int TAG = COUNT_FIELD << 3 | WireFormat.WIRETYPE_FIXED32;
    private static final int TAG_BYTES = 2;

    private CombinedSends() {}

    /** Returns how many requests of a client the call stands for. This is 1 unless the call combines sends. */
    public static int requestCount(String method, ByteString request) {
        return method.equals(ClientRpcMethod.SEND_MESSAGE.bareName()) ? sendCount(request) : 1;
    }

    /** Returns how many sends a SendMessage request stands for. A field with an invalid number is ignored. */
    public static int sendCount(ByteString request) {
        if (request.size() < TAG_BYTES + Integer.BYTES
                || request.byteAt(0) != (byte) (TAG | 0x80)
                || request.byteAt(1) != (byte) (TAG >>> 7)) {
            return 1;
        }
        int count = 0;
        for (int i = 0; i < Integer.BYTES; i++) {
            count |= (request.byteAt(TAG_BYTES + i) & 0xff) << (Byte.SIZE * i);
        }
        return count >= 1 && count <= SENDS_MAX ? count : 1;
    }
}
