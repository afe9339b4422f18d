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
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/** The rules for identity providers and login rules, which brokers and tools share. */
public final class TokenIssuers {

    /** Each issuer costs every broker a thread. */
    public static final int ISSUERS_MAX = 16;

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
        for (TokenIssuer issuer : settings.getTokenIssuersList()) {
            Optional<String> problem = urls.add(issuer.getUrl())
                    ? urlProblem(issuer.getUrl()).or(() -> problemOf(issuer))
                    : Optional.of("the issuer " + issuer.getUrl() + " is listed twice");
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
                if (!isName(rule.getClaim()) || rule.getClaim().contains("=") || !isName(rule.getValue())) {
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
            var unused = new IssuerEndpoints(issuer.getUrl(), issuer.getCaCertificates());
            return Optional.empty();
        } catch (IOException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    private static boolean isName(String text) {
        return !text.isBlank() && !MessageAttributeRules.hasControlCharacter(text);
    }
}
