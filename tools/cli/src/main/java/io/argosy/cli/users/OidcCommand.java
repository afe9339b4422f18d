package io.argosy.cli.users;

import io.argosy.admin.AdminClient;
import io.argosy.admin.CliExitCodes;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.format.OutputFields;
import io.argosy.cli.basics.ConfirmationOption;
import io.argosy.cli.basics.ParentCommand;
import io.argosy.cli.connection.CaCertificates;
import io.argosy.cli.connection.ClusterClientCommand;
import io.argosy.cli.connection.ClusterConnectionOptions;
import io.argosy.proto.v1.CheckTokenRequest;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.ClusterSettingsOrBuilder;
import io.argosy.proto.v1.LoginRule;
import io.argosy.proto.v1.TokenIssuer;
import io.argosy.proto.v1.User;
import io.argosy.wire.access.TokenIssuers;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code argosy cluster oidc}: manages the identity providers whose tokens the brokers accept. */
@Command(
        name = "oidc",
        description = {
            "Manages the OpenID Connect providers (issuers) whose tokens the cluster accepts.",
            "A token logs in as the user whose login rule it matches; see 'argosy user create --login'."
        },
        subcommands = {
            OidcCommand.Add.class,
            OidcCommand.ListAll.class,
            OidcCommand.Alter.class,
            OidcCommand.Remove.class,
            TokenTestCommand.class
        },
        footer = {
            "argosy cluster oidc add https://sso.example.com/realms/acme --audience argosy",
            "argosy cluster oidc test anna.token"
        })
public final class OidcCommand extends ParentCommand {

    private static final String URL = "URL of the issuer, exactly as in the claim 'iss' of its tokens";
    private static final String AUDIENCE =
            "Value that a token's claim 'aud' must have; for ID tokens, the ID of the client. Repeat the option to accept several";
    private static final String CA_FILE =
            "PEM file with the CA of the provider's server, which is stored in the cluster";
    private static final String ASSUME_EMAIL_VERIFIED =
            "Trust the claim 'email' in login rules and the audit log unless 'email_verified' is false. By default,"
                    + " 'email_verified' or 'xms_edov' must be true. Use it only if nobody can choose their own address"
                    + " at the provider";

    /** The options for providers whose tokens or discovery document deviate from OpenID Connect. */
    static final class ProviderOptions {

        private static final String NONE = "none";

        @Option(
                names = "--client",
                paramLabel = "ID|none",
                description =
                        "Accept a token that has no claim 'aud' if its claim 'client_id' has this value, as Cognito's"
                                + " access tokens need. List only clients that exist for this cluster. Repeat the option to accept"
                                + " several")
        private List<String> clients = List.of();

        @Option(
                names = "--alias",
                paramLabel = "ISS|none",
                description =
                        "Other exact value of the claim 'iss' of this provider and tenant, as in the access tokens of"
                                + " AD FS. Such tokens have the issuer's keys, audiences and login rules. Can be repeated")
        private List<String> aliases = List.of();

        @Option(
                names = "--subject-claim",
                paramLabel = "CLAIM|none",
                description = "Claim that identifies the holder of a token without 'sub', such as client_id. For such a"
                        + " token, a login rule for this claim overrides and blocks as a 'sub' rule does")
        private @Nullable String subjectClaim;

        @Option(
                names = "--keys-url",
                paramLabel = "URL|none",
                description = "Address of the provider's JSON Web Key Set. Brokers then read no discovery document")
        private @Nullable String keysUrl;

        boolean isEmpty() {
            return clients.isEmpty() && aliases.isEmpty() && subjectClaim == null && keysUrl == null;
        }

        /** Replaces the settings whose option is given. */
        TokenIssuer.Builder applyTo(TokenIssuer.Builder issuer) {
            if (!clients.isEmpty()) {
                issuer.clearClients().addAllClients(sortedOrNone("--client", clients));
            }
            if (!aliases.isEmpty()) {
                issuer.clearAliases().addAllAliases(sortedOrNone("--alias", aliases));
            }
            if (subjectClaim != null) {
                issuer.setSubjectClaim(subjectClaim.equals(NONE) ? "" : subjectClaim);
            }
            if (keysUrl != null) {
                issuer.setKeysUrl(keysUrl.equals(NONE) ? "" : keysUrl);
            }
            return issuer;
        }

        private static Set<String> sortedOrNone(String option, List<String> values) {
            CommandFailure.throwUsageErrorIf(
                    values.contains(NONE) && values.size() > 1, option + " none cannot be combined with other values");
            return values.contains(NONE) ? Set.of() : new TreeSet<>(values);
        }
    }

    @Command(
            name = "add",
            description = "Adds an issuer. Exits with code 5 if it was added, but a broker cannot fetch its keys.",
            footer = "argosy cluster oidc add https://sso.example.com/realms/acme --audience argosy")
    static final class Add extends ClusterClientCommand implements Callable<Integer> {

        @Parameters(paramLabel = "URL", description = URL)
        private String url = "";

        @Option(names = "--audience", required = true, paramLabel = "NAME", description = AUDIENCE)
        private List<String> audiences = List.of();

        @Option(
                names = "--ca-file",
                paramLabel = "FILE",
                description = CA_FILE + " (default: the CAs of the brokers' JVM)")
        private @Nullable Path caFile;

        @Option(names = "--assume-email-verified", description = ASSUME_EMAIL_VERIFIED)
        private boolean assumeEmailVerified;

        @Mixin
        private final ProviderOptions provider = new ProviderOptions();

        @Override
        public Integer call() {
            CommandFailure.throwUsageErrorIf(TokenIssuers.urlProblem(url));
            TokenIssuer issuer = provider.applyTo(TokenIssuer.newBuilder())
                    .setUrl(url)
                    .addAllAudiences(new TreeSet<>(audiences))
                    .setCaCertificates(caFile == null ? "" : CaCertificates.read(caFile))
                    .setAssumeEmailVerified(assumeEmailVerified)
                    .build();
            return store(connection, url, draft -> {
                if (!draft.settings.getTokenIssuersList().contains(issuer)) {
                    CommandFailure.rejectIfPresent(
                            urlsOf(draft.settings).contains(url),
                            "the issuer " + url
                                    + " exists with other settings; change it with 'argosy cluster oidc alter'");
                    draft.settings.addTokenIssuers(issuer);
                }
            });
        }
    }

    @Command(
            name = "alter",
            description =
                    "Changes the settings of an issuer. A list replaces the saved one, and tokens for a removed audience, client or alias are rejected at once.",
            footer = "argosy cluster oidc alter https://sso.example.com/realms/acme --audience argosy --audience mq")
    static final class Alter extends ClusterClientCommand implements Callable<Integer> {

        @Parameters(paramLabel = "URL", description = URL)
        private String url = "";

        @Option(names = "--audience", paramLabel = "NAME", description = AUDIENCE)
        private List<String> audiences = List.of();

        @Option(names = "--ca-file", paramLabel = "FILE|none", description = CA_FILE)
        private @Nullable Path caFile;

        @Option(
                names = "--assume-email-verified",
                arity = "1",
                paramLabel = "true|false",
                description = ASSUME_EMAIL_VERIFIED)
        private @Nullable Boolean assumeEmailVerified;

        @Mixin
        private final ProviderOptions provider = new ProviderOptions();

        @Override
        public Integer call() {
            CommandFailure.throwUsageErrorIf(
                    audiences.isEmpty() && caFile == null && assumeEmailVerified == null && provider.isEmpty(),
                    "nothing to change: specify a setting, such as --audience, --client or --ca-file");
            Optional<String> ca = Optional.ofNullable(caFile)
                    .map(file -> file.toString().equals("none") ? "" : CaCertificates.read(file));
            return store(connection, url, draft -> {
                TokenIssuer.Builder issuer =
                        provider.applyTo(draft.settings.getTokenIssuersBuilder(requireIndex(draft.settings, url)));
                if (!audiences.isEmpty()) {
                    issuer.clearAudiences().addAllAudiences(new TreeSet<>(audiences));
                }
                ca.ifPresent(issuer::setCaCertificates);
                if (assumeEmailVerified != null) {
                    issuer.setAssumeEmailVerified(assumeEmailVerified);
                }
            });
        }
    }

    /** Applies the edit, and reports the replicas that cannot fetch the issuer's keys. */
    private static int store(ClusterConnectionOptions connection, String url, ClusterSettingsEditor.SettingsEdit edit) {
        try (AdminClient admin = connection.openAdminClient()) {
            ClusterSettings after = new ClusterSettingsEditor(admin, connection::printNote).change(edit);
            Row row = new Row(after.getTokenIssuers(requireIndex(after, url)), after);
            connection.printOneLineResult(
                    "Issuer",
                    Row.FIELDS.addTo(JsonDocuments.newObject(), row),
                    "saved the issuer " + url + ", with the audience "
                            + String.join(" or ", row.issuer.getAudiencesList())
                            + TokenIssuers.describeOptions(row.issuer).stream()
                                    .map(", "::concat)
                                    .collect(Collectors.joining())
                            + (row.issuer.getAssumeEmailVerified() ? "; its email addresses count as verified" : ""));
            List<String> problems =
                    TokenTestCommand.checkReplicas(admin, CheckTokenRequest.getDefaultInstance()).stream()
                            .flatMap(replica -> replica.issuerProblems(url::equals))
                            .toList();
            problems.forEach(problem -> connection.printNote("warning: " + problem));
            return problems.isEmpty() ? CliExitCodes.OK : CliExitCodes.PARTIAL;
        }
    }

    private record Row(TokenIssuer issuer, ClusterSettings settings) {
        static final OutputFields<Row> FIELDS = new OutputFields<Row>()
                .columnAndJson("ISSUER", "url", row -> row.issuer.getUrl())
                .json("audiences", row -> List.copyOf(row.issuer.getAudiencesList()))
                .column("AUDIENCES", row -> String.join(", ", row.issuer.getAudiencesList()))
                .json("ownCa", row -> !row.issuer.getCaCertificates().isEmpty())
                .column("CA", row -> row.issuer.getCaCertificates().isEmpty() ? "JVM" : "own")
                .json("users", row -> usersOf(row.settings, row.issuer.getUrl()))
                .column(
                        "USERS",
                        row -> usersOf(row.settings, row.issuer.getUrl()).size())
                .json("assumeEmailVerified", row -> row.issuer.getAssumeEmailVerified())
                .column("EMAIL", row -> row.issuer.getAssumeEmailVerified() ? "assumed" : "verified")
                .json("clients", row -> List.copyOf(row.issuer.getClientsList()))
                .json("aliases", row -> List.copyOf(row.issuer.getAliasesList()))
                .json("subjectClaim", row -> row.issuer.getSubjectClaim())
                .json("keysUrl", row -> row.issuer.getKeysUrl())
                .column("OPTIONS", row -> String.join(", ", TokenIssuers.describeOptions(row.issuer)));
    }

    @Command(
            name = "list",
            description = "Lists the issuers, and counts the users that have a login rule for each.",
            footer = "argosy cluster oidc list")
    static final class ListAll extends ClusterClientCommand implements Runnable {

        @Override
        public void run() {
            ClusterSettings settings = ClusterSettingsEditor.read(connection);
            List<Row> rows = settings.getTokenIssuersList().stream()
                    .map(issuer -> new Row(issuer, settings))
                    .toList();
            connection.output().printList("Issuer", rows, Row.FIELDS);
        }
    }

    @Command(
            name = "remove",
            description = "Removes an issuer and its login rules. Its tokens are rejected within a second.",
            footer = "argosy cluster oidc remove https://sso.example.com/realms/acme --yes")
    static final class Remove extends ClusterClientCommand implements Runnable {

        @Parameters(paramLabel = "URL", description = URL)
        private String url = "";

        @Mixin
        private final ConfirmationOption confirmation = new ConfirmationOption();

        @Override
        public void run() {
            ClusterSettings before = ClusterSettingsEditor.read(connection);
            var _ = requireIndex(before, url);
            List<String> users = usersOf(before, url);
            if (!users.isEmpty()) {
                confirmation.requireConfirmed(
                        connection.clusterLabel(),
                        () -> "this removes the issuer " + url
                                + ", and rejects the clients that log in with its tokens as "
                                + String.join(", ", users));
            }
            ClusterSettingsEditor.change(connection, draft -> {
                draft.settings.removeTokenIssuers(requireIndex(draft.settings, url));
                for (User.Builder user : draft.settings.getUsersBuilderList()) {
                    List<LoginRule> kept = user.getLoginRulesList().stream()
                            .filter(rule -> !rule.getIssuer().equals(url))
                            .toList();
                    user.clearLoginRules().addAllLoginRules(kept);
                }
            });
            connection.printOneLineResult(
                    "Issuer",
                    JsonDocuments.newObject().put("url", url).put("deleted", true),
                    "the issuer " + url + " is removed");
        }
    }

    /** Returns the names of the users that have a login rule for the issuer. */
    private static List<String> usersOf(ClusterSettings settings, String url) {
        return settings.getUsersList().stream()
                .filter(user -> user.getLoginRulesList().stream()
                        .anyMatch(rule -> rule.getIssuer().equals(url)))
                .map(User::getName)
                .toList();
    }

    public static List<String> urlsOf(ClusterSettingsOrBuilder settings) {
        return settings.getTokenIssuersList().stream().map(TokenIssuer::getUrl).toList();
    }

    private static int requireIndex(ClusterSettingsOrBuilder settings, String url) {
        int index = urlsOf(settings).indexOf(url);
        CommandFailure.rejectIfPresent(
                index < 0, "there is no issuer " + url + "; the issuers are " + urlsOf(settings));
        return index;
    }
}
