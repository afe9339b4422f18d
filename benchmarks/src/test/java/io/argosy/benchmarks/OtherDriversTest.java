package io.argosy.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.Map;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/**
 * Clients of other systems run beside the part that measures, without Argosy's other modules: see
 * {@code systems/common.sh}.
 */
class OtherDriversTest {

    @Test
    void benchmarkCommandsLoadWithoutOtherArgosyModules() throws Exception {
        URL[] path = Stream.of(
                        BenchCommand.class,
                        CommandLine.class,
                        Histogram.class,
                        ObjectMapper.class,
                        JsonParser.class,
                        JsonProperty.class)
                .map(type -> type.getProtectionDomain().getCodeSource().getLocation())
                .toArray(URL[]::new);
        try (URLClassLoader alone = new URLClassLoader(path, ClassLoader.getPlatformClassLoader())) {
            Class<?> line = alone.loadClass(CommandLine.class.getName());

            Object commands =
                    line.getConstructor(Object.class).newInstance(alone.loadClass(BenchCommand.class.getName()));

            assertThat((Map<?, ?>) line.getMethod("getSubcommands").invoke(commands))
                    .isNotEmpty();
        }
    }
}
