package io.argosy.raft.transport;

import com.google.protobuf.ByteString;
import io.argosy.proto.v1.AppendRequest;
import io.argosy.proto.v1.AppendResponse;
import io.argosy.proto.v1.Heartbeat;
import io.argosy.proto.v1.HeartbeatResponse;
import io.argosy.proto.v1.LeaderResigned;
import io.argosy.proto.v1.RaftFrame;
import io.argosy.proto.v1.SnapshotOffer;
import io.argosy.proto.v1.TimeoutNow;
import io.argosy.proto.v1.VoteRefusal;
import io.argosy.proto.v1.VoteRequest;
import io.argosy.proto.v1.VoteResponse;
import io.argosy.raft.LogEntry;
import io.argosy.raft.core.RaftMessage;
import io.argosy.wire.grpc.ByteStringArrayView;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** Converts the core's Raft messages to and from protobuf. */
final class RaftFrameCodec {

    private RaftFrameCodec() {}

    /** Thrown when a frame is malformed or contains a corrupt entry. No part of the frame may be used. */
    static final class BadFrameException extends Exception {
        private static final long serialVersionUID = 1L;

        BadFrameException(String message) {
            super(message);
        }
    }

    static RaftFrame encode(RaftMessage message) {
        RaftFrame.Builder frame = RaftFrame.newBuilder();
        switch (message) {
            case RaftMessage.VoteRequest m ->
                frame.setVoteRequest(VoteRequest.newBuilder()
                        .setTerm(m.term())
                        .setLastIndex(m.lastIndex())
                        .setLastTerm(m.lastTerm())
                        .setPreVote(m.preVote())
                        .setTransfer(m.leadershipTransfer())
                        .setLeaderLost(m.leaderLost())
                        .setHollow(m.backfilling())
                        .setGivesUp(m.discardsLostEntries()));
            case RaftMessage.VoteResponse m ->
                frame.setVoteResponse(VoteResponse.newBuilder()
                        .setTerm(m.term())
                        .setGranted(m.granted())
                        .setPreVote(m.preVote())
                        .setRefusal(encode(m.rejection())));
            case RaftMessage.AppendRequest m ->
                frame.setAppendRequest(encodeWithoutEntries(m).toBuilder().setEntries(encodeEntries(m.entries())));
            case RaftMessage.AppendResponse m ->
                frame.setAppendResponse(AppendResponse.newBuilder()
                        .setTerm(m.term())
                        .setSession(m.session())
                        .setRejected(m.rejected())
                        .setIndex(m.index())
                        .setHintTerm(m.hintTerm())
                        .setHintIndex(m.hintIndex())
                        .setAppliedIndex(m.appliedIndex())
                        .setDiskSlow(m.diskSlow()));
            case RaftMessage.Heartbeat m ->
                frame.setHeartbeat(Heartbeat.newBuilder()
                        .setTerm(m.term())
                        .setCommitIndex(m.commitIndex())
                        .setReadRound(m.readRound())
                        .setSession(m.session())
                        .setWindowEnd(m.appliedHashEndIndex())
                        .setWindowHash(m.appliedEntriesHash())
                        .setIdleDelayNanos(m.idleDelayNanos())
                        .setResponseOptional(m.responseOptional()));
            case RaftMessage.HeartbeatResponse m ->
                frame.setHeartbeatResponse(HeartbeatResponse.newBuilder()
                        .setTerm(m.term())
                        .setReadRound(m.readRound())
                        .setSession(m.session())
                        .setDurableIndex(m.durableIndex())
                        .setAppliedIndex(m.appliedIndex())
                        .setDiskSlow(m.diskSlow())
                        .setCompleteFrom(m.logCompleteFromIndex())
                        .setIdleIntervalNanosMax(m.idleIntervalNanosMax()));
            case RaftMessage.TimeoutNow m ->
                frame.setTimeoutNow(TimeoutNow.newBuilder().setTerm(m.term()));
            case RaftMessage.SnapshotOffer m ->
                frame.setSnapshotOffer(SnapshotOffer.newBuilder()
                        .setTerm(m.term())
                        .setPrevIndex(m.prevIndex())
                        .setPrevTerm(m.prevTerm()));
            case RaftMessage.LeaderResigned m ->
                frame.setLeaderResigned(LeaderResigned.newBuilder().setTerm(m.term()));
        }
        return frame.build();
    }

    /** Encodes the log entries, each as its header and payload, into one byte string. */
    static ByteString encodeEntries(List<LogEntry> entries) {
        ByteBuffer frames = ByteBuffer.allocate(
                entries.stream().mapToInt(LogEntry::frameBytes).sum());
        for (LogEntry entry : entries) {
            entry.encodeHeader(frames);
            frames.put(entry.payload());
        }
        return ByteString.copyFrom(frames.flip());
    }

    static AppendRequest encodeWithoutEntries(RaftMessage.AppendRequest m) {
        return AppendRequest.newBuilder()
                .setTerm(m.term())
                .setPrevIndex(m.prevIndex())
                .setPrevTerm(m.prevTerm())
                .setCommitIndex(m.commitIndex())
                .setSession(m.session())
                .setEntryCount(m.entries().size())
                .setAcknowledged(m.prevEntryAcknowledged())
                .build();
    }

    static RaftMessage decode(RaftFrame frame) throws BadFrameException {
        return switch (frame.getFrameCase()) {
            case VOTE_REQUEST -> {
                VoteRequest m = frame.getVoteRequest();
                yield new RaftMessage.VoteRequest(
                        m.getTerm(),
                        m.getLastIndex(),
                        m.getLastTerm(),
                        m.getPreVote(),
                        m.getTransfer(),
                        m.getLeaderLost(),
                        m.getHollow(),
                        m.getGivesUp());
            }
            case VOTE_RESPONSE -> {
                VoteResponse m = frame.getVoteResponse();
                yield new RaftMessage.VoteResponse(m.getTerm(), m.getGranted(), m.getPreVote(), decode(m.getRefusal()));
            }
            case APPEND_REQUEST -> {
                AppendRequest m = frame.getAppendRequest();
                yield new RaftMessage.AppendRequest(
                        m.getTerm(),
                        m.getPrevIndex(),
                        m.getPrevTerm(),
                        m.getCommitIndex(),
                        m.getSession(),
                        decodeEntries(m),
                        m.getAcknowledged());
            }
            case APPEND_RESPONSE -> {
                AppendResponse m = frame.getAppendResponse();
                yield new RaftMessage.AppendResponse(
                        m.getTerm(),
                        m.getSession(),
                        m.getRejected(),
                        m.getIndex(),
                        m.getHintTerm(),
                        m.getHintIndex(),
                        m.getAppliedIndex(),
                        m.getDiskSlow());
            }
            case HEARTBEAT -> {
                Heartbeat m = frame.getHeartbeat();
                yield new RaftMessage.Heartbeat(
                        m.getTerm(),
                        m.getCommitIndex(),
                        m.getReadRound(),
                        m.getSession(),
                        m.getWindowEnd(),
                        m.getWindowHash(),
                        m.getIdleDelayNanos(),
                        m.getResponseOptional());
            }
            case HEARTBEAT_RESPONSE -> {
                HeartbeatResponse m = frame.getHeartbeatResponse();
                yield new RaftMessage.HeartbeatResponse(
                        m.getTerm(),
                        m.getReadRound(),
                        m.getSession(),
                        m.getDurableIndex(),
                        m.getAppliedIndex(),
                        m.getDiskSlow(),
                        m.getCompleteFrom(),
                        m.getIdleIntervalNanosMax());
            }
            case SNAPSHOT_OFFER -> {
                SnapshotOffer m = frame.getSnapshotOffer();
                yield new RaftMessage.SnapshotOffer(m.getTerm(), m.getPrevIndex(), m.getPrevTerm());
            }
            case TIMEOUT_NOW -> new RaftMessage.TimeoutNow(frame.getTimeoutNow().getTerm());
            case LEADER_RESIGNED ->
                new RaftMessage.LeaderResigned(frame.getLeaderResigned().getTerm());
            case OPEN -> throw new BadFrameException("a second StreamOpen on one stream");
            case FRAME_NOT_SET -> throw new BadFrameException("an empty or unknown frame");
        };
    }

    /** Decodes the log entries of an append request. Their payloads are views of the request's bytes, not copies. */
    private static List<LogEntry> decodeEntries(AppendRequest append) throws BadFrameException {
        ByteBuffer bytes = ByteStringArrayView.of(append.getEntries());
        int count = append.getEntryCount();
        if (count < 0 || count > bytes.remaining() / LogEntry.HEADER_BYTES) {
            throw new BadFrameException(count + " entries in " + bytes.remaining() + " bytes");
        }
        List<LogEntry> entries = new ArrayList<>(count);
        long expectedIndex = append.getPrevIndex() + 1;
        for (int i = 0; i < count; i++) {
            LogEntry.DecodeResult decoded = LogEntry.decode(bytes);
            if (!(decoded instanceof LogEntry.DecodeResult.Complete whole)) {
                throw new BadFrameException("entry " + expectedIndex + " is corrupt: " + decoded);
            }
            if (whole.entry().index() != expectedIndex) {
                throw new BadFrameException(
                        "entry " + whole.entry().index() + " where " + expectedIndex + " should be");
            }
            entries.add(whole.entry());
            expectedIndex++;
        }
        if (bytes.hasRemaining()) {
            throw new BadFrameException(bytes.remaining() + " bytes after the last entry");
        }
        return entries;
    }

    private static VoteRefusal encode(RaftMessage.VoteRejection rejection) {
        return switch (rejection) {
            case NONE -> VoteRefusal.VOTE_REFUSAL_NONE;
            case LEADER_ALIVE -> VoteRefusal.VOTE_REFUSAL_LEADER_ALIVE;
            case LOG_BEHIND -> VoteRefusal.VOTE_REFUSAL_LOG_BEHIND;
            case STALE_TERM -> VoteRefusal.VOTE_REFUSAL_STALE_TERM;
            case ALREADY_VOTED -> VoteRefusal.VOTE_REFUSAL_ALREADY_VOTED;
            case UNKNOWN_MEMBER -> VoteRefusal.VOTE_REFUSAL_UNKNOWN_MEMBER;
            case CANDIDATE_HOLLOW -> VoteRefusal.VOTE_REFUSAL_CANDIDATE_HOLLOW;
            case LOST_MORE -> VoteRefusal.VOTE_REFUSAL_LOST_MORE;
        };
    }

    private static RaftMessage.VoteRejection decode(VoteRefusal rejection) {
        return switch (rejection) {
            // A newer version may send an unknown reason for rejecting a vote. Ignoring it is safe, because the reason
            // is only informational.
            case VOTE_REFUSAL_NONE, UNRECOGNIZED -> RaftMessage.VoteRejection.NONE;
            case VOTE_REFUSAL_LEADER_ALIVE -> RaftMessage.VoteRejection.LEADER_ALIVE;
            case VOTE_REFUSAL_LOG_BEHIND -> RaftMessage.VoteRejection.LOG_BEHIND;
            case VOTE_REFUSAL_STALE_TERM -> RaftMessage.VoteRejection.STALE_TERM;
            case VOTE_REFUSAL_ALREADY_VOTED -> RaftMessage.VoteRejection.ALREADY_VOTED;
            case VOTE_REFUSAL_UNKNOWN_MEMBER -> RaftMessage.VoteRejection.UNKNOWN_MEMBER;
            case VOTE_REFUSAL_CANDIDATE_HOLLOW -> RaftMessage.VoteRejection.CANDIDATE_HOLLOW;
            case VOTE_REFUSAL_LOST_MORE -> RaftMessage.VoteRejection.LOST_MORE;
        };
    }

    static ByteString encode(UUID uuid) {
        return ByteString.copyFrom(ByteBuffer.allocate(16)
                .putLong(uuid.getMostSignificantBits())
                .putLong(uuid.getLeastSignificantBits())
                .flip());
    }

    static UUID decodeUuid(ByteString bytes) throws BadFrameException {
        if (bytes.size() != 16) {
            throw new BadFrameException("a UUID of " + bytes.size() + " bytes");
        }
        ByteBuffer buffer = bytes.asReadOnlyByteBuffer();
        return new UUID(buffer.getLong(), buffer.getLong());
    }
}
