package io.argosy.raft.storage;

import io.argosy.raft.Membership;
import io.argosy.raft.core.RestoredRaftState.IndexedMembership;
import io.argosy.raft.core.RestoredRaftState.TermStart;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The index file of a sealed segment. It speeds up startup by caching the result of scanning the segment. If the index
 * file is missing, fails its checksum, or does not match the adjacent segments, startup scans the segment instead.
 */
record SegmentIndexFile(
        long epoch,
        long lastIndex,
        long endPosition,
        int chainCrc,
        SegmentRecordHeader.TruncationSummary truncationSummary,
        List<TermStart> terms,
        List<IndexedMembership> memberships,
        SegmentIndex index) {

    private static final int MAGIC = 0x41524758;

    ByteBuffer encode() {
        long[][] places = index.copyArrays();
        List<ByteBuffer> members =
                memberships.stream().map(c -> c.membership().encode()).toList();
        int configBytes = members.stream().mapToInt(m -> 12 + m.remaining()).sum();
        ByteBuffer out = ByteBuffer.allocate(4
                + 8 * 3
                + 4
                + SegmentRecordHeader.TruncationSummary.BYTES
                + 16
                + terms.size() * 16
                + configBytes
                + places[0].length * 16
                + places[2].length * 8
                + 4);
        out.putInt(MAGIC).putLong(epoch).putLong(lastIndex).putLong(endPosition).putInt(chainCrc);
        truncationSummary.encode(out);
        out.putInt(terms.size());
        terms.forEach(t -> out.putLong(t.firstIndex()).putLong(t.term()));
        out.putInt(memberships.size());
        for (int i = 0; i < members.size(); i++) {
            out.putLong(memberships.get(i).index())
                    .putInt(members.get(i).remaining())
                    .put(members.get(i));
        }
        out.putInt(places[0].length);
        for (int i = 0; i < places[0].length; i++) {
            out.putLong(places[0][i]).putLong(places[1][i]);
        }
        out.putInt(places[2].length);
        for (long index : places[2]) {
            out.putLong(index);
        }
        out.putInt(Checksums.of(out, 0, out.position()));
        return out.flip();
    }

    static Optional<SegmentIndexFile> load(Disk disk, Path path) throws IOException {
        if (!disk.exists(path)) {
            return Optional.empty();
        }
        ByteBuffer in = AtomicFile.load(disk, path);
        int end = in.remaining() - 4;
        if (end < 48 || in.getInt(end) != Checksums.of(in, 0, end) || in.getInt() != MAGIC) {
            return Optional.empty();
        }
        long epoch = in.getLong();
        long lastIndex = in.getLong();
        long endPosition = in.getLong();
        int chainCrc = in.getInt();
        SegmentRecordHeader.TruncationSummary truncations = SegmentRecordHeader.TruncationSummary.decode(in);
        List<TermStart> terms = new ArrayList<>();
        for (int i = in.getInt(); i > 0; i--) {
            terms.add(new TermStart(in.getLong(), in.getLong()));
        }
        List<IndexedMembership> memberships = new ArrayList<>();
        for (int i = in.getInt(); i > 0; i--) {
            long index = in.getLong();
            int bytes = in.getInt();
            memberships.add(new IndexedMembership(index, Membership.decode(in.slice(in.position(), bytes))));
            in.position(in.position() + bytes);
        }
        int points = in.getInt();
        SegmentIndex index = SegmentIndex.read(in, points);
        return Optional.of(
                new SegmentIndexFile(epoch, lastIndex, endPosition, chainCrc, truncations, terms, memberships, index));
    }
}
