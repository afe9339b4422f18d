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

    private static final TelemetryCommand HELLO = TelemetryCommand.newBuilder()
            .setSettings(Settings.getDefaultInstance())
            .build();

    private final SimulatedLink world = new SimulatedLink();
    private final List<String> told = new ArrayList<>();

    private GrpcCall<TelemetryCommand, TelemetryCommand> call() {
        return new GrpcCall<>(
                world.link,
                new GrpcCall.Spec<>(
                        world.server(), MessagingServiceGrpc.getTelemetryMethod(), CallOptions.DEFAULT, world.identity),
                new GrpcCall.Listener<>() {
                    @Override
                    public void onResponse(TelemetryCommand answer) {
                        told.add(answer.getStatus().getCode().name());
                    }

                    @Override
                    public void ended(Status status) {
                        told.add("ended: " + status.getDescription());
                    }
                });
    }

    private void pass() {
        world.time.pass(Duration.ofSeconds(10));
    }

    @Test
    void answersComeAndThenTheEnd() {
        GrpcCall<TelemetryCommand, TelemetryCommand> call = call();
        call.start(1);
        call.send(HELLO);
        call.send(HELLO);
        pass();
        assertThat(told).containsExactly(Code.OK.name());

        call.requestNext();
        pass();
        call.end(Status.CANCELLED.withDescription("enough"));

        assertThat(told).containsExactly(Code.OK.name(), Code.OK.name());
        pass();
        assertThat(told).containsExactly(Code.OK.name(), Code.OK.name(), "ended: enough");
    }

    @Test
    void closeDuringAMethodCallIsReportedAfterThatCall() {
        world.network.faults(new Faults(1, 0, 0, 0, 0, 0, 0));

        call().sendOnce(HELLO);

        assertThat(told).isEmpty();
        pass();
        assertThat(told).hasSize(1).first().asString().startsWith("ended: ");
    }

    @Test
    void exceptionFromGrpcEndsTheCall() {
        GrpcCall<TelemetryCommand, TelemetryCommand> call = call();
        call.start(1);
        world.network.faults(new Faults(0, 1, 0, 0, 0, 0, 0));

        call.send(HELLO);
        call.send(HELLO);
        call.halfClose();

        pass();
        assertThat(told).last().isEqualTo("ended: could not be sent");
        assertThat(told).filteredOn(each -> each.startsWith("ended")).hasSize(1);
    }

    @Test
    void aCallThatIsOverIgnoresAllThatIsAsked() {
        world.network.faults(new Faults(0, 0, 0, 0, 1, 0, 0));
        GrpcCall<TelemetryCommand, TelemetryCommand> call = call();
        call.start(1);
        call.end(Status.CANCELLED.withDescription("left"));

        call.send(HELLO);
        call.requestNext();
        call.halfClose();
        call.end(Status.CANCELLED.withDescription("left again"));
        call.start(1);

        pass();
        assertThat(told).containsExactly("ended: left");
        assertThat(world.time.thrown()).isEmpty();
    }

    @Test
    void aRequestThatKeepsThrowingLocallyIsNoNetworkFailure() {
        world.network.faults(new Faults(0, 1, 0, 0, 0, 0, 0));

        var outcome = world.link.route("other", Duration.ofSeconds(1)).handle((route, e) -> CallFailure.unwrap(e));

        assertThat(world.time.await(outcome))
                .hasMessageContaining("an error in this client")
                .extracting("kind")
                .hasToString("LOCAL");
    }
}
