package io.argosy.raft.transport;

import io.argosy.proto.v1.RaftFrame;
import io.argosy.proto.v1.RaftPeerGrpc;
import io.argosy.raft.core.RaftMessage;
import io.argosy.raft.core.RaftMessage.AppendRequest;
import io.argosy.raft.core.RaftMessage.AppendResponse;
import io.argosy.raft.transport.OutboundRaftFrame.OutFrameMarshaller;
import io.argosy.wire.grpc.AliasingMarshaller;
import io.grpc.MethodDescriptor;

/** The type of a peer stream. Each has its own connection, so that heartbeats never wait for large appends (R43). */
enum PeerStreamKind {
    CONTROL,
    APPEND;

    static PeerStreamKind of(RaftMessage message) {
        return message instanceof AppendRequest || message instanceof AppendResponse ? APPEND : CONTROL;
    }

    MethodDescriptor<OutboundRaftFrame, RaftFrame> method() {
        MethodDescriptor<RaftFrame, RaftFrame> generated = switch (this) {
            case CONTROL -> RaftPeerGrpc.getControlMethod();
            case APPEND -> RaftPeerGrpc.getAppendMethod();
        };
        return generated.toBuilder(new OutFrameMarshaller(), new AliasingMarshaller<>(RaftFrame.getDefaultInstance()))
                .build();
    }
}
