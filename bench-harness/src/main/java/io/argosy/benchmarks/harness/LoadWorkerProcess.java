package io.argosy.benchmarks.harness;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** A child process that runs {@link LoadWorkerCommand}. One request is in flight at a time. */
final class LoadWorkerProcess {

    private static final ObjectMapper MAPPER = new ObjectMapper();
    private static final String EXITED_MESSAGE = "the client process exited";
    /**
     * How much longer than its requested duration a benchmark step may take before the child process is killed. The
     * extra time covers work such as creating a topic or writing a backlog.
     */
    private static final Duration GRACE_PERIOD = Duration.ofSeconds(75);

    private final Process process;
    private final BlockingQueue<String> responses = new LinkedBlockingQueue<>();

    LoadWorkerProcess(ProcessBuilder command) throws IOException {
        process = command.start();
        Thread reader = new Thread(this::readResponses, "worker-output");
        reader.setDaemon(true);
        reader.start();
    }

    private void readResponses() {
        try (BufferedReader out = process.inputReader(UTF_8)) {
            for (String line = out.readLine(); line != null; line = out.readLine()) {
                if (line.startsWith(LoadWorkerCommand.RESULT_PREFIX)
                        || line.startsWith(LoadWorkerCommand.ERROR_PREFIX)) {
                    responses.add(line);
                }
            }
            responses.add(EXITED_MESSAGE);
        } catch (IOException e) {
            responses.add(EXITED_MESSAGE + ": " + e);
        }
    }

    /**
     * Sends a benchmark step to the child process and returns the measured values. Kills the child process if it does
     * not respond in time.
     *
     * @throws IOException if the step failed or timed out
     */
    Map<String, Double> call(LoadWorkerRequest request) throws IOException, InterruptedException {
        process.getOutputStream().write((MAPPER.writeValueAsString(request) + "\n").getBytes(UTF_8));
        process.getOutputStream().flush();
        long seconds = (long) (request.leadInSeconds() + request.seconds()) + GRACE_PERIOD.toSeconds();
        String response = responses.poll(seconds, TimeUnit.SECONDS);
        if (response == null || response.startsWith(EXITED_MESSAGE)) {
            kill();
            throw new IOException(response == null ? "the client did not respond within " + seconds + " s" : response);
        }
        if (response.startsWith(LoadWorkerCommand.ERROR_PREFIX)) {
            throw new IOException(response.substring(LoadWorkerCommand.ERROR_PREFIX.length()));
        }
        return MAPPER.readValue(
                response.substring(LoadWorkerCommand.RESULT_PREFIX.length()),
                new TypeReference<TreeMap<String, Double>>() {});
    }

    long pid() {
        return process.pid();
    }

    boolean isAlive() {
        return process.isAlive();
    }

    void kill() throws InterruptedException {
        process.destroyForcibly().waitFor();
    }
}
