package io.argosy.wire.access;

import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.LoginRule;
import io.argosy.proto.v1.TokenIssuer;
import io.argosy.proto.v1.User;
import io.argosy.wire.name.HostPortFormat;
import io.argosy.wire.name.MessageAttributeRules;
import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** The rules for identity providers and login rules, which brokers and tools share. */
public final class TokenIssuers {

    /** Each issuer costs every broker a thread. */
    public static final int ISSUERS_MAX = 16;

    /** As a subject claim, each of these could never apply, or would give all holders the same subject. */
    private static final Set<String> CLAIMS_OF_NO_HOLDER = Set.of("sub", "iss", "aud", "exp", "nbf", "iat");

    private TokenIssuers() {}

    /** Returns why the text is not the URL of an issuer, or empty if it is. */
    public static Optional<String> urlProblem(String url) {
        if (url.contains("/.well-known/")) {
            return Optional.of(
                    "'" + url + "' is the address of a discovery document; give its member 'issuer' instead");
        }
        try {
            URI uri = new URI(url);
            if (isHttps(uri) || isLoopbackHttp(uri)) {
                return uri.getRawQuery() == null && uri.getRawFragment() == null && uri.getRawUserInfo() == null
                        ? Optional.empty()
                        : Optional.of("the URL of an issuer must have no query, fragment or user name");
            }
        } catch (URISyntaxException e) {
            return Optional.of("the issuer '" + url + "' is not a URL: " + e.getReason());
        }
        return Optional.of("the issuer '" + url + "' must be an https:// URL with a valid host name; http:// is"
                + " allowed only for localhost and loopback addresses");
    }

    static boolean isHttps(URI uri) {
        return "https".equals(uri.getScheme()) && uri.getHost() != null;
    }

    static boolean isLoopbackHttp(URI uri) {
        return "http".equals(uri.getScheme()) && uri.getHost() != null && HostPortFormat.isLoopback(uri.getHost());
    }

    /** Returns whether an address of the provider is as safe to call as the issuer itself. */
    static boolean isSafeEndpoint(URI endpoint, String issuer) {
        return isHttps(endpoint) || (isLoopbackHttp(endpoint) && isLoopbackHttp(URI.create(issuer)));
    }

    /** Returns the values of the claim {@code iss} that belong to the issuer. */
    public static List<String> namesOf(TokenIssuer issuer) {
        return Stream.concat(Stream.of(issuer.getUrl()), issuer.getAliasesList().stream())
                .toList();
    }

    /** Returns the issuer's clients, aliases, subject claim and key address, each as {@code OPTION VALUE}. */
    public static List<String> describeOptions(TokenIssuer issuer) {
        List<String> options = new ArrayList<>();
        issuer.getClientsList().forEach(client -> options.add("client " + client));
        issuer.getAliasesList().forEach(alias -> options.add("alias " + alias));
        if (!issuer.getSubjectClaim().isEmpty()) {
            options.add("subject-claim " + issuer.getSubjectClaim());
        }
        if (!issuer.getKeysUrl().isEmpty()) {
            options.add("keys-url " + issuer.getKeysUrl());
        }
        return options;
    }

    /** Returns the rule as {@code CLAIM=VALUE}. */
    public static String format(LoginRule rule) {
        return rule.getClaim() + '=' + rule.getValue();
    }

    /** Returns why the issuers or the login rules are invalid, or empty if they can be stored. */
    static Optional<String> validationError(ClusterSettings settings) {
        if (settings.getTokenIssuersCount() > ISSUERS_MAX) {
            return Optional.of("a cluster can have at most " + ISSUERS_MAX + " token issuers");
        }
        Set<String> urls = new HashSet<>();
        Set<String> names = new HashSet<>();
        for (TokenIssuer issuer : settings.getTokenIssuersList()) {
            urls.add(issuer.getUrl());
            for (String name : namesOf(issuer)) {
                if (!names.add(name)) {
                    return Optional.of("the issuer " + name + " is listed twice, as an issuer or as an alias");
                }
            }
            Optional<String> problem = urlProblem(issuer.getUrl())
                    .or(() -> problemOf(issuer))
                    .or(() -> claimsProblem(issuer))
                    .or(() -> keysUrlProblem(issuer));
            if (problem.isPresent()) {
                return problem;
            }
        }
        for (User user : settings.getUsersList()) {
            for (LoginRule rule : user.getLoginRulesList()) {
                if (!urls.contains(rule.getIssuer())) {
                    return Optional.of("user '" + user.getName() + "' has a login rule for " + rule.getIssuer()
                            + ", which must be an issuer of the cluster");
                }
                if (!isClaimName(rule.getClaim()) || !isName(rule.getValue())) {
                    return Optional.of("a login rule of user '" + user.getName()
                            + "' must have the form CLAIM=VALUE, such as groups=mq-admins");
                }
            }
        }
        return Optional.empty();
    }

    private static Optional<String> problemOf(TokenIssuer issuer) {
        if (issuer.getAudiencesCount() == 0
                || !issuer.getAudiencesList().stream().allMatch(TokenIssuers::isName)) {
            return Optional.of("the issuer " + issuer.getUrl()
                    + " needs an audience, so that tokens for other applications are rejected");
        }
        try {
            var _ = new IssuerEndpoints(issuer.getUrl(), issuer.getCaCertificates(), Map.of());
            return Optional.empty();
        } catch (IOException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    private static Optional<String> claimsProblem(TokenIssuer issuer) {
        if (!issuer.getClientsList().stream().allMatch(TokenIssuers::isName)
                || !issuer.getAliasesList().stream().allMatch(TokenIssuers::isName)) {
            return Optional.of("the clients and aliases of the issuer " + issuer.getUrl()
                    + " must not be blank or contain control characters");
        }
        String subjectClaim = issuer.getSubjectClaim();
        return subjectClaim.isEmpty() || (isClaimName(subjectClaim) && !CLAIMS_OF_NO_HOLDER.contains(subjectClaim))
                ? Optional.empty()
                : Optional.of("the subject claim of the issuer " + issuer.getUrl()
                        + " must name a claim other than sub that identifies the holder, such as client_id");
    }

    private static Optional<String> keysUrlProblem(TokenIssuer issuer) {
        if (issuer.getKeysUrl().isEmpty()) {
            return Optional.empty();
        }
        String subject = "the key address of the issuer " + issuer.getUrl();
        try {
            URI uri = new URI(issuer.getKeysUrl());
            return isSafeEndpoint(uri, issuer.getUrl()) && uri.getRawUserInfo() == null
                    ? Optional.empty()
                    : Optional.of(subject + " must be an https:// URL without a user name");
        } catch (URISyntaxException e) {
            return Optional.of(subject + " is not a URL: " + e.getReason());
        }
    }

    private static boolean isClaimName(String text) {
        return isName(text) && !text.contains("=");
    }

    private static boolean isName(String text) {
        return !text.isBlank() && !MessageAttributeRules.hasControlCharacter(text);
    }
}
