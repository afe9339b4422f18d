package io.argosy.broker.leader.group.kafka;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.PartitionName;
import io.argosy.broker.leader.cluster.ForwardedBatch.ForwardedCaller;
import io.argosy.broker.leader.cluster.ForwardedBatch.Kind;
import io.argosy.broker.leader.cluster.ForwardedBatch.Operation;
import io.argosy.broker.leader.cluster.ForwardedBatch.Result;
import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.group.GroupGeneration;
import io.argosy.broker.state.offsetcopy.CopiedOffset;
import io.argosy.broker.state.offsetcopy.CopyStatus;
import io.argosy.broker.state.offsetcopy.HostedOffsets;
import io.argosy.broker.state.offsetcopy.OffsetCopyChange;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares the copy of one consumer group with its host's report. It decides which pending commits the host gets, whether the
 * members may keep their positions, and how the copy changes.
 */
final class GroupSettlement {

    private static final Logger log = LoggerFactory.getLogger(GroupSettlement.class);

    private static final long NO_OFFSET = -1;

    /** The pending commits that can share an operation. */
    private record Sender(ForwardedCaller caller, String topic, UUID topicUuid) {}

    final String group;

    private final Optional<CopyStatus> status;
    private final Map<CopiedOffset.Key, CopiedOffset> copied;
    private final Optional<HostedOffsets> report;

    /** The reported offsets, and the pending commits that the host has accepted since. */
    private final Map<CopiedOffset.Key, CopiedOffset> hosted = new LinkedHashMap<>();

    private boolean postponed;

    /** The status is empty if the copy lacks the consumer group, and the report is empty if the host does. */
    GroupSettlement(
            String group,
            Optional<CopyStatus> status,
            Map<CopiedOffset.Key, CopiedOffset> copied,
            Optional<HostedOffsets> report) {
        this.group = group;
        this.status = status;
        this.copied = copied;
        this.report = report;
        report.ifPresent(reported -> hosted.putAll(reported.offsets()));
    }

    /** Returns whether the copy already equals the report. */
    boolean isUnchanged() {
        return report.isPresent()
                && status.isPresent()
                && status.get().equals(status.get().settledBy(report.get()))
                && copied.equals(hosted);
    }

    /** Returns the operations that send the pending commits. It omits those that could skip a record. */
    List<Operation> commits() {
        Map<Sender, Map<PartitionName, CommittedOffset>> bySender = new LinkedHashMap<>();
        copied.forEach((key, offset) -> {
            CopiedOffset.Pending commit = offset.pending().orElse(null);
            if (commit != null && continuesHostOffset(key, offset)) {
                var caller = new ForwardedCaller(commit.user(), "", commit.address());
                bySender.computeIfAbsent(
                                new Sender(caller, offset.topic(), key.topicUuid()), absent -> new LinkedHashMap<>())
                        .put(new PartitionName(offset.topic(), key.partition()), commit.offset());
            }
        });
        List<Operation> operations = new ArrayList<>();
        bySender.forEach((sender, offsets) -> HostLink.split(offsets)
                .forEach(part -> operations.add(new Operation(
                        Kind.COMMIT,
                        sender.caller,
                        group,
                        part,
                        GroupGeneration.NONE,
                        Optional.empty(),
                        Map.of(sender.topic, sender.topicUuid)))));
        return operations;
    }

    /**
     * The members have read from the confirmed offset to the pending one, so the host's value must be in that range. It is above the
     * confirmed offset if the response to a commit was lost. Members that found no offset may have started anywhere, so their
     * range begins at their first commit, which the host can have from an interrupted settlement.
     */
    private boolean continuesHostOffset(CopiedOffset.Key key, CopiedOffset offset) {
        if (isOversized()) {
            return false;
        }
        long current = latestOf(hosted, key);
        if (current > numberOf(offset.latest())) {
            return false;
        }
        if (offset.firstPendingOffset().isPresent()) {
            return current == NO_OFFSET
                    || current >= offset.firstPendingOffset().getAsLong();
        }
        return Math.max(0, current) >= numberOf(offset.confirmed());
    }

    /** Takes the host's response to one of the {@link #commits}. A commit with a permanent error is dropped. */
    void onResult(Operation commit, Result result) {
        List<BrokerError> errors = Stream.concat(result.rejection().stream(), result.errors().values().stream())
                .toList();
        if (errors.stream().anyMatch(HostLink::isTemporary)) {
            postponed = true;
        } else if (!errors.isEmpty() || result.conflict().isPresent()) {
            log.warn(
                    "a returning broker group has rejected a commit from its outage, so records are delivered again: {} group={}",
                    result.conflict().orElseGet(() -> errors.get(0).text()),
                    group);
        }
        result.acceptedOf(commit).forEach((partition, offset) -> {
            UUID topicUuid = Objects.requireNonNull(commit.topicUuids().get(partition.topic()));
            hosted.put(
                    new CopiedOffset.Key(topicUuid, partition.index()),
                    CopiedOffset.confirmed(partition.topic(), offset));
        });
    }

    /** Returns whether the host must get the pending commits again. The copy must stay as it is until then. */
    boolean isPostponed() {
        return postponed;
    }

    /**
     * Returns whether a member may have got an offset from the copy that the host's offset does not confirm.
     *
     * @param lacksPart tests whether the host has yet to get partitions, which can come with start offsets
     */
    boolean invalidatesMembers(BooleanSupplier lacksPart) {
        if (!status.orElse(CopyStatus.NEW).marked()) {
            return false;
        }
        return isOversized()
                || lacksPart.getAsBoolean()
                || Stream.concat(copied.keySet().stream(), hosted.keySet().stream())
                        .anyMatch(key -> latestOf(copied, key) != latestOf(hosted, key));
    }

    /** Returns the change that makes the copy equal to the host. */
    OffsetCopyChange change() {
        if (report.isEmpty() && hosted.isEmpty()) {
            return new OffsetCopyChange.Remove(group);
        }
        boolean unstable = report.map(HostedOffsets::unstable).orElse(false);
        return new OffsetCopyChange.Replace(new HostedOffsets(group, unstable, isOversized(), hosted));
    }

    private boolean isOversized() {
        return report.map(HostedOffsets::oversized).orElse(false);
    }

    private static long latestOf(Map<CopiedOffset.Key, CopiedOffset> offsets, CopiedOffset.Key key) {
        return numberOf(Optional.ofNullable(offsets.get(key)).flatMap(CopiedOffset::latest));
    }

    /** Clients treat a negative offset like a missing one. */
    private static long numberOf(Optional<CommittedOffset> offset) {
        return Math.max(NO_OFFSET, offset.map(CommittedOffset::offset).orElse(NO_OFFSET));
    }
}
