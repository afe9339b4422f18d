package io.argosy.broker.protocol.remoting;

import io.argosy.broker.leader.core.OffsetIdTopicNumbers;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.feature.FeatureLevel;
import io.argosy.broker.state.topic.TopicCatalog;
import io.argosy.broker.state.topic.TopicView;
import java.util.Optional;

/**
 * Maps this replica's topics to the numbers that stand for them in RocketMQ's "offset message IDs", which encode where
 * a message is stored.
 */
public record AppliedTopicNumbers(String brokerGroup, TopicCatalog topics, FeatureLevel features)
        implements OffsetIdTopicNumbers {

    @Override
    public boolean areEnabled() {
        return features.isOn(Feature.OFFSET_IDS_WITH_TOPIC);
    }

    @Override
    public int numberOf(String topic) {
        return topics.topic(topic)
                .map(found -> OffsetIdTopicNumbers.toTopicNumber(brokerGroup, found.topicId()))
                .orElse(UNKNOWN);
    }

    @Override
    public Optional<String> topicOf(int number) {
        return topics.topic(OffsetIdTopicNumbers.topicId(brokerGroup, number)).map(TopicView::name);
    }
}
