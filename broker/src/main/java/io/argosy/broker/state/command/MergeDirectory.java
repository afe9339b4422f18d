package io.argosy.broker.state.command;

import io.argosy.broker.state.command.Command.Kind;
import io.argosy.broker.state.directory.BrokerGroupDirectory;
import io.argosy.broker.state.directory.BrokerGroupDirectory.Listing;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * The command that adds to the stored directory of broker groups. The package documentation specifies the layout.
 *
 * @param owner the UUID of the broker group that proposes the command
 */
public record MergeDirectory(long timestampMillis, UUID owner, BrokerGroupDirectory directory) implements Command {

    @Override
    public Kind kind() {
        return Kind.MERGE_DIRECTORY;
    }

    @Override
    public ByteBuffer encode() {
        List<byte[]> listings =
                directory.listings().stream().map(MergeDirectory::encodeListing).toList();
        ByteBuffer payload = CommandCodec.allocate(
                this, 16 + listings.stream().mapToInt(bytes -> bytes.length).sum());
        payload.putLong(owner.getMostSignificantBits()).putLong(owner.getLeastSignificantBits());
        listings.forEach(payload::put);
        return payload.flip();
    }

    private static byte[] encodeListing(Listing listing) {
        byte[] name = CommandStringCodec.encode(listing.name());
        byte[] addresses = CommandStringCodec.encode(String.join(",", listing.adminAddresses()));
        return ByteBuffer.allocate(16 + name.length + 8 + 1 + 8 + addresses.length)
                .putLong(listing.uuid().getMostSignificantBits())
                .putLong(listing.uuid().getLeastSignificantBits())
                .put(name)
                .putLong(listing.version())
                .put((byte) (listing.removed() ? 1 : 0))
                .putLong(listing.epoch())
                .put(addresses)
                .array();
    }

    /** @throws IllegalArgumentException if the bytes are not a MERGE_DIRECTORY command of a known version */
    public static MergeDirectory decode(ByteBuffer payload) {
        return CommandCodec.decode(payload, Kind.MERGE_DIRECTORY, (timestampMillis, rest) -> {
            UUID owner = new UUID(rest.getLong(), rest.getLong());
            List<Listing> listings = new ArrayList<>();
            while (rest.hasRemaining()) {
                listings.add(new Listing(
                        new UUID(rest.getLong(), rest.getLong()),
                        CommandStringCodec.get(rest),
                        rest.getLong(),
                        rest.get() != 0,
                        rest.getLong(),
                        Stream.of(CommandStringCodec.get(rest).split(",", -1))
                                .filter(address -> !address.isEmpty())
                                .toList()));
            }
            return new MergeDirectory(timestampMillis, owner, new BrokerGroupDirectory(List.copyOf(listings)));
        });
    }
}
