package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The scripts that run a cluster of their own say what is wrong with an option before they build or start anything. */
class ScriptOptionsTest {

    @ParameterizedTest
    @CsvSource(quoteCharacter = '"', delimiter = '|', textBlock = """
            chaos.sh --rate               | --rate needs a number from 10 to 20000
            chaos.sh --scenario S19       | --scenario takes S1 to S18, not 'S19'
            chaos.sh --unread 100         | --unread is for --scenario S15
            chaos.sh --max-gap 1000       | --max-gap is for --scenario S15
            chaos.sh --table              | --table needs the directories of runs
            chaos.sh --minutes -1         | --minutes takes a number from 0 to 10000, not '-1'
            catchup.sh --mib x            | --mib takes a number from 1 to 1000000, not 'x'
            catchup.sh --mib 99999999999  | --mib takes a number from 1 to 1000000, not '99999999999'
            catchup.sh --dir --trimmed    | --dir needs a directory
            catchup.sh --base-port 80     | --base-port takes a number from 1024 to 65400, not '80'
            catchup.sh --mob 1            | unknown option --mob
            loads.sh --minutes 0          | --minutes takes a number from 1 to 1000, not '0'
            quickstart.sh --messages 0    | --messages takes a number from 1 to 999999999, not '0'
            bench-backup.sh --parts x     | --parts takes latency, memory, replay, promotion, offload, recovery and reads, not 'x'
            bench-failover.sh --parts x   | --parts has an unknown name in 'x'
            bench-hosts.sh --baseline x   | --baseline needs the part costs
            bench-reserve.sh --parts x    | --parts takes latency, memory, history, queues, full and unread, not 'x'
            bench-topics.sh --systems x   | --systems takes argosy and kafka, not 'x'
            verify.sh --part raft         | --part needs --long
            verify.sh --long raft         | To select a part, write --part raft
            verify.sh --lint --long       | --lint and --long cannot be combined
            verify.sh -pl broker lint     | Write --lint instead of lint
            verify.sh -pl broker raft     | To select a part, write --part raft
            verify.sh -pl                 | -pl needs a value
            verify.sh lint                | Write --lint instead of lint
            verify.sh -Dargosy.forks=0    | The number of JVMs must be 1 or more, not '0'
            connections.sh --dir 'a b'    | --dir must not contain spaces or colons
            bench.sh --runs               | --runs needs a number from 1 to 1000000
            bench-compare.sh --parts x    | there is no part 'x'
            bench-compare.sh --quick x    | there is no workload 'x'
            bench-compare.sh --quick send | --quick needs --baseline, such as --baseline HEAD
            bench-compare.sh --tunings x  | --tunings needs the part rocketmq-tuning
            bench-compare.sh --profile    | --profile needs --quick
            bench-compare.sh --baseline x | --baseline takes a built checkout or a commit, not 'x'
            bench-compare.sh --systems x  | there is no system 'x'
            bench.sh --configurations x   | there is no configuration 'x'
            bench.sh --contestants x      | there is no configuration 'x'
            bench-compare.sh --seconds 9  | --against, --configurations, --warm-up, --seconds and --minutes need an unpublished part
            """)
    void invalidOptionExitsWithTwoAndAOneLineError(String call, String line) throws Exception {
        assertThat(runBash(2, "-c", "../scripts/" + call))
                .isEqualTo(line + "; see scripts/" + call.split(" ", 2)[0] + " --help\n");
    }

    @Test
    void benchmarkReportWithoutResultsExitsWithOne(@TempDir Path directory) throws Exception {
        assertThat(runBash(1, "../scripts/bench.sh", "--report", "--dir", directory.toString()))
                .startsWith("there are no results in");
    }

    @Test
    void unknownBenchmarkRowExitsWithOne() throws Exception {
        assertThat(runBash(1, "../scripts/bench.sh", "--rows", "produce-*,x"))
                .isEqualTo("there is no part 'x'; see scripts/bench.sh --help\n");
    }

    @ParameterizedTest
    @ValueSource(strings = {"quickstart.sh", "cluster.sh start", "chaos.sh", "bench-backup.sh"})
    void missingSetsidIsReportedWithAnAlternativeBeforeTheBuild(String call, @TempDir Path directory) throws Exception {
        String script = "ln -s $(command -v bash dirname mkdir gzip) \"$0\" && PATH=$0 ../scripts/" + call
                + " --dir \"$0/data\"";
        String output = runBash(1, "-c", script, directory.toString());

        assertThat(output).contains("needs Linux. This system lacks: setsid", "argosy' dev");
        assertThat(directory.resolve("data")).doesNotExist();
    }

    /** These scripts wipe their folder first. */
    @ParameterizedTest
    @ValueSource(
            strings = {"chaos.sh", "catchup.sh", "loads.sh", "bench-backup.sh", "bench-reserve.sh", "bench-topics.sh"})
    void clusterNotCreatedByTheScriptIsLeftUntouched(String script, @TempDir Path directory) throws Exception {
        Path cluster = Files.writeString(directory.resolve("cluster.env"), "nodes=3\n");
        String output = runBash(1, "../scripts/" + script, "--dir", directory.toString());

        assertThat(output).contains("not touched. Choose another --dir");
        assertThat(cluster).hasContent("nodes=3\n");
    }

    private static String runBash(int expectedExitCode, String... arguments) throws Exception {
        ProcessBuilder builder = new ProcessBuilder("bash").redirectErrorStream(true);
        builder.command().addAll(List.of(arguments));
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(output).isEqualTo(expectedExitCode);
        return output;
    }
}
