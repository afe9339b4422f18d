package io.argosy.benchmarks.harness;

import io.argosy.benchmarks.DeadlineSleeper;
import io.argosy.benchmarks.ProcStatReader;
import io.argosy.benchmarks.ResourceUsageMeter;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Scanner;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/** A cluster on this machine that a script in {@code benchmarks/systems} starts and stops. Not thread-safe. */
final class LocalBenchmarkCluster implements ComparedSystem {

    private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(2);
    private static final double IDLE_CORES_MAX = 0.25;
    private static final double SAMPLE_SECONDS = 0.5;
    private static final long DATA_MIB_MAX =
            Long.parseLong(System.getenv().getOrDefault("BENCH_DISK_MIB_MAX", "40000"));

    /**
     * The settings for running a broker cluster through its script.
     *
     * @param serverConfigurationName the server configuration, which is passed to the script's {@code start} command
     * @param pidDirectory the directory with the servers' PID files
     * @param log the file that receives the error output of the script and the clients
     * @param suspendWhenIdle whether to suspend the servers between measurements, because even when idle they use
     *     enough CPU to disturb the measurement of another system
     */
    record Setup(
            Path script,
            String serverConfigurationName,
            Map<String, String> environment,
            Path pidDirectory,
            Path log,
            boolean suspendWhenIdle) {}

    private final Setup setup;
    private final Duration idleWaitMax;
    private final Map<String, LoadWorkerProcess> workers = new HashMap<>();
    private final Set<Workload> warmedWorkloads = new HashSet<>();
    private Optional<Process> serverSuspendingProcess = Optional.empty();
    private boolean started;

    /** @param idleWaitMax longest wait for the machine to become idle after a run */
    LocalBenchmarkCluster(Setup setup, Duration idleWaitMax) {
        this.setup = setup;
        this.idleWaitMax = idleWaitMax;
    }

    @Override
    public Map<String, Double> run(LoadWorkerRequest request) throws IOException, InterruptedException {
        startOrResume();
        try {
            return worker(request.workload().driver()).call(request);
        } finally {
            if (setup.suspendWhenIdle) {
                serverSuspendingProcess = Optional.of(command(List.of(
                                setup.script.resolveSibling("suspend.sh").toString(), setup.pidDirectory.toString()))
                        .start());
            }
        }
    }

    @Override
    public void runCommand(List<String> arguments, Duration timeout) throws IOException, InterruptedException {
        if (started && dataMebibytes() > DATA_MIB_MAX) {
            System.out.println("restarting the cluster to free disk space");
            stop();
        }
        startOrResume();
        ProcessBuilder bench = script("bench").redirectErrorStream(true).redirectOutput(Redirect.INHERIT);
        bench.command().addAll(arguments);
        execute(bench, timeout);
    }

    private long dataMebibytes() throws IOException {
        Path data = setup.pidDirectory.endsWith("pids") ? setup.pidDirectory.resolve("..") : setup.pidDirectory;
        try (Scanner output = new Scanner(
                command(List.of("du", "-sm", data.toString())).start().inputReader())) {
            return output.nextLong();
        }
    }

    private void startOrResume() throws IOException, InterruptedException {
        if (!started) {
            started = true;
            try {
                execute(script("start", setup.serverConfigurationName));
            } catch (IOException e) {
                stop();
                throw e;
            }
        }
        resume();
    }

    @Override
    public double awaitIdle() throws IOException, InterruptedException {
        ResourceUsageMeter.OpenInterval stretch =
                new ResourceUsageMeter(Optional.of(setup.pidDirectory)).startInterval();
        execute(command(List.of("sync", "--file-system", setup.pidDirectory.toString())));
        awaitIdleMachine();
        return stretch.end(0, 0).totalServerCpu();
    }

    private void awaitIdleMachine() {
        ProcStatReader proc = ProcStatReader.ofThisMachine();
        long startNanos = System.nanoTime();
        double cores = Double.MAX_VALUE;
        while (cores > IDLE_CORES_MAX && System.nanoTime() - startNanos < idleWaitMax.toNanos()) {
            double before = proc.machineCpu().busySeconds() + proc.ioWaitSeconds();
            DeadlineSleeper.sleepSeconds(SAMPLE_SECONDS);
            cores = (proc.machineCpu().busySeconds() + proc.ioWaitSeconds() - before) / SAMPLE_SECONDS;
        }
    }

    private LoadWorkerProcess worker(String driver) throws IOException {
        LoadWorkerProcess worker = workers.get(driver);
        if (worker == null || !worker.isAlive()) {
            warmedWorkloads.removeIf(workload -> workload.driver().equals(driver));
            // Each script uses its own system's client by default.
            boolean isForeignClient = !setup.script.endsWith(driver + ".sh");
            worker = new LoadWorkerProcess(
                    isForeignClient ? script("bench", "worker", "--driver", driver) : script("bench", "worker"));
            workers.put(driver, worker);
        }
        return worker;
    }

    /** Returns the process IDs of the clients that have been started. */
    List<Long> clientPids() {
        return workers.values().stream().map(LoadWorkerProcess::pid).toList();
    }

    private void resume() throws IOException, InterruptedException {
        if (serverSuspendingProcess.isPresent()) {
            Process process = serverSuspendingProcess.get();
            serverSuspendingProcess = Optional.empty();
            process.getOutputStream().close();
            process.waitFor();
        }
    }

    @Override
    public boolean isWarmedUpFor(Workload workload) {
        LoadWorkerProcess worker = workers.get(workload.driver());
        return worker != null && worker.isAlive() && warmedWorkloads.contains(workload);
    }

    @Override
    public void markWarmedUpFor(Workload workload) {
        warmedWorkloads.add(workload);
    }

    @Override
    public void stop() throws IOException, InterruptedException {
        if (!started) {
            return;
        }
        started = false;
        resume();
        for (LoadWorkerProcess worker : workers.values()) {
            worker.kill();
        }
        workers.clear();
        warmedWorkloads.clear();
        execute(script("wipe"));
    }

    private ProcessBuilder script(String... arguments) {
        List<String> args = new ArrayList<>(List.of(setup.script.toString()));
        args.addAll(List.of(arguments));
        return command(args);
    }

    private ProcessBuilder command(List<String> args) {
        ProcessBuilder builder = new ProcessBuilder(args).redirectError(Redirect.appendTo(setup.log.toFile()));
        builder.environment().putAll(setup.environment);
        return builder;
    }

    private void execute(ProcessBuilder command) throws IOException, InterruptedException {
        execute(command.redirectOutput(Redirect.appendTo(setup.log.toFile())), COMMAND_TIMEOUT);
    }

    private void execute(ProcessBuilder command, Duration timeout) throws IOException, InterruptedException {
        Process process = command.start();
        process.getOutputStream().close();
        if (!process.waitFor(timeout.toSeconds(), TimeUnit.SECONDS) || process.exitValue() != 0) {
            process.destroyForcibly();
            throw new IOException(String.join(" ", command.command()) + " failed; see " + setup.log);
        }
    }
}
