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
        assertThat(run(withMemory(memoryMib) + "jvm_flags namesrv")).contains("-Xmx" + heapMib + "m");
    }

    @ParameterizedTest
    @CsvSource({
        "-XX:ActiveProcessorCount=1, Shenandoah|G1",
        "-XX:+UseSerialGC, Serial",
        "-XX:-UseSerialGC -XX:+UseG1GC, G1"
    })
    void brokerUsesALowPauseCollectorUnlessTheOperatorSelectsOne(String options, String collector) throws Exception {
        assertThat(startBrokerJvm(options + " -Xlog:gc")).containsPattern("Using (" + collector + ")");
    }

    /** The JVM does not start if the objects of the class archive do not fit into the old generation. */
    @ParameterizedTest
    @ValueSource(
            strings = {"", "-Xmx256m", "-Xms64m", "-Xms162m -Xmx256m", "-Xms200m", "-Xms512m -Xms65536k", "-Xms67108864"
            })
    void serialCollectorStartsWithAnOldGeneration(String heapOptions) throws Exception {
        String flags = startBrokerJvm("-XX:+UseSerialGC -XX:+PrintFlagsFinal " + heapOptions);

        assertThat(valueOf("InitialHeapSize", flags) - valueOf("NewSize", flags))
                .isGreaterThan(32 << 20);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "-Xms256m -Xmx256m", "-Xms1G -Xmx1G", "-Xms262144k", "-Xms268435456"})
    void serialCollectorKeepsItsYoungGenerationIfTheInitialHeapHasRoom(String heapOptions) throws Exception {
        String flags = startBrokerJvm("-XX:+UseSerialGC -XX:+PrintFlagsFinal " + heapOptions);

        assertThat(valueOf("NewSize", flags)).isEqualTo(160 << 20);
    }

    @ParameterizedTest
    @CsvSource({"512, G1", "1024, Shenandoah"})
    void collectorDependsOnTheMemory(int memoryMib, String collector) throws Exception {
        assertThat(run(withMemory(memoryMib) + "has_shenandoah() { :; }; jvm_flags broker"))
                .contains("-XX:+Use" + collector + "GC");
    }

    @ParameterizedTest
    @CsvSource({"true, true", "touch -t 200001010000 built, true", "touch built, false", "JAVA_OPTS=-Xshare:off, false"
    })
    void classArchiveIsUsedUnlessItIsOutdatedOrExcluded(String change, boolean used, @TempDir Path directory)
            throws Exception {
        String script = """
                cd "$1"
                echo "(build $java_build)" >classes.made-by; touch -t 200101010000 classes.jsa
                %s; class_archive .
                """;

        assertThat(run(script.formatted(change), directory.toString()).contains("classes.jsa"))
                .isEqualTo(used);
    }

    @Test
    void jvmThatIgnoresUnknownOptionsIsNotAssumedToHaveShenandoah() throws Exception {
        assertThat(run("java=true; has_shenandoah; echo $?")).isEqualToIgnoringNewLines("1");
    }

    @ParameterizedTest
    @CsvSource({"25-ea+15-1670, false", "25+36-3489, true", "25.0.3+9-LTS, true", "26.0.1+8, true", "27+30, false"})
    void aotAdapterCachingIsDisabledOnlyOnJvmsWithoutACpuCompatibilityCheck(String build, boolean disabled)
            throws Exception {
        for (String command : new String[] {"broker", "produce"}) {
            String flags = run("java_build=$1; jvm_flags " + command, build);

            assertThat(flags.contains("-XX:+UnlockDiagnosticVMOptions -XX:-AOTAdapterCaching"))
                    .as(flags)
                    .isEqualTo(disabled);
        }
    }

    private static String startBrokerJvm(String operatorOptions) throws Exception {
        return run(
                withMemory(4096) + "ARGOSY_JAVA_OPTS=$1; \"$java\" $(jvm_flags broker) $1 -version", operatorOptions);
    }

    private static String withMemory(int memoryMib) {
        return "find_memory() { memory_mib=" + memoryMib + "; }; ";
    }

    private static String run(String script) throws Exception {
        return run(script, "");
    }

    /** Returns the output of a script that uses the start script's functions. The script must succeed. */
    private static String run(String script, String argument) throws Exception {
        Process shell = new ProcessBuilder("sh", "-c", ". ../../scripts/jvm.sh; find_java; " + script, "sh", argument)
                .redirectErrorStream(true)
                .start();
        String output = new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

        assertThat(shell.waitFor()).as(output).isZero();
        return output;
    }

    private static long valueOf(String flag, String finalFlags) {
        Matcher value = Pattern.compile(" " + flag + " += (\\d+)").matcher(finalFlags);
        assertThat(value.find()).as(flag).isTrue();
        return Long.parseLong(value.group(1));
    }
}
