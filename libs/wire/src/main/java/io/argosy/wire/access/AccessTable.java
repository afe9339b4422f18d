package io.argosy.wire.access;

import io.argosy.proto.v1.AccessMode;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.Grant;
import io.argosy.proto.v1.ScramCredential;
import io.argosy.proto.v1.User;
import io.argosy.wire.access.AccessPermission.Action;
import io.argosy.wire.access.AccessPermission.Resource;
import io.argosy.wire.auth.ClusterSecret;
import io.argosy.wire.name.Namespaces;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.protocol.ClientHeaders;
import io.argosy.wire.text.TextFileDecoder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** The users and their permissions, indexed for the authentication and authorization of each request. Immutable. */
public final class AccessTable {

    /** The table without users, which allows every request. */
    public static final AccessTable NONE = new AccessTable(
            ClusterSettings.getDefaultInstance(), Map.of(), new PermissionSet(), true, false, user -> {});

    /** The wildcard user name, whose grants apply to every user. */
    public static final String WILDCARD_USER = "*";

    /** Kafka's ACLs name the holder of a certificate with this prefix and the certificate's common name. */
    public static final String CERTIFICATE_PREFIX = "CN=";

    private final ClusterSettings settings;
    private final Map<String, Account> accounts;
    private final PermissionSet wildcardPermissions;
    private final boolean canVerifySignatures;
    private final boolean signaturesExpire;
    private final SignatureCache signatureCache = new SignatureCache();
    private final Consumer<String> oldSecretUseListener;

    private record Account(
            boolean superuser,
            boolean disabled,
            boolean remotingAdmin,
            List<byte[]> secrets,
            List<ScramCredential> scramCredentials,
            boolean createdByKafka,
            long certificatesRevokedBeforeMillis,
            PermissionSet permissions) {}

    /** The permissions granted to one user. Prefix permissions are rare, so they are searched linearly. */
    private static final class PermissionSet {
        private final Map<String, List<AccessPermission>> exactGrantsByName = new HashMap<>();
        private final List<AccessPermission> prefixGrants = new ArrayList<>();

        /** The namespaces in which the user may send or receive. The empty name stands for all other topics. */
        private final Set<String> namespaces = new HashSet<>();

        String onlyNamespace() {
            return namespaces.size() == 1 ? namespaces.iterator().next() : "";
        }

        void add(AccessPermission permission, List<String> isolated) {
            if (permission.resource() == Resource.TOPIC && permission.action().allowsSendsOrReads()) {
                String prefix = Namespaces.prefixOf(permission.name());
                namespaces.add(isolated.contains(prefix) ? prefix : "");
                if (permission.name().isEmpty()) {
                    namespaces.addAll(isolated);
                }
            }
            if (permission.isPrefixMatch()) {
                prefixGrants.add(permission);
            } else {
                exactGrantsByName
                        .computeIfAbsent(permission.name(), name -> new ArrayList<>())
                        .add(permission);
            }
        }

        Optional<AccessPermission> findCoveringGrant(AccessPermission wanted, Predicate<AccessPermission> counts) {
            return firstCovering(exactGrantsByName.getOrDefault(wanted.name(), List.of()), wanted, counts)
                    .or(() -> firstCovering(prefixGrants, wanted, counts));
        }

        private static Optional<AccessPermission> firstCovering(
                List<AccessPermission> grants, AccessPermission wanted, Predicate<AccessPermission> counts) {
            for (AccessPermission grant : grants) {
                if (grant.implies(wanted) && counts.test(grant)) {
                    return Optional.of(grant);
                }
            }
            return Optional.empty();
        }
    }

    private AccessTable(
            ClusterSettings settings,
            Map<String, Account> accounts,
            PermissionSet wildcardPermissions,
            boolean canVerifySignatures,
            boolean signaturesExpire,
            Consumer<String> oldSecretUseListener) {
        this.settings = settings;
        this.accounts = accounts;
        this.wildcardPermissions = wildcardPermissions;
        this.canVerifySignatures = canVerifySignatures;
        this.signaturesExpire = signaturesExpire;
        this.oldSecretUseListener = oldSecretUseListener;
    }

    /**
     * Builds the table from the users and grants in the cluster settings.
     *
     * @param secret the cluster secret, which decrypts the users' secrets for signature verification
     */
    public static AccessTable of(ClusterSettings settings, ClusterSecret secret) {
        return of(settings, secret, user -> {});
    }

    /**
     * Builds the table from the cluster settings, and reports users who still sign with a secret that is being rotated
     * out.
     *
     * @param olderSecrets called, on any thread, with the name of each user that signs with the older of its two
     *     secrets
     */
    public static AccessTable of(ClusterSettings settings, ClusterSecret secret, Consumer<String> olderSecrets) {
        return of(settings, UserSecretCipher.of(settings, secret), olderSecrets);
    }

    /** Returns a table that can check permissions but cannot verify signatures. */
    public static AccessTable ofPermissions(ClusterSettings settings) {
        return of(settings, Optional.empty(), user -> {});
    }

    private static AccessTable of(
            ClusterSettings settings, Optional<UserSecretCipher> keeper, Consumer<String> olderSecrets) {
        Map<String, Account> accounts = new HashMap<>();
        for (User user : settings.getUsersList()) {
            List<byte[]> secrets = keeper.stream()
                    .flatMap(open -> user.getSecretsList().stream().flatMap(locked -> open.decrypt(locked).stream()))
                    .toList();
            accounts.put(
                    user.getName(),
                    new Account(
                            user.getSuperuser(),
                            user.getDisabled(),
                            !user.getRemotingAdminDisabled(),
                            secrets,
                            user.getScramCredentialsList(),
                            user.getCreatedByKafka(),
                            user.getCertificatesSinceMillis(),
                            new PermissionSet()));
        }
        PermissionSet everyone = new PermissionSet();
        List<String> namespaces = settings.getNamespacesList();
        for (Grant grant : settings.getGrantsList()) {
            Optional<PermissionSet> holder = grant.getUser().equals(WILDCARD_USER)
                    ? Optional.of(everyone)
                    : Optional.ofNullable(accounts.get(grant.getUser())).map(Account::permissions);
            toPermission(grant)
                    .ifPresent(permission -> holder.ifPresent(granted -> granted.add(permission, namespaces)));
        }
        return new AccessTable(
                settings,
                accounts,
                everyone,
                keeper.isPresent() || settings.getUsersList().stream().allMatch(user -> user.getSecretsCount() == 0),
                // Always check for expired signatures in the mode that only logs access violations. Nothing is rejected
                // in that mode, and the check shows operators which clients have a wrong clock.
                settings.getSignaturesEnd() || settings.getAccess() == AccessMode.ACCESS_MODE_LOG,
                olderSecrets);
    }

    /** Returns empty for a grant that only a newer Argosy version understands. */
    public static Optional<AccessPermission> toPermission(Grant grant) {
        try {
            return Action.of(grant.getAction()).map(action -> AccessPermission.parse(action, grant.getResource()));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    public ClusterSettings settings() {
        return settings;
    }

    /** An access mode that only a newer Argosy version knows is treated like {@code ON}. */
    public boolean isAccessControlOff() {
        return settings.getAccess() == AccessMode.ACCESS_MODE_OFF;
    }

    /** Returns whether requests without permission are only counted, and not rejected. */
    public boolean isAuthorizationLogOnly() {
        return settings.getAccess() == AccessMode.ACCESS_MODE_LOG;
    }

    /**
     * Returns whether request signatures with an old date are rejected. This must be enabled explicitly, so that
     * existing clusters have time to adapt their clients.
     */
    public boolean signaturesExpire() {
        return signaturesExpire;
    }

    /** Returns whether the users' secrets could be decrypted with the cluster secret. */
    public boolean canVerifySignatures() {
        return canVerifySignatures;
    }

    /**
     * Identifies the user who signed a gRPC call's date header, without checking how old that date is.
     *
     * @param authorization the client's authorization header, or empty if it sent none
     * @param signed the value of the signed date header
     */
    public AuthenticationResult identifyCaller(String authorization, String signed) {
        if (authorization.isEmpty() || accounts.isEmpty()) {
            return AuthenticationResult.NONE;
        }
        return signatureCache.getOrAuthenticate(authorization, signed, () -> verifySignature(authorization, signed));
    }

    private AuthenticationResult verifySignature(String authorization, String signed) {
        Optional<RequestSignature> signature = RequestSignature.parse(authorization);
        if (signature.isEmpty()) {
            return AuthenticationResult.NONE;
        }
        if (SignatureDateValidator.hasNonAsciiDigits(signed)) {
            return AuthenticationResult.invalid(SignatureDateValidator.NON_ASCII_DATE_TEXT);
        }
        String user = signature.get().accessKey();
        return identifyBySecret(user, secret -> signature.get().matches(secret, signed));
    }

    /** Returns the access key that the client claims, or empty if none. It is unverified and can be any text. */
    public static String accessKey(String authorization) {
        return RequestSignature.parse(authorization)
                .map(RequestSignature::accessKey)
                .orElse("");
    }

    /**
     * Identifies a client by the access key with which it signed the call's headers. A client that sent no access key
     * is identified by its TLS certificate.
     */
    public AuthenticationResult identifyCaller(ClientHeaders client) {
        return identifyCaller(client, signaturesExpire, false);
    }

    /**
     * Identifies the caller of an admin request. The signed date must be recent and in UTC, even if signature expiry is
     * disabled for other requests.
     */
    public AuthenticationResult identifyAdminCaller(ClientHeaders client) {
        return identifyCaller(client, true, true);
    }

    private AuthenticationResult identifyCaller(ClientHeaders client, boolean dateCounts, boolean inUtc) {
        AuthenticationResult key = identifyCaller(client.authorization(), client.dateTime());
        if (key.equals(AuthenticationResult.NONE) && !client.certificateUser().isEmpty()) {
            return identifyByCertificate(client.certificateUser(), client.certIssuedMillis());
        }
        return key.isAuthenticated() && dateCounts
                ? SignatureDateValidator.validationError(client.dateTime(), client.arrivalMillis(), inUtc)
                        .map(AuthenticationResult::invalid)
                        .orElse(key)
                : key;
    }

    /** Identifies the user named by a client certificate that was issued at the given time. */
    public AuthenticationResult identifyByCertificate(String commonName, long sinceMillis) {
        Account principal = accounts.containsKey(commonName) ? null : accounts.get(CERTIFICATE_PREFIX + commonName);
        String user = principal != null && principal.createdByKafka ? CERTIFICATE_PREFIX + commonName : commonName;
        Account account = accounts.get(user);
        if (account == null) {
            return AuthenticationResult.invalid("there is no user '" + user + "', which its certificate names");
        }
        if (account.disabled) {
            return AuthenticationResult.invalid("user '" + user + "' is disabled");
        }
        return sinceMillis < account.certificatesRevokedBeforeMillis
                ? AuthenticationResult.invalid(
                        "its certificate was revoked: it needs a newer one for user '" + user + "'")
                : AuthenticationResult.of(user);
    }

    /**
     * Identifies the user whose access key signed a remoting request.
     *
     * @param signature the Base64-encoded HMAC-SHA1 of the signed bytes
     */
    public AuthenticationResult identifyCaller(String accessKey, byte[] signed, String signature) {
        return identifyBySecret(accessKey, secret -> RequestSignature.matches(secret, signed, signature));
    }

    /** Identifies a client that claims to be the user, if {@code isBy} accepts one of that user's secrets. */
    public AuthenticationResult identifyBySecret(String user, Predicate<byte[]> isBy) {
        return identify(user, account -> isSignatureValid(user, account, isBy));
    }

    /** Returns the credential that Kafka's requests have set for the user and the hash function. */
    public Optional<ScramCredential> scramCredential(String user, int hashBits) {
        return Optional.ofNullable(accounts.get(user)).stream()
                .flatMap(account -> account.scramCredentials.stream())
                .filter(credential -> credential.getHashBits() == hashBits)
                .findFirst();
    }

    /** Identifies a client that claims to be the user, if {@code isBy} accepts one of that user's SCRAM credentials. */
    public AuthenticationResult identifyByScram(String user, Predicate<ScramCredential> isBy) {
        return identify(user, account -> account.scramCredentials.stream().anyMatch(isBy));
    }

    private AuthenticationResult identify(String user, Predicate<Account> isProven) {
        Account account = accounts.get(user);
        if (account == null || !isProven.test(account)) {
            return unknownUser(user);
        }
        return account.disabled
                ? AuthenticationResult.invalid("user '" + user + "' is disabled")
                : AuthenticationResult.of(user);
    }

    /**
     * Returns whether the request's signature was made with one of the user's secrets, of which there are two during a
     * rotation. The newest secret is tried first.
     */
    private boolean isSignatureValid(String user, Account account, Predicate<byte[]> isBy) {
        for (int i = account.secrets.size() - 1; i >= 0; i--) {
            byte[] secret = account.secrets.get(i);
            // Also try the secret with or without a byte order mark. Older versions stored a secret file's byte order
            // mark as part of the secret, and applications may include it when they sign.
            if (isBy.test(secret) || isBy.test(TextFileDecoder.toggleBom(secret))) {
                if (i < account.secrets.size() - 1) {
                    oldSecretUseListener.accept(user);
                }
                return true;
            }
        }
        return false;
    }

    private AuthenticationResult unknownUser(String user) {
        return canVerifySignatures
                ? AuthenticationResult.unknownKey(user)
                : AuthenticationResult.invalid(
                        "the servers cannot read the users' secrets: the cluster secret was changed without"
                                + " 'argosy cluster rekey'");
    }

    /** Returns whether the user exists and is not disabled. */
    public boolean isActive(String user) {
        Account account = accounts.get(user);
        return account != null && !account.disabled;
    }

    public boolean isSuperuser(String user) {
        Account account = accounts.get(user);
        return account != null && !account.disabled && account.superuser;
    }

    /** Returns whether an operator has disabled the user's administrative requests on the remoting protocol. */
    public boolean isRemotingAdminDisabled(String user) {
        Account account = accounts.get(user);
        return account != null && !account.remotingAdmin;
    }

    public boolean allows(String user, AccessPermission wanted) {
        return explainGrant(user, wanted).isPresent();
    }

    /**
     * Describes the grant that gives the user the permission. Returns empty if the user lacks the permission.
     *
     * @param user a user name, or {@link #WILDCARD_USER} to check only the wildcard grants
     */
    public Optional<String> explainGrant(String user, AccessPermission wanted) {
        return explainGrant(user, wanted, grant -> true);
    }

    /** Returns whether only Kafka's Write lets the user send to the topic. Unlike {@code publish}, it creates no topic. */
    public boolean needsCreateToSendFirst(String user, String topic) {
        var publish = AccessPermission.forAction(Action.PUBLISH, Resource.TOPIC, topic);
        return allows(user, publish)
                && explainGrant(user, publish, grant -> grant.action() != Action.KAFKA_WRITE)
                        .isEmpty();
    }

    private Optional<String> explainGrant(String user, AccessPermission wanted, Predicate<AccessPermission> counts) {
        if (user.equals(WILDCARD_USER)) {
            return explainWildcardGrant(wanted, counts);
        }
        Account account = accounts.get(user);
        if (account == null || account.disabled) {
            return Optional.empty();
        }
        if (account.superuser) {
            return Optional.of(user + " is a superuser");
        }
        if (wanted.action() == Action.PUBLISH
                && wanted.resource() == Resource.TOPIC
                && ResourceNames.isTraceTopic(wanted.name())
                && writesTracesOf(account.permissions, Namespaces.prefixOf(wanted.name()))) {
            return Optional.of(user + " may write the traces of its own clients");
        }
        return account.permissions
                .findCoveringGrant(wanted, counts)
                .map(permission -> user + ' ' + permission)
                .or(() -> explainWildcardGrant(wanted, counts));
    }

    private Optional<String> explainWildcardGrant(AccessPermission wanted, Predicate<AccessPermission> counts) {
        return wildcardPermissions
                .findCoveringGrant(wanted, counts)
                .map(permission -> WILDCARD_USER + " " + permission);
    }

    private boolean writesTracesOf(PermissionSet granted, String namespace) {
        return granted.namespaces.contains(namespace)
                || (granted.onlyNamespace().equals(namespace)
                        && !(granted.namespaces.isEmpty() && wildcardPermissions.namespaces.isEmpty()));
    }

    /** Returns the namespace to which the user's own permissions confine its clients, or else an empty string. */
    public String onlyNamespaceOf(String user) {
        Account account = accounts.get(user);
        return account == null || account.superuser ? "" : account.permissions.onlyNamespace();
    }
}
