package io.argosy.benchmarks;

import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** The base class of the commands that benchmark a running system. */
@Command(mixinStandardHelpOptions = true)
abstract class BaseBenchmarkCommand implements Callable<Integer> {

    @Mixin
    final BenchmarkOptions benchmarkOptions = new BenchmarkOptions();

    /** The base class of the benchmark commands that create topics and send messages to them. */
    abstract static class WithTarget extends BaseBenchmarkCommand {

        @Mixin
        final BenchmarkTopicOptions topicOptions = new BenchmarkTopicOptions();
    }
}
