package io.argosy.admin.change;

import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.BrokerGroupFanOut.GroupResult;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.TextFormatting;
import io.argosy.admin.query.DescribeBackup;
import io.argosy.admin.query.ListResult;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.proto.v1.BackupInfo;
import io.argosy.proto.v1.ChangeBackupRequest;
import io.argosy.proto.v1.ChangeBackupRequest.Action;
import io.argosy.proto.v1.OffloadingInfo;
import io.argosy.wire.text.SizeLimits;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Switches the offloading of the selected broker groups on or off, or changes its settings. No broker group changes unless all
 * accept a dry run. If the change then reaches only some of them, it can safely be run again.
 *
 * @param confirmation receives the consequence if a broker group starts to offload, and throws unless the user accepts it
 */
public record ChangeOffloading(ChangeBackupRequest request, Consumer<String> confirmation) implements ClusterChange {

    /**
     * @param limitBytes the storage limit of each broker group, where 0 means none; empty keeps the current value
     * @param localLogBytes the log size beyond which messages are offloaded, where 0 means the default; empty keeps the current value
     */
    public static ChangeOffloading on(
            Optional<Long> limitBytes, Optional<Long> localLogBytes, Consumer<String> confirmation) {
        var request = ChangeBackupRequest.newBuilder().setAction(Action.OFFLOAD_ON);
        limitBytes.ifPresent(request::setOffloadLimitBytes);
        localLogBytes.ifPresent(request::setLocalLogBytes);
        return new ChangeOffloading(request.build(), confirmation);
    }

    public static ChangeOffloading off() {
        return new ChangeOffloading(
                ChangeBackupRequest.newBuilder().setAction(Action.OFFLOAD_OFF).build(), consequence -> {});
    }

    @Override
    public ChangeResult apply(AdminClient admin, BrokerGroupFanOut fanOut) {
        List<Group> groups = fanOut.groups(admin);
        List<GroupResult<BackupInfo>> before = fanOut.query(admin, groups, group -> dryRun(admin, group));
        fanOut.requireAllAvailable("no broker group changes unless all accept the change");
        if (request.getAction() == Action.OFFLOAD_ON) {
            confirm(before.stream()
                    .filter(part -> !part.response().getOffloading().getEnabled())
                    .toList());
        }

        List<DescribeBackup.Row> rows = fanOut.sendChange(admin, groups, stub -> stub.changeBackup(request)).stream()
                .map(part -> new DescribeBackup.Row(
                        part.group().name(), part.response().getBackup(), true))
                .toList();
        return new ChangeResult(
                "BackupChanged",
                new ListResult<>("Backup", rows, DescribeBackup.FIELDS).json(),
                rows.stream().map(ChangeOffloading::describe).collect(Collectors.joining(System.lineSeparator())),
                List.of());
    }

    private BackupInfo dryRun(AdminClient admin, Group group) {
        ChangeBackupRequest check = request.toBuilder().setDryRun(true).build();
        try {
            return admin.request(group, stub -> stub.changeBackup(check)).getBackup();
        } catch (CommandFailure e) {
            if (e.isUnreachable()) {
                throw e;
            }
            throw new CommandFailure(
                    e.exitCode(),
                    "nothing was changed, because broker group " + group.name() + " rejects the change: "
                            + e.getMessage());
        }
    }

    private void confirm(List<GroupResult<BackupInfo>> starting) {
        if (starting.isEmpty()) {
            return;
        }
        String names = starting.stream().map(part -> part.group().name()).collect(Collectors.joining(", "));
        String stores = starting.stream()
                .map(part -> part.response().getUrl())
                .distinct()
                .collect(Collectors.joining(" and "));
        confirmation.accept("old messages of " + names + " will exist only in " + stores
                + ", and will be lost if their objects are");
    }

    private static String describe(DescribeBackup.Row row) {
        OffloadingInfo offloading = row.backup().getOffloading();
        if (offloading.getEnabled()) {
            return row.brokerGroup() + " offloads its messages beyond a local log of "
                    + TextFormatting.formatSize(offloading.getLocalLogBytes()) + " to "
                    + row.backup().getUrl() + ", with "
                    + (offloading.getLimitBytes() == 0
                            ? "no storage limit"
                            : "a storage limit of " + SizeLimits.format(offloading.getLimitBytes()));
        }
        return row.brokerGroup() + " does not offload"
                + (offloading.getOffloadedFiles() == 0
                        ? ""
                        : "; " + TextFormatting.formatSize(offloading.getOffloadedBytes())
                                + " exist only in the store until 'argosy backup status' shows nothing offloaded");
    }
}
