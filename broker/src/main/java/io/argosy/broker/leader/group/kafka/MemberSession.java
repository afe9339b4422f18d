package io.argosy.broker.leader.group.kafka;

import com.google.protobuf.ByteString;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.GroupCompletion;
import io.argosy.broker.api.GroupCoordinatorApi.JoinResult;
import io.argosy.broker.api.GroupCoordinatorApi.SyncResult;
import io.argosy.broker.leader.core.LeaderMemoryBudget;
import io.argosy.broker.state.group.GroupGeneration.Member;
import io.argosy.broker.state.group.GroupGeneration.Profile;
import io.argosy.broker.state.group.GroupGeneration.Protocol;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A member of a {@link RebalancingGroup}, with its waiting requests and its reservation of the leader's memory. */
final class MemberSession implements KafkaGroup.Session {
    private static final int SESSION_HEAP_BYTES = 2048;
    private static final int ELEMENT_HEAP_BYTES = 128;

    final String id;
    final String instanceId;
    final Profile profile;

    /** The member's metadata by protocol name, in order of preference. */
    final Map<String, ByteString> protocols = new LinkedHashMap<>();

    @Nullable
    GroupCompletion<JoinResult> waitingJoin;

    @Nullable
    GroupCompletion<SyncResult> waitingSync;

    /** Whether the member has not been in a generation yet. Such a member is not stored. */
    boolean isNew;

    /** Whether the member has yet to ask for its assignment in this generation. */
    boolean owesSync;

    long expiryNanos;

    private final LeaderMemoryBudget.Account memory;
    private final long profileBytes;
    private ByteString assignment;

    MemberSession(Member member, LeaderMemoryBudget.Account allUsers) {
        id = member.id();
        instanceId = member.instanceId();
        profile = member.profile();
        assignment = member.assignment();
        memory = allUsers.forUser(profile.user());
        long bytes =
                (long) id.length() + instanceId.length() + profile.clientName().length();
        for (Protocol protocol : profile.protocols()) {
            protocols.putIfAbsent(protocol.name(), protocol.metadata());
            bytes += Long.BYTES + protocol.name().length() + protocol.metadata().size();
        }
        profileBytes = bytes;
    }

    @Override
    public String id() {
        return id;
    }

    @Override
    public Member toMember() {
        return new Member(id, instanceId, profile, assignment);
    }

    ByteString assignment() {
        return assignment;
    }

    void assign(ByteString next) {
        memory.forceReserve(heapBytesOf(next.size() - assignment.size()));
        assignment = next;
    }

    /** Returns the size that counts against the consumer group's limit. */
    long dataBytes() {
        return profileBytes + assignment.size();
    }

    /** The replicated state holds a second copy of all data. */
    static long heapBytesOf(long dataBytes) {
        return 2 * dataBytes;
    }

    long heapBytes() {
        long elements = (long) profile.protocols().size() + profile.topics().size();
        long topicChars = profile.topics().stream().mapToLong(String::length).sum();
        return SESSION_HEAP_BYTES + heapBytesOf(dataBytes() + topicChars + ELEMENT_HEAP_BYTES * elements);
    }

    /** @throws BrokerError if the member's user could not reserve that many more bytes */
    void requireMemory(long bytes) {
        KafkaGroup.requireMemory(memory, bytes);
    }

    void open(long nowNanos) {
        memory.forceReserve(heapBytes());
        renew(nowNanos);
    }

    void renew(long nowNanos) {
        expiryNanos = nowNanos + TimeUnit.MILLISECONDS.toNanos(profile.sessionTimeoutMillis());
    }

    /** A waiting member cannot send heartbeats, so its session does not expire. */
    boolean isWaiting() {
        return waitingJoin != null || waitingSync != null;
    }

    /** Releases the memory, and passes each waiting request to the action, which must end it. */
    void close(Consumer<GroupCompletion<?>> endRequest) {
        memory.release(heapBytes());
        Optional.ofNullable(waitingJoin).ifPresent(endRequest);
        Optional.ofNullable(waitingSync).ifPresent(endRequest);
    }
}
