package io.argosy.broker;

import static io.argosy.broker.leader.retention.StorageThresholds.THRESHOLDS;

import io.argosy.broker.leader.retention.LogSizeLimit;
import io.argosy.broker.leader.retention.SpaceMonitor;
import io.argosy.broker.state.history.LocalHistory;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.ReloadResponse;
import io.argosy.proto.v1.ReloadedKey;
import io.argosy.raft.RaftStatus;
import io.argosy.raft.node.RaftServer;
import io.argosy.server.config.ConfigException;
import io.argosy.server.config.ConfigKey;
import io.argosy.server.config.HostPort;
import io.argosy.server.config.ResolvedConfig;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reloads the configuration at runtime. A change of {@code raft.maxBytes} is passed to retention, which decides when
 * it applies. A change of {@code namesrv} applies at once. {@link BackupReloader} handles the backup. Other changed keys are reported as needing a restart.
 */
final class ConfigReloader {

    private static final Logger log = LoggerFactory.getLogger(ConfigReloader.class);

    private static final int SEGMENTS_MIN = 8;
    private static final long SMALL_SEGMENT_BYTES = 1 << 20;

    /**
     * The source of a process's configuration.
     *
     * @param loader reads the configuration again, and throws {@link ConfigException} if it is invalid
     * @param ignoredSettings returns a warning for each setting that is in a file which the replica does not read
     * @param replicasInProcess reads the replicas of a shared process again; returns none for a process with one replica
     */
    record ConfigSource(
            ResolvedConfig startupConfig,
            Supplier<ResolvedConfig> loader,
            Function<ResolvedConfig, List<String>> ignoredSettings,
            Supplier<Map<String, ResolvedConfig>> replicasInProcess) {

        ConfigSource(ResolvedConfig startupConfig, Supplier<ResolvedConfig> loader) {
            this(startupConfig, loader, config -> List.of(), Map::of);
        }

        /** Returns one line for each resource that this machine's replicas exceed together. */
        List<String> sharingProblems(ResolvedConfig config, BrokerConfig bound) {
            Map<String, ResolvedConfig> inProcess = replicasInProcess.get();
            // A shared process keeps the heap of its start, even if the files now name more replicas.
            BrokerDoctor doctor = inProcess.isEmpty()
                    ? new BrokerDoctor(BrokerDoctor.ROOT, System.getenv())
                    : BrokerDoctor.withOptionsOfThisJvm();
            return doctor.sharingProblems(config, bound, inProcess);
        }
    }

    private final Optional<ConfigSource> source;
    private final LogSizeLimit limit;
    private final RaftServer raft;
    private final LocalHistory history;
    private final SpaceMonitor space;
    private final RegistrationWiring registration;
    private final BackupReloader backup;
    private final long segmentBytes;

    /**
     * Creates the reloader.
     *
     * @param source the configuration source; empty for an embedded broker
     */
    ConfigReloader(
            Optional<ConfigSource> source,
            ReplicaWiring replica,
            RaftServer raft,
            SpaceMonitor space,
            RegistrationWiring registration,
            BackupReloader backup) {
        this.backup = backup;
        this.registration = registration;
        this.space = space;
        this.source = source;
        this.limit = replica.directory.logLimit;
        this.raft = raft;
        this.history = replica.state.localHistory();
        this.segmentBytes = replica.context.raftConfig.storage().segmentBytes();
    }

    /** Returns the configuration with which the process started; empty for an embedded broker. */
    Optional<ResolvedConfig> startupConfig() {
        return source.map(ConfigSource::startupConfig);
    }

    /** Synchronized so that the warning refers to the {@code raft.maxBytes} that is replaced. */
    synchronized ReloadResponse reload(boolean mayDelete) {
        if (source.isEmpty()) {
            return rejection("this broker is embedded in another program, such as 'argosy dev', and has no"
                    + " configuration file to reload");
        }
        ResolvedConfig now;
        try {
            now = source.get().loader.get();
            BrokerConfig bound = BrokerConfigKeys.configOf(now);
            List<String> excess = source.get().sharingProblems(now, bound);
            long wanted = bound.raft().storage().maxBytes();
            if (!excess.isEmpty() && limit.maxBytes() != 0 && (wanted == 0 || wanted > limit.maxBytes())) {
                return rejection("raft.maxBytes was not raised: " + String.join("; ", excess));
            }
        } catch (ConfigException e) {
            return rejection(
                    "nothing was changed because the configuration is invalid: " + String.join("; ", e.problems()));
        }
        ReloadResponse.Builder response = ReloadResponse.newBuilder().setStatus(AdminStatus.getDefaultInstance());
        response.addAllWarnings(source.get().ignoredSettings.apply(now));
        long maxBytes = now.get(BrokerConfigKeys.RAFT_MAX_BYTES);
        if (maxBytes != limit.maxBytes()) {
            boolean atOnce = fitsSegmentSize(maxBytes);
            Optional<String> loss = mayDelete ? Optional.empty() : dataLossWarning(maxBytes);
            if (loss.isPresent()) {
                return response.setWouldDelete(loss.get()).build();
            }
            response.addKeys(toReloadedKey(BrokerConfigKeys.RAFT_MAX_BYTES, limit.maxBytes(), maxBytes)
                    .setNeedsRestart(!atOnce));
            if (atOnce) {
                log.info("configuration reloaded raft.maxBytes={} before={}", maxBytes, limit.maxBytes());
                limit.set(maxBytes);
            }
        }
        reloadNameServers(now.get(BrokerConfigKeys.NAMESRV)).ifPresent(response::addKeys);
        backup.reload(source.get().startupConfig, now).forEach(response::addKeys);
        BrokerConfigKeys.ALL.stream()
                .filter(key -> !BackupReloader.handles(key))
                .filter(key -> !key.equals(BrokerConfigKeys.RAFT_MAX_BYTES) && !key.equals(BrokerConfigKeys.NAMESRV))
                .forEach(key -> changeOf(key, source.get().startupConfig, now).ifPresent(response::addKeys));
        return response.build();
    }

    /** A broker without name servers finds its routes differently, so only a restart changes whether it has any. */
    private Optional<ReloadedKey.Builder> reloadNameServers(List<HostPort> wanted) {
        List<HostPort> before = registration.nameServers();
        if (wanted.equals(before)) {
            return Optional.empty();
        }
        boolean needsRestart = before.isEmpty() || wanted.isEmpty();
        if (!needsRestart) {
            log.info("configuration reloaded namesrv={} before={}", wanted, before);
            registration.setNameServers(wanted);
        }
        return Optional.of(
                toReloadedKey(BrokerConfigKeys.NAMESRV, before, wanted).setNeedsRestart(needsRestart));
    }

    /** The segment size is set at startup, so a limit that holds too few large segments needs a restart. */
    private boolean fitsSegmentSize(long maxBytes) {
        return maxBytes == 0 || segmentBytes <= Math.max(SMALL_SEGMENT_BYTES, maxBytes / SEGMENTS_MIN);
    }

    /** Returns a warning if the new maximum log size would delete messages that the current one retains. */
    private Optional<String> dataLossWarning(long maxBytes) {
        RaftStatus status = raft.status();
        long usedBytes = status.logBytes() + history.sizeBytes();
        long room = limit.capacityWith(maxBytes).logBytesMax(usedBytes, status.spareSegmentBytes());
        if (room >= limit.logBytesMax(usedBytes, status.spareSegmentBytes())) {
            return Optional.empty();
        }
        String setting =
                "raft.maxBytes " + BrokerConfigKeys.RAFT_MAX_BYTES.type().write(maxBytes);
        Optional<String> harm = space.warningForLimit(room);
        if (harm.isPresent()) {
            return Optional.of("with " + setting + ", " + harm.get());
        }
        long kept = (long) (THRESHOLDS.reclaim() * room);
        if (usedBytes < kept) {
            return Optional.empty();
        }
        return Optional.of("the log and the history files have " + usedBytes + " bytes and would keep less than " + kept
                + " with " + setting + ": the oldest messages would be deleted"
                + (space.lastLimits().hasHistoryFiles() ? " if they have been read" : ", even if unread"));
    }

    static <T> Optional<ReloadedKey.Builder> changeOf(ConfigKey<T> key, ResolvedConfig before, ResolvedConfig now) {
        return before.get(key).equals(now.get(key))
                ? Optional.empty()
                : Optional.of(toReloadedKey(key, before.get(key), now.get(key)).setNeedsRestart(true));
    }

    private static <T> ReloadedKey.Builder toReloadedKey(ConfigKey<T> key, T before, T now) {
        return ReloadedKey.newBuilder()
                .setName(key.name())
                .setBefore(key.type().write(before))
                .setNow(key.type().write(now));
    }

    private static ReloadResponse rejection(String reason) {
        return ReloadResponse.newBuilder()
                .setStatus(AdminStatus.newBuilder()
                        .setCode(AdminCode.ADMIN_CODE_FAILED_PRECONDITION)
                        .setMessage(reason))
                .build();
    }
}
