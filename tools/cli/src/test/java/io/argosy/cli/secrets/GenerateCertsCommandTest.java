package io.argosy.cli.secrets;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.admin.CliExitCodes;
import io.argosy.broker.BrokerConfigFile;
import io.argosy.cli.Run;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class GenerateCertsCommandTest {

    @TempDir
    private Path directory;

    private String run(int exitCode, String... words) {
        StringWriter printed = new StringWriter();
        PrintWriter out = new PrintWriter(printed);
        assertThat(Run.execute(out, out, words)).as(() -> printed.toString()).isEqualTo(exitCode);
        return printed.toString();
    }

    private X509Certificate certificate(String name) throws Exception {
        try (var in = Files.newInputStream(directory.resolve(name + ".pem"))) {
            return (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(in);
        }
    }

    @Test
    void initialAndRegeneratedCertificatesAreSignedByTheSameCa() throws Exception {
        String out = "--out=" + directory;

        assertThat(run(CliExitCodes.OK, "tls init --hosts=a,10.0.0.7", out))
                .contains(directory.resolve("server-a.pem") + " to /etc/argosy/server.pem on a")
                .containsOnlyOnce("tlsCertificate: /etc/argosy/server.pem");
        X509Certificate authority = certificate("authority");
        run(CliExitCodes.OK, "tls init --hosts=b --days=3", out);
        run(CliExitCodes.OK, "tls client shop", out);

        for (String name : new String[] {"server-a", "server-10.0.0.7", "server-b", "user-shop"}) {
            certificate(name).verify(authority.getPublicKey());
        }
        assertThat(certificate("authority")).isEqualTo(authority);
        assertThat(certificate("server-10.0.0.7").getSubjectAlternativeNames())
                .anySatisfy(name -> assertThat(name.get(1)).isEqualTo("10.0.0.7"));
        assertThat(certificate("user-shop").getSubjectX500Principal().getName()).isEqualTo("CN=shop");
    }

    @Test
    void oneCertificateCanHaveSeveralNames() throws Exception {
        run(CliExitCodes.OK, "tls init --hosts=a+mq.example.com+10.0.0.7,b", "--out=" + directory);

        assertThat(certificate("server-a").getSubjectAlternativeNames())
                .extracting(name -> name.get(1).toString())
                .containsExactly("a", "mq.example.com", "10.0.0.7", "localhost", "127.0.0.1");
    }

    @Test
    void outputCanBeAppendedToTheConfigGeneratedByClusterInit() throws Exception {
        run(CliExitCodes.OK, "cluster init --hosts=a,b,c", "--out=" + directory);
        String settings = run(CliExitCodes.OK, "tls init --hosts=a,b,c --config-dir=/mq", "--out=" + directory);

        Path file = Files.writeString(directory.resolve("broker-g1.yaml"), settings, StandardOpenOption.APPEND);

        assertThat(BrokerConfigFile.read(Optional.of(file), Map.of("ARGOSY_SELF", "1"))
                        .toString())
                .contains("/mq/server.pem", "/mq/server.key", "/mq/authority.pem");
    }

    @Test
    void failureToGenerateIsExplained() {
        String out = "--out=" + directory;

        assertThat(run(CliExitCodes.USAGE, "tls client shop", out)).contains("create the CA with 'argosy tls init'");
        assertThat(run(CliExitCodes.USAGE, "tls client a/b", out)).contains("not a valid user name");
        assertThat(run(CliExitCodes.USAGE, "tls init --hosts=a/b", out))
                .contains("not a valid host name or IP address");
        assertThat(run(CliExitCodes.USAGE, "tls init --hosts=a --days=0", out)).contains("--days must be from 1 to");
        assertThat(run(CliExitCodes.USAGE, "tls init --hosts=a+", out)).contains("'' is not a valid host");
        assertThat(run(CliExitCodes.USAGE, "tls init --hosts=mq+a,mq+b", out)).contains("own name first");
        assertThat(run(CliExitCodes.USAGE, "tls init --hosts=a --config-dir=etc", out))
                .contains("absolute");
        assertThat(directory).isEmptyDirectory();
    }
}
