package io.argosy.embedded;

import io.argosy.broker.Broker;
import io.argosy.broker.state.backup.BackupState;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.ChangeBackupRequest;
import io.argosy.proto.v1.ChangeBackupRequest.Action;
import io.argosy.wire.grpc.DaemonThreads;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the backup of a development cluster on a background thread. It enables the backup of each broker group that
 * has never had one, so a backup that the user has disabled stays disabled. It disables a backup that has outgrown its
 * limit, because the backup shares its disk with the logs and is not trimmed when that disk fills up.
 */
public final class DevBackup implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(DevBackup.class);

    private static final Duration RESTORE_WINDOW = Duration.ofDays(1);
    private static final long POLL_MILLIS = 250;
    private static final String NEW_BACKUP_HINT =
            "For a new backup, restart with a higher limit and run 'argosy backup enable'";

    private final List<EmbeddedBrokerGroup> groups;
    private final long backupSizeLimitBytes;
    private final Consumer<String> noticePrinter;
    private final CountDownLatch closed = new CountDownLatch(1);

    /** The broker groups that are left alone until the next start, because their backup could not be enabled. */
    private final Set<String> groupsThatFailedToEnableBackup = new HashSet<>();

    DevBackup(List<EmbeddedBrokerGroup> groups, long backupSizeLimitBytes, Consumer<String> noticePrinter) {
        this.groups = List.copyOf(groups);
        this.backupSizeLimitBytes = backupSizeLimitBytes;
        this.noticePrinter = noticePrinter;
        DaemonThreads.named("dev-backup").newThread(this::run).start();
    }

    private void run() {
        try {
            do {
                groups.forEach(group -> group.currentLeader().ifPresent(this::checkBackup));
            } while (!closed.await(POLL_MILLIS, TimeUnit.MILLISECONDS));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void checkBackup(EmbeddedBrokerGroup.Leader leader) {
        Broker broker = leader.broker();
        String group = leader.config().group();
        BackupState backup = broker.backupState();
        if (backup.mode() == BackupState.Mode.ON && backup.progress().sizeBytes() > backupSizeLimitBytes) {
            requestBackupAction(leader, Action.DISABLE)
                    .filter(status -> status.getCode() == AdminCode.ADMIN_CODE_OK)
                    .ifPresent(status -> noticePrinter.accept("disabled the backup of " + group
                            + ", because it is larger than --backup-limit. Earlier times stay restorable. "
                            + NEW_BACKUP_HINT));
        } else if (backup.sinceMillis() == 0
                && broker.isAtLatestFeatureLevel()
                && !broker.isRemoved()
                && !groupsThatFailedToEnableBackup.contains(group)) {
            Optional<String> problem = broker.node().status().logBytes() > backupSizeLimitBytes
                    ? Optional.of("its log is larger than --backup-limit. " + NEW_BACKUP_HINT)
                    : requestBackupAction(leader, Action.ENABLE)
                            .filter(status -> status.getCode() != AdminCode.ADMIN_CODE_OK)
                            .map(AdminStatus::getMessage);
            problem.ifPresent(found -> {
                groupsThatFailedToEnableBackup.add(group);
                noticePrinter.accept("broker group " + group + " has no backup, because " + found);
            });
        }
    }

    /** Returns the broker's final response; empty if the next check must try again. */
    private static Optional<AdminStatus> requestBackupAction(EmbeddedBrokerGroup.Leader leader, Action action) {
        var request = ChangeBackupRequest.newBuilder().setAction(action).setWindowMillis(RESTORE_WINDOW.toMillis());
        try {
            return Optional.of(new LocalAdminClient(leader.config())
                            .send(stub -> stub.changeBackup(request.build()))
                            .getStatus())
                    .filter(status -> !LocalAdminClient.isTransient(status));
        } catch (StatusRuntimeException | CompletionException e) {
            log.debug("the leader did not respond to a change of the backup action={}", action, e);
            return Optional.empty();
        }
    }

    /** Stops the checks. The backup itself continues. */
    @Override
    public void close() {
        closed.countDown();
    }
}
