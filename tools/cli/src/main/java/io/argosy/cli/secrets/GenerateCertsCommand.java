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
            footer = {
                "argosy tls init --hosts broker1,broker2,broker3",
                "argosy tls init --hosts mq1+mq.example.com,mq2+mq.example.com"
            })
    static final class Init extends OfflineCommand implements Runnable {

        @Mixin
        private final CertificateDirectory folder = new CertificateDirectory();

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
            Duration valid = folder.valid();
            CommandFailure.usageIf(!configDirectory.isAbsolute(), "--config-dir must be an absolute path");
            Map<String, List<String>> servers = servers();
            CertificateAuthority authority = folder.authority(true);
            List<ObjectNode> made = new ArrayList<>();
            servers.forEach((host, names) -> {
                try {
                    CertificateAuthority.IssuedCertificate issued =
                            authority.forServer(names, Instant.now(), valid, CertificateDirectory.RANDOM);
                    folder.write("server-" + host, issued.key(), issued.certificate());
                } catch (GeneralSecurityException e) {
                    throw CommandFailure.failed("cannot create a certificate: " + e.getMessage());
                }
                made.add(folder.json("server-" + host).put("host", host));
            });
            common.output().list("Certificate", made, () -> instructions(servers.keySet()));
        }

        /** Returns the names of each server by its first name, which also names its files. */
        private Map<String, List<String>> servers() {
            Map<String, List<String>> servers = new LinkedHashMap<>();
            for (String host : hosts) {
                List<String> names = List.of(host.split("\\+", -1));
                names.forEach(name -> CommandFailure.usageIf(
                        !name.matches("[A-Za-z0-9_*][A-Za-z0-9._-]*|[0-9a-fA-F:]+"),
                        "--hosts: '" + name + "' is not a valid host name or IP address"));
                List<String> other = servers.put(names.get(0), names);
                CommandFailure.usageIf(
                        other != null && !other.equals(names),
                        "--hosts: two servers begin with '" + names.get(0)
                                + "', so their files would have the same name; put each server's own name first");
            }
            return servers;
        }

        /** Returns settings that are the same on every host, and says in YAML comments where to copy the files. */
        private String instructions(Set<String> servers) {
            Path certificate = configDirectory.resolve("server.pem");
            Path key = configDirectory.resolve("server.key");
            Path authority = configDirectory.resolve(AUTHORITY + ".pem");
            List<String> lines = new ArrayList<>();
            lines.add("# Copy these files. Only the servers' user may read a key.");
            for (String host : servers) {
                lines.add("#   " + folder.certificate("server-" + host) + " to " + certificate + " on " + host);
                lines.add("#   " + folder.key("server-" + host) + " to " + key + " on " + host);
            }
            Collections.addAll(
                    lines,
                    "#   " + folder.certificate(AUTHORITY) + " to " + authority + " on every host",
                    "# Append these settings to the configuration of every broker and name server.",
                    "client.tls: preferred    # change to required once all clients use TLS",
                    "client.tlsCertificate: " + certificate,
                    "client.tlsKey: " + key,
                    "client.tlsUsers: " + authority,
                    "# Clients must trust the CA. For the CLI: argosy profile alter NAME --tls-ca "
                            + folder.certificate(AUTHORITY),
                    "# Keep " + folder.key(AUTHORITY) + " in a safe place: it is the CA's private key.",
                    "");
            return String.join(System.lineSeparator(), lines);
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
