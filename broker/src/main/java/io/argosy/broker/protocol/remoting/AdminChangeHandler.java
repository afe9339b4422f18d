package io.argosy.broker.protocol.remoting;

import static io.argosy.proto.v1.AdminCode.ADMIN_CODE_ALREADY_EXISTS;
import static io.argosy.proto.v1.AdminCode.ADMIN_CODE_NOT_FOUND;
import static io.argosy.proto.v1.AdminCode.ADMIN_CODE_OK;
import static io.argosy.server.remoting.RemotingResponseCode.ERROR;
import static io.argosy.server.remoting.RemotingResponseCode.INVALID_REQUEST;
import static io.argosy.server.remoting.RemotingResponseCode.invalidRequestError;

import com.google.protobuf.Message;
import io.argosy.broker.state.feature.Feature;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.CleanupPolicy;
import io.argosy.proto.v1.ConfigureGroupRequest;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.proto.v1.DeleteGroupRequest;
import io.argosy.proto.v1.DeleteTopicRequest;
import io.argosy.proto.v1.DescribeCallerRequest;
import io.argosy.proto.v1.SeekGroupRequest;
import io.argosy.proto.v1.SoughtQueue;
import io.argosy.proto.v1.TopicPermission;
import io.argosy.server.remoting.RemotingJson;
import io.argosy.server.remoting.RemotingRequest;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.protocol.ClientBehavior;
import io.argosy.wire.route.TopicPlacementPolicy;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Handles the requests of {@code mqadmin} and the dashboard that change topics, consumer groups and offsets. It calls
 * the admin service, which checks the user's permissions.
 *
 * @param isLeader whether this replica is the leader; tools send some requests to all replicas
 */
record AdminChangeHandler(
        AdminQueryHandler adminQueries, BooleanSupplier isLeader, TopicRegistrationWaiter registrationWaiter) {

    /** Ten years, so that a consumer group that an admin tool disables stays paused until an operator acts. */
    private static final long INDEFINITE_PAUSE_MILLIS = Duration.ofDays(3650).toMillis();

    /** The default number of times that RocketMQ's clients and admin tools let a failed message be redelivered. */
    private static final int DEFAULT_RETRIES = 16;

    // ---- topics ----

    /** As in RocketMQ, only {@code order=true} has an effect. A broker group that cannot store it yet ignores it. */
    void createOrAlterTopic(RemotingRequest request) {
        if (!request.booleanField("order")) {
            createOrAlterTopic(request, false);
            return;
        }
        AdminQueryHandler.callAdminRpc(
                request,
                AdminGrpc.getDescribeCallerMethod(),
                DescribeCallerRequest.getDefaultInstance(),
                caller -> request.runLater(
                        () -> createOrAlterTopic(request, caller.getFeatureLevel() >= Feature.QUEUE_LISTS.level())));
    }

    private void createOrAlterTopic(RemotingRequest request, boolean ordered) {
        String name = request.stringField("topic");
        int queues = queueCount(request);
        TopicPermission permission = permissionFromBits((int) request.longFieldOr("perm", 6));
        var attributes = AdminAttributeParser.topicAttributes(request.stringFieldOr("attributes", ""));
        var alter = AlterTopicRequest.newBuilder()
                .setName(name)
                .setQueueCount(queues)
                .setType(attributes.type())
                .setPermission(permission);
        if (ordered) {
            alter.setOrdered(true);
        }
        if (attributes.cleanup() != CleanupPolicy.CLEANUP_POLICY_UNSPECIFIED) {
            alter.getCompactionBuilder().setCleanupPolicy(attributes.cleanup());
        }

        var create = CreateTopicRequest.newBuilder()
                .setKeepLostHost(true)
                .setName(name)
                .setQueueCount(queues)
                .setOrdered(alter.getOrdered())
                .setType(alter.getType());
        if (alter.hasCompaction()) {
            create.setCompaction(alter.getCompaction());
        }
        Runnable respond = () -> registrationWaiter.whenRegistered(name, queues, request::respondOk);
        submitChange(request, AdminGrpc.getCreateTopicMethod(), create.build(), ADMIN_CODE_ALREADY_EXISTS, created -> {
            boolean isNew = created.getStatus().getCode() == ADMIN_CODE_OK;
            // A new copy has the settings of the other hosts.
            boolean hasOrder = !ordered || created.getTopic().getOrdered();
            if (isNew && hasOrder && created.getTopic().getPermission() == permission) {
                respond.run();
                return;
            }
            // RocketMQ has one name for compact and compact,delete, and tools write back the attributes that they read.
            if (TopicPlacementPolicy.isCompacted(alter.getCompaction())
                    && (TopicPlacementPolicy.isCompacted(created.getTopic().getCompaction())
                            || adminQueries.routes().queuesPerBrokerGroup(name).stream()
                                    .anyMatch(place -> place.compacted()))) {
                alter.clearCompaction();
            }
            // Tools ask every broker group. If the topic cannot be added here, its host gets the change.
            String host = created.getStatus().getHost();
            Runnable done = host.isEmpty() ? respond : request::respondOk;
            alter.setQueueCount(isNew ? 0 : queues).setTargetBrokerGroup(host);
            submitChange(request, AdminGrpc.getAlterTopicMethod(), alter.build(), ADMIN_CODE_OK, altered -> done.run());
        });
    }

    static void alterIfPresent(RemotingRequest request, AlterTopicRequest alter) {
        submitChange(request, AdminGrpc.getAlterTopicMethod(), alter, ADMIN_CODE_NOT_FOUND, any -> request.respondOk());
    }

    private static int queueCount(RemotingRequest request) {
        long read = request.longFieldOr("readQueueNums", 0);
        long write = request.longFieldOr("writeQueueNums", 0);
        if (read != write) {
            throw invalidRequestError(
                    "the read queue count (" + read + ") and the write queue count (" + write + ") must be equal:"
                            + " pass the same number to -r and -w. Queues cannot be removed. To use fewer, move"
                            + " producers to a new topic; to stop all writes, use -p 4");
        }
        if (request.longFieldOr("writeQueueNums", 1) == 0) {
            throw invalidRequestError("a topic must have at least one queue. To stop all writes, use -p 4");
        }
        return (int) read;
    }

    private static TopicPermission permissionFromBits(int bits) {
        return switch (bits & 6) {
            case 6 -> TopicPermission.TOPIC_PERMISSION_READ_WRITE;
            case 4 -> TopicPermission.TOPIC_PERMISSION_READ;
            case 2 -> TopicPermission.TOPIC_PERMISSION_WRITE;
            default -> TopicPermission.TOPIC_PERMISSION_NONE;
        };
    }

    /** Java tools send this to every available broker group, and the Go client to only one. */
    void deleteTopic(RemotingRequest request) {
        var delete = DeleteTopicRequest.newBuilder().setName(request.stringField("topic"));
        // deleteSubGroup deletes these topics after the consumer group, so a rejection would leave it half done.
        boolean ofGroup = ResourceNames.isRetryTopic(delete.getName()) || ResourceNames.isDlqTopic(delete.getName());
        delete.setRequireAllGroups(!ofGroup)
                .setAllCopies(request.frame.client().has(ClientBehavior.DELETES_THROUGH_ONE_BROKER));
        var method = AdminGrpc.getDeleteTopicMethod();
        submitChange(request, method, delete.build(), ADMIN_CODE_NOT_FOUND, deleted -> request.respondOk());
    }

    // ---- consumer groups ----

    /** RocketMQ's admin tools always send all settings, not only the changed ones. */
    void createOrConfigureGroup(RemotingRequest request) {
        RemotingJson settings = request.body();
        int retries = (int) settings.getLong("retryMaxTimes");
        if (settings.text("retryQueueNums").isPresent() && settings.getLong("retryQueueNums") < 1) {
            throw invalidRequestError(
                    "retryQueueNums must be at least 1: to disable retries, set retryMaxTimes to 0 (-r 0)");
        }
        boolean isPaused = !settings.getBoolean("consumeEnable");
        ConfigureGroupRequest.Builder group = ConfigureGroupRequest.newBuilder()
                .setName(settings.text("groupName").orElse(""))
                .setAttempts(retries == DEFAULT_RETRIES ? 0 : retries + 1)
                .setPauseMillis(isPaused ? INDEFINITE_PAUSE_MILLIS : 0)
                .setPauseReason(isPaused ? "mqadmin updateSubGroup" : "");
        AdminAttributeParser.priorityFactor(settings.getObject("attributes").toStringMap())
                .ifPresent(group::setPriorityFactor);
        RetryPolicyParser.delays(settings.getObject("groupRetryPolicy")).ifPresent(group::setDelays);
        var method = AdminGrpc.getConfigureGroupMethod();
        submitChange(request, method, group.setCreate(true).build(), ADMIN_CODE_ALREADY_EXISTS, created -> {
            if (created.getStatus().getCode() == ADMIN_CODE_OK) {
                request.respondOk();
            } else {
                submitChange(
                        request,
                        method,
                        group.setCreate(false).build(),
                        ADMIN_CODE_OK,
                        configured -> request.respondOk());
            }
        });
    }

    /** A missing consumer group is not an error, as RocketMQ's dashboard sends this once per broker name. */
    void deleteGroup(RemotingRequest request) {
        var delete = DeleteGroupRequest.newBuilder().setName(request.stringField("groupName"));
        submitChange(
                request,
                AdminGrpc.getDeleteGroupMethod(),
                delete.build(),
                ADMIN_CODE_NOT_FOUND,
                gone -> request.respondOk());
    }

    /**
     * Resets a consumer group's offsets. To reset a whole topic, admin tools send the same request to every replica.
     * Only the leader executes it, because each execution pauses the consumers for 10 s. To reset one queue, the tools
     * send the request to a single replica. That replica handles it even if it is a follower.
     */
    void seek(RemotingRequest request) {
        boolean oneQueue = request.longFieldOr("queueId", -1) >= 0;
        SeekGroupRequest.Builder seek = SeekGroupRequest.newBuilder()
                .setGroup(request.stringField("group"))
                .setTopic(request.stringField("topic"))
                .setDryRun(!oneQueue && !isLeader.getAsBoolean());
        long millis = request.longField("timestamp");
        if (oneQueue) {
            seek.setQueueId((int) request.longField("queueId"));
        }
        if (request.longFieldOr("offset", -1) >= 0) {
            seek.setOffset(request.longField("offset"));
        } else if (millis < 0) {
            seek.setEarliest(false);
        } else {
            seek.setTimeMillis(millis);
        }
        // Unless the request sets isForce, a reset to a time may only move offsets backward. A reset to an explicit
        // offset may move in either direction, for two reasons. Admin tools never set isForce for it. They also commit
        // the new offset before they send the reset, so the reset would never look like a move backward.
        if (!seek.hasOffset() && request.stringFieldOr("isForce", "true").equals("false")) {
            seekBackwardOnly(request, seek);
        } else {
            seek(request, seek, sought -> respondWithResetOffsets(request, sought));
        }
    }

    /** Leaves a queue unchanged unless the requested offset is below the current one. */
    private void seekBackwardOnly(RemotingRequest request, SeekGroupRequest.Builder seek) {
        seek(request, seek.clone().setDryRun(true), would -> {
            List<SoughtQueue> back = would.stream()
                    .filter(queue -> queue.getToOffset() < queue.getFromOffset())
                    .toList();
            if (back.size() == would.size()) {
                seek(request, seek, sought -> respondWithResetOffsets(request, sought));
            } else {
                seekQueueByQueue(request, seek, back, 0);
            }
        });
    }

    private void seekQueueByQueue(
            RemotingRequest request, SeekGroupRequest.Builder seek, List<SoughtQueue> queues, int next) {
        if (next == queues.size()) {
            respondWithResetOffsets(request, queues);
        } else {
            seek.setQueueId(queues.get(next).getQueueId());
            seek(request, seek, sought -> seekQueueByQueue(request, seek, queues, next + 1));
        }
    }

    private void seek(RemotingRequest request, SeekGroupRequest.Builder seek, Consumer<List<SoughtQueue>> callback) {
        var method = AdminGrpc.getSeekGroupMethod();
        submitChange(request, method, seek.build(), ADMIN_CODE_OK, sought -> callback.accept(sought.getQueuesList()));
    }

    private void respondWithResetOffsets(RemotingRequest request, List<SoughtQueue> queues) {
        String topic = request.stringField("topic");
        Map<Integer, Long> offsets = new TreeMap<>();
        queues.forEach(queue -> offsets.put(queue.getQueueId(), queue.getToOffset()));
        request.respondOk(adminQueries.offsetTableJson(topic, offsets));
    }

    // ---- helper for topic and consumer group changes ----

    /**
     * Calls the admin service, and responds to the remoting request with the error if the call fails.
     *
     * @param also a status code that counts as success in addition to OK
     */
    private static <Q extends Message, A extends Message> void submitChange(
            RemotingRequest request, MethodDescriptor<Q, A> method, Q question, AdminCode also, Consumer<A> done) {

        AdminQueryHandler.callAdminRpc(request, method, question, response -> {
            // Read the status by field name, which works because every response type of the admin service has a
            // "status" field.
            var how = (AdminStatus)
                    response.getField(response.getDescriptorForType().findFieldByName("status"));
            boolean existsElsewhere = also == ADMIN_CODE_ALREADY_EXISTS && how.hasHost();
            if (how.getCode() == ADMIN_CODE_OK || how.getCode() == also || existsElsewhere) {
                request.runLater(() -> done.accept(response));
            } else {
                request.respond(
                        how.getCode() == AdminCode.ADMIN_CODE_NO_LEADER ? ERROR : INVALID_REQUEST, how.getMessage());
            }
        });
    }
}
