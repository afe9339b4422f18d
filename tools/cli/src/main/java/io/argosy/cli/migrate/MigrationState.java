package io.argosy.cli.migrate;

import io.argosy.admin.CommandFailure;
import io.argosy.cli.migrate.BrokerMapping.Part;
import io.argosy.cli.migrate.CutOverRecord.Phase;
import io.argosy.wire.name.ShellQuoting;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;

/** The stored state of all migrations, as of one request to each broker group. */
final class MigrationState {

    private final Map<String, List<TargetTopic>> partsByTopic = new TreeMap<>();
    private final Map<String, List<StoredCutOver>> cutOversByTopic = new HashMap<>();

    MigrationState(List<TargetTopic> parts) {
        for (TargetTopic part : parts) {
            partsByTopic
                    .computeIfAbsent(part.name(), absent -> new ArrayList<>())
                    .add(part);
            StoredCutOver cutOver = StoredCutOver.at(part).orElse(null);
            if (cutOver != null && cutOver.phase() != Phase.CANCELED) {
                for (String topic : cutOver.record().topics()) {
                    cutOversByTopic
                            .computeIfAbsent(topic, absent -> new ArrayList<>())
                            .add(cutOver);
                }
            }
        }
    }

    /** Returns the parts of a topic that are importing or have records. */
    List<TargetTopic> partsOf(String topic) {
        return partsByTopic.getOrDefault(topic, List.of());
    }

    /** Returns empty unless all parts have their layout. */
    Optional<TopicCopy> copyOf(String topic) {
        Map<String, TargetTopic> byGroup = new HashMap<>();
        CopyLayout layout = null;
        for (TargetTopic part : partsOf(topic)) {
            Optional<CopyLayout> stored = part.read(CopyLayout.KEY, CopyLayout.class);
            if (stored.isPresent() && stored.get().topic().equals(topic)) {
                byGroup.put(part.brokerGroup(), part);
                layout = layout == null || stored.get().abandoned() ? stored.get() : layout;
            }
        }
        if (layout == null || !layout.parts().stream().map(Part::brokerGroup).allMatch(byGroup::containsKey)) {
            return Optional.empty();
        }
        List<TargetTopic> parts = layout.parts().stream()
                .map(part -> Objects.requireNonNull(byGroup.get(part.brokerGroup())))
                .toList();
        return Optional.of(new TopicCopy(topic, layout, parts));
    }

    /** Returns the layout even if some parts of the copy are deleted. */
    Optional<CopyLayout> layoutOf(String topic) {
        return partsOf(topic).stream()
                .flatMap(part -> part.read(CopyLayout.KEY, CopyLayout.class).stream())
                .filter(layout -> layout.topic().equals(topic))
                .findFirst();
    }

    TopicCopy requireCopyOf(String topic) {
        return copyOf(topic)
                .orElseThrow(() -> CommandFailure.notFound("topic " + topic
                        + " has no copy in Argosy; run 'argosy migrate rocketmq follow "
                        + ShellQuoting.quoteLastArgument(topic)
                        + "'"));
    }

    /** Returns the copies of the topics; without names, all copies. */
    List<TopicCopy> copiesOf(Collection<String> topics) {
        if (topics.isEmpty()) {
            return remainingCopiesOf(partsByTopic.keySet());
        }
        return topics.stream().distinct().map(this::requireCopyOf).toList();
    }

    /** Omits the topics that were deleted, as an operator may do with an open one. */
    List<TopicCopy> remainingCopiesOf(Collection<String> topics) {
        return topics.stream().flatMap(topic -> copyOf(topic).stream()).toList();
    }

    /** Returns the cut-overs of a topic that are not canceled. A second one fails its proof. */
    List<StoredCutOver> cutOversOf(String topic) {
        return cutOversByTopic.getOrDefault(topic, List.of());
    }

    /** Returns the cut-over of a topic that has come furthest. */
    Optional<StoredCutOver> cutOverOf(String topic) {
        return cutOversOf(topic).stream().max(Comparator.comparing(StoredCutOver::phase));
    }

    /** Returns whether the topic has passed the point of no return. */
    boolean isSwitched(String topic) {
        return cutOversOf(topic).stream().anyMatch(cutOver -> cutOver.phase().isPastPointOfNoReturn())
                || partsOf(topic).stream().anyMatch(part -> part.state().getOpened());
    }
}
