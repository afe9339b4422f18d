package io.argosy.cli.users;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import io.argosy.admin.AdminClient;
import io.argosy.admin.AdminClient.ReplicaResult;
import io.argosy.admin.CliExitCodes;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.ControlCharEscaper;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.cli.connection.ClusterClientCommand;
import io.argosy.cli.connection.ClusterConnectionOptions;
import io.argosy.proto.v1.CheckTokenRequest;
import io.argosy.proto.v1.CheckTokenResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code argosy cluster oidc test}: explains why a token is rejected. */
@Command(
        name = "test",
        description = {
            "Makes every broker fetch the keys of all issuers now, and explains whether it accepts a token.",
            "Exits with code 4 if the token is rejected, and with code 5 if a broker is unresponsive or cannot fetch the keys."
        },
        footer = {"argosy cluster oidc test", "argosy cluster oidc test anna.token --as ops"})
final class TokenTestCommand extends ClusterClientCommand implements Callable<Integer> {

    @Parameters(
            paramLabel = "FILE",
            arity = "0..1",
            description = "File that contains the token. Omit it to test only the issuers")
    private @Nullable Path file;

    @Option(names = "--as", paramLabel = "USER", description = "User as whom the token is to log in")
    private String user = "";

    /** The response of one replica, or why it gave none. */
    record Verdict(ReplicaResult<CheckTokenResponse> result) {

        Stream<String> issuerProblems(Predicate<String> selected) {
            String broker = "broker " + result.replica().clientAddress();
            return Stream.concat(
                    result.failure().map(failure -> broker + " was not tested: " + failure.getMessage()).stream(),
                    result.response().stream()
                            .flatMap(response -> response.getIssuersList().stream())
                            .filter(issuer -> !issuer.getProblem().isEmpty() && selected.test(issuer.getUrl()))
                            .map(issuer -> broker + " has "
                                    + (issuer.getKeys() == 0
                                            ? "no keys"
                                            : "only the keys of " + Instant.ofEpochMilli(issuer.getFetchedMillis()))
                                    + " for " + issuer.getUrl() + ": " + issuer.getProblem()));
        }
    }

    static List<Verdict> checkReplicas(AdminClient admin, CheckTokenRequest request) {
        return admin
                .requestInParallel(
                        admin.groups(), group -> admin.requestEachReplica(group, stub -> stub.checkToken(request)))
                .stream()
                .flatMap(results -> results.get().stream())
                .map(Verdict::new)
                .toList();
    }

    @Override
    public Integer call() {
        CommandFailure.throwUsageErrorIf(file == null && !user.isEmpty(), "--as needs a FILE with a token");
        var request = CheckTokenRequest.newBuilder()
                .setUser(user)
                .setToken(ByteString.copyFromUtf8(readToken()))
                .build();
        // A broker may wait for an unresponsive provider twice.
        connection.setDefaultTimeout(Duration.ofSeconds(30));
        List<Verdict> verdicts;
        try (AdminClient admin = connection.openAdminClient()) {
            CommandFailure.rejectIfPresent(
                    new ClusterSettingsEditor(admin, connection::printNote)
                                    .read()
                                    .getTokenIssuersCount()
                            == 0,
                    "the cluster has no token issuer; add one with 'argosy cluster oidc add'");
            verdicts = checkReplicas(admin, request);
        } catch (CommandFailure e) {
            throw e.isRejected() && connection.secretFile().isEmpty()
                    ? CommandFailure.rejected("nothing was tested, because the command's own request failed: "
                            + e.getMessage() + ". Run it as a superuser, or with --secret-file")
                    : e;
        }
        List<String> problems = verdicts.stream()
                .flatMap(verdict -> verdict.issuerProblems(url -> true))
                .toList();
        // If the brokers disagree, the operator needs the rejection.
        CheckTokenResponse shown = verdicts.stream()
                .flatMap(verdict -> verdict.result.response().stream())
                .min(Comparator.comparing(response -> response.getProblem().isEmpty()))
                .orElseThrow(() -> CommandFailure.unreachable(String.join("; ", problems)));
        long rejections = verdicts.stream()
                .flatMap(verdict -> verdict.result.response().stream())
                .filter(response -> !response.getProblem().isEmpty())
                .count();

        ObjectNode json = JsonDocuments.newObject().put("brokers", verdicts.size());
        problems.forEach(json.putArray("issuerProblems")::add);
        List<String> lines =
                new ArrayList<>(problems.stream().map("!! "::concat).toList());
        if (problems.isEmpty()) {
            shown.getIssuersList()
                    .forEach(issuer -> lines.add("every broker has the current keys of " + issuer.getUrl()));
        }
        if (file != null) {
            json.put("accepted", rejections == 0)
                    .put("user", shown.getUser())
                    .put("person", shown.getToken().getPerson())
                    .put("problem", shown.getProblem());
            shown.getClaimsList().forEach(json.putArray("claims")::add);
            if (shown.getClaimsCount() > 0) {
                lines.add("claims that a login rule can match:");
                shown.getClaimsList().forEach(claim -> lines.add("  " + claim));
            }
            lines.add(
                    rejections == 0
                            ? "the token logs in as " + shown.getUser() + " ("
                                    + shown.getToken().getPerson() + "), and expires at "
                                    + Instant.ofEpochMilli(shown.getToken().getExpiresMillis())
                            : "!! "
                                    + (rejections < verdicts.size()
                                            ? "on " + rejections + " of " + verdicts.size() + " brokers, "
                                            : "")
                                    + shown.getProblem());
        }
        connection.printResult(
                "TokenTest",
                json,
                () -> lines.stream()
                        .map(line -> ControlCharEscaper.escape(line) + System.lineSeparator())
                        .collect(Collectors.joining()));
        return rejections > 0 ? CliExitCodes.REJECTED : problems.isEmpty() ? CliExitCodes.OK : CliExitCodes.PARTIAL;
    }

    private String readToken() {
        return file == null ? "" : ClusterConnectionOptions.readToken(file);
    }
}
