package io.argosy.broker.state.command;

import io.argosy.broker.state.command.Command.Kind;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** The command that deletes saved messages from the state store, because they were read, expired or lost protection. */
public record ReleaseSavedMessages(long timestampMillis, List<Release> releases) implements Command {

    /** Bounds the time that applying a command takes. */
    public static final int RELEASES_MAX = 1024;

    private static final int ENCODED_RELEASE_BYTES = 32;

    /**
     * The saved messages [fromOffset, toOffset) of one queue. The release takes effect only if the queue's saved
     * messages begin at {@code fromOffset}.
     *
     * @param bytes the size of these messages. The leader looks it up, so that applying reads no messages
     */
    public record Release(int topicId, int queueId, long fromOffset, long toOffset, long bytes) {}

    public ReleaseSavedMessages {
        releases = List.copyOf(releases);
    }

    public long messageCount() {
        return releases.stream()
                .mapToLong(release -> release.toOffset - release.fromOffset)
                .sum();
    }

    @Override
    public Kind kind() {
        return Kind.RELEASE_SAVED;
    }

    @Override
    public ByteBuffer encode() {
        ByteBuffer payload = CommandCodec.allocate(this, Integer.BYTES + ENCODED_RELEASE_BYTES * releases.size())
                .putInt(releases.size());
        for (Release release : releases) {
            payload.putInt(release.topicId)
                    .putInt(release.queueId)
                    .putLong(release.fromOffset)
                    .putLong(release.toOffset)
                    .putLong(release.bytes);
        }
        return payload.flip();
    }

    /** @throws IllegalArgumentException if the bytes are not a RELEASE_SAVED command of a known version */
    public static ReleaseSavedMessages decode(ByteBuffer payload) {
        return CommandCodec.decode(payload, Kind.RELEASE_SAVED, (timestampMillis, rest) -> {
            List<Release> releases = new ArrayList<>();
            for (int left = rest.getInt(); left > 0; left--) {
                releases.add(new Release(rest.getInt(), rest.getInt(), rest.getLong(), rest.getLong(), rest.getLong()));
            }
            if (rest.hasRemaining()) {
                throw new IllegalArgumentException(
                        "RELEASE_SAVED command with " + rest.remaining() + " bytes too many");
            }
            return new ReleaseSavedMessages(timestampMillis, releases);
        });
    }
}
