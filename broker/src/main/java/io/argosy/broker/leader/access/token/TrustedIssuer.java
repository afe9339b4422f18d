package io.argosy.broker.leader.access.token;

import com.nimbusds.jwt.JWTClaimsSet;
import io.argosy.broker.leader.access.token.TokenClaims.Claim;
import io.argosy.proto.v1.TokenIssuer;
import io.argosy.proto.v1.User;
import io.argosy.wire.access.TokenLogin;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/** An issuer of the cluster, with its keys and its login rules. Immutable. */
final class TrustedIssuer {

    final TokenIssuer settings;
    final IssuerKeys keys;
    private final Map<Claim, List<User>> usersByRule = new HashMap<>();

    TrustedIssuer(TokenIssuer settings, IssuerKeys keys, List<User> users) {
        this.settings = settings;
        this.keys = keys;
        for (User user : users) {
            user.getLoginRulesList().stream()
                    .filter(rule -> rule.getIssuer().equals(settings.getUrl()))
                    .forEach(rule -> usersByRule
                            .computeIfAbsent(new Claim(rule.getClaim(), rule.getValue()), first -> new ArrayList<>())
                            .add(user));
        }
    }

    /** Checks the claims of a token with a valid signature, except for their validity period. */
    TokenLogin logIn(JWTClaimsSet claims) throws TokenRejection {
        if (Collections.disjoint(claims.getAudience(), settings.getAudiencesList())) {
            throw new TokenRejection("its audience is "
                    + TokenClaims.printable(claims.getAudience().toString())
                    + ", but the cluster expects one of " + settings.getAudiencesList()
                    + "; make the provider add that audience to the token");
        }
        if (claims.getExpirationTime() == null) {
            throw new TokenRejection("it has no expiry time (claim exp)");
        }
        if (claims.getSubject() == null || claims.getSubject().isBlank()) {
            throw new TokenRejection("it has no subject (claim sub)");
        }
        String person = TokenClaims.person(claims);
        String subject = TokenClaims.printable(claims.getSubject());
        // A rule for the subject hides all others even if its user is disabled, so that it can block one person.
        List<User> matching = Objects.requireNonNullElseGet(
                usersByRule.get(new Claim("sub", claims.getSubject())),
                () -> TokenClaims.matchable(claims).stream()
                        .flatMap(claim -> usersByRule.getOrDefault(claim, List.of()).stream())
                        .toList());
        if (matching.isEmpty()) {
            throw new TokenRejection("no login rule matches " + person + " (sub=" + subject
                    + "); an operator adds one with 'argosy user alter USER --login CLAIM=VALUE'");
        }
        List<String> active = names(matching.stream().filter(user -> !user.getDisabled()));
        if (active.isEmpty()) {
            throw new TokenRejection("user '" + String.join("', '", names(matching.stream())) + "' is disabled");
        }
        return new TokenLogin(
                person, subject, claims.getExpirationTime().toInstant().toEpochMilli(), active);
    }

    private static List<String> names(Stream<User> users) {
        return users.map(User::getName).distinct().sorted().toList();
    }
}
