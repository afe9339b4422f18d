package io.argosy.admin.query;

import io.argosy.admin.format.OutputFields;
import io.argosy.admin.format.TextFormatting;
import io.argosy.proto.v1.TopicSpace;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.ToLongFunction;

/**
 * The space that a topic takes in one or several broker groups.
 *
 * @param space empty if it is unknown, because the broker group has no leader or is below feature level 16
 */
public record TopicUsage(Optional<TopicSpace> space) {

    private static final String UNKNOWN = "unknown";

    /** The JSON fields, each of which is omitted if its value is unknown. */
    public static final OutputFields<TopicUsage> JSON_FIELDS = new OutputFields<TopicUsage>()
            .json("storedBytes", TopicUsage::storedBytes)
            .json("retainedBytes", TopicUsage::retainedBytes)
            .json("oldestMessageAt", TopicUsage::oldestMessageAt)
            .json("unreadBytes", TopicUsage::unreadBytes)
            .json("bytesAreLowerBounds", usage -> usage.space.map(TopicSpace::getLowerBound))
            .json("savedBytes", usage -> usage.space.map(TopicSpace::getSavedBytes))
            .json("offloadedBytes", TopicUsage::offloadedBytes)
            .json("shareBytes", TopicUsage::protectedUnreadBytesMax)
            .json("protected", TopicUsage::isUnreadDataProtected)
            .json("recentLossAt", TopicUsage::recentLossAt);

    /**
     * Adds up a topic's figures from its broker groups. If some are unknown, the sizes are lower bounds. The topic is
     * protected only if it is protected in all of them.
     */
    public static TopicUsage sum(List<TopicUsage> parts) {
        List<TopicSpace> known =
                parts.stream().flatMap(part -> part.space.stream()).toList();
        if (known.isEmpty()) {
            return new TopicUsage(Optional.empty());
        }
        TopicSpace.Builder sum = TopicSpace.newBuilder()
                .setStoredBytes(sum(known, TopicSpace::getStoredBytes))
                .setUnreadBytes(sum(known, TopicSpace::getUnreadBytes))
                .setSavedBytes(sum(known, TopicSpace::getSavedBytes))
                .setOffloadedBytes(sum(known, TopicSpace::getOffloadedBytes))
                .setLowerBound(known.size() < parts.size() || known.stream().anyMatch(TopicSpace::getLowerBound));
        if (known.stream().allMatch(TopicSpace::hasRetainedBytes)) {
            sum.setRetainedBytes(sum(known, TopicSpace::getRetainedBytes));
        }
        known.stream()
                .mapToLong(TopicSpace::getOldestMessageMillis)
                .filter(millis -> millis != 0)
                .min()
                .ifPresent(sum::setOldestMessageMillis);
        known.stream().mapToLong(TopicSpace::getRecentLossMillis).max().ifPresent(sum::setRecentLossMillis);
        if (parts.stream().allMatch(part -> part.protectedUnreadBytesMax().isPresent())) {
            sum.setShareBytes(sum(known, TopicSpace::getShareBytes));
        }
        if (parts.stream().anyMatch(part -> !part.isUnreadDataProtected().orElse(true))) {
            sum.setIsProtected(false);
        } else if (parts.stream().allMatch(part -> part.isUnreadDataProtected().isPresent())) {
            sum.setIsProtected(true);
        }
        return new TopicUsage(Optional.of(sum.build()));
    }

    private static long sum(List<TopicSpace> parts, ToLongFunction<TopicSpace> bytes) {
        return parts.stream().mapToLong(bytes).sum();
    }

    public Optional<Long> storedBytes() {
        return space.map(TopicSpace::getStoredBytes);
    }

    public Optional<Long> unreadBytes() {
        return space.map(TopicSpace::getUnreadBytes);
    }

    /** Returns the part of the moved bytes that is only in the backup's store; empty if there is none. */
    Optional<Long> offloadedBytes() {
        return space.map(TopicSpace::getOffloadedBytes).filter(bytes -> bytes != 0);
    }

    private Optional<Long> retainedBytes() {
        return space.filter(TopicSpace::hasRetainedBytes).map(TopicSpace::getRetainedBytes);
    }

    Optional<Instant> oldestMessageAt() {
        return timeOf(TopicSpace::getOldestMessageMillis);
    }

    Optional<Instant> recentLossAt() {
        return timeOf(TopicSpace::getRecentLossMillis);
    }

    private Optional<Instant> timeOf(ToLongFunction<TopicSpace> field) {
        return space.map(field::applyAsLong).filter(millis -> millis != 0).map(DeletedResource::toInstant);
    }

    private Optional<Long> protectedUnreadBytesMax() {
        return space.filter(TopicSpace::hasShareBytes).map(TopicSpace::getShareBytes);
    }

    private Optional<Boolean> isUnreadDataProtected() {
        return space.filter(TopicSpace::hasIsProtected).map(TopicSpace::getIsProtected);
    }

    String formatStoredBytes() {
        return formatSize(TopicSpace::getStoredBytes);
    }

    /** Returns empty if the broker is too old to report the size. */
    Optional<String> formatRetainedBytes() {
        return retainedBytes().map(any -> formatSize(TopicSpace::getRetainedBytes));
    }

    String formatUnreadBytes() {
        return formatSize(TopicSpace::getUnreadBytes);
    }

    String formatMovedBytes() {
        return space.map(known -> TextFormatting.formatSize(known.getSavedBytes()))
                .orElse(UNKNOWN);
    }

    String formatProtectedBytesMax() {
        // A broker group that offloads without a storage limit reports the protection, but no share.
        return protectedUnreadBytesMax()
                .map(TextFormatting::formatSize)
                .orElse(isUnreadDataProtected().orElse(false) ? "unlimited" : UNKNOWN);
    }

    String formatUnreadProtection() {
        return recentLossAt().isPresent()
                ? "recent loss"
                : isUnreadDataProtected().map(yes -> yes ? "yes" : "no").orElse(UNKNOWN);
    }

    private String formatSize(ToLongFunction<TopicSpace> bytes) {
        return space.map(known ->
                        (known.getLowerBound() ? ">=" : "") + TextFormatting.formatSize(bytes.applyAsLong(known)))
                .orElse(UNKNOWN);
    }
}
