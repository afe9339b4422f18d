package io.argosy.client;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.UnsafeByteOperations;
import io.argosy.proto.v2.Message;
import io.argosy.wire.protocol.ProtoTimes;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** A message in the protobuf form in which its producer sent it. It is parsed on first access. */
final class LazyProtobufMessage extends ProtobufMessage {

    private final ByteBuffer bytes;
    private final long timestampMillis;
    // The parsed message, or null before the first access. Two threads may both parse it, which is harmless.
    private volatile @Nullable Message parsedMessage;

    /**
     * Creates the message without parsing it.
     *
     * @param bytes the encoded message, from position to limit; the buffer is not copied
     */
    LazyProtobufMessage(QueueRef queue, long queueOffset, long timestampMillis, ByteBuffer bytes) {
        super(queue, queueOffset);
        this.bytes = bytes;
        this.timestampMillis = timestampMillis;
    }

    @Override
    Message message() {
        Message known = parsedMessage;
        if (known == null) {
            try {
                // The encoded bytes never change, so the parser may let the message body refer to them instead of
                // copying them.
                CodedInputStream in = UnsafeByteOperations.unsafeWrap(bytes).newCodedInput();
                in.enableAliasing(true);
                known = Message.parseFrom(in);
            } catch (IOException e) {
                throw new UncheckedIOException("message at " + queueOffset() + " of " + queue() + " is malformed", e);
            }
            parsedMessage = known;
        }
        return known;
    }

    @Override
    public Instant bornAt() {
        return systemProperties().hasBornTimestamp()
                ? ProtoTimes.toJava(systemProperties().getBornTimestamp())
                : storedAt();
    }

    @Override
    public Instant storedAt() {
        return Instant.ofEpochMilli(timestampMillis);
    }
}
