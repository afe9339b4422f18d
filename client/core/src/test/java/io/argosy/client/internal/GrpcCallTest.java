package io.argosy.client.internal;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.client.sim.Faults;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.Settings;
import io.argosy.proto.v2.TelemetryCommand;
import io.grpc.CallOptions;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class GrpcCallTest {

    private static final TelemetryCommand SETTINGS_COMMAND = TelemetryCommand.newBuilder()
            .setSettings(Settings.getDefaultInstance())
            .build();

    private final SimulatedLink simulation = new SimulatedLink();
    private final List<String> events = new ArrayList<>();

    private GrpcCall<TelemetryCommand, TelemetryCommand> newCall() {
        return new GrpcCall<>(
                simulation.link,
                new GrpcCall.Spec<>(
                        simulation.server(),
                        MessagingServiceGrpc.getTelemetryMethod(),
                        CallOptions.DEFAULT,
                        simulation.signer),
                new GrpcCall.Listener<>() {
                    @Override
                    public void onResponse(TelemetryCommand response) {
                        events.add(response.getStatus().getCode().name());
                    }

                    @Override
                    public void onClosed(Status status) {
                        events.add("ended: " + status.getDescription());
                    }
                });
    }

    private void advanceTime() {
        simulation.time.advance(Duration.ofSeconds(10));
    }

    @Test
    void responsesArriveBeforeTheClose() {
        GrpcCall<TelemetryCommand, TelemetryCommand> call = newCall();
        call.start(1);
        call.send(SETTINGS_COMMAND);
        call.send(SETTINGS_COMMAND);
        advanceTime();
        assertThat(events).containsExactly(Code.OK.name());

        call.requestNextResponse();
        advanceTime();
        call.cancel(Status.CANCELLED.withDescription("enough"));

        assertThat(events).containsExactly(Code.OK.name(), Code.OK.name());
        advanceTime();
        assertThat(events).containsExactly(Code.OK.name(), Code.OK.name(), "ended: enough");
    }

    @Test
    void callThatFailsDuringSendReportsTheCloseAfterSendReturns() {
        simulation.network.faults(new Faults(1, 0, 0, 0, 0, 0, 0));

        newCall().startWithSingleRequest(SETTINGS_COMMAND);

        assertThat(events).isEmpty();
        advanceTime();
        assertThat(events).hasSize(1).first().asString().startsWith("ended: ");
    }

    @Test
    void exceptionFromGrpcEndsTheCall() {
        GrpcCall<TelemetryCommand, TelemetryCommand> call = newCall();
        call.start(1);
        simulation.network.faults(new Faults(0, 1, 0, 0, 0, 0, 0));

        call.send(SETTINGS_COMMAND);
        call.send(SETTINGS_COMMAND);
        call.halfClose();

        advanceTime();
        assertThat(events).last().isEqualTo("ended: could not be sent");
        assertThat(events).filteredOn(each -> each.startsWith("ended")).hasSize(1);
    }

    @Test
    void finishedCallIgnoresFurtherOperations() {
        simulation.network.faults(new Faults(0, 0, 0, 0, 1, 0, 0));
        GrpcCall<TelemetryCommand, TelemetryCommand> call = newCall();
        call.start(1);
        call.cancel(Status.CANCELLED.withDescription("left"));

        call.send(SETTINGS_COMMAND);
        call.requestNextResponse();
        call.halfClose();
        call.cancel(Status.CANCELLED.withDescription("left again"));
        call.start(1);

        advanceTime();
        assertThat(events).containsExactly("ended: left");
        assertThat(simulation.time.taskFailures()).isEmpty();
    }

    @Test
    void repeatedLocalExceptionIsNotReportedAsANetworkFailure() {
        simulation.network.faults(new Faults(0, 1, 0, 0, 0, 0, 0));

        var outcome = simulation.link.route("other", Duration.ofSeconds(1)).handle((route, e) -> CallFailure.unwrap(e));

        assertThat(simulation.time.await(outcome))
                .hasMessageContaining("an error in this client")
                .extracting("kind")
                .hasToString("LOCAL");
    }
}
