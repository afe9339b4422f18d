package io.argosy.benchmarks;

import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** The base class of the commands that benchmark a running system. */
@Command(mixinStandardHelpOptions = true)
abstract class BedCommand implements Callable<Integer> {

    @Mixin
    final BedOptions bed = new BedOptions();

    /** The base class of the commands that send messages to topics that they create. */
    abstract static class WithTarget extends BedCommand {

        @Mixin
        final TargetOptions target = new TargetOptions();
    }
}
