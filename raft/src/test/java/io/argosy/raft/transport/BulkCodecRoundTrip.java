package io.argosy.raft.transport;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.argosy.proto.v1.BulkResponse;
import java.util.OptionalInt;

/** Answers as they come out at the other end of a connection: for the simulator, which has no connections. */
public final class BulkCodecRoundTrip {

    private BulkCodecRoundTrip() {}

    /** The codec detected that the received bytes differ from those sent. */
    public static final class CorruptionDetectedException extends Exception {
        private static final long serialVersionUID = 1L;

        CorruptionDetectedException(Exception cause) {
            super(cause);
        }
    }

    /**
     * Encodes and decodes.
     *
     * @param flippedBit of the file's or the log's bytes, counted from their beginning and round again; none if empty
     */
    public static BulkTransferMessages.Response roundTrip(
            BulkTransferMessages.Response response, OptionalInt flippedBit) throws CorruptionDetectedException {
        BulkResponse sent = BulkTransferCodec.encode(response);
        try {
            BulkResponse.Builder arrived = BulkResponse.parseFrom(sent.toByteString()).toBuilder();
            if (flippedBit.isPresent()) {
                int bit = flippedBit.getAsInt();
                if (arrived.hasPart()) {
                    arrived.getPartBuilder().setBytes(flipBit(arrived.getPart().getBytes(), bit));
                } else if (arrived.hasLog()) {
                    arrived.getLogBuilder().setEntries(flipBit(arrived.getLog().getEntries(), bit));
                }
            }
            return BulkTransferCodec.decode(arrived.build());
        } catch (InvalidProtocolBufferException | RaftFrameCodec.BadFrameException e) {
            throw new CorruptionDetectedException(e);
        }
    }

    private static ByteString flipBit(ByteString bytes, int bit) {
        if (bytes.isEmpty()) {
            return bytes;
        }
        byte[] copy = bytes.toByteArray();
        int at = Math.floorMod(bit, copy.length * 8);
        copy[at / 8] ^= (byte) (1 << at % 8);
        return ByteString.copyFrom(copy);
    }
}
