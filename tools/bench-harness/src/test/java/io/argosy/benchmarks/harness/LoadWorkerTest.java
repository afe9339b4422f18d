package io.argosy.benchmarks.harness;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.benchmarks.Driver;
import io.argosy.benchmarks.ResourceUsageMeter;
import io.argosy.wire.testing.Host;
import java.lang.reflect.Proxy;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class LoadWorkerTest {

    @Test
    void measurementOfASlowSystemLastsUntilAMessageCompletes() throws Exception {
        Host.assumeLinux("/proc");
        var worker = new LoadWorker(options -> acknowledging(Driver.class), new ResourceUsageMeter(Optional.empty()));
        Workload twicePerSecond = Workload.of("slow", Map.of(), "topic", 1).withRate(2);

        Map<String, Double> figures = worker.run(LoadWorkerRequest.produce(twicePerSecond, 0.1, 0));

        assertThat(figures.get(ComparisonMetricNames.MESSAGES_PER_SECOND)).isPositive();
    }

    /** Returns a driver or sender that completes every send at once. */
    private static <T> T acknowledging(Class<T> type) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, args) -> {
            if (method.getName().equals("send")) {
                ((Driver.Completion) args[3]).done(1, null);
            }
            return method.getName().equals("sender") ? acknowledging(Driver.Sender.class) : null;
        }));
    }
}
