package io.argosy.broker.protocol.kafka;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** The messages that change single settings of topics and share groups. */
final class IncrementalAlterConfigs {
    static final KafkaApi<Request, AlterConfigs.Response> API =
            new KafkaApi<>(44, 0, 1, 1, Request.class, AlterConfigs.Response.class);

    private IncrementalAlterConfigs() {}

    record Request(List<Resource> resources, boolean validateOnly) {}

    record Resource(byte resourceType, String resourceName, List<Change> configs) {}

    record Change(
            String name,
            byte configOperation,
            @Wire(nullSince = 0) @Nullable String value) {}
}
