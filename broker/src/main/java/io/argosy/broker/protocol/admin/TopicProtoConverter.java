package io.argosy.broker.protocol.admin;

import io.argosy.broker.state.command.ExtendTopicToBrokerGroup.Subscriber;
import io.argosy.broker.state.command.KafkaSettings;
import io.argosy.broker.state.command.RetainedFilter;
import io.argosy.broker.state.command.TopicSettings;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.proto.v1.TopicReader;
import io.argosy.wire.topic.TopicValues;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Converts the settings and the readers of a topic from and to their admin protocol types. */
final class TopicProtoConverter {

    private TopicProtoConverter() {}

    static List<Subscriber> toSubscribers(List<TopicReader> readers) {
        return readers.stream().map(TopicProtoConverter::toSubscriber).toList();
    }

    /** Returns the readers whose consumer groups the caller may describe. */
    static List<TopicReader> visibleReaders(List<Subscriber> readers, AdminCaller caller) {
        return readers.stream()
                .filter(reader -> caller.canSeeGroup(reader.group()))
                .map(TopicProtoConverter::toProto)
                .toList();
    }

    private static Subscriber toSubscriber(TopicReader asked) {
        return new Subscriber(
                asked.getGroup(),
                asked.getPulls(),
                asked.getFiltersList().stream()
                        .map(filter ->
                                new RetainedFilter(filter.getSql(), filter.getExpression(), filter.getUsedMillis()))
                        .toList());
    }

    static TopicReader toProto(Subscriber reader) {
        TopicReader.Builder told =
                TopicReader.newBuilder().setGroup(reader.group()).setPulls(reader.usesPullOffsets());
        reader.filters()
                .forEach(filter -> told.addFilters(TopicReader.Filter.newBuilder()
                        .setExpression(filter.expression())
                        .setSql(filter.sql())
                        .setUsedMillis(filter.lastUsedMillis())));
        return told.build();
    }

    /** Returns the settings that the request specifies. They are not validated, and the reserve has no limits. */
    static TopicSettings toSettings(AlterTopicRequest change) {
        var kafka = new KafkaSettings(
                change.getKafkaSettingsMap(), Set.copyOf(change.getRemovedKafkaSettingsList()), false);
        return TopicSettings.of(TopicValues.of(change), kafka, change.getQueueCount());
    }

    static TopicSettings toSettings(CreateTopicRequest topic) {
        return ofNewTopic(TopicValues.of(topic), topic.getKafkaSettingsMap(), topic.getQueueCount());
    }

    static TopicSettings toSettings(TopicInfo like) {
        return ofNewTopic(TopicValues.of(like), like.getKafkaSettingsMap(), like.getQueueCount());
    }

    private static TopicSettings ofNewTopic(TopicValues values, Map<String, String> kafka, int queueCount) {
        TopicSettings settings = TopicSettings.of(values, KafkaSettings.of(kafka), queueCount);
        return settings.withPublishSettings(settings.publishSettings().withoutDefaults())
                .withCompaction(settings.compaction().withoutDefaults());
    }
}
