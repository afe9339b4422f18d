package io.argosy.archive;

import java.io.IOException;
import java.nio.ByteBuffer;

/** Receives the content of an object in order. A part is valid only during the call. */
@FunctionalInterface
public interface ContentSink {
    void accept(ByteBuffer part) throws IOException;
}
