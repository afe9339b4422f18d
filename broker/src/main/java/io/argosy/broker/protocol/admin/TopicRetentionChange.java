package io.argosy.broker.protocol.admin;

import io.argosy.broker.state.command.RetentionSizeLimit;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.feature.FeatureLevel;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.wire.protocol.TopicRetention;
import java.util.Optional;

/**
 * Checks the size limit and the unlimited retention that a request would give a topic.
 *
 * @param limitBytes the size limit of each queue; 0 for none
 */
record TopicRetentionChange(long retentionMillis, long limitBytes) {

    static TopicRetentionChange of(AlterTopicRequest request) {
        return new TopicRetentionChange(request.getRetentionMillis(), request.getRetentionBytes());
    }

    Optional<RetentionSizeLimit> sizeLimit() {
        return limitBytes == 0 ? Optional.empty() : Optional.of(RetentionSizeLimit.of(limitBytes));
    }

    /** Ends the call and returns true if the change is invalid, or needs a higher feature level. */
    boolean rejects(AdminCall<?> call) {
        return call.rejectIfInvalid(limitViolation())
                || (needsHistoryFiles() && call.rejectIfDisabled(Feature.HISTORY_FILES));
    }

    /** Returns why {@link #rejects} would end a call. */
    Optional<String> problem(FeatureLevel features) {
        return limitViolation()
                .or(() -> needsHistoryFiles() ? features.disabledReason(Feature.HISTORY_FILES) : Optional.empty());
    }

    private Optional<String> limitViolation() {
        return limitBytes < 0 || limitBytes > TopicRetention.LIMIT_BYTES_MAX
                ? Optional.of("the size limit of a queue must be at most 1024TiB")
                : Optional.empty();
    }

    private boolean needsHistoryFiles() {
        return limitBytes != 0 || retentionMillis == TopicRetention.FOREVER.toMillis();
    }
}
