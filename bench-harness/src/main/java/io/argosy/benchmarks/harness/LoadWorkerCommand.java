package io.argosy.benchmarks.harness;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.argosy.benchmarks.BenchmarkOptions;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/**
 * The {@code worker} command, which is the load-generating client process that a {@link LoadWorkerProcess} starts. The
 * {@code argosy} command-line tool does not offer this command.
 */
@Command(name = "worker", description = "Runs the requests on standard input, one line of JSON each, until it ends.")
final class LoadWorkerCommand implements Callable<Integer> {

    /** Marks a line with results as JSON, because client libraries also write to standard output. */
    static final String RESULT_PREFIX = "@result ";
    /** The prefix of an output line with the reason why a request failed. */
    static final String ERROR_PREFIX = "@error ";

    @Mixin
    private final BenchmarkOptions benchmarkOptions = new BenchmarkOptions();

    @Override
    public Integer call() throws IOException {
        ObjectMapper mapper = new ObjectMapper();
        LoadWorker worker = new LoadWorker(benchmarkOptions::openDriver, benchmarkOptions.resourceUsageMeter());
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            try {
                System.out.println(RESULT_PREFIX
                        + mapper.writeValueAsString(worker.run(mapper.readValue(line, LoadWorkerRequest.class))));
            } catch (Exception e) {
                e.printStackTrace(System.err);
                System.out.println(ERROR_PREFIX + e.toString().replace('\n', ' '));
            }
        }
        return 0;
    }
}
