package io.argosy.chaos.helm;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** Runs Helm with its own directories and kubeconfig, so that it never contacts one of the user's clusters. */
final class Helm {

    static final String CHART = Programs.HOME.resolve("packaging/helm/argosy").toString();
    static final String NAMESPACE = "mq";

    private final String program = Programs.findProgramOrSkipTest("helm", "helm");
    private final Path directory;
    private final Path kubeconfig;

    /** Creates a Helm that knows no cluster. */
    Helm(Path directory) throws IOException {
        this(directory, Files.createTempFile(directory, "empty", ".kubeconfig"));
    }

    Helm(Path directory, Path kubeconfig) {
        this.directory = directory;
        this.kubeconfig = kubeconfig;
    }

    /** Runs a command that takes the chart's values, given as YAML. */
    Programs.Result runWithValues(String values, String... arguments) throws IOException, InterruptedException {
        Path file = Files.writeString(directory.resolve("values.yaml"), values);
        return run(
                Programs.concat(List.of(arguments), "--values", file.toString()).toArray(String[]::new));
    }

    Programs.Result run(String... arguments) throws IOException, InterruptedException {
        ProcessBuilder builder = new ProcessBuilder(Programs.concat(
                List.of(program, "--kubeconfig", kubeconfig.toString(), "--namespace", NAMESPACE), arguments));
        Map<String, String> environment = builder.environment();
        environment.clear();
        environment.put("HOME", directory.toString());
        return Programs.run(builder, "");
    }

    /** Renders a release named argosy. */
    Manifests render(String values) throws IOException, InterruptedException {
        return Manifests.parse(
                runWithValues(values, "template", "argosy", CHART).assertSucceeded());
    }
}
