package io.argosy.namesrv.route;

import io.argosy.proto.v1.ReplicaAddress;
import java.util.UUID;

/**
 * A replica that is connected to this name server but is left out of the routes, because its registration was rejected.
 *
 * @param address the address that the replica advertises to clients and tools
 * @param reason the reason for the rejection and how to fix it
 */
public record RejectedReplica(String groupName, UUID groupUuid, ReplicaAddress address, String reason) {}
