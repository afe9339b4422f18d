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
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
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

    private static final String CA_NAME = "authority";
    private static final Duration CA_VALIDITY = Duration.ofDays(3650);

    /** The {@code --out} and {@code --days} options, and access to the certificates and keys in that directory. */
    static final class CertificateDirectory {

        private static final SecureRandom RANDOM = new SecureRandom();

        @Option(
                names = "--out",
                paramLabel = "DIR",
                description = "Directory for the certificates and keys (default: tls)")
        private Path directory = Path.of("tls");

        @Option(
                names = "--days",
                description = "Validity period of the certificate, in days (default: ${DEFAULT-VALUE})")
        private int days = 365;

        Duration validity() {
            CommandFailure.throwUsageErrorIf(
                    days < 1 || days > CA_VALIDITY.toDays(), "--days must be from 1 to " + CA_VALIDITY.toDays());
            return Duration.ofDays(days);
        }

        Path certificateFile(String name) {
            return directory.resolve(name + ".pem");
        }

        Path keyFile(String name) {
            return directory.resolve(name + ".key");
        }

        CertificateAuthority loadOrCreateCa(boolean mayBeNew) {
            try {
                if (Files.exists(certificateFile(CA_NAME))) {
                    return CertificateAuthority.read(new PemFiles(certificateFile(CA_NAME), keyFile(CA_NAME)));
                }
                CommandFailure.throwUsageErrorIf(
                        !mayBeNew,
                        "the CA certificate " + certificateFile(CA_NAME)
                                + " does not exist: create the CA with 'argosy tls init', or pass its directory with --out");
                CertificateAuthority created = CertificateAuthority.create(Instant.now(), CA_VALIDITY, RANDOM);
                writeKeyAndCertificate(CA_NAME, created.key(), created.certificate());
                return created;
            } catch (GeneralSecurityException e) {
                throw CommandFailure.failed("the certificate authority cannot be used: " + e.getMessage());
            } catch (IOException e) {
                throw CommandFailure.failed("cannot read the certificate authority: " + FileErrorText.describe(e));
            }
        }

        ObjectNode filePathsJson(String name) {
            return JsonDocuments.newObject()
                    .put("certificate", certificateFile(name).toAbsolutePath().toString())
                    .put("key", keyFile(name).toAbsolutePath().toString())
                    .put("authority", certificateFile(CA_NAME).toAbsolutePath().toString());
        }

        /** Replaces a key and its certificate, each atomically, because servers may reload them at any time. */
        void writeKeyAndCertificate(String name, PrivateKey key, X509Certificate certificate) {
            try {
                Files.createDirectories(directory);
                replaceFile(keyFile(name), PemCodec.of(key));
                replaceFile(certificateFile(name), PemCodec.of(certificate));
            } catch (IOException | GeneralSecurityException e) {
                throw CommandFailure.failed("cannot write to " + directory + ": "
                        + (e instanceof IOException io ? FileErrorText.describe(io) : e.getMessage()));
            }
        }

        private static void replaceFile(Path file, String text) throws IOException {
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

    @Command(
            name = "init",
            description = {
                "Creates a certificate authority (CA) and a certificate for each server.",
                "If the directory already contains a CA, the command reuses it. You can therefore run the"
                        + " command again to renew certificates or add servers. Servers reload changed certificate"
                        + " files without a restart."
            },
            footer = {
                "argosy tls init --hosts broker1,broker2,broker3",
                "argosy tls init --hosts mq1+mq.example.com,mq2+mq.example.com"
            })
    static final class Init extends OfflineCommand implements Runnable {

        @Mixin
        private final CertificateDirectory directory = new CertificateDirectory();

        @Option(
                names = "--hosts",
                paramLabel = "HOST",
                split = ",",
                required = true,
                description = "Host names or IP addresses that clients use to reach the servers, separated by commas."
                        + " To put several names in one certificate, join them with +, such as mq1+10.0.0.1")
        private List<String> hosts = new ArrayList<>();

        @Option(
                names = "--config-dir",
                paramLabel = "DIR",
                defaultValue = "/etc/argosy",
                description = "Absolute path at which the servers will have the files (default: ${DEFAULT-VALUE})")
        private Path configDirectory = Path.of("");

        @Override
        public void run() {
            Duration validity = directory.validity();
            CommandFailure.throwUsageErrorIf(!configDirectory.isAbsolute(), "--config-dir must be an absolute path");
            Map<String, List<String>> servers = hostNamesByServer();
            CertificateAuthority authority = directory.loadOrCreateCa(true);
            List<ObjectNode> created = new ArrayList<>();
            servers.forEach((host, names) -> {
                try {
                    CertificateAuthority.IssuedCertificate issued =
                            authority.issueForServer(names, Instant.now(), validity, CertificateDirectory.RANDOM);
                    directory.writeKeyAndCertificate("server-" + host, issued.key(), issued.certificate());
                } catch (GeneralSecurityException e) {
                    throw CommandFailure.failed("cannot create a certificate: " + e.getMessage());
                }
                created.add(directory.filePathsJson("server-" + host).put("host", host));
            });
            outputOptions.output().printList("Certificate", created, () -> tlsSetupInstructions(servers.keySet()));
        }

        /** Returns the names of each server by its first name, which also names its files. */
        private Map<String, List<String>> hostNamesByServer() {
            Map<String, List<String>> servers = new LinkedHashMap<>();
            for (String host : hosts) {
                List<String> names = List.of(host.split("\\+", -1));
                names.forEach(name -> CommandFailure.throwUsageErrorIf(
                        !name.matches("[A-Za-z0-9_*][A-Za-z0-9._-]*|[0-9a-fA-F:]+"),
                        "--hosts: '" + name + "' is not a valid host name or IP address"));
                List<String> other = servers.put(names.get(0), names);
                CommandFailure.throwUsageErrorIf(
                        other != null && !other.equals(names),
                        "--hosts: two servers begin with '" + names.get(0)
                                + "', so their files would have the same name; put each server's own name first");
            }
            return servers;
        }

        /** Returns settings that are the same on every host, and says in YAML comments where to copy the files. */
        private String tlsSetupInstructions(Set<String> servers) {
            Path certificate = configDirectory.resolve("server.pem");
            Path key = configDirectory.resolve("server.key");
            Path authority = configDirectory.resolve(CA_NAME + ".pem");
            List<String> lines = new ArrayList<>();
            lines.add("# Copy these files. Only the servers' user may read a key.");
            for (String host : servers) {
                lines.add("#   " + directory.certificateFile("server-" + host) + " to " + certificate + " on " + host);
                lines.add("#   " + directory.keyFile("server-" + host) + " to " + key + " on " + host);
            }
            Collections.addAll(
                    lines,
                    "#   " + directory.certificateFile(CA_NAME) + " to " + authority + " on every host",
                    "# Append these settings to the configuration of every broker and name server.",
                    "client.tls: preferred    # change to required once all clients use TLS",
                    "client.tlsCertificate: " + certificate,
                    "client.tlsKey: " + key,
                    "client.tlsUsers: " + authority,
                    "# Clients must trust the CA. For the CLI: argosy profile alter NAME --tls-ca "
                            + directory.certificateFile(CA_NAME),
                    "# Keep " + directory.keyFile(CA_NAME) + " in a safe place: it is the CA's private key.",
                    "");
            return String.join(System.lineSeparator(), lines);
        }
    }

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
        private final CertificateDirectory directory = new CertificateDirectory();

        @Parameters(paramLabel = "USER", description = "Name of the user, as passed to 'argosy user create'")
        private String user = "";

        @Override
        public void run() {
            CommandFailure.throwUsageErrorIf(ClusterSettingsValidator.nameProblem(user));
            Duration validity = directory.validity();
            CertificateAuthority authority = directory.loadOrCreateCa(false);
            try {
                CertificateAuthority.IssuedCertificate created =
                        authority.issueForUser(user, Instant.now(), validity, CertificateDirectory.RANDOM);
                directory.writeKeyAndCertificate("user-" + user, created.key(), created.certificate());
            } catch (GeneralSecurityException e) {
                throw CommandFailure.failed("cannot create a certificate: " + e.getMessage());
            }
            outputOptions.printResult(
                    "Certificate",
                    directory.filePathsJson("user-" + user).put("user", user),
                    () -> TextFormatting.format(
                            "argosy: --tls-ca %s --tls-certificate %s --tls-key %s%n",
                            directory.certificateFile(CA_NAME),
                            directory.certificateFile("user-" + user),
                            directory.keyFile("user-" + user)));
        }
    }
}
