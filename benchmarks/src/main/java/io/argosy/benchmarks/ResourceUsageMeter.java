package io.argosy.benchmarks;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.TreeMap;

/** Measures the CPU time of the client, the servers and all other processes, and the servers' memory. */
public final class ResourceUsageMeter {

    private final ProcStatReader proc = ProcStatReader.ofThisMachine();
    private final Optional<Path> pidDirectory;
    private final int processors = Runtime.getRuntime().availableProcessors();

    /** @param pidDirectory the directory with a NAME.pid file for each server; if empty, the servers are not measured */
    public ResourceUsageMeter(Optional<Path> pidDirectory) {
        this.pidDirectory = pidDirectory;
    }

    boolean hasServerPids() {
        return pidDirectory.isPresent();
    }

    /** Returns the process ID of each server, by name. */
    public Map<String, Long> serverPids() {
        Map<String, Long> servers = new TreeMap<>();
        if (pidDirectory.isEmpty()) {
            return servers;
        }
        try (DirectoryStream<Path> files = Files.newDirectoryStream(pidDirectory.get(), "*.pid")) {
            for (Path file : files) {
                String name = file.getFileName().toString();
                String pid = Files.readString(file).strip();
                if (!pid.isEmpty()) {
                    servers.put(name.substring(0, name.length() - ".pid".length()), Long.parseLong(pid));
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read process ids in " + pidDirectory.get(), e);
        }
        return servers;
    }

    /** Returns the resident memory of each server in MiB. */
    Map<String, Double> residentMebibytes() {
        Map<String, Double> resident = new TreeMap<>();
        serverPids()
                .forEach((name, pid) ->
                        proc.residentMebibytes(pid).ifPresent(mebibytes -> resident.put(name, mebibytes)));
        return resident;
    }

    /** Starts a measurement interval. */
    public OpenInterval startInterval() {
        return new OpenInterval();
    }

    private double clientCpuSeconds() {
        return proc.processCpuSeconds(ProcessHandle.current().pid()).orElse(0);
    }

    /** A measurement interval that has started, with the CPU counters at its start. */
    public final class OpenInterval {
        // Read first, because it is by far the slowest.
        private final ProcStatReader.Machine machineCpuAtStart = proc.machineCpu();
        private final Map<String, Long> pids = ResourceUsageMeter.this.serverPids();
        private final Map<String, Double> serverCpuAtStart = cpuByServer(pids);
        private final double clientCpuAtStart = clientCpuSeconds();
        private final long startNanos = System.nanoTime();

        private Map<String, Double> cpuByServer(Map<String, Long> pids) {
            Map<String, Double> used = new TreeMap<>();
            pids.forEach((name, pid) -> {
                OptionalDouble cpu = proc.processCpuSeconds(pid);
                if (cpu.isPresent()) {
                    used.put(name, cpu.getAsDouble());
                }
            });
            return used;
        }

        public IntervalMeasurements end(long messages, long failures) {
            double seconds = (System.nanoTime() - startNanos) / 1e9;
            ProcStatReader.Machine machine = proc.machineCpu();
            double client = clientCpuSeconds() - clientCpuAtStart;
            Map<String, Double> servers = cpuByServer(pids);
            servers.replaceAll((name, used) -> used - serverCpuAtStart.getOrDefault(name, 0.0));
            double own = client
                    + servers.values().stream().mapToDouble(Double::doubleValue).sum();
            return new IntervalMeasurements(
                    seconds,
                    messages,
                    failures,
                    client,
                    servers,
                    // The CPU time of unrelated processes. It is reported as 0 if the servers' process IDs are unknown,
                    // because it would then include the servers' CPU time.
                    hasServerPids() ? Math.max(0, machine.busySeconds() - machineCpuAtStart.busySeconds() - own) : 0,
                    Math.max(0, machine.stealSeconds() - machineCpuAtStart.stealSeconds()),
                    processors);
        }
    }
}
