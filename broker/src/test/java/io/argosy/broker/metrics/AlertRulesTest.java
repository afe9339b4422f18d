package io.argosy.broker.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.metrics.AlertRules.Rule;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** The alerts for Prometheus against series that its own tool plays to them. */
final class AlertRulesTest {

    @Test
    void alertsFireExactlyWhenExpected() throws Exception {
        Promtool promtool = Promtool.find();

        assertThat(promtool.run("check", "rules", "alerts.yaml")).contains("SUCCESS");
        assertThat(promtool.run("test", "rules", "alerts.test.yaml")).contains("SUCCESS");
    }

    @Test
    void eachAlertHasAFiringAndANonFiringTestCase() throws IOException {
        Set<String> come = new TreeSet<>();
        Set<String> stayAway = new TreeSet<>();
        for (Map<?, ?> test : AlertRules.childMaps(AlertRules.load("alerts.test.yaml"), "tests")) {
            for (Map<?, ?> map : AlertRules.childMaps(test, "alert_rule_test")) {
                boolean comes = !AlertRules.childMaps(map, "exp_alerts").isEmpty();
                (comes ? come : stayAway).add(String.valueOf(map.get("alertname")));
            }
        }

        assertThat(AlertRules.all()).isNotEmpty().extracting(Rule::alert).allSatisfy(alert -> {
            assertThat(come).contains(alert);
            assertThat(stayAway).contains(alert);
        });
    }

    @Test
    void everyAlertHasOperatorInstructions() throws IOException {
        String manual = Files.readString(Path.of("../docs/reference/alerts.md"));

        assertThat(AlertRules.all())
                .extracting(Rule::alert)
                .allSatisfy(alert -> assertThat(manual).contains("| `" + alert + "` |"));
    }
}
