package io.argosy.broker.state.command;

import io.argosy.server.session.ClientSettingsPolicy;
import io.argosy.wire.protocol.SettingDefaults;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * The settings of a consumer group, as used in commands and in the group's stored row. An empty value means "unchanged"
 * in a command and "default" in a row.
 * <pre>
 * id  value
 *  2  maximum delivery attempts (4)
 *  3  redelivery delays after failed attempts, milliseconds (8 each)
 *  4  starting position in a queue that the group has never read (1): 1 earliest, 2 latest
 *  5  end of a pause, epoch milliseconds (8), and its reason, UTF-8
 *  6  how long a filter applies after its last consumer left, milliseconds (8); from feature level 6 on
 *  7  modification time (8), {@link SettingsTimestamp}; from feature level 9 on
 *  8  behavior when all messages fail (1): 1 back off, 2 continue; from feature level 9 on
 * 10  acknowledgement timeout, milliseconds (8); from feature level 11 on
 * 11  priority factor (1), 0 to 100; from feature level 18 on
 * 12  action for expired messages (1): 0 dead-letter, 1 discard; from feature level 18 on
 * </pre>
 * Ids 1 and 9 occur only in rows. In a command, the value 0 or an empty list of delays resets the setting to its
 * default, except for the priority factor, whose default is 100.
 */
public record ConsumerGroupSettings(
        Optional<Integer> deliveryAttempts,
        Optional<List<Duration>> retryDelays,
        Optional<StartPosition> start,
        Optional<Pause> pause,
        Optional<Duration> filterRetention,
        Optional<AllFailPolicy> allFailPolicy,
        Optional<Duration> ackTimeout,
        Optional<Integer> priorityFactor,
        Optional<Boolean> discardExpired,
        long changedMillis) {

    public static final ConsumerGroupSettings NONE =
            new ConsumerGroupSettings(Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty());

    /** How long a filter stays in effect by default after its last consumer has disconnected. */
    public static final Duration FILTER_RETENTION_DEFAULT = Duration.ofDays(1);

    /** The lowest allowed setting for the time that a consumer has to acknowledge a delivered message. */
    public static final Duration ACK_TIMEOUT_MIN = Duration.ofSeconds(30);

    /** The acknowledgement timeout of a new consumer group, except in FIFO topics. */
    public static final Duration ACK_TIMEOUT_DEFAULT = Duration.ofMinutes(15);

    /** The highest allowed setting for the time that a consumer has to acknowledge a delivered message. */
    public static final Duration ACK_TIMEOUT_MAX = Duration.ofHours(3);

    public static final int ATTEMPTS_MAX = 1000;

    public static final int DELAYS_MAX = 64;

    /** The longest allowed retry delay, which equals the longest invisible duration. */
    public static final Duration DELAY_MAX = Duration.ofHours(12);

    /**
     * After the last consumer with a certain filter has left, matching messages are kept for a configurable time in
     * case it returns. This is the upper limit of that time. It equals the default period after which an inactive
     * consumer group expires.
     */
    public static final Duration FILTER_RETENTION_MAX = Duration.ofDays(7);

    private static final byte ATTEMPTS_TAG = 2;
    private static final byte RETRY_DELAYS_TAG = 3;
    private static final byte START_POSITION_TAG = 4;
    private static final byte PAUSE_TAG = 5;
    private static final byte FILTER_RETENTION_TAG = 6;
    private static final byte CHANGE_TIME_TAG = 7;
    private static final byte ALL_FAIL_POLICY_TAG = 8;
    private static final byte ACK_TIMEOUT_TAG = 10;
    private static final byte PRIORITY_FACTOR_TAG = 11;
    private static final byte DISCARD_EXPIRED_TAG = 12;

    /** Returns the percentage of receives from a priority topic that are served in strict order of levels. */
    public int effectivePriorityFactor() {
        return priorityFactor.orElse(SettingDefaults.PRIORITY_FACTOR_STRICT);
    }

    /** Returns whether a message whose time to live has ended is discarded instead of dead-lettered. */
    public boolean discardsExpired() {
        return discardExpired.orElse(false);
    }

    /** Returns the maximum number of delivery attempts: the configured value, or the default. */
    public int effectiveDeliveryAttempts() {
        return deliveryAttempts.orElse(ClientSettingsPolicy.DEFAULT.deliveryAttempts());
    }

    /** Returns the redelivery delays: the configured values, or the default. */
    public List<Duration> effectiveRetryDelays() {
        return retryDelays.orElse(ClientSettingsPolicy.DEFAULT.redeliveryDelays());
    }

    /**
     * Returns whether delivery to the consumer group slows down while its consumers fail on every message. The default
     * is true, unless a limit on delivery attempts is configured. An operator who sets that limit expects dead-lettering
     * after exactly that many attempts.
     */
    public boolean waitsIfAllMessagesFail() {
        return allFailPolicy.map(AllFailPolicy.WAIT::equals).orElse(deliveryAttempts.isEmpty());
    }

    /**
     * Whether deliveries to a consumer group back off or continue while its consumers fail on every message. The codes
     * are persisted.
     */
    public enum AllFailPolicy {
        /** Resets the setting to its default; occurs only in commands. */
        DEFAULT(0),
        WAIT(1),
        GO_ON(2);

        private final byte code;

        AllFailPolicy(int code) {
            this.code = (byte) code;
        }

        private static AllFailPolicy ofCode(byte code) {
            return EnumCodes.find(
                    values(), policy -> policy.code, code, "consumer group action for when all messages fail");
        }
    }

    /** The starting position in a queue that the consumer group has never read. The codes are persisted. */
    public enum StartPosition {
        EARLIEST(1),
        LATEST(2);

        private final byte code;

        StartPosition(int code) {
            this.code = (byte) code;
        }

        private static StartPosition ofCode(byte code) {
            return EnumCodes.find(values(), position -> position.code, code, "starting position of a consumer group");
        }
    }

    /**
     * A pause of all deliveries to a consumer group.
     *
     * @param untilMillis the end of the pause in epoch milliseconds; 0 ends a pause
     */
    public record Pause(long untilMillis, String reason) {}

    public ConsumerGroupSettings {
        retryDelays = retryDelays.map(List::copyOf);
    }

    /** Creates settings with only the attributes that already existed at feature level (format version) 3. */
    public ConsumerGroupSettings(
            Optional<Integer> attempts,
            Optional<List<Duration>> delays,
            Optional<StartPosition> start,
            Optional<Pause> pause) {
        this(attempts, delays, start, pause, Optional.empty());
    }

    /** Creates settings without a modification time. */
    public ConsumerGroupSettings(
            Optional<Integer> attempts,
            Optional<List<Duration>> delays,
            Optional<StartPosition> start,
            Optional<Pause> pause,
            Optional<Duration> keepFilters) {
        this(
                attempts,
                delays,
                start,
                pause,
                keepFilters,
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                0);
    }

    /** Returns these settings with another retention time for the filters of offline consumers. */
    public ConsumerGroupSettings withFilterRetention(Optional<Duration> time) {
        return new ConsumerGroupSettings(
                deliveryAttempts,
                retryDelays,
                start,
                pause,
                time,
                allFailPolicy,
                ackTimeout,
                priorityFactor,
                discardExpired,
                changedMillis);
    }

    /** Returns a copy of these settings with another policy for when the consumers fail on every message. */
    public ConsumerGroupSettings withAllFailPolicy(Optional<AllFailPolicy> what) {
        return new ConsumerGroupSettings(
                deliveryAttempts,
                retryDelays,
                start,
                pause,
                filterRetention,
                what,
                ackTimeout,
                priorityFactor,
                discardExpired,
                changedMillis);
    }

    public ConsumerGroupSettings ackTimeout(Optional<Duration> timeout) {
        return new ConsumerGroupSettings(
                deliveryAttempts,
                retryDelays,
                start,
                pause,
                filterRetention,
                allFailPolicy,
                timeout,
                priorityFactor,
                discardExpired,
                changedMillis);
    }

    public ConsumerGroupSettings withPriorityFactor(Optional<Integer> factor) {
        return new ConsumerGroupSettings(
                deliveryAttempts,
                retryDelays,
                start,
                pause,
                filterRetention,
                allFailPolicy,
                ackTimeout,
                factor,
                discardExpired,
                changedMillis);
    }

    public ConsumerGroupSettings withDiscardExpired(Optional<Boolean> discard) {
        return new ConsumerGroupSettings(
                deliveryAttempts,
                retryDelays,
                start,
                pause,
                filterRetention,
                allFailPolicy,
                ackTimeout,
                priorityFactor,
                discard,
                changedMillis);
    }

    /** Returns whether the consumer group skips the messages that were stored before it subscribed. */
    public boolean startsAtTheEnd() {
        return start.equals(Optional.of(StartPosition.LATEST));
    }

    /** Returns these settings with another modification time. */
    public ConsumerGroupSettings withChangeTime(long millis) {
        return new ConsumerGroupSettings(
                deliveryAttempts,
                retryDelays,
                start,
                pause,
                filterRetention,
                allFailPolicy,
                ackTimeout,
                priorityFactor,
                discardExpired,
                millis);
    }

    /**
     * Returns whether these settings win over the given ones when broker groups synchronize a consumer group's
     * settings. The later modification time wins, and ties are broken by comparing the encoded bytes. Settings without
     * a modification time predate this synchronization and were meant for one broker group only. They win only against
     * empty settings.
     */
    public boolean isNewerThan(ConsumerGroupSettings other) {
        if (changedMillis != other.changedMillis) {
            return changedMillis > other.changedMillis;
        }
        return (changedMillis != 0 || other.equals(NONE)) && Arrays.compare(encode(), other.encode()) > 0;
    }

    /** Returns whether these settings make a consumer group behave differently from one without settings. */
    public boolean differsFromDefaults(long nowMillis) {
        return deliveryAttempts.isPresent()
                || retryDelays.isPresent()
                || start.isPresent()
                || filterRetention.isPresent()
                || allFailPolicy.isPresent()
                || ackTimeout.isPresent()
                || priorityFactor.isPresent()
                || discardExpired.isPresent()
                || pause.filter(until -> until.untilMillis > nowMillis).isPresent();
    }

    /** Returns these settings overridden by the values present in {@code other}. The modification time is unchanged. */
    public ConsumerGroupSettings mergedWith(ConsumerGroupSettings other) {
        return new ConsumerGroupSettings(
                other.deliveryAttempts.or(() -> deliveryAttempts).filter(number -> number > 0),
                other.retryDelays.or(() -> retryDelays).filter(list -> !list.isEmpty()),
                other.start.or(() -> start),
                other.pause.or(() -> pause).filter(until -> until.untilMillis > 0),
                other.filterRetention.or(() -> filterRetention).filter(time -> !time.isZero()),
                other.allFailPolicy.or(() -> allFailPolicy).filter(what -> what != AllFailPolicy.DEFAULT),
                other.ackTimeout.or(() -> ackTimeout).filter(time -> !time.isZero()),
                other.priorityFactor
                        .or(() -> priorityFactor)
                        .filter(factor -> factor != SettingDefaults.PRIORITY_FACTOR_STRICT),
                other.discardExpired.or(() -> discardExpired).filter(discard -> discard),
                changedMillis);
    }

    /** Returns the number of attributes that {@link #encode} writes. */
    public int attributeCount() {
        return (deliveryAttempts.isPresent() ? 1 : 0)
                + (retryDelays.isPresent() ? 1 : 0)
                + (start.isPresent() ? 1 : 0)
                + (pause.isPresent() ? 1 : 0)
                + (filterRetention.isPresent() ? 1 : 0)
                + (allFailPolicy.isPresent() ? 1 : 0)
                + (ackTimeout.isPresent() ? 1 : 0)
                + (priorityFactor.isPresent() ? 1 : 0)
                + (discardExpired.isPresent() ? 1 : 0)
                + (changedMillis != 0 ? 1 : 0);
    }

    /** Encodes each attribute as id (1 byte), length (2 bytes) and value. */
    public byte[] encode() {
        byte[] reason = pause.map(Pause::reason).orElse("").getBytes(StandardCharsets.UTF_8);
        int delayBytes = 8 * retryDelays.map(List::size).orElse(0);
        ByteBuffer bytes = ByteBuffer.allocate(attributeCount() * (3 + Long.BYTES) + delayBytes + reason.length);
        deliveryAttempts.ifPresent(
                number -> bytes.put(ATTEMPTS_TAG).putShort((short) 4).putInt(number));
        retryDelays.ifPresent(list -> {
            bytes.put(RETRY_DELAYS_TAG).putShort((short) delayBytes);
            list.forEach(delay -> bytes.putLong(delay.toMillis()));
        });
        start.ifPresent(
                value -> bytes.put(START_POSITION_TAG).putShort((short) 1).put(value.code));
        pause.ifPresent(value -> bytes.put(PAUSE_TAG)
                .putShort((short) (8 + reason.length))
                .putLong(value.untilMillis)
                .put(reason));
        filterRetention.ifPresent(
                time -> bytes.put(FILTER_RETENTION_TAG).putShort((short) 8).putLong(time.toMillis()));
        if (changedMillis != 0) {
            bytes.put(CHANGE_TIME_TAG).putShort((short) 8).putLong(changedMillis);
        }
        allFailPolicy.ifPresent(
                what -> bytes.put(ALL_FAIL_POLICY_TAG).putShort((short) 1).put(what.code));
        ackTimeout.ifPresent(
                time -> bytes.put(ACK_TIMEOUT_TAG).putShort((short) 8).putLong(time.toMillis()));
        priorityFactor.ifPresent(
                factor -> bytes.put(PRIORITY_FACTOR_TAG).putShort((short) 1).put(factor.byteValue()));
        discardExpired.ifPresent(
                discard -> bytes.put(DISCARD_EXPIRED_TAG).putShort((short) 1).put((byte) (discard ? 1 : 0)));
        return Arrays.copyOf(bytes.array(), bytes.position());
    }

    /**
     * Reads one attribute value from the source, and returns these settings with that attribute.
     *
     * @throws IllegalArgumentException if the attribute is unknown
     */
    public ConsumerGroupSettings withAttribute(byte id, ByteBuffer source, int length) {
        if (id == ATTEMPTS_TAG && length == 4) {
            return withAttribute(Optional.of(source.getInt()), retryDelays, start, pause);
        } else if (id == RETRY_DELAYS_TAG && length % 8 == 0) {
            List<Duration> list = new ArrayList<>();
            for (int left = length / 8; left > 0; left--) {
                list.add(Duration.ofMillis(source.getLong()));
            }
            return withAttribute(deliveryAttempts, Optional.of(list), start, pause);
        } else if (id == START_POSITION_TAG && length == 1) {
            return withAttribute(deliveryAttempts, retryDelays, Optional.of(StartPosition.ofCode(source.get())), pause);
        } else if (id == PAUSE_TAG && length >= 8) {
            long untilMillis = source.getLong();
            byte[] reason = new byte[length - 8];
            source.get(reason);
            Pause decoded = new Pause(untilMillis, new String(reason, StandardCharsets.UTF_8));
            return withAttribute(deliveryAttempts, retryDelays, start, Optional.of(decoded));
        } else if (id == FILTER_RETENTION_TAG && length == 8) {
            return withFilterRetention(Optional.of(Duration.ofMillis(source.getLong())));
        } else if (id == CHANGE_TIME_TAG && length == 8) {
            return withChangeTime(source.getLong());
        } else if (id == ALL_FAIL_POLICY_TAG && length == 1) {
            return withAllFailPolicy(Optional.of(AllFailPolicy.ofCode(source.get())));
        } else if (id == ACK_TIMEOUT_TAG && length == 8) {
            return ackTimeout(Optional.of(Duration.ofMillis(source.getLong())));
        } else if (id == PRIORITY_FACTOR_TAG && length == 1) {
            return withPriorityFactor(Optional.of((int) source.get()));
        } else if (id == DISCARD_EXPIRED_TAG && length == 1) {
            return withDiscardExpired(Optional.of(source.get() != 0));
        }
        throw new IllegalArgumentException("unknown setting " + id + " of a consumer group, " + length + " bytes");
    }

    private ConsumerGroupSettings withAttribute(
            Optional<Integer> attempts,
            Optional<List<Duration>> delays,
            Optional<StartPosition> start,
            Optional<Pause> pause) {
        return new ConsumerGroupSettings(
                attempts,
                delays,
                start,
                pause,
                filterRetention,
                allFailPolicy,
                ackTimeout,
                priorityFactor,
                discardExpired,
                changedMillis);
    }
}
