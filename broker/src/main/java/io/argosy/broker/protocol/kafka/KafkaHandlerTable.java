package io.argosy.broker.protocol.kafka;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The APIs that the broker serves. The table itself responds to ApiVersions, so it advertises exactly these. */
final class KafkaHandlerTable {
    private static final Pattern SOFTWARE_NAME = Pattern.compile("\\p{Alnum}([\\p{Alnum}.-]*\\p{Alnum})?");

    /** Consoles choose their requests by this version. It is 4.0-IV3, which has KIP-848 and KIP-890, but no streams groups. */
    private static final ApiVersions.FinalizedFeature METADATA_VERSION =
            new ApiVersions.FinalizedFeature("metadata.version", (short) 25, (short) 25);

    private static final ApiVersions.FinalizedFeature TRANSACTION_VERSION =
            new ApiVersions.FinalizedFeature("transaction.version", (short) 2, (short) 2);

    private static final ApiVersions.FinalizedFeature SHARE_VERSION =
            new ApiVersions.FinalizedFeature("share.version", (short) 1, (short) 1);
    private static final List<ApiVersions.SupportedFeature> SUPPORTED = Stream.of(
                    METADATA_VERSION, TRANSACTION_VERSION, SHARE_VERSION)
            .map(feature -> new ApiVersions.SupportedFeature(
                    feature.name(), feature.minVersionLevel(), feature.maxVersionLevel()))
            .toList();

    record Entry<Q, R>(KafkaApi<Q, R> api, KafkaHandler<Q, R> handler) {}

    private final Map<Integer, Entry<?, ?>> entries = new TreeMap<>();

    private BooleanSupplier hasTransactions = () -> false;
    private BooleanSupplier hasShareGroups = () -> false;

    KafkaHandlerTable() {
        add(ApiVersions.API, this::listVersions);
    }

    /** Registers a handler, before the client port opens. */
    <Q, R> void add(KafkaApi<Q, R> api, KafkaHandler<Q, R> handler) {
        entries.put(api.key, new Entry<>(api, handler));
    }

    /** Makes ApiVersions offer the transaction protocol of KIP-890 while the condition holds. */
    void offerTransactionsWhile(BooleanSupplier condition) {
        hasTransactions = condition;
    }

    void offerShareGroupsWhile(BooleanSupplier condition) {
        hasShareGroups = condition;
    }

    /** Returns null if the version is not advertised. ApiVersions accepts any version, so that clients can negotiate. */
    @Nullable
    Entry<?, ?> find(int key, int version) {
        Entry<?, ?> entry = entries.get(key);
        return entry != null && (entry.api().supports(version) || key == ApiVersions.API.key) ? entry : null;
    }

    private void listVersions(ApiVersions.Request request, KafkaCall<ApiVersions.Response> call) {
        if (!ApiVersions.API.supports(call.version())) {
            call.respond(new ApiVersions.Response(
                    KafkaError.UNSUPPORTED_VERSION, List.of(rangeOf(ApiVersions.API)), 0, List.of(), null, List.of()));
        } else if (call.version() >= 3
                && !(SOFTWARE_NAME.matcher(request.clientSoftwareName()).matches()
                        && SOFTWARE_NAME
                                .matcher(request.clientSoftwareVersion())
                                .matches())) {
            KafkaError error = call.rejected(
                    KafkaError.INVALID_REQUEST,
                    "the name and version of the client software must be letters and digits, with dots or hyphens between them");
            call.respond(new ApiVersions.Response(error, List.of(), 0, List.of(), null, List.of()));
        } else {
            call.setClientSoftware(request.clientSoftwareName(), request.clientSoftwareVersion());
            List<ApiVersions.FinalizedFeature> finalized = new ArrayList<>(List.of(METADATA_VERSION));
            if (hasTransactions.getAsBoolean()) {
                finalized.add(TRANSACTION_VERSION);
            }
            if (hasShareGroups.getAsBoolean()) {
                finalized.add(SHARE_VERSION);
            }
            call.respond(new ApiVersions.Response(
                    KafkaError.NONE,
                    entries.values().stream().map(entry -> rangeOf(entry.api())).toList(),
                    0,
                    SUPPORTED,
                    finalized.size() - 1L,
                    finalized));
        }
    }

    private static ApiVersions.VersionRange rangeOf(KafkaApi<?, ?> api) {
        return new ApiVersions.VersionRange((short) api.key, (short) api.versionMin, (short) api.versionMax);
    }
}
