package io.argosy.cli.monitoring;

import io.argosy.admin.health.AlertThreshold;
import java.math.BigDecimal;
import java.util.List;
import java.util.function.ToDoubleFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Copies each {@link AlertThreshold} into the Prometheus alert rules, so that alerts and health checks agree. */
final class AlertThresholdWriter {

    /** Matches an alert's name and expression. */
    private static final Pattern ALERT = Pattern.compile("(?s)- alert: (\\w+)\\R.*?(?=\\R +(?:for|labels):)");

    /**
     * Matches a comparison operator and the threshold after it in an alert's expression. Comparisons with 0 are not
     * matched, because they only test whether something occurred.
     */
    private static final Pattern COMPARISON = Pattern.compile("([<>]=? (?:on .*\\()?)(?!0(?![\\d.]))[\\d.]+");

    private AlertThresholdWriter() {}

    /**
     * Returns the Prometheus rules with each number that an alert compares against replaced by the value of the
     * corresponding {@link AlertThreshold}.
     *
     * @throws IllegalStateException if an alert has more or fewer such numbers than it has thresholds
     */
    static String applyTo(String rules, ToDoubleFunction<AlertThreshold> value) {
        return ALERT.matcher(rules)
                .replaceAll(alert -> Matcher.quoteReplacement(applyTo(alert.group(1), alert.group(), value)));
    }

    private static String applyTo(String name, String expression, ToDoubleFunction<AlertThreshold> value) {
        List<AlertThreshold> limits = Stream.of(AlertThreshold.values())
                .filter(limit -> limit.alertNames().contains(name))
                .toList();
        if (COMPARISON.matcher(expression).results().count() != limits.size()) {
            throw new IllegalStateException("cannot generate alert " + name
                    + ": its expression must contain exactly one threshold for each of these limits: " + limits);
        }
        var next = limits.iterator();
        return COMPARISON
                .matcher(expression)
                .replaceAll(number -> "$1"
                        + BigDecimal.valueOf(value.applyAsDouble(next.next()))
                                .stripTrailingZeros()
                                .toPlainString());
    }
}
