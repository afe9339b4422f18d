package io.argosy.raft.transport;

import static io.argosy.raft.transport.BulkTransferMessages.CHUNK_BYTES_MAX;

import com.google.protobuf.ByteString;
import io.argosy.proto.v1.BulkRefusal;
import io.argosy.proto.v1.BulkRequest;
import io.argosy.proto.v1.BulkResponse;
import io.argosy.proto.v1.LogPart;
import io.argosy.proto.v1.OpenSnapshot;
import io.argosy.proto.v1.ReadFile;
import io.argosy.proto.v1.ReadLog;
import io.argosy.proto.v1.ReadSnapshot;
import io.argosy.proto.v1.SnapshotOpened;
import io.argosy.proto.v1.SnapshotPart;
import io.argosy.proto.v1.StreamOpen;
import io.argosy.raft.LogEntry;
import io.argosy.raft.transport.BulkTransferMessages.LogChunk;
import io.argosy.raft.transport.BulkTransferMessages.SnapshotChunk;
import io.argosy.raft.transport.RaftFrameCodec.BadFrameException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** Converts {@link BulkTransferMessages} requests and responses to and from protobuf. */
final class BulkTransferCodec {

    private BulkTransferCodec() {}

    static BulkRequest encode(StreamOpen open, BulkTransferMessages.Request request) {
        BulkRequest.Builder out = BulkRequest.newBuilder().setOpen(open);
        switch (request) {
            case BulkTransferMessages.OpenSnapshot _ -> out.setOpenSnapshot(OpenSnapshot.getDefaultInstance());
            case BulkTransferMessages.ReadSnapshot r ->
                out.setReadSnapshot(ReadSnapshot.newBuilder()
                        .setSnapshotId(r.snapshotId())
                        .setFile(r.fileIndex())
                        .setOffset(r.offset())
                        .setBytes(r.bytes()));
            case BulkTransferMessages.ReadLog r ->
                out.setReadLog(ReadLog.newBuilder()
                        .setFromIndex(r.fromIndex())
                        .setToIndex(r.toIndex())
                        .setBytesMax(r.bytesMax()));
            case BulkTransferMessages.ReadFile r ->
                out.setReadFile(ReadFile.newBuilder()
                        .setName(r.name())
                        .setOffset(r.offset())
                        .setBytes(r.bytes()));
        }
        return out.build();
    }

    static BulkTransferMessages.Request decode(BulkRequest in) throws BadFrameException {
        return switch (in.getRequestCase()) {
            case OPEN_SNAPSHOT -> new BulkTransferMessages.OpenSnapshot();
            case READ_SNAPSHOT -> {
                ReadSnapshot r = in.getReadSnapshot();
                if (r.getBytes() < 0 || r.getBytes() > CHUNK_BYTES_MAX || r.getFile() < 0 || r.getOffset() < 0) {
                    throw new BadFrameException("part of " + r.getBytes() + " bytes at " + r.getOffset());
                }
                yield new BulkTransferMessages.ReadSnapshot(
                        r.getSnapshotId(), r.getFile(), r.getOffset(), r.getBytes());
            }
            case READ_LOG -> {
                ReadLog r = in.getReadLog();
                if (r.getBytesMax() < 0
                        || r.getBytesMax() > CHUNK_BYTES_MAX
                        || r.getFromIndex() < 1
                        || r.getToIndex() < r.getFromIndex()) {
                    throw new BadFrameException("log from " + r.getFromIndex() + " to " + r.getToIndex());
                }
                yield new BulkTransferMessages.ReadLog(r.getFromIndex(), r.getToIndex(), r.getBytesMax());
            }
            case READ_FILE -> {
                ReadFile r = in.getReadFile();
                if (r.getBytes() < 0 || r.getBytes() > CHUNK_BYTES_MAX || r.getOffset() < 0) {
                    throw new BadFrameException("part of " + r.getBytes() + " bytes at " + r.getOffset());
                }
                yield new BulkTransferMessages.ReadFile(r.getName(), r.getOffset(), r.getBytes());
            }
            case REQUEST_NOT_SET -> throw new BadFrameException("an empty or unknown bulk request");
        };
    }

    static BulkResponse encode(BulkTransferMessages.Response response) {
        BulkResponse.Builder out = BulkResponse.newBuilder();
        switch (response) {
            case BulkTransferMessages.OpenedSnapshot a ->
                out.setSnapshot(SnapshotOpened.newBuilder()
                        .setSnapshotId(a.id())
                        .setManifest(ByteString.copyFrom(a.manifest().duplicate())));
            case SnapshotChunk a ->
                out.setPart(SnapshotPart.newBuilder()
                        .setBytes(ByteString.copyFrom(a.bytes().duplicate()))
                        .setCrc(a.crc()));
            case LogChunk a ->
                out.setLog(LogPart.newBuilder()
                        .setPrevTerm(a.prevTerm())
                        .setFirstIndex(a.firstIndex())
                        .setCommittedIndex(a.committedIndex())
                        .setEntries(RaftFrameCodec.encodeEntries(a.entries())));
            case BulkTransferMessages.Rejected a ->
                out.setRefused(BulkRefusal.newBuilder()
                        .setReason(
                                switch (a.reason()) {
                                    case GONE -> BulkRefusal.Reason.GONE;
                                    case TRIMMED -> BulkRefusal.Reason.TRIMMED;
                                    case NEVER_HAD -> BulkRefusal.Reason.NEVER_HAD;
                                    case DAMAGED -> BulkRefusal.Reason.DAMAGED;
                                    case LATER -> BulkRefusal.Reason.LATER;
                                })
                        .setText(a.text()));
        }
        return out.build();
    }

    static BulkTransferMessages.Response decode(BulkResponse in) throws BadFrameException {
        return switch (in.getAnswerCase()) {
            case SNAPSHOT ->
                new BulkTransferMessages.OpenedSnapshot(
                        in.getSnapshot().getSnapshotId(),
                        in.getSnapshot().getManifest().asReadOnlyByteBuffer());
            case PART ->
                new SnapshotChunk(
                        in.getPart().getBytes().asReadOnlyByteBuffer(),
                        in.getPart().getCrc());
            case LOG -> {
                LogPart part = in.getLog();
                List<LogEntry> entries = decodeEntries(part.getEntries().asReadOnlyByteBuffer());
                yield new LogChunk(part.getPrevTerm(), part.getFirstIndex(), part.getCommittedIndex(), entries);
            }
            case REFUSED ->
                new BulkTransferMessages.Rejected(
                        switch (in.getRefused().getReason()) {
                            case GONE -> BulkTransferMessages.Reason.GONE;
                            case TRIMMED -> BulkTransferMessages.Reason.TRIMMED;
                            case NEVER_HAD -> BulkTransferMessages.Reason.NEVER_HAD;
                            case DAMAGED -> BulkTransferMessages.Reason.DAMAGED;
                            case LATER, UNRECOGNIZED -> BulkTransferMessages.Reason.LATER;
                        },
                        in.getRefused().getText());
            case ANSWER_NOT_SET -> throw new BadFrameException("an empty or unknown bulk response");
        };
    }

    /** Decodes a sequence of encoded log entries, and verifies the checksums of each entry. */
    private static List<LogEntry> decodeEntries(ByteBuffer frames) throws BadFrameException {
        List<LogEntry> entries = new ArrayList<>();
        while (frames.hasRemaining()) {
            if (!(LogEntry.decode(frames) instanceof LogEntry.DecodeResult.Complete whole)) {
                throw new BadFrameException("entry " + entries.size() + " of a log part is corrupt");
            }
            entries.add(whole.entry());
        }
        return entries;
    }
}
