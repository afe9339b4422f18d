package io.argosy.broker.state.command;

import io.argosy.broker.state.command.Command.Kind;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;

/** Encodes and decodes the header that all commands share. */
final class CommandCodec {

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
    interface BodyDecoder<C> {
        C read(long timestampMillis, ByteBuffer rest);
    }

    /** Allocates the buffer for a command and writes its header. */
    static ByteBuffer allocate(Command command, int bodyBytes) {
        return allocate(command, VERSION, bodyBytes);
    }

    static ByteBuffer allocate(Command command, byte version, int bodyBytes) {
        ByteBuffer payload = ByteBuffer.allocate(Command.HEADER_BYTES + bodyBytes);
        Command.putHeader(payload, command.kind(), version, command.timestampMillis());
        return payload;
    }

    static <C> C decode(ByteBuffer payload, Kind kind, BodyDecoder<C> body) {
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
}
