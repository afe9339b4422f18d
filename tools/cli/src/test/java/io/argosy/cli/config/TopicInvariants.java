package io.argosy.cli.config;

import static io.argosy.cli.config.TopicStep.Intent.ADD_HOSTS;
import static io.argosy.cli.config.TopicStep.Intent.ADD_QUEUES;
import static io.argosy.cli.config.TopicStep.Intent.CHOOSE_HOST;
import static io.argosy.cli.config.TopicStep.Intent.CREATE_ANYWHERE;
import static io.argosy.cli.config.TopicStep.Intent.DELETE;
import static io.argosy.cli.config.TopicStep.Intent.PIN;
import static io.argosy.cli.config.TopicStep.Intent.RESTORE;
import static io.argosy.cli.config.TopicStep.Intent.UNPIN;

import io.argosy.proto.v1.TopicInfo;
import io.argosy.wire.route.PartitionMap;
import io.argosy.wire.topic.TopicSetting;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;

/** The promises about a topic that hold after every command, whichever tool has sent it. None depends on the brokers' rules. */
final class TopicInvariants {

    private final TopicSnapshot before;
    private final TopicSnapshot after;
    private final List<String> violations = new ArrayList<>();

    TopicInvariants(TopicSnapshot before, TopicSnapshot after) {
        this.before = before;
        this.after = after;
    }

    List<String> afterRejection() {
        require(after.placement().equals(before.placement()), "a command without effect keeps the placement");
        require(after.settings().equals(before.settings()), "a command without effect keeps the settings");
        return violations;
    }

    /** @param hasMessages whether the topic had a message before the step */
    List<String> afterSuccess(TopicStep step, TopicSequence.Phase phase, boolean hasMessages) {
        checkCopiesAgree();
        step.settings()
                .forEach((setting, value) -> require(
                        after.has(setting, value) && after.hasOnSomeHost(setting, value),
                        "the command sets " + setting + " to " + value));
        if (step.intends(RESTORE)) {
            return violations;
        }
        if (!step.intends(CREATE_ANYWHERE)) {
            checkDrain(step, phase.draining());
        }
        if (before.exists() && after.exists()) {
            // A host that is down cannot copy the changes of the copies that are deleted meanwhile.
            if (!step.intends(DELETE) || !Collections.disjoint(after.copies().keySet(), phase.running())) {
                checkOtherSettings(step);
            }
            checkPlacement(step);
            checkKeys(step, hasMessages);
        } else if (before.exists()) {
            require(step.intends(DELETE), "only a deletion removes the topic");
        }
        return violations;
    }

    private void checkCopiesAgree() {
        PartitionMap map = after.map().orElse(null);
        if (map != null) {
            require(
                    after.copies().keySet().equals(Set.copyOf(map.groups()))
                            && after.copies().values().stream().allMatch(TopicInfo::hasPartitionMap),
                    "the copies are the parts of the partition map");
            for (String host : map.groups()) {
                require(after.queueCountOf(host) == map.partitionsOf(host).size(), "each queue is a partition");
            }
        } else if (after.copies().size() > 1) {
            require(!after.isPinned(), "a pinned topic without a partition map has one host");
            require(
                    after.has(TopicSetting.CLEANUP_POLICY, "delete"),
                    "a compacted topic without a partition map has one host");
        }
        require(!after.has(TopicSetting.TYPE, "fifo") || after.copies().size() == 1, "a FIFO topic has one host");
        require(
                after.copies().values().stream()
                                .map(TopicInfo::getType)
                                .distinct()
                                .count()
                        <= 1,
                "all copies have one type");
        if (after.has(TopicSetting.TYPE, "priority")) {
            require(
                    after.copies().values().stream()
                                    .map(TopicInfo::getQueueCount)
                                    .distinct()
                                    .count()
                            == 1,
                    "all copies have the same priority levels");
        }
    }

    private void checkOtherSettings(TopicStep step) {
        before.settings().forEach((setting, value) -> {
            if (!step.settings().containsKey(setting)) {
                require(after.has(setting, value), "the command keeps " + setting);
            }
        });
    }

    private void checkPlacement(TopicStep step) {
        before.copies().forEach((host, copy) -> {
            TopicInfo now = after.copies().get(host);
            if (now == null) {
                require(step.intends(DELETE), "only a deletion removes a host");
            } else {
                require(now.getTopicId() == copy.getTopicId(), "no copy is replaced");
                require(now.getQueueCount() >= copy.getQueueCount(), "no queue is removed");
                require(
                        now.getQueueCount() == copy.getQueueCount() || step.intends(ADD_QUEUES),
                        "queues are added only on request");
            }
        });
        // Added partitions may go to any permitted broker group.
        boolean mayAddHosts = step.intends(ADD_HOSTS) || (step.intends(ADD_QUEUES) && after.isPinned());
        require(
                mayAddHosts
                        || before.copies().keySet().containsAll(after.copies().keySet()),
                "hosts are added only on request");
        require(
                after.isPinned() == before.isPinned() || step.intends(after.isPinned() ? PIN : UNPIN),
                "the pin changes only on request");
    }

    private void checkKeys(TopicStep step, boolean hasMessages) {
        List<String> old = before.queueHosts();
        List<String> now = after.queueHosts();
        if (after.isPinned()) {
            require(
                    now.size() >= old.size() && now.subList(0, old.size()).equals(old),
                    "each queue keeps its number in a pinned topic");
        } else if (hasMessages
                && before.has(TopicSetting.ORDERED, "true")
                && after.has(TopicSetting.ORDERED, "true")
                && !step.intends(DELETE)) {
            require(before.copies().keySet().equals(after.copies().keySet()), "an ordered topic keeps its hosts");
        }
    }

    /** A priority level exists on every host, and a topic that has no other host can grow only there. */
    private void checkDrain(TopicStep step, Set<String> draining) {
        for (String host : draining) {
            boolean isExempt = before.copies().containsKey(host)
                    && (step.intends(CHOOSE_HOST)
                            || after.has(TopicSetting.TYPE, "priority")
                            || draining.containsAll(after.copies().keySet()));
            require(
                    isExempt || after.queueCountOf(host) <= before.queueCountOf(host),
                    "a draining broker group gets no queues");
        }
    }

    private void require(boolean holds, String promise) {
        if (!holds) {
            violations.add(promise);
        }
    }
}
