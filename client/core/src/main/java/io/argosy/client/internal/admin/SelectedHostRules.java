package io.argosy.client.internal.admin;

import io.argosy.client.ClusterDescription.Group;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.wire.route.TopicPlacementPolicy;
import io.argosy.wire.topic.TopicSetting;
import io.argosy.wire.topic.TopicValues;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/** Checks the creation of a topic in broker groups that the user has selected. Each method returns the reason for a rejection. */
public final class SelectedHostRules {

    private SelectedHostRules() {}

    /** @param hostCount how many of the selected broker groups the topic needs */
    public static Optional<String> drainProblem(List<Group> selected, List<Group> all, int hostCount) {
        List<String> accepting = BrokerGroupChooser.names(BrokerGroupChooser.nonDrainingGroups(all));
        long usableCount = BrokerGroupChooser.names(selected).stream()
                .filter(accepting::contains)
                .count();
        if (usableCount >= hostCount || selected.stream().noneMatch(Group::leaving)) {
            return Optional.empty();
        }
        return Optional.of(
                "a selected broker group is being drained; select another one, or run 'argosy broker-group undrain'");
    }

    /** @param copies the topic in the other broker groups */
    public static Optional<String> furtherCopyProblem(CreateTopicRequest request, Collection<TopicInfo> copies) {
        // Brokers accept a copy beside an import, because a migration creates those.
        if (copies.stream().anyMatch(TopicInfo::getImporting)) {
            return Optional.of(TopicPlacementPolicy.importingText(request.getName(), "another broker group"));
        }
        return sharedSettingsProblem(request, copies);
    }

    /** All copies share their settings and their pin, so a new copy would not get the requested ones. */
    private static Optional<String> sharedSettingsProblem(CreateTopicRequest request, Collection<TopicInfo> copies) {
        if (copies.isEmpty()) {
            return Optional.empty();
        }
        TopicInfo existing = SettingsRequestBuilder.newestSettingsOf(copies);
        TopicValues changes = TopicValues.of(request)
                .filter((setting, value) -> setting != TopicSetting.TYPE && value != setting.valueIn(existing));
        // The broker rejects a further copy of a topic that must have one host, with that reason.
        if (TopicPlacementPolicy.singleHostReason(existing).isPresent()
                || (!request.getPin() && changes.equals(TopicValues.NONE))) {
            return Optional.empty();
        }
        return Optional.of("topic " + request.getName()
                + " exists in another broker group with other settings, which all its hosts share. Add"
                + " the broker group with 'argosy topic spread', and change the settings with 'argosy topic alter'");
    }
}
