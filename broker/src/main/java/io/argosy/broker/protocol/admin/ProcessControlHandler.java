package io.argosy.broker.protocol.admin;

import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.DiagnosticsRequest;
import io.argosy.proto.v1.DiagnosticsResponse;
import io.argosy.proto.v1.DrainRequest;
import io.argosy.proto.v1.DrainResponse;
import io.argosy.proto.v1.ReloadRequest;
import io.argosy.proto.v1.ReloadResponse;
import io.argosy.proto.v1.SetLogLevelRequest;
import io.argosy.proto.v1.SetLogLevelResponse;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles the admin requests that affect only this process: drain, set log level, reload and diagnostics. Their effects are not
 * persisted.
 */
final class ProcessControlHandler {

    private static final Logger log = LoggerFactory.getLogger(ProcessControlHandler.class);

    private final AdminDependencies.ProcessControls controls;

    /** Empty if the broker is embedded in a program that does not use Logback. */
    private final Optional<LogLevelOverrides> levels;

    ProcessControlHandler(AdminDependencies.ProcessControls controls) {
        this.controls = controls;
        this.levels = LoggerFactory.getILoggerFactory().getClass().getName().contains(".logback.")
                ? Optional.of(LogLevelOverrides.ofProcess())
                : Optional.empty();
    }

    void drain(DrainRequest request, AdminCall<DrainResponse> call) {
        Duration time = request.getUndo() ? Duration.ZERO : AdminDependencies.DRAIN_DURATION;
        log.info(
                "an operator requested that {} forSeconds={}",
                request.getUndo() ? "this replica may lead again" : "another replica should lead",
                time.toSeconds());
        controls.drain().accept(time);
        call.end(AdminResponses.OK);
    }

    void setLogLevel(SetLogLevelRequest request, AdminCall<SetLogLevelResponse> call) {
        if (levels.isEmpty()) {
            call.end(AdminResponses.failedPrecondition(
                    "cannot change the log level, because this broker is embedded in another program, which"
                            + " controls logging"));
            return;
        }
        call.end(levels.get()
                .set(request.getLevel(), request.getPart(), Duration.ofMillis(request.getForMillis()))
                .map(reason -> AdminResponses.invalid(reason))
                .orElse(AdminResponses.OK));
    }

    void collectDiagnostics(DiagnosticsRequest request, AdminCall<DiagnosticsResponse> call) {
        try {
            call.respond(DiagnosticsResponse.newBuilder()
                    .setStatus(AdminResponses.OK)
                    .addAllFiles(controls.diagnostics().get())
                    .build());
        } catch (UncheckedIOException e) {
            call.end(AdminResponses.status(AdminCode.ADMIN_CODE_INTERNAL, "cannot read a file: " + e.getCause()));
        }
    }

    void reloadConfig(ReloadRequest request, AdminCall<ReloadResponse> call) {
        call.respond(controls.reload().apply(request));
    }
}
