package io.argosy.broker;

import io.argosy.broker.restore.RestoreConfig;
import io.argosy.broker.restore.RestoreRequest;
import io.argosy.broker.restore.RestoreTimeParser;
import io.argosy.server.config.ConfigException;
import io.argosy.server.config.ConfigKey;
import io.argosy.server.config.ConfigValueType;
import io.argosy.server.config.ResolvedConfig;
import java.io.IOException;
import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;

/** Defines the {@code restore.*} keys of {@code broker.yaml}. */
final class RestoreConfigKeys {

    private static final String TIME_EXAMPLES = "a date and time such as 2026-12-25T14:05:00Z, 2026-12-25 14:05 +01:00"
            + " or 2026-12-25 14:05 Europe/Berlin";

    static final ConfigKey<Optional<String>> FROM = ConfigKey.of(
            "restore.from",
            ConfigValueType.optional(BackupConfigKeys.STORE_URL),
            Optional.empty(),
            "Backup from which the empty replicas of this broker group are restored, with backup.keyFile and"
                    + " backup.s3.*. They serve no clients until `argosy backup promote`. Once the broker group runs,"
                    + " the restore keys have no effect, except that a copy reads its offloaded messages from this backup");
    static final ConfigKey<Optional<Instant>> TO = ConfigKey.of(
            "restore.to",
            ConfigValueType.optional(new ConfigValueType<>(
                    "time",
                    TIME_EXAMPLES,
                    text -> RestoreTimeParser.parse(text, ZoneId.systemDefault()),
                    Instant::toString)),
            Optional.empty(),
            "Time to restore; the same on all replicas. A time without a zone is in the machine's time zone. Without"
                    + " this key, the replicas are a standby that follows the newest entry of the backup");
    static final ConfigKey<Optional<String>> TIMELINE = ConfigKey.of(
            "restore.timeline",
            ConfigValueType.optional(ConfigValueType.text(
                    Pattern.compile("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}"), "a UUID")),
            Optional.empty(),
            "Timeline to restore, as `argosy backup verify` lists it. By default, the timeline that was current at the"
                    + " restored time");

    static final ConfigKey<Boolean> SALVAGE = ConfigKey.of(
            "restore.salvage",
            ConfigValueType.bool(),
            false,
            "Whether the restore continues past damaged or missing objects; the same on all replicas. `argosy backup"
                    + " promote` lists the lost offsets, and needs `--accept-loss damaged-messages`");

    private RestoreConfigKeys() {}

    /**
     * Returns the restore settings, or empty if neither {@code restore.from} nor the data directory's
     * {@link RestoreRequest} names a backup. The keys take precedence.
     *
     * @throws ConfigException if {@code restore.from} is missing but another restore key is set. Ignoring that mistake
     *     would start an empty broker group.
     */
    static Optional<RestoreConfig> configOf(ResolvedConfig config) {
        Optional<RestoreRequest> request = requestInDataDirectory(config);
        Optional<String> backupUrl = config.get(FROM).or(() -> request.map(RestoreRequest::backupUrl));
        Optional<Instant> time = config.get(TO).or(() -> request.flatMap(RestoreRequest::targetTime));
        if (backupUrl.isEmpty()) {
            if (config.get(SALVAGE)) {
                throw new ConfigException(
                        List.of(config.conflictMessage(SALVAGE.name() + " needs restore.from", SALVAGE, FROM)));
            }
            for (ConfigKey<? extends Optional<?>> key : List.of(TO, TIMELINE)) {
                if (config.get(key).isPresent()) {
                    throw new ConfigException(
                            List.of(config.conflictMessage(key.name() + " needs restore.from", key, FROM)));
                }
            }
        }
        return backupUrl.map(
                from -> new RestoreConfig(from, time, config.get(TIMELINE).map(UUID::fromString), config.get(SALVAGE)));
    }

    private static Optional<RestoreRequest> requestInDataDirectory(ResolvedConfig config) {
        try {
            return RestoreRequest.read(config.get(BrokerConfigKeys.DATA_DIR));
        } catch (IOException e) {
            throw new ConfigException(List.of("cannot read the restore request in the data directory: " + e));
        }
    }
}
