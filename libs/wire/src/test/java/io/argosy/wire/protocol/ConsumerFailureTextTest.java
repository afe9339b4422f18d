package io.argosy.wire.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.proto.v2.ChangeInvisibleDurationRequest;
import io.argosy.wire.name.MessageAttributeRules;
import java.io.IOException;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConsumerFailureTextTest {

    private static String roundTrip(String failure) throws IOException {
        ChangeInvisibleDurationRequest.Builder request = ChangeInvisibleDurationRequest.newBuilder();
        ConsumerFailureText.addTo(request, failure);
        return ConsumerFailureText.readFrom(
                ChangeInvisibleDurationRequest.parseFrom(request.build().toByteString()));
    }

    @Test
    void exceptionTextIncludesItsRootCauseOnce() {
        IOException root = new IOException("disk full");

        assertThat(ConsumerFailureText.of(new IllegalStateException())).isEqualTo("java.lang.IllegalStateException");
        assertThat(ConsumerFailureText.of(new CompletionException(root)))
                .isEqualTo("java.util.concurrent.CompletionException: java.io.IOException: disk full");
        assertThat(ConsumerFailureText.of(new IllegalStateException("no bill", new CompletionException(root))))
                .isEqualTo("java.lang.IllegalStateException: no bill; caused by java.io.IOException: disk full");
    }

    @Test
    void circularCausesDoNotLoop() {
        Exception exception = new Exception("one");
        exception.initCause(new Exception("other", exception));

        assertThat(ConsumerFailureText.of(exception)).startsWith("java.lang.Exception: one");
    }

    @Test
    void anyFailureTextFitsIntoAProperty() throws IOException {
        assertThat(roundTrip("")).isEmpty();
        assertThat(roundTrip("two\r\nlines \u0001\u001b[31m\u0085")).isEqualTo("two lines  [31m");
        for (String piece : new String[] {"x", "\u8ba2", "\ud83d\ude00", "a\n"}) {
            String failure = roundTrip(piece.repeat(100_000));

            assertThat(failure)
                    .hasSizeBetween(ConsumerFailureText.CHARS_MAX - 1, ConsumerFailureText.CHARS_MAX)
                    .endsWith("...");
            assertThat(MessageAttributeRules.checkProperty("DLQ_FAILURE", failure))
                    .isEmpty();
            assertThat(roundTrip(failure)).as("no half of a character").isEqualTo(failure);
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "weight must be positive: order [order-378] | weight must be positive: order [order-#]",
                "order A7X9 costs -10.90 at 2026-01-31T12:00:00Z | order # costs # at #",
                "order abcdefab-abcd-4bcd-abcd-abcdefabcdef is gone | order # is gone",
                "order_12, order12 and 1,000 more | order_#, # and # more",
                "\u8ba2\u53554711\u4e0d\u5b58\u5728 | \u8ba2\u5355#\u4e0d\u5b58\u5728",
                "a.s3.Store$S3Exception: try 2; caused by b.Http2Error | a.s3.Store$S3Exception: try #; caused by b.Http2Error",
                "no mailbox anna.b+shop@example.org for order 7 | no mailbox # for order #",
                "<j\u00fcrgen2@mail-1.example.de>: refused. | <#>: refused.",
                "\u90ae\u7bb1bob@example.org\u4e0d\u5b58\u5728 | \u90ae\u7bb1#\u4e0d\u5b58\u5728",
                "GET https://pay.example/users/anna?lang=de failed | GET https://pay.example/# failed",
                "a.NoSuchFileException: /in/anna.csv (C:\\in\\bob.csv) | a.NoSuchFileException: # (#)",
                "I/O error in read/write of text/plain @ home | I/O error in read/write of text/plain @ home",
                "the answer was <b>no</b> | the answer was <b>no</b>",
                "unknown currency XTS | unknown currency XTS"
            })
    void failureCategoryIgnoresNumbersIdsAndAddresses(String failure, String kind) {
        assertThat(ConsumerFailureText.failureKindOf(failure)).isEqualTo(kind);
    }

    @Test
    void differentlyTruncatedTextsShareACategory() throws IOException {
        String rest = " is not known".repeat(100);

        assertThat(ConsumerFailureText.failureKindOf(roundTrip("order 7" + rest)))
                .isEqualTo(ConsumerFailureText.failureKindOf(roundTrip("order 4711471147114711" + rest)));
    }
}
