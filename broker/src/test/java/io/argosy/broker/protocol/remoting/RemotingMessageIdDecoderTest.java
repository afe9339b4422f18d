package io.argosy.broker.protocol.remoting;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.Locale;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class RemotingMessageIdDecoderTest {

    private static final String ID_PREFIX = "7F0000010A3C18B4AAC2";

    /** As clients make them, wherever they are. */
    private static String idCreatedAt(ZonedDateTime time) {
        ZonedDateTime month = time.withDayOfMonth(1).toLocalDate().atStartOfDay(time.getZone());
        long millis = time.toInstant().toEpochMilli() - month.toInstant().toEpochMilli();
        return ID_PREFIX + String.format(Locale.ROOT, "%08X", millis) + "0007";
    }

    @ParameterizedTest
    @CsvSource({"Z", "Asia/Shanghai", "Asia/Kathmandu", "America/St_Johns", "Australia/Lord_Howe"})
    void idCountsAsRecentForFiveSecondsInEveryTimeZone(String zone) {
        ZonedDateTime made =
                ZonedDateTime.parse("2026-04-27T13:14:15.123Z[UTC]").withZoneSameInstant(ZoneId.of(zone));
        long millis = made.toInstant().toEpochMilli();

        assertThat(RemotingMessageIdDecoder.isRecent(idCreatedAt(made), millis)).isTrue();
        assertThat(RemotingMessageIdDecoder.isRecent(idCreatedAt(made), millis + 5000))
                .isTrue();
        assertThat(RemotingMessageIdDecoder.isRecent(idCreatedAt(made), millis + 5001))
                .isFalse();
        assertThat(RemotingMessageIdDecoder.isRecent(idCreatedAt(made), millis - 1))
                .isFalse();
    }

    @ParameterizedTest
    @CsvSource({"''", "an id of the application", "7F0000010A3C18B4AAC2no number7"})
    void otherIdFormatsHaveNoAge(String id) {
        assertThat(RemotingMessageIdDecoder.isRecent(id, 0)).isFalse();
    }
}
