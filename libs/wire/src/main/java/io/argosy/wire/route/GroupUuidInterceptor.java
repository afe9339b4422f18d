package io.argosy.wire.route;

import com.google.protobuf.ByteString;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.Function;

/**
 * Rejects a call that is meant for an earlier broker group with the same name. A broker group that is restored from a
 * backup or created again gets a new UUID and reuses offsets, so a client's offsets are valid for one UUID only. A forced
 * recovery keeps the UUID, so the calls also name the number of the {@linkplain HistoryTerms history}. A call
 * without the header is not checked.
 */
public final class GroupUuidInterceptor implements ServerInterceptor {

    /** The header with the UUID that the client expects (16 bytes), followed by the broker group's name in UTF-8. */
    private static final Metadata.Key<byte[]> EXPECTED_UUID =
            Metadata.Key.of("x-argosy-group-bin", Metadata.BINARY_BYTE_MARSHALLER);

    /** The header with the number of the history (8 bytes). Older clients omit it. */
    private static final Metadata.Key<byte[]> EXPECTED_HISTORY =
            Metadata.Key.of("x-argosy-history-bin", Metadata.BINARY_BYTE_MARSHALLER);

    private static final int UUID_BYTES = 16;

    private final Function<String, Optional<ByteString>> uuidByGroup;

    /** @param uuidByGroup returns the named broker group's UUID {@link #withHistory}, if this server is one of its replicas */
    public GroupUuidInterceptor(Function<String, Optional<ByteString>> uuidByGroup) {
        this.uuidByGroup = uuidByGroup;
    }

    /** Appends the number of the term's history to a UUID. An unknown UUID stays empty. */
    public static ByteString withHistory(ByteString uuid, long term) {
        return uuid.isEmpty()
                ? uuid
                : uuid.concat(
                        ByteString.copyFrom(ByteBuffer.allocate(Long.BYTES).putLong(0, HistoryTerms.historyOf(term))));
    }

    /**
     * Adds the headers with which a call fails with FAILED_PRECONDITION if the broker group has another UUID or a later history.
     *
     * @param uuid a result of {@link #withHistory}
     */
    public static void setExpectedUuid(Metadata headers, String group, ByteString uuid) {
        if (uuid.size() > UUID_BYTES) {
            headers.put(
                    EXPECTED_UUID,
                    uuid.substring(0, UUID_BYTES)
                            .concat(ByteString.copyFromUtf8(group))
                            .toByteArray());
            headers.put(EXPECTED_HISTORY, uuid.substring(UUID_BYTES).toByteArray());
        }
    }

    private static boolean expectsEarlierHistory(Metadata headers, ByteString own) {
        byte[] expected = headers.get(EXPECTED_HISTORY);
        return expected != null
                && Arrays.compareUnsigned(expected, own.substring(UUID_BYTES).toByteArray()) < 0;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        byte[] header = headers.get(EXPECTED_UUID);
        if (header != null && header.length > UUID_BYTES) {
            ByteString expected = ByteString.copyFrom(header);
            String group = expected.substring(UUID_BYTES).toStringUtf8();
            if (uuidByGroup
                    .apply(group)
                    .filter(own ->
                            !expected.startsWith(own.substring(0, UUID_BYTES)) || expectsEarlierHistory(headers, own))
                    .isPresent()) {
                call.close(
                        Status.FAILED_PRECONDITION.withDescription("broker group " + group + " was restored from a"
                                + " backup, recovered or created again, so the consumer's offsets are invalid; its next poll"
                                + " returns to the committed offsets"),
                        new Metadata());
                return new ServerCall.Listener<>() {};
            }
        }
        return next.startCall(call, headers);
    }
}
