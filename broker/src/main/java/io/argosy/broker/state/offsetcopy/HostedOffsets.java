package io.argosy.broker.state.offsetcopy;

import java.util.Map;

/**
 * One consumer group, as its host reports it.
 *
 * @param staged whether an open transaction has staged one of its offsets
 * @param oversized whether the offsets are omitted because they do not fit in a log entry
 * @param offsets in the topics that Kafka clients use. None is pending
 */
public record HostedOffsets(
        String group, boolean staged, boolean oversized, Map<CopiedOffset.Key, CopiedOffset> offsets) {}
