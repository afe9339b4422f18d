package io.argosy.broker.state.command;

import io.argosy.broker.state.command.Command.Kind;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/** Encodes and decodes the header that all commands share. */
public final class CommandCodec {

    /** The default layout version. */
    private static final byte VERSION = 1;

    /** The layout version for settings copied from another broker group, rather than changed by an operator. */
    private static final byte VERSION_SETTINGS_COPY = 2;

    private CommandCodec() {}

    /** Returns the layout version of a settings command. */
    static byte settingsLayoutVersion(boolean copy) {
        return copy ? VERSION_SETTINGS_COPY : VERSION;
    }

    static boolean isSettingsFromOtherBrokerGroup(ByteBuffer payload) {
        return payload.remaining() >= Command.HEADER_BYTES && Command.versionOf(payload) == VERSION_SETTINGS_COPY;
    }

    /** Decodes a command from the bytes after its header. */
    @FunctionalInterface
    public interface BodyDecoder<C> {
        C read(long timestampMillis, ByteBuffer rest);
    }

    /** Allocates the buffer for a command and writes its header. */
    public static ByteBuffer allocate(Command command, int bodyBytes) {
        return allocate(command, VERSION, bodyBytes);
    }

    static ByteBuffer allocate(Command command, byte version, int bodyBytes) {
        ByteBuffer payload = ByteBuffer.allocate(Command.HEADER_BYTES + bodyBytes);
        Command.putHeader(payload, command.kind(), version, command.timestampMillis());
        return payload;
    }

    public static <C> C decode(ByteBuffer payload, Kind kind, BodyDecoder<C> body) {
        return decode(payload, kind, VERSION, body);
    }

    /**
     * Validates the header and decodes the command's body.
     *
     * @throws IllegalArgumentException if the payload is truncated, or has another kind or version
     */
    static <C> C decode(ByteBuffer payload, Kind kind, byte version, BodyDecoder<C> body) {
        if (Command.kindOf(payload) != kind || Command.versionOf(payload) != version) {
            throw new IllegalArgumentException("not a " + kind + " command of version " + version);
        }
        ByteBuffer rest = payload.duplicate().position(payload.position() + Command.HEADER_BYTES);
        try {
            return body.read(Command.timestampMillisOf(payload), rest);
        } catch (BufferUnderflowException | IndexOutOfBoundsException e) {
            throw new IllegalArgumentException("truncated " + kind + " command", e);
        }
    }

    /** Reads a count (4 bytes), and then that many elements. */
    public static <T> List<T> getList(ByteBuffer in, Supplier<T> element) {
        List<T> elements = new ArrayList<>();
        for (int left = in.getInt(); left > 0; left--) {
            elements.add(element.get());
        }
        return List.copyOf(elements);
    }
}
