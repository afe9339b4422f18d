package io.argosy.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.client.internal.TracePropagator;
import io.argosy.proto.v2.SystemProperties;
import io.argosy.wire.name.MessageAttributeRules;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.TraceFlags;
import io.opentelemetry.api.trace.TraceState;
import io.opentelemetry.context.Scope;
import org.junit.jupiter.api.Test;

/** A program that uses OpenTelemetry, without anything that collects its spans. */
class TraceContextTest {

    private static final String TRACE_ID = "0af7651916cd43dd8448eb211c80319c";
    private static final String SPAN_ID = "b7ad6b7169203331";

    private static final SpanContext SEND_SPAN =
            SpanContext.create(TRACE_ID, SPAN_ID, TraceFlags.getSampled(), TraceState.getDefault());

    private static Message withSendSpan(Message message) {
        Scope scope = Span.wrap(SEND_SPAN).makeCurrent();
        try {
            return message.withTraceContext();
        } finally {
            scope.close();
        }
    }

    @Test
    void messageProcessingBelongsToTheTraceOfTheSend() throws Exception {
        Message sent = withSendSpan(Message.builder("orders", new byte[] {1})
                .property("region", "eu")
                .build());

        assertThat(sent.properties())
                .containsEntry("traceparent", "00-" + TRACE_ID + "-" + SPAN_ID + "-01")
                .containsEntry("region", "eu");
        SpanContext working = TracePropagator.INSTANCE.runInContext(
                sent::properties, () -> Span.current().getSpanContext());
        assertThat(working.getTraceId()).isEqualTo(TRACE_ID);
        assertThat(working.getSpanId()).isEqualTo(SPAN_ID);
    }

    @Test
    void traceOfARocketMqProducerIsContinued() throws Exception {
        ReceivedMessage received = new DeliveredMessage(
                io.argosy.proto.v2.Message.newBuilder()
                        .setSystemProperties(
                                SystemProperties.newBuilder().setTraceContext("00-" + TRACE_ID + "-" + SPAN_ID + "-01"))
                        .build(),
                "g1");

        SpanContext working = TracePropagator.INSTANCE.runInContext(
                received::traceHeaders, () -> Span.current().getSpanContext());

        assertThat(working.getTraceId()).isEqualTo(TRACE_ID);
        assertThat(working.getSpanId()).isEqualTo(SPAN_ID);
    }

    @Test
    void traceContextSetByTheApplicationIsKept() {
        Message own = Message.builder("orders", new byte[] {1})
                .property("traceparent", "00-1-2-00")
                .build();
        assertThat(withSendSpan(own).properties()).containsEntry("traceparent", "00-1-2-00");
        assertThat(Message.of("orders", new byte[] {1}).withTraceContext().properties())
                .isEmpty();
    }

    @Test
    void messageAtThePropertyLimitGetsNoTraceContext() {
        Message.Builder many = Message.builder("orders", new byte[] {1});
        for (int i = 0; i < MessageAttributeRules.PROPERTIES_MAX; i++) {
            many.property("p" + i, "x");
        }
        Message large = Message.builder("orders", new byte[] {1})
                .property("large", "x".repeat(MessageAttributeRules.BYTES_MAX - 20))
                .build();

        assertThat(withSendSpan(many.build()).properties()).hasSize(MessageAttributeRules.PROPERTIES_MAX);
        assertThat(withSendSpan(large).properties()).containsOnlyKeys("large");
    }
}
