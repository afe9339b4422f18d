package io.argosy.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.BrokerConfig;
import io.argosy.broker.BrokerConfigFile;
import io.argosy.broker.hosts.HostList;
import io.argosy.broker.leader.access.OpenTo;
import io.argosy.broker.state.command.FullLogPolicy;
import io.argosy.cli.Run;
import io.argosy.server.config.HostPort;
import io.argosy.wire.auth.ClusterSecret;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code argosy cluster init}. */
final class InitClusterTest {

    @TempDir
    Path directory;

    @Test
    void filesConfigureEveryHostAndCloseTheClientPortToAnonymousRemoteClients() throws IOException {
        Instant before = Instant.now().minusSeconds(1);

        init("--hosts", "mq1,mq2,mq3")
                .assertSucceeded()
                .assertOutContains("systemctl enable --now argosy-namesrv argosy-broker@g1");
        BrokerConfig config = readBrokerConfig("g1", "mq3");
        assertThat(config.replica()).isEqualTo(3);
        assertThat(config.nameServers()).map(HostPort::toString).containsExactly("mq1:8082", "mq2:8082", "mq3:8082");
        assertThat(config.hosts().flatMap(HostList::bootstrapAt).orElseThrow()).isBetween(before, Instant.now());
        assertThat(config.listen().peer()).hasToString("0.0.0.0:10912");
        assertThat(config.topics().whenFull()).isEqualTo(FullLogPolicy.DELETE_OLDEST);
        assertThat(config.openTo()).isEqualTo(OpenTo.THIS_MACHINE);
        assertThat(config.secretFile()).hasToString("/etc/argosy/cluster.secret");
        assertThat(ClusterSecret.load(outputDir().resolve("cluster.secret"))).isNotNull();
        assertThat(PosixFilePermissions.toString(
                        Files.getPosixFilePermissions(outputDir().resolve("cluster.secret"))))
                .isEqualTo("rw-------");
    }

    @Test
    void deploymentGuideMatchesTheGeneratedFiles() throws IOException {
        init("--hosts", "mq1,mq2,mq3", "--when-full", "refuse");
        assertThat(readBrokerConfig("g1", "mq1").topics().whenFull()).isEqualTo(FullLogPolicy.REFUSE);

        String written = Files.readString(outputDir().resolve("broker-g1.yaml"))
                .replaceFirst("bootstrap.at: .*", "bootstrap.at: 2027-01-15T09:00:00Z");
        for (String page : new String[] {"operate/deploy.md", "zh/operate/deploy.md"}) {
            assertThat(Files.readString(Path.of("../../docs", page)))
                    .contains(written, Files.readString(outputDir().resolve("namesrv.yaml")));
        }
    }

    @Test
    void additionalGroupGetsOnlyItsOwnFile() {
        init("--hosts", "mq4:2000,mq5:2000", "--group", "g2", "--name-servers", "mq1, mq2:9000")
                .assertErrContains("at least three hosts");
        assertThat(outputDir().toFile().list()).containsExactly("broker-g2.yaml");
        assertThat(readBrokerConfig("g2", "mq5").nameServers())
                .map(HostPort::toString)
                .containsExactly("mq1:8082", "mq2:9000");
    }

    @Test
    void valuesWithSpecialMeaningInYamlAreWrittenAsStrings() {
        String data = "/srv/my data: #1 \"x\"";

        init("--hosts", "fd00::1,[fd00::2]:2000,null", "--group", "null", "--data-dir", data)
                .assertOutContains("bootstrap.servers=[fd00::1]:10911,[fd00::2]:2000,null:10911");

        BrokerConfig config = readBrokerConfig("null", "2");
        assertThat(config.group()).isEqualTo("null");
        assertThat(config.dataDir()).hasToString(data + "/broker-null");
        assertThat(config.replicas().values())
                .map(addresses -> addresses.client().toString())
                .containsExactly("[fd00::1]:10911", "[fd00::2]:2000", "null:10911");
    }

    @Test
    void noFileIsWrittenIfOneOfThemExists() throws IOException {
        Files.writeString(Files.createDirectory(outputDir()).resolve("cluster.secret"), "in use");

        init("--hosts", "mq1,mq2,mq3").assertFailed(2, "cluster.secret already exists");
        assertThat(outputDir().toFile().list()).containsExactly("cluster.secret");
        assertThat(outputDir().resolve("cluster.secret")).hasContent("in use");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            --hosts=                      | --hosts names no host
            --hosts=a,a                   | invalid --hosts: 'a' occurs twice
            --hosts=a:1,a:2               | invalid --hosts: two hosts would use a:2
            --hosts=a --group=../x        | invalid --group: '../x' is not allowed
            --hosts=a --when-full=block   | must be delete-oldest or refuse
            --hosts=a --data-dir=data     | must be absolute paths
            --hosts=a --name-servers=a:b  | invalid --name-servers
            """)
    void invalidOptionsAreUsageErrors(String options, String message) {
        init(options.split(" ", -1)).assertFailed(2, message);
        assertThat(outputDir()).doesNotExist();
    }

    private Run init(String... options) {
        return Run.runWithOptions(
                Run.splitArgs("cluster init --out", outputDir().toString()), options);
    }

    private BrokerConfig readBrokerConfig(String group, String self) {
        return BrokerConfigFile.read(
                Optional.of(outputDir().resolve("broker-" + group + ".yaml")), Map.of("ARGOSY_SELF", self));
    }

    private Path outputDir() {
        return directory.resolve("conf");
    }
}
