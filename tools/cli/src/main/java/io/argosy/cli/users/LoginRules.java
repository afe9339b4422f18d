package io.argosy.cli.users;

import io.argosy.admin.CommandFailure;
import io.argosy.proto.v1.LoginRule;
import io.argosy.proto.v1.TokenIssuer;
import io.argosy.proto.v1.UserOrBuilder;
import io.argosy.wire.access.TokenIssuers;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The text of login rules in options and configuration files: {@code CLAIM=VALUE from ISSUER}. */
public final class LoginRules {

    private static final Pattern RULE = Pattern.compile("([^=]+)=(.+?)(?: from (https?://\\S+))?");

    private LoginRules() {}

    /**
     * Parses a rule. Its issuer is empty if the text names none.
     *
     * @throws IllegalArgumentException if the text is not a rule
     */
    public static LoginRule parse(String text) {
        Matcher rule = RULE.matcher(text.strip());
        if (!rule.matches()) {
            throw new IllegalArgumentException(
                    "'" + text + "' is not a login rule; use CLAIM=VALUE, such as groups=mq-admins");
        }
        return LoginRule.newBuilder()
                .setClaim(rule.group(1).strip())
                .setValue(rule.group(2).strip())
                .setIssuer(rule.group(3) == null ? "" : rule.group(3))
                .build();
    }

    /** Parses the rules of an option, which may omit the issuer if the cluster has only one. */
    static List<LoginRule> parse(List<String> texts, List<TokenIssuer> issuers) {
        try {
            return texts.stream()
                    .map(LoginRules::parse)
                    .map(rule -> rule.getIssuer().isEmpty() ? withOnlyIssuer(rule, issuers) : rule)
                    .distinct()
                    .toList();
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage(String.valueOf(e.getMessage()));
        }
    }

    private static LoginRule withOnlyIssuer(LoginRule rule, List<TokenIssuer> issuers) {
        CommandFailure.rejectIfPresent(
                issuers.isEmpty(), "the cluster has no token issuer; add one first with 'argosy cluster oidc add'");
        CommandFailure.throwUsageErrorIf(
                issuers.size() > 1,
                "the cluster has several issuers, so write '" + TokenIssuers.format(rule)
                        + " from ISSUER', with one of "
                        + issuers.stream().map(TokenIssuer::getUrl).toList());
        return rule.toBuilder().setIssuer(issuers.get(0).getUrl()).build();
    }

    public static String format(LoginRule rule) {
        return TokenIssuers.format(rule) + " from " + rule.getIssuer();
    }

    /** Returns the user's rules as sorted texts. */
    public static List<String> of(UserOrBuilder user) {
        return user.getLoginRulesList().stream()
                .map(LoginRules::format)
                .sorted()
                .toList();
    }
}
