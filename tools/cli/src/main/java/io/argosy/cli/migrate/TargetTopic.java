package io.argosy.cli.migrate;

import io.argosy.proto.v1.ImportRecord;
import io.argosy.proto.v1.TopicImport;
import io.argosy.proto.v1.TopicInfo;
import java.util.Optional;

/** The part of a topic in one of Argosy's broker groups, as of one request. */
record TargetTopic(String brokerGroup, TopicImport state) {

    TopicInfo info() {
        return state.getTopic();
    }

    String name() {
        return info().getName();
    }

    /** Returns version 0 and no value if there is no such record. */
    ImportRecord record(String key) {
        return state.getRecordsList().stream()
                .filter(record -> record.getKey().equals(key))
                .findFirst()
                .orElseGet(() -> ImportRecord.newBuilder().setKey(key).build());
    }

    <T> Optional<T> read(String key, Class<T> type) {
        ImportRecord record = record(key);
        return record.getVersion() == 0 ? Optional.empty() : Optional.of(RecordCodec.decode(record, type));
    }

    /** Returns the record that replaces the stored one, unless another process does so first. */
    ImportRecord replacement(String key, Object value) {
        return record(key).toBuilder().setValue(RecordCodec.encode(value)).build();
    }

    @Override
    public String toString() {
        return "topic " + name() + " in broker group " + brokerGroup;
    }
}
