package io.argosy.cli.monitoring;

import io.argosy.admin.health.Limit;
import java.math.BigDecimal;
import java.util.List;
import java.util.function.ToDoubleFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Writes the {@link Limit}s of troubles into the alerts, which have none of their own. */
final class AlertLimits {

    /** The name of an alert, and its expression. */
    private static final Pattern ALERT = Pattern.compile("(?s)- alert: (\\w+)\\R.*?(?=\\R +(?:for|labels):)");

    /** A number that something is compared with. 0 asks whether there is any, and is no limit. */
    private static final Pattern COMPARED = Pattern.compile("([<>]=? (?:on .*\\()?)(?!0(?![\\d.]))[\\d.]+");

    private AlertLimits() {}

    /** @throws IllegalStateException if an alert has more or fewer numbers than limits */
    static String into(String rules, ToDoubleFunction<Limit> value) {
        return ALERT.matcher(rules)
                .replaceAll(alert -> Matcher.quoteReplacement(into(alert.group(1), alert.group(), value)));
    }

    private static String into(String name, String expression, ToDoubleFunction<Limit> value) {
        List<Limit> limits = Stream.of(Limit.values())
                .filter(limit -> limit.alerts().contains(name))
                .toList();
        if (COMPARED.matcher(expression).results().count() != limits.size()) {
            throw new IllegalStateException("cannot generate alert " + name
                    + ": its expression must contain exactly one threshold for each of these limits: " + limits);
        }
        var next = limits.iterator();
        return COMPARED.matcher(expression)
                .replaceAll(number -> "$1"
                        + BigDecimal.valueOf(value.applyAsDouble(next.next()))
                                .stripTrailingZeros()
                                .toPlainString());
    }
}
