package io.argosy.admin.query;

import io.argosy.admin.format.ColumnLayout;
import io.argosy.admin.format.OutputFields;
import io.argosy.admin.format.TextFormatting;
import io.argosy.proto.v1.LogSpace;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** The space in the log and the history files of a broker group. */
public record LogUsage(String brokerGroup, LogSpace space) {

    public static final OutputFields<LogUsage> FIELDS = new OutputFields<LogUsage>()
            .columnAndJson("BROKER GROUP", "brokerGroup", LogUsage::brokerGroup)
            .json("logBytes", log -> log.space.getLogBytes())
            .json("historyBytes", log -> log.space.getHistoryBytes())
            .json("offloadedBytes", LogUsage::offloadedBytes)
            .json("retainedBytes", LogUsage::retainedBytes)
            .json("freeBytes", log -> log.space.getFreeBytes())
            .json("limitBytes", log -> log.space.getLimitBytes())
            .json("trimBytes", LogUsage::trimBytes)
            .json("poolBytes", log -> log.spaceIfReservesExist().map(LogSpace::getPoolBytes))
            .json("poolUsedBytes", log -> log.spaceIfReservesExist().map(LogSpace::getPoolUsedBytes))
            .column("LOG SIZE", log -> TextFormatting.formatSize(log.space.getLogBytes()))
            .column("HISTORY", log -> TextFormatting.formatSize(log.space.getHistoryBytes()))
            .column(
                    "OFFLOADED",
                    log -> log.offloadedBytes().map(TextFormatting::formatSize),
                    ColumnLayout.SPARSE.withHideOrder(5))
            .column(
                    "RETAINED",
                    log -> log.retainedBytes().map(TextFormatting::formatSize),
                    ColumnLayout.SPARSE.withHideOrder(4))
            .column("LOG FREE", log -> TextFormatting.formatSize(log.space.getFreeBytes()))
            .column(
                    "LOG LIMIT",
                    log -> TextFormatting.formatSize(log.space.getLimitBytes()),
                    ColumnLayout.PLAIN.withHideOrder(1))
            .column(
                    "TRIMMED FROM",
                    log -> log.trimBytes().map(TextFormatting::formatSize).orElse("never"),
                    ColumnLayout.PLAIN.withHideOrder(2))
            .column(
                    "RESERVES USED",
                    log -> log.spaceIfReservesExist()
                            .map(space -> TextFormatting.formatSize(space.getPoolUsedBytes()) + " of "
                                    + TextFormatting.formatSize(space.getPoolBytes())),
                    ColumnLayout.SPARSE.withHideOrder(3));

    /** Returns the logs that the rows of a topic listing report, sorted by broker group. */
    public static List<LogUsage> of(List<ListTopics.Row> rows) {
        Map<String, LogUsage> byGroup = new TreeMap<>();
        rows.forEach(row -> row.topic()
                .log()
                .ifPresent(space -> byGroup.putIfAbsent(row.brokerGroup(), new LogUsage(row.brokerGroup(), space))));
        return List.copyOf(byGroup.values());
    }

    /** The other sizes of files, the free space and the limit are those of the replicas. */
    private Optional<Long> offloadedBytes() {
        return Optional.of(space.getOffloadedBytes()).filter(bytes -> bytes != 0);
    }

    /** Returns empty if the broker group offloads without a storage limit. */
    private Optional<Long> trimBytes() {
        return Optional.of(space.getTrimBytes()).filter(bytes -> bytes != 0);
    }

    private Optional<Long> retainedBytes() {
        return Optional.of(space).filter(LogSpace::hasRetainedBytes).map(LogSpace::getRetainedBytes);
    }

    private Optional<LogSpace> spaceIfReservesExist() {
        return Optional.of(space).filter(log -> log.getPoolBytes() > 0);
    }
}
