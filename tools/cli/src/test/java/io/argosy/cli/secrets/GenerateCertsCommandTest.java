package io.argosy.cli.secrets;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.admin.CliExitCodes;
import io.argosy.cli.Run;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class GenerateCertsCommandTest {

    @TempDir
    private Path folder;

    private String run(int exitCode, String... words) {
        StringWriter printed = new StringWriter();
        PrintWriter out = new PrintWriter(printed);
        assertThat(Run.execute(out, out, words)).as(() -> printed.toString()).isEqualTo(exitCode);
        return printed.toString();
    }

    private X509Certificate certificate(String name) throws Exception {
        try (var in = Files.newInputStream(folder.resolve(name + ".pem"))) {
            return (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(in);
        }
    }

    @Test
    void singleCaSignsAllCertificatesAndIsKeptWhenTheyAreRegenerated() throws Exception {
        String out = "--out=" + folder;

        assertThat(run(CliExitCodes.OK, "tls", "init", "--hosts=a,10.0.0.7", out))
                .contains("tlsCertificate: " + folder.resolve("server-a.pem"));
        X509Certificate authority = certificate("authority");
        run(CliExitCodes.OK, "tls", "init", "--hosts=b", "--days=3", out);
        run(CliExitCodes.OK, "tls", "client", "shop", out);

        for (String name : new String[] {"server-a", "server-10.0.0.7", "server-b", "user-shop"}) {
            certificate(name).verify(authority.getPublicKey());
        }
        assertThat(certificate("authority")).isEqualTo(authority);
        assertThat(certificate("server-10.0.0.7").getSubjectAlternativeNames())
                .anySatisfy(name -> assertThat(name.get(1)).isEqualTo("10.0.0.7"));
        assertThat(certificate("user-shop").getSubjectX500Principal().getName()).isEqualTo("CN=shop");
    }

    @Test
    void failureToGenerateIsExplained() {
        String out = "--out=" + folder;

        assertThat(run(CliExitCodes.USAGE, "tls", "client", "shop", out))
                .contains("create the CA with 'argosy tls init'");
        assertThat(run(CliExitCodes.USAGE, "tls", "client", "a/b", out)).contains("not a valid user name");
        assertThat(run(CliExitCodes.USAGE, "tls", "init", "--hosts=a/b", out))
                .contains("not a valid host name or IP address");
        assertThat(run(CliExitCodes.USAGE, "tls", "init", "--hosts=a", "--days=0", out))
                .contains("--days must be from 1 to");
        assertThat(folder).isEmptyDirectory();
    }
}
