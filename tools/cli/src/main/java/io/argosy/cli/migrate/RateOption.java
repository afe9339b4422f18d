package io.argosy.cli.migrate;

import io.argosy.cli.basics.SizeLimitConverter;
import picocli.CommandLine.Option;

/** The option that limits the load on RocketMQ. */
final class RateOption {

    @Option(
            names = "--rate",
            paramLabel = "SIZE",
            converter = SizeLimitConverter.class,
            description = "Most bytes to read from RocketMQ per second, such as 20MiB (default: none)")
    long bytesPerSecond;
}
