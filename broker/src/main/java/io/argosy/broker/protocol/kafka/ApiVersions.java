package io.argosy.broker.protocol.kafka;

import java.util.List;

/** The messages that list the supported APIs and their versions. */
final class ApiVersions {
    static final KafkaApi<Request, Response> API = new KafkaApi<>(18, 0, 4, 3, Request.class, Response.class);

    private ApiVersions() {}

    record Request(
            @Wire(since = 3) String clientSoftwareName,
            @Wire(since = 3) String clientSoftwareVersion) {}

    record Response(
            KafkaError errorCode,
            List<VersionRange> apiKeys,
            @Wire(since = 1) int throttleTimeMs) {}

    record VersionRange(short apiKey, short minVersion, short maxVersion) {}
}
