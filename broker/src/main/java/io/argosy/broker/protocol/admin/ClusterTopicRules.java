package io.argosy.broker.protocol.admin;

import static io.argosy.broker.protocol.admin.AdminResponses.failedPrecondition;
import static io.argosy.wire.route.TopicPlacementPolicy.isCompacted;
import static io.argosy.wire.route.TopicPlacementPolicy.singleHostReason;

import com.google.protobuf.Message;
import io.argosy.broker.leader.cluster.BrokerGroupCluster;
import io.argosy.broker.leader.cluster.BrokerGroupNetwork.HostedTopic;
import io.argosy.broker.leader.cluster.ClusterView.Peer;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.proto.v1.DeleteTopicRequest;
import io.argosy.proto.v1.DescribeTopicRequest;
import io.argosy.proto.v1.DescribeTopicResponse;
import io.argosy.proto.v1.SpreadTopicRequest;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.proto.v1.TopicType;
import io.argosy.proto.v1.UndeleteRequest;
import io.argosy.proto.v2.MessageType;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.route.OrderedTopics;
import io.argosy.wire.route.PartitionMap;
import io.grpc.MethodDescriptor;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;

/**
 * Applies the rules that involve other broker groups to one admin request, on the leader (ADR 95). A FIFO, compacted or
 * pinned topic without a partition map has one host, and all hosts of a topic have the same type and priority levels.
 *
 * @param plans the changes in progress. Each is added before other leaders are asked, so concurrent changes are noticed
 * @param next executes the request in this broker group
 */
record ClusterTopicRules(AdminDependencies broker, Map<Object, TopicInfo> plans, AdminCall<?> call, Runnable next) {
    /** @param changing the broker groups that have a compatible change of the topic in progress */
    private record Survey(
            TreeMap<String, TopicInfo> copies,
            List<String> unreachable,
            List<String> changing,
            List<String> reasonsNotToSpread) {}

    void create(CreateTopicRequest request) {
        int queues = TopicHandler.initialQueueCount(broker, request.getQueueCount());
        var wanted = TopicInfo.newBuilder().setType(request.getType()).setCompaction(request.getCompaction());
        if (local(request.getName()).isPresent() || request.getPartitionGroupsCount() > 0) {
            next.run();
        } else {
            admit(
                    wanted.setOrdered(request.getOrdered())
                            .setName(request.getName())
                            .setQueueCount(queues)
                            .build(),
                    request.getKeepLostHost());
        }
    }

    void spread(SpreadTopicRequest request) {
        admit(request.getLike().toBuilder().setName(request.getName()).build(), false);
    }

    void undelete(UndeleteRequest request) {
        String name = UndeleteHandler.nameAfterUndelete(request);
        var found = broker.topics().topicIncludingDeleted(request.getId());
        found.filter(topic -> topic.name().equals(request.getName()) && !request.getReplacesAllCopies())
                .filter(topic -> topic.partitionMap()
                        .filter(map -> !topic.isDeleted() || map.owner().equals(broker.groupName()))
                        .isEmpty())
                .map(topic -> AdminResponses.toProto(topic, 0).toBuilder().setName(name))
                .ifPresentOrElse(wanted -> admit(wanted.build(), false), next);
    }

    void alter(AlterTopicRequest request) {
        TopicInfo old = local(request.getName()).orElse(TopicInfo.getDefaultInstance());
        AlterTopicRequest checked = request.getCheckReserveOnly() ? request.getPreview() : request;
        if (checked.getUnpin()
                && !checked.getForceUnpin()
                && old.getPinned()
                && call.rejectIfPreconditionFails(
                        unread(old.getName()).flatMap(UnreadKafkaRecords::reasonNotToUnpin))) {
            return;
        }
        TopicInfo wanted = TopicInfo.newBuilder()
                .setName(request.getName())
                .setType(request.getTypeValue() == 0 ? old.getType() : request.getType())
                .setQueueCount(Math.max(old.getQueueCount(), request.getQueueCount()))
                .setPinned(request.getPin())
                .setCompaction(request.getCompaction())
                .build();
        boolean compacts = isCompacted(wanted.getCompaction()) && !isCompacted(old.getCompaction());
        boolean shrinks = request.getQueueCount() != 0 && request.getQueueCount() < old.getQueueCount();
        if (request.getPin()) {
            // The other broker groups must know this one, so that they ask it before they pin the same name.
            broker.leader()
                    .brokerGroups()
                    .ifPresentOrElse(
                            cluster -> call.after(cluster.announce(), view -> admit(wanted, false)),
                            call::rejectNoLeader);
        } else if (shrinks
                || old.hasPartitionMap()
                || (!compacts && typeOf(wanted).equals(typeOf(old)))) {
            next.run();
        } else if (singleHostReason(wanted).isPresent() || old.getName().isEmpty()) {
            admit(wanted, false);
        } else {
            var change = request.toBuilder().clearTargetBrokerGroup().setType(wanted.getType());
            change.setQueueCount(wanted.getType() == TopicType.TOPIC_TYPE_PRIORITY ? wanted.getQueueCount() : 0);
            survey(wanted, false, survey -> {
                survey.copies.keySet().removeAll(survey.changing);
                survey.copies.values().removeIf(copy -> typeOf(copy).equals(typeOf(wanted)));
                changeCopies(survey, AdminGrpc.getAlterTopicMethod(), change.build());
            });
        }
    }

    void delete(DeleteTopicRequest request) {
        if (!request.getRequireAllGroups() && !request.getAllCopies()) {
            next.run();
            return;
        }
        TopicView pinned = broker.topics()
                .topic(request.getName())
                .filter(TopicView::pinned)
                .orElse(null);
        BrokerGroupCluster cluster = broker.leader().brokerGroups().orElse(null);
        if (pinned == null || cluster == null || !cluster.isOnEverywhere(Feature.PARTITION_MAPS)) {
            deleteAllCopies(request);
            return;
        }
        // Concurrent deletions share this survey. Nobody can be adding a copy of a pinned topic.
        call.after(cluster.survey(), view -> {
            if (view.peers().stream().allMatch(peer -> lacksOtherCopy(peer, pinned, request.getRequireAllGroups()))) {
                next.run();
            } else {
                deleteAllCopies(request);
            }
        });
    }

    /** A part does not count, because the owner deletes it. */
    private static boolean lacksOtherCopy(Peer peer, TopicView pinned, boolean mustRespond) {
        if (peer.report().isEmpty() || (mustRespond && !peer.responsive())) {
            return false;
        }
        HostedTopic copy = peer.topics().get(pinned.name());
        Optional<UUID> uuid = pinned.partitionMap().map(PartitionMap::topicUuid);
        return copy == null
                || (uuid.isPresent() && uuid.equals(copy.partitionMap().map(PartitionMap::topicUuid)));
    }

    private void deleteAllCopies(DeleteTopicRequest request) {
        var deletion = DeleteTopicRequest.newBuilder().setName(request.getName());
        var topic = TopicInfo.newBuilder().setName(request.getName()).build();
        survey(topic, local(request.getName()).isEmpty(), survey -> {
            survey.copies.keySet().removeIf(any -> !request.getAllCopies());
            // The owner deletes the other parts.
            if (local(request.getName()).filter(TopicInfo::hasPartitionMap).isPresent()) {
                survey.copies.values().removeIf(TopicInfo::hasPartitionMap);
            }
            deletion.setRequireAllGroups(survey.copies.values().stream().anyMatch(TopicInfo::hasPartitionMap));
            var routes = broker.otherGroups().placements(request.getName());
            survey.unreachable.removeIf(any -> !request.getRequireAllGroups() && routes.isEmpty());
            changeCopies(survey, AdminGrpc.getDeleteTopicMethod(), deletion.build());
        });
    }

    /** Responds to another leader. Plans are read first, because a plan ends after its change is applied. */
    void report(String name, Consumer<DescribeTopicResponse> respond) {
        var response = DescribeTopicResponse.newBuilder();
        plans.values().stream().filter(plan -> plan.getName().equals(name)).forEach(response::addPlans);
        call.after(broker.node().readIndex(), applied -> {
            local(name).ifPresent(response::setTopic);
            unread(name).flatMap(UnreadKafkaRecords::reasonNotToSpread).ifPresent(response::setReasonNotToSpread);
            respond.accept(response.build());
        });
    }

    private void admit(TopicInfo wanted, boolean keepLostHost) {
        survey(wanted, keepLostHost, survey -> {
            boolean addsSecondHost = survey.copies.size() == 1
                    && local(wanted.getName()).isEmpty()
                    && ResourceNames.creatableBySend(wanted.getName());
            for (var copy : survey.copies.entrySet()) {
                Optional<String> reason = conflict(wanted, copy.getValue())
                        .or(() -> survey.reasonsNotToSpread.stream().findFirst().filter(any -> addsSecondHost));
                if (reason.isPresent()) {
                    var status = failedPrecondition(reason.get() + ". It exists in broker group " + copy.getKey());
                    call.end(status.toBuilder().setHost(copy.getKey()).build());
                    return;
                }
            }
            var routes = broker.otherGroups().placements(wanted.getName());
            boolean needsAll = singleHostReason(wanted).isPresent()
                    || broker.otherGroups().immovableHost(wanted.getName()).isPresent()
                    || (wanted.getType() == TopicType.TOPIC_TYPE_PRIORITY && !routes.isEmpty())
                    || routes.stream().anyMatch(route -> route.acceptTypes().equals(List.of(MessageType.PRIORITY)));
            if (!needsAll || !call.rejectIfUnreachable(survey.unreachable)) {
                next.run();
            }
        });
    }

    private <Q, A extends Message> void changeCopies(Survey survey, MethodDescriptor<Q, A> method, Q request) {
        if (survey.copies.isEmpty() && survey.unreachable.isEmpty()) {
            next.run();
        } else if (!call.rejectIfUnreachable(survey.unreachable)) {
            call.after(call.sendTo(survey.copies.pollFirstEntry().getKey(), method, request), response -> {
                if (failed(response)) {
                    call.end(AuditEventFormatter.outcome(response));
                } else {
                    changeCopies(survey, method, request);
                }
            });
        }
    }

    /** @param keepLostHost whether a host that the name servers have forgotten counts as unreachable */
    private void survey(TopicInfo wanted, boolean keepLostHost, Consumer<Survey> decide) {
        plans.put(call, wanted);
        call.beforeResponse(() -> plans.remove(call));
        // With with_clients, an older broker also lets its leader respond.
        var query = DescribeTopicRequest.newBuilder().setName(wanted.getName()).setWithClients(true);
        var request = query.setWithPlans(true).build();
        call.askOtherBrokerGroups(AdminGrpc.getDescribeTopicMethod(), request, responses -> {
            var survey = new Survey(new TreeMap<>(), new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
            var host = broker.otherGroups().immovableHost(wanted.getName());
            host.filter(name -> keepLostHost && !responses.containsKey(name)).ifPresent(survey.unreachable::add);
            for (var other : responses.entrySet()) {
                DescribeTopicResponse found = other.getValue();
                found.getPlansList().forEach(plan -> survey.changing.add(other.getKey()));
                boolean isDecided = found.hasTopic() && singleHostReason(wanted).isPresent();
                var conflicts = found.getPlansList().stream().flatMap(plan -> conflict(wanted, plan).stream());
                if (!isDecided && conflicts.findAny().isPresent()) {
                    call.end(AdminResponses.temporaryFailure("another broker group is changing the topic; try again"));
                    return;
                } else if (failed(found)) {
                    survey.unreachable.add(other.getKey());
                } else if (found.hasTopic()) {
                    survey.copies.put(other.getKey(), found.getTopic());
                    if (!found.getReasonNotToSpread().isEmpty()) {
                        survey.reasonsNotToSpread.add(found.getReasonNotToSpread());
                    }
                }
            }
            decide.accept(survey);
        });
    }

    static boolean failed(Message response) {
        AdminCode code = AuditEventFormatter.outcome(response).getCode();
        return code != AdminCode.ADMIN_CODE_OK && code != AdminCode.ADMIN_CODE_NOT_FOUND;
    }

    /** Returns why two broker groups cannot host these copies. Each has its own retry and dead-letter topics. */
    private static Optional<String> conflict(TopicInfo wanted, TopicInfo other) {
        String types = "topic " + other.getName() + " is of type " + typeOf(other) + ", not " + typeOf(wanted);
        return singleHostReason(other)
                .or(() -> wanted.getPinned()
                        ? Optional.of("without a partition map, a pinned topic must be hosted on one broker group")
                        : singleHostReason(wanted))
                .or(() -> Optional.of(OrderedTopics.fixedHostsText(other.getName()))
                        .filter(any -> other.getOrdered() && !wanted.getOrdered()))
                .or(() -> Optional.of(types).filter(any -> !typeOf(other).equals(typeOf(wanted))))
                .filter(any -> !wanted.hasPartitionMap()
                        || !wanted.getPartitionMap()
                                .getTopicUuid()
                                .equals(other.getPartitionMap().getTopicUuid()))
                .filter(any -> ResourceNames.creatableBySend(wanted.getName()));
    }

    private static String typeOf(TopicInfo topic) {
        return topic.getType() == TopicType.TOPIC_TYPE_PRIORITY
                ? "priority with " + topic.getQueueCount() + " queues"
                : topic.getType() == TopicType.TOPIC_TYPE_FIFO ? "fifo" : "normal";
    }

    private Optional<UnreadKafkaRecords> unread(String name) {
        return broker.topics().topic(name).map(topic -> new UnreadKafkaRecords(broker, topic));
    }

    private Optional<TopicInfo> local(String name) {
        return broker.topics().topic(name).map(topic -> AdminResponses.toProto(topic, 0));
    }
}
