package io.argosy.wire.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Random;
import org.junit.jupiter.api.Test;

class ByteStringWriterTest {

    @Test
    void concatenationOfArraysAndReadOnlyBuffersCanBeWrittenTwice() throws IOException {
        byte[] array = new byte[100_000];
        new Random(1).nextBytes(array);
        ByteString bytes = UnsafeByteOperations.unsafeWrap(array, 3, 1000)
                .concat(UnsafeByteOperations.unsafeWrap(
                        ByteBuffer.wrap(array, 7, 50_000).asReadOnlyBuffer()))
                .concat(ByteString.copyFromUtf8("end"));
        ByteArrayOutputStream target = new ByteArrayOutputStream();

        ByteStringWriter.write(bytes, target);
        ByteStringWriter.write(bytes, target);

        assertThat(target.toByteArray()).isEqualTo(bytes.concat(bytes).toByteArray());
    }
}
