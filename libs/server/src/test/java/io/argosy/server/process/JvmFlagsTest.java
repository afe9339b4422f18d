package io.argosy.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The flags of the start script that depend on the Java version or yield to the operator. */
final class JvmFlagsTest {

    @ParameterizedTest
    @CsvSource({"256, 128", "512, 256", "1536, 768", "65536, 768"})
    void nameServerHeapIsAtMostHalfOfTheMemory(int memoryMib, int heapMib) throws Exception {
        String script = ". ../../scripts/jvm.sh; find_java; find_memory() { memory_mib=%s; }; jvm_flags namesrv";
        Process shell = new ProcessBuilder("sh", "-c", script.formatted(memoryMib)).start();

        assertThat(new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
                .contains("-Xmx" + heapMib + "m");
    }

    @ParameterizedTest
    @CsvSource({
        "-XX:ActiveProcessorCount=1, Shenandoah|G1",
        "-XX:+UseSerialGC, Serial",
        "-XX:-UseSerialGC -XX:+UseG1GC, G1"
    })
    void brokerUsesALowPauseCollectorUnlessTheOperatorSelectsOne(String options, String collector) throws Exception {
        String script =
                ". ../../scripts/jvm.sh; find_java; ARGOSY_JAVA_OPTS=$1; \"$java\" $(jvm_flags broker) $1 -Xlog:gc -version";
        Process shell = new ProcessBuilder("sh", "-c", script, "sh", options)
                .redirectErrorStream(true)
                .start();
        String output = new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

        assertThat(shell.waitFor()).as(output).isZero();
        assertThat(output).containsPattern("Using (" + collector + ")");
    }

    /** The JVM does not start if the objects of the class archive do not fit into the old generation. */
    @ParameterizedTest
    @ValueSource(strings = {"", "-Xmx256m", "-Xms64m", "-Xms162m -Xmx256m"})
    void serialCollectorStartsWithAnOldGeneration(String heapOptions) throws Exception {
        String script = ". ../../scripts/jvm.sh; find_java; ARGOSY_JAVA_OPTS=$1;"
                + " \"$java\" $(jvm_flags broker) $1 -XX:+PrintFlagsFinal -version";
        Process shell = new ProcessBuilder("sh", "-c", script, "sh", "-XX:+UseSerialGC " + heapOptions)
                .redirectErrorStream(true)
                .start();
        String flags = new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

        assertThat(shell.waitFor()).as(flags).isZero();
        assertThat(valueOf("InitialHeapSize", flags) - valueOf("NewSize", flags))
                .isGreaterThan(32 << 20);
    }

    private static long valueOf(String flag, String finalFlags) {
        Matcher value = Pattern.compile(" " + flag + " += (\\d+)").matcher(finalFlags);
        assertThat(value.find()).as(flag).isTrue();
        return Long.parseLong(value.group(1));
    }

    @ParameterizedTest
    @CsvSource({"512, G1", "1024, Shenandoah"})
    void collectorDependsOnTheMemory(int memoryMib, String collector) throws Exception {
        String script =
                ". ../../scripts/jvm.sh; find_java; find_memory() { memory_mib=%s; }; has_shenandoah() { :; }; jvm_flags broker";
        Process shell = new ProcessBuilder("sh", "-c", script.formatted(memoryMib)).start();

        assertThat(new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
                .contains("-XX:+Use" + collector + "GC");
    }

    @ParameterizedTest
    @CsvSource({"true, true", "touch -t 200001010000 built, true", "touch built, false", "JAVA_OPTS=-Xshare:off, false"
    })
    void classArchiveIsUsedUnlessItIsOutdatedOrExcluded(String change, boolean used, @TempDir Path directory)
            throws Exception {
        String script = """
                . ../../scripts/jvm.sh; find_java; cd "$1"
                echo "(build $java_build)" >classes.made-by; touch -t 200101010000 classes.jsa
                %s; class_archive .
                """;
        Process shell = new ProcessBuilder("sh", "-c", script.formatted(change), "sh", directory.toString()).start();
        String flag = new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

        assertThat(shell.waitFor()).isZero();
        assertThat(flag.contains("classes.jsa")).isEqualTo(used);
    }

    @Test
    void jvmThatIgnoresUnknownOptionsIsNotAssumedToHaveShenandoah() throws Exception {
        String script = ". ../../scripts/jvm.sh; java=true; has_shenandoah";

        assertThat(new ProcessBuilder("sh", "-c", script).start().waitFor()).isOne();
    }

    @ParameterizedTest
    @CsvSource({"25-ea+15-1670, false", "25+36-3489, true", "25.0.3+9-LTS, true", "26.0.1+8, true", "27+30, false"})
    void aotAdapterCachingIsDisabledOnlyOnJvmsWithoutACpuCompatibilityCheck(String build, boolean disabled)
            throws Exception {
        for (String command : new String[] {"broker", "produce"}) {
            String script = ". ../../scripts/jvm.sh; java_build=$1; jvm_flags $2";
            Process shell = new ProcessBuilder("sh", "-c", script, "sh", build, command)
                    .redirectErrorStream(true)
                    .start();
            String flags = new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

            assertThat(shell.waitFor()).as(flags).isZero();
            assertThat(flags.contains("-XX:+UnlockDiagnosticVMOptions -XX:-AOTAdapterCaching"))
                    .as(flags)
                    .isEqualTo(disabled);
        }
    }
}
