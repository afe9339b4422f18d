package io.argosy.broker.leader.access.token;

import com.nimbusds.jwt.JWTClaimsSet;
import io.argosy.proto.v1.TokenIssuer;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads a token's claims as login rules and the audit log need them. */
final class TokenClaims {

    private static final int PRINTED_CHARS_MAX = 500;

    private TokenClaims() {}

    /** One value of a claim. The name of a nested claim has the form {@code realm_access.roles}. */
    record Claim(String name, String value) {}

    /** Returns each value that a login rule can match. An array gives one value per element. */
    static Set<Claim> matchable(JWTClaimsSet claims, TokenIssuer issuer) {
        Set<Claim> found = withWholeScp(claims, issuer);
        if (claims.getClaim("scp") instanceof String scopes) {
            collect("scp", List.of(scopes.split(" ", -1)), found);
        }
        return found;
    }

    /** Like {@link #matchable}, but does not split {@code scp}, in which Entra ID and AD FS separate scopes by spaces. */
    static Set<Claim> withWholeScp(JWTClaimsSet claims, TokenIssuer issuer) {
        Set<Claim> found = new LinkedHashSet<>();
        claims.getClaims().forEach((name, value) -> {
            if (name.equals("scope") && value instanceof String scopes) {
                collect(name, List.of(scopes.split(" ", -1)), found);
            } else if (!name.equals("email") || isEmailTrusted(claims, issuer)) {
                collect(name, value, found);
            }
        });
        return found;
    }

    private static void collect(String name, @Nullable Object value, Set<Claim> found) {
        if (value instanceof Map<?, ?> members) {
            members.forEach((member, inner) -> collect(name + '.' + member, inner, found));
        } else if (value instanceof List<?> elements) {
            elements.forEach(element -> collect(name, element, found));
        } else if (value instanceof String || value instanceof Boolean || value instanceof Long) {
            found.add(new Claim(name, value.toString()));
        }
    }

    /**
     * Many providers let people enter any address, so it counts only if the token says that it is verified. Entra ID says
     * so in {@code xms_edov}, and all others in {@code email_verified}.
     */
    static boolean isEmailTrusted(JWTClaimsSet claims, TokenIssuer issuer) {
        if (deniesEmailVerification(claims)) {
            return false;
        }
        if (issuer.getAssumeEmailVerified()) {
            return true;
        }
        Object domainVerified = claims.getClaim("xms_edov");
        return isTrue(domainVerified != null ? domainVerified : claims.getClaim("email_verified"));
    }

    /** Returns whether the token has an {@code email_verified} that is not true, which no setting overrides. */
    static boolean deniesEmailVerification(JWTClaimsSet claims) {
        Object verified = claims.getClaim("email_verified");
        return verified != null && !isTrue(verified);
    }

    /** Some providers send a boolean as a string or a number. */
    private static boolean isTrue(@Nullable Object value) {
        String text = String.valueOf(value);
        return text.equalsIgnoreCase("true") || text.equals("1");
    }

    /** Returns the claim that identifies the holder: {@code sub}, or else a single value of the issuer's subject claim. */
    static Optional<Claim> subject(JWTClaimsSet claims, TokenIssuer issuer) {
        if (claims.getClaim("sub") != null || issuer.getSubjectClaim().isEmpty()) {
            return Optional.ofNullable(claims.getSubject())
                    .filter(value -> !value.isBlank())
                    .map(value -> new Claim("sub", value));
        }
        List<Claim> values = matchable(claims, issuer).stream()
                .filter(claim -> claim.name.equals(issuer.getSubjectClaim()))
                .toList();
        return values.size() == 1 && !values.get(0).value.isBlank() ? Optional.of(values.get(0)) : Optional.empty();
    }

    /** Returns a name of the token's holder that is more readable than its subject. */
    static Optional<String> person(JWTClaimsSet claims, TokenIssuer issuer) {
        return Stream.of("email", "preferred_username", "upn")
                .filter(name -> !name.equals("email") || isEmailTrusted(claims, issuer))
                .map(claims::getClaim)
                .filter(value -> value instanceof String text && !text.isBlank())
                .map(value -> printable(value.toString()))
                .findFirst();
    }

    /** Returns whether Entra ID has left out the groups, as it does if a person has more than 200. */
    static boolean omitsGroups(JWTClaimsSet claims) {
        return (claims.getClaim("_claim_names") instanceof Map<?, ?> names && names.containsKey("groups"))
                || isTrue(claims.getClaim("hasgroups"));
    }

    /** Makes foreign text safe for a log line or a terminal. */
    static String printable(String text) {
        return text.substring(0, Math.min(text.length(), PRINTED_CHARS_MAX)).replaceAll("[\\p{Cc}\\p{Cf}]", "?");
    }
}
