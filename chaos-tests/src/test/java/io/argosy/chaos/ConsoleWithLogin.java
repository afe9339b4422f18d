package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.argosy.wire.testing.FreePort;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** A console process with company login, and a browser for it. */
final class ConsoleWithLogin implements AutoCloseable {

    /** Has a path, as behind a proxy. */
    final String publicUrl;

    final Browser browser;

    private final TestCluster cluster;
    private final BackgroundProgram process;

    static Path assumeChromium() {
        Optional<Path> program = Browser.findExecutable();
        assumeTrue(program.isPresent(), "SKIPPED: there is no chromium (Debian: apt-get install chromium)");
        return program.orElseThrow();
    }

    /** @param options the provider's options of {@code argosy console} */
    ConsoleWithLogin(String name, TestCluster cluster, String... options) throws Exception {
        this.cluster = cluster;
        int port = FreePort.address().getPort();
        publicUrl = "http://127.0.0.1:" + port + "/tools/argosy/";
        ProcessBuilder program = argosy("console", "--port=" + port, "--public-url=" + publicUrl);
        program.command()
                .addAll(List.of("--endpoints=" + cluster.endpoints(), "--secret-file=" + cluster.secretFile()));
        process = new BackgroundProgram(name, program, options);
        try {
            process.awaitAsserted(() -> assertThat(log()).contains("Company login is at " + publicUrl));
            // The console asks for its access token until it has learned that access control is on.
            HttpClient http = HttpClient.newHttpClient();
            var overview = HttpRequest.newBuilder(URI.create(publicUrl + "api/overview"))
                    .build();
            process.awaitAsserted(() -> assertThat(
                            http.send(overview, BodyHandlers.ofString()).body())
                    .contains("login required"));
            browser = new Browser(assumeChromium(), TestCluster.workPath(name + "-browser"));
            browser.setWidth(1280);
        } catch (Exception e) {
            process.close();
            throw e;
        }
    }

    static ProcessBuilder argosy(String... arguments) {
        ProcessBuilder program =
                new ProcessBuilder(TestCluster.homePath("scripts/argosy").toString());
        program.command().addAll(List.of(arguments));
        program.environment().put("JAVA_OPTS", String.join(" ", TestCluster.JVM_FLAGS));
        program.environment().put("ARGOSY_PROFILE", "none");
        return program;
    }

    String log() throws IOException {
        return process.output();
    }

    void clickCompanyLogin() throws Exception {
        browser.await("!!document.querySelector('.company button')");
        browser.click(".company button");
    }

    /** Changes the topic whose page is open. */
    void changeTopicAndAssertThatTheAuditLogNames(String person) throws Exception {
        browser.await("!!document.querySelector('main .acts button')");
        assertThat(browser.text(".top .person")).contains(person);
        browser.click("main .head .acts button:last-child");
        browser.click("dialog [name=retention][value=\"30d\"]");
        browser.await("!document.querySelector('dialog button.main').disabled");
        browser.click("dialog button.main");
        browser.await("!!document.querySelector('.toast')");

        process.awaitAsserted(() -> assertThat(cluster.cliJson("audit", "list").path("items"))
                .anySatisfy(event -> {
                    assertThat(event.path("person").asText()).isEqualTo(person);
                    assertThat(event.toString()).contains("orders", "retention");
                }));
    }

    @Override
    public void close() {
        try (process) {
            browser.close();
        }
    }
}
