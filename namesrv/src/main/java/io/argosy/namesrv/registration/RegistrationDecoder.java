package io.argosy.namesrv.registration;

import com.google.protobuf.ByteString;
import io.argosy.namesrv.route.RegistrationFencingToken;
import io.argosy.namesrv.route.ReplicaRegistration;
import io.argosy.namesrv.route.TopicChanges;
import io.argosy.proto.v1.Delta;
import io.argosy.proto.v1.FullState;
import io.argosy.proto.v1.GroupFence;
import io.argosy.proto.v1.ReplicaAddress;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/**
 * Converts registration protobuf messages to value types. Rejects invalid input with an
 * {@link IllegalArgumentException} whose message is meant for operators.
 */
final class RegistrationDecoder {

    private static final int GROUP_NAME_CHARS_MAX = 127;

    /**
     * The cap on a duration that replicas report when they register: how long their broker group has owned its name.
     * The cap is one century, which still fits into a long when converted to nanoseconds.
     */
    private static final long NAME_OWNERSHIP_SECONDS_MAX = TimeUnit.DAYS.toSeconds(36_500);

    private RegistrationDecoder() {}

    static ReplicaRegistration decodeRegistration(FullState full) {
        if (full.getReplicaId() == 0) {
            throw new IllegalArgumentException("replica_id missing");
        }
        full.getReplicasList().forEach(RegistrationDecoder::validateAddress);
        return new ReplicaRegistration(
                full.getReplicaId(),
                decodeToken(full.getFence()),
                full.getReplicasList(),
                full.getTopicsVersion(),
                full.getTopicsList(),
                full.getAutoCreate(),
                TimeUnit.SECONDS.toNanos(Math.min(full.getHeldSeconds(), NAME_OWNERSHIP_SECONDS_MAX)),
                full.getIncarnation(),
                full.getNamespaces(),
                full.getRetriesList(),
                full.getLeaving());
    }

    static TopicChanges decodeTopicChanges(Delta delta) {
        return new TopicChanges(
                delta.getBaseTopicsVersion(),
                delta.getTopicsVersion(),
                delta.getChangedTopicsList(),
                delta.getDeletedTopicsList());
    }

    static RegistrationFencingToken decodeToken(GroupFence fence) {
        if (fence.getGroupName().isEmpty() || fence.getGroupName().length() > GROUP_NAME_CHARS_MAX) {
            throw new IllegalArgumentException("group_name must have 1 to " + GROUP_NAME_CHARS_MAX + " characters");
        }
        return new RegistrationFencingToken(
                fence.getGroupName(),
                uuid(fence.getGroupUuid()),
                fence.getRecoveryEpoch(),
                fence.getTerm(),
                replicaId(fence.getLeaderId()),
                replicaId(fence.getFollowedLeaderId()));
    }

    private static Optional<Integer> replicaId(int idOrZero) {
        return idOrZero == 0 ? Optional.empty() : Optional.of(idOrZero);
    }

    /**
     * Returns the UUID of the broker group that the sender's broker group has replaced, or empty if there is none. A
     * restored or standby broker group replaces another by taking over its backup.
     */
    static Optional<UUID> decodeReplacedGroupUuid(FullState state) {
        return state.getReplacedGroupUuid().isEmpty()
                ? Optional.empty()
                : Optional.of(uuid(state.getReplacedGroupUuid()));
    }

    static List<UUID> decodeForgottenGroups(FullState state) {
        return state.getForgottenGroupUuidsList().stream()
                .map(RegistrationDecoder::uuid)
                .toList();
    }

    static Map<UUID, String> decodeMembers(FullState state) {
        Map<UUID, String> names = new HashMap<>();
        state.getMembersList().forEach(member -> names.put(uuid(member.getGroupUuid()), member.getGroupName()));
        return names;
    }

    private static UUID uuid(ByteString bytes) {
        if (bytes.size() != 16) {
            throw new IllegalArgumentException("group_uuid has " + bytes.size() + " bytes, not 16");
        }
        ByteBuffer buffer = bytes.asReadOnlyByteBuffer();
        return new UUID(buffer.getLong(), buffer.getLong());
    }

    private static void validateAddress(ReplicaAddress address) {
        if (address.getReplicaId() == 0
                || address.getClientHost().isEmpty()
                || address.getClientPort() < 1
                || address.getClientPort() > 65535) {
            throw new IllegalArgumentException("replica " + address.getReplicaId() + " without a client address");
        }
    }
}
