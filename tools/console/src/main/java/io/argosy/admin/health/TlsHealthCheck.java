package io.argosy.admin.health;

import io.argosy.proto.v1.DescribeReplicaResponse;
import io.argosy.proto.v1.EncryptionInfo;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Reports servers that accept plaintext connections or whose TLS certificates expire soon. */
final class TlsHealthCheck {

    /** The warning period before a certificate expires, for servers that report no renewal time. */
    private static final long EXPIRY_WARNING_SECONDS = Duration.ofDays(14).toSeconds();

    private final Map<String, EncryptionInfo> encryptionByServer = new TreeMap<>();
    private final boolean hasAccessControl;
    private final List<String> replicationNotes;

    TlsHealthCheck(List<ObservedReplica> observed) {
        for (ObservedReplica replica : observed) {
            replica.status().ifPresent(status -> {
                encryptionByServer.put(replica.name(), status.getEncryption());
                status.getNameServersList().stream()
                        .filter(server -> server.getState().equals("REGISTERED"))
                        .forEach(server ->
                                encryptionByServer.put("name server " + server.getAddress(), server.getEncryption()));
            });
        }
        replicationNotes = PlaintextReplication.notes(observed);
        hasAccessControl = observed.stream()
                .flatMap(replica -> replica.status().stream())
                .anyMatch(DescribeReplicaResponse::getChecksUsers);
    }

    List<String> plaintextNotes() {
        List<String> notes = new ArrayList<>(replicationNotes);
        String open = ClusterHealth.serverNames(encryptionByServer, server -> !server.getPeersRequired());
        if (!open.isEmpty()) {
            notes.add(open + " still accepts connections from servers that use self-signed certificates or plaintext."
                    + " Once all servers run this version, set 'peer.tls: required' there");
        }
        String plaintext = hasAccessControl
                ? ClusterHealth.serverNames(encryptionByServer, server -> !server.getClientsRequired())
                : "";
        if (!plaintext.isEmpty()) {
            notes.add("clients with access keys can connect to " + plaintext
                    + " in plaintext, which exposes their request signatures; once all clients use TLS, set 'client.tls:"
                    + " required' there");
        }
        return notes;
    }

    List<String> certificateNotes() {
        List<String> notes = new ArrayList<>();
        encryptionByServer.forEach((name, server) -> {
            if (needsRenewal(server)) {
                notes.add("the certificate that " + name + " presents to clients "
                        + expiryText(server.getCertificateSeconds()) + ": replace its files; no restart is needed");
            }
        });
        return notes;
    }

    private static boolean needsRenewal(EncryptionInfo server) {
        return server.hasRenewSeconds()
                ? server.getRenewSeconds() < 0
                : server.hasCertificateSeconds() && server.getCertificateSeconds() < EXPIRY_WARNING_SECONDS;
    }

    private static String expiryText(long seconds) {
        Duration left = Duration.ofSeconds(seconds);
        if (left.isNegative()) {
            return "has expired";
        }
        return "expires in " + (left.toDays() < 2 ? left.toHours() + " hours" : left.toDays() + " days");
    }
}
