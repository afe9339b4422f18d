package io.argosy.cli.secrets;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.FileErrorText;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.format.TextFormatting;
import io.argosy.cli.basics.ParentCommand;
import io.argosy.cli.output.OfflineCommand;
import io.argosy.wire.access.ClusterSettingsValidator;
import io.argosy.wire.tls.CertificateAuthority;
import io.argosy.wire.tls.PemCodec;
import io.argosy.wire.tls.PemFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code argosy tls}: generates a certificate authority (CA) and TLS certificates for servers and users. */
@Command(
        name = "tls",
        description = "Generates TLS certificates for servers and users. No running cluster is needed.",
        subcommands = {GenerateCertsCommand.Init.class, GenerateCertsCommand.CreateClientCertificate.class},
        footer = "argosy tls init --hosts broker1,broker2,broker3")
public final class GenerateCertsCommand extends ParentCommand {

    private static final String AUTHORITY = "authority";
    private static final Duration AUTHORITY_VALID = Duration.ofDays(3650);

    /**
     * The {@code --out} and {@code --days} options. Reads and writes the certificates and keys in the output directory.
     */
    static final class CertificateDirectory {

        private static final SecureRandom RANDOM = new SecureRandom();

        @Option(
                names = "--out",
                paramLabel = "DIR",
                description = "Directory for the certificates and keys (default: tls)")
        private Path folder = Path.of("tls");

        @Option(
                names = "--days",
                description = "Validity period of the certificate, in days (default: ${DEFAULT-VALUE})")
        private int days = 365;

        Duration valid() {
            CommandFailure.usageIf(
                    days < 1 || days > AUTHORITY_VALID.toDays(),
                    "--days must be from 1 to " + AUTHORITY_VALID.toDays());
            return Duration.ofDays(days);
        }

        Path certificate(String name) {
            return folder.resolve(name + ".pem");
        }

        Path key(String name) {
            return folder.resolve(name + ".key");
        }

        CertificateAuthority authority(boolean mayBeNew) {
            try {
                if (Files.exists(certificate(AUTHORITY))) {
                    return CertificateAuthority.read(new PemFiles(certificate(AUTHORITY), key(AUTHORITY)));
                }
                CommandFailure.usageIf(
                        !mayBeNew,
                        "the CA certificate " + certificate(AUTHORITY)
                                + " does not exist: create the CA with 'argosy tls init', or pass its directory with --out");
                CertificateAuthority made = CertificateAuthority.create(Instant.now(), AUTHORITY_VALID, RANDOM);
                write(AUTHORITY, made.key(), made.certificate());
                return made;
            } catch (GeneralSecurityException e) {
                throw CommandFailure.failed("the certificate authority cannot be used: " + e.getMessage());
            } catch (IOException e) {
                throw CommandFailure.failed("cannot read the certificate authority: " + FileErrorText.of(e));
            }
        }

        ObjectNode json(String name) {
            return JsonDocuments.object()
                    .put("certificate", certificate(name).toAbsolutePath().toString())
                    .put("key", key(name).toAbsolutePath().toString())
                    .put("authority", certificate(AUTHORITY).toAbsolutePath().toString());
        }

        /**
         * Writes a key and its certificate. Each file is replaced atomically, because servers may reload it at any
         * time.
         */
        void write(String name, PrivateKey key, X509Certificate certificate) {
            try {
                Files.createDirectories(folder);
                replace(key(name), PemCodec.of(key));
                replace(certificate(name), PemCodec.of(certificate));
            } catch (IOException | GeneralSecurityException e) {
                throw CommandFailure.failed("cannot write to " + folder + ": "
                        + (e instanceof IOException io ? FileErrorText.of(io) : e.getMessage()));
            }
        }

        private static void replace(Path file, String text) throws IOException {
            Path fresh = Files.createTempFile(file.toAbsolutePath().getParent(), "new", null);
            try {
                Files.writeString(fresh, text);
                PosixFileAttributeView permissions = Files.getFileAttributeView(fresh, PosixFileAttributeView.class);
                if (permissions != null && !file.toString().endsWith(".key")) {
                    permissions.setPermissions(PosixFilePermissions.fromString("rw-r--r--"));
                }
                Files.move(fresh, file, StandardCopyOption.REPLACE_EXISTING, StandardCopyOption.ATOMIC_MOVE);
            } finally {
                Files.deleteIfExists(fresh);
            }
        }
    }

    /** {@code argosy tls init}: creates a CA if there is none, and a certificate for each server. */
    @Command(
            name = "init",
            description = {
                "Creates a certificate authority (CA) and a certificate for each server.",
                "If the directory already contains a CA, the command reuses it. You can therefore run the"
                        + " command again to renew certificates or add servers. Servers reload changed certificate"
                        + " files without a restart."
            },
            footer = "argosy tls init --hosts broker1,broker2,broker3")
    static final class Init extends OfflineCommand implements Runnable {

        @Mixin
        private final CertificateDirectory folder = new CertificateDirectory();

        @Option(
                names = "--hosts",
                paramLabel = "HOST",
                split = ",",
                required = true,
                description = "Host names or IP addresses that clients use to reach the servers")
        private List<String> hosts = new ArrayList<>();

        @Override
        public void run() {
            Duration valid = folder.valid();
            for (String host : hosts) {
                CommandFailure.usageIf(
                        !host.matches("[A-Za-z0-9_*][A-Za-z0-9._-]*|[0-9a-fA-F:]+"),
                        "--hosts: '" + host + "' is not a valid host name or IP address");
            }
            CertificateAuthority authority = folder.authority(true);
            List<ObjectNode> made = new ArrayList<>();
            StringBuilder text = new StringBuilder();
            for (String host : hosts) {
                try {
                    CertificateAuthority.IssuedCertificate issued =
                            authority.forServer(host, Instant.now(), valid, CertificateDirectory.RANDOM);
                    folder.write("server-" + host, issued.key(), issued.certificate());
                } catch (GeneralSecurityException e) {
                    throw CommandFailure.failed("cannot create a certificate: " + e.getMessage());
                }
                made.add(folder.json("server-" + host).put("host", host));
                text.append(TextFormatting.format(
                        "# for brokers and name servers on %s%nclient:%n  tls: preferred    # change to required once all"
                                + " clients use TLS%n  tlsCertificate: %s%n  tlsKey: %s%n  tlsUsers: %s%n",
                        host,
                        folder.certificate("server-" + host).toAbsolutePath(),
                        folder.key("server-" + host).toAbsolutePath(),
                        folder.certificate(AUTHORITY).toAbsolutePath()));
            }
            text.append(TextFormatting.format(
                    "# clients must trust %s. Keep %s in a safe place: it is the CA's private key%n",
                    folder.certificate(AUTHORITY), folder.key(AUTHORITY)));
            common.output().list("Certificate", made, text::toString);
        }
    }

    /** {@code argosy tls client}: creates a client certificate that authenticates a user. */
    @Command(
            name = "client",
            description = {
                "Creates a client certificate that authenticates a user without an access key.",
                "The servers accept the certificate only if their client.tlsUsers setting points to the CA"
                        + " certificate."
            },
            footer = "argosy tls client shop --days 90")
    static final class CreateClientCertificate extends OfflineCommand implements Runnable {

        @Mixin
        private final CertificateDirectory folder = new CertificateDirectory();

        @Parameters(paramLabel = "USER", description = "Name of the user, as passed to 'argosy user create'")
        private String user = "";

        @Override
        public void run() {
            CommandFailure.usageIf(ClusterSettingsValidator.nameProblem(user));
            Duration valid = folder.valid();
            CertificateAuthority authority = folder.authority(false);
            try {
                CertificateAuthority.IssuedCertificate made =
                        authority.forUser(user, Instant.now(), valid, CertificateDirectory.RANDOM);
                folder.write("user-" + user, made.key(), made.certificate());
            } catch (GeneralSecurityException e) {
                throw CommandFailure.failed("cannot create a certificate: " + e.getMessage());
            }
            common.show(
                    "Certificate",
                    folder.json("user-" + user).put("user", user),
                    () -> TextFormatting.format(
                            "argosy: --tls-ca %s --tls-certificate %s --tls-key %s%n",
                            folder.certificate(AUTHORITY),
                            folder.certificate("user-" + user),
                            folder.key("user-" + user)));
        }
    }
}
