package io.argosy.cli.monitoring;

import io.argosy.admin.health.AlertThreshold;
import java.math.BigDecimal;
import java.util.List;
import java.util.function.ToDoubleFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Writes the {@link AlertThreshold} thresholds of the health checks into the Prometheus alert rules, so that both use the same
 * values.
 */
final class AlertThresholdWriter {

    /** Matches an alert's name and expression. */
    private static final Pattern ALERT = Pattern.compile("(?s)- alert: (\\w+)\\R.*?(?=\\R +(?:for|labels):)");

    /** Matches the threshold in a comparison. A comparison with 0 is an existence check and is not matched. */
    private static final Pattern COMPARED = Pattern.compile("([<>]=? (?:on .*\\()?)(?!0(?![\\d.]))[\\d.]+");

    private AlertThresholdWriter() {}

    /**
     * Returns the rules with each threshold replaced by the value of its limit.
     *
     * @throws IllegalStateException if an alert does not have exactly one threshold per limit
     */
    static String into(String rules, ToDoubleFunction<AlertThreshold> value) {
        return ALERT.matcher(rules)
                .replaceAll(alert -> Matcher.quoteReplacement(into(alert.group(1), alert.group(), value)));
    }

    private static String into(String name, String expression, ToDoubleFunction<AlertThreshold> value) {
        List<AlertThreshold> limits = Stream.of(AlertThreshold.values())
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
