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
import java.util.stream.Stream;

/** An issuer of the cluster, with its keys and its login rules. Immutable. */
final class TrustedIssuer {

    final TokenIssuer settings;
    final IssuerKeys keys;
    private final Map<Claim, List<User>> usersByRule = new HashMap<>();
    private final boolean hasEmailRules;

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
        hasEmailRules =
                usersByRule.keySet().stream().anyMatch(rule -> rule.name().equals("email"));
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
        String person = TokenClaims.person(claims, settings);
        String subject = TokenClaims.printable(claims.getSubject());
        List<User> matching = usersOfSubject(claims);
        List<String> blocking = names(matching.stream().filter(User::getDisabled));
        if (!blocking.isEmpty()) {
            throw new TokenRejection(disabledText(blocking) + ", and its login rule sub=" + subject
                    + " blocks that subject for all users; an operator can remove the rule or enable the user");
        }
        // A rule for the subject hides all other rules.
        if (matching.isEmpty()) {
            matching = TokenClaims.matchable(claims, settings).stream()
                    .flatMap(claim -> usersByRule.getOrDefault(claim, List.of()).stream())
                    .toList();
        }
        if (matching.isEmpty()) {
            throw new TokenRejection("no login rule matches " + person + " (sub=" + subject
                    + "); an operator adds one with 'argosy user alter USER --login CLAIM=VALUE'"
                    + ignoredEmailNote(claims));
        }
        List<String> active = names(matching.stream().filter(user -> !user.getDisabled()));
        if (active.isEmpty()) {
            throw new TokenRejection(disabledText(names(matching.stream())) + ignoredEmailNote(claims));
        }
        return new TokenLogin(
                person, subject, claims.getExpirationTime().toInstant().toEpochMilli(), active);
    }

    private List<User> usersOfSubject(JWTClaimsSet claims) {
        return usersByRule.getOrDefault(new Claim("sub", claims.getSubject()), List.of());
    }

    /**
     * Returns the sentences that end a rejection if the token's address could not match a rule because it is unverified,
     * or else an empty string. They do not reveal whether a rule for that address exists.
     */
    String ignoredEmailNote(JWTClaimsSet claims) {
        if (!hasEmailRules
                || claims.getClaim("email") == null
                || TokenClaims.isEmailTrusted(claims, settings)
                || !usersOfSubject(claims).isEmpty()) {
            return "";
        }
        if (TokenClaims.deniesEmailVerification(claims)) {
            return ". Its claim email was ignored, because email_verified is false; verify the address at the provider";
        }
        return ". Its claim email was ignored, because email_verified or xms_edov does not confirm it. If nobody can"
                + " choose their own address at this provider, an operator can run 'argosy cluster oidc alter "
                + settings.getUrl() + " --assume-email-verified true'";
    }

    private static String disabledText(List<String> users) {
        return "user '" + String.join("', '", users) + "' is disabled";
    }

    private static List<String> names(Stream<User> users) {
        return users.map(User::getName).distinct().sorted().toList();
    }
}
