package io.argosy.broker.leader.access;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Caller;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.leader.access.token.TokenVerifier;
import io.argosy.broker.leader.core.ResourceAuthorizer;
import io.argosy.broker.state.command.ReplaceClusterSettings;
import io.argosy.broker.state.settings.ClusterSettingsApplier;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.Grant;
import io.argosy.proto.v1.GrantedAction;
import io.argosy.proto.v1.OlderSecret;
import io.argosy.proto.v1.User;
import io.argosy.server.listener.ClientConnection;
import io.argosy.server.remoting.RemotingAccessControl;
import io.argosy.server.remoting.RemotingAuditLog;
import io.argosy.server.remoting.RemotingRequest;
import io.argosy.server.remoting.RemotingSignature;
import io.argosy.server.session.ClientSessionAuthorizer.AccessClaim;
import io.argosy.wire.access.AccessPermission;
import io.argosy.wire.access.AccessPermission.Action;
import io.argosy.wire.access.AccessPermission.Resource;
import io.argosy.wire.access.AccessTable;
import io.argosy.wire.access.AuthenticationResult;
import io.argosy.wire.access.BearerTokens;
import io.argosy.wire.auth.ClusterSecret;
import io.argosy.wire.error.ErrorReason;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.protocol.ClientHeaders;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Authenticates and authorizes clients against this replica's copy of the users and permissions. If the cluster has no
 * users or permissions, every client may do everything.
 */
public final class ClientAuthorizer implements ResourceAuthorizer, RemotingAccessControl {

    private static final Logger log = LoggerFactory.getLogger(ClientAuthorizer.class);

    /** Every action on a topic, consumer group or transactional ID includes one of these. */
    private static final List<Action> IMPLIED_ACTIONS = List.of(
            Action.PUBLISH,
            Action.SUBSCRIBE,
            Action.KAFKA_DESCRIBE,
            Action.KAFKA_DESCRIBE_CONFIGS,
            Action.KAFKA_CREATE);

    private final ClusterSecret secret;
    private final TokenVerifier tokens;
    private final LongSupplier nanoClock;
    private final MissingPermissionTracker missingPermissionTracker;
    private volatile AccessTable table = AccessTable.NONE;

    /** When each user's old secret, which is still valid during a rotation, last signed a request here. */
    private final Map<String, Long> oldSecretLastUsedNanos = new ConcurrentHashMap<>();

    private volatile OpenTo openTo = OpenTo.EVERYBODY;
    private volatile BooleanSupplier settingsSynced = () -> true;

    public ClientAuthorizer(ClusterSecret secret, TokenVerifier tokens, InstantSource clock, LongSupplier nanoClock) {
        this.tokens = tokens;
        this.nanoClock = nanoClock;
        this.secret = secret;
        this.missingPermissionTracker = new MissingPermissionTracker(clock);
    }

    /** Sets which clients may connect while access control is off or in log-only mode. */
    public void openTo(OpenTo clients) {
        openTo = clients;
    }

    /** Returns whether a connection from a local address may be assumed to start on this machine. */
    public boolean trustsLocalAddresses() {
        return openTo != OpenTo.USERS;
    }

    /**
     * Denies all client requests until {@code known} returns true. This protects a new broker group that has not yet
     * copied the cluster's users and permissions, and would otherwise allow everything.
     */
    public void denyAllUntilSettingsSynced(BooleanSupplier known) {
        settingsSynced = known;
    }

    /** Loads the users and permissions from the cluster settings, now and after every change. */
    public void watchSettings(ClusterSettingsApplier settings) {
        settings.onChange(() -> settings.current().ifPresent(this::applySettings));
        settings.current().ifPresent(this::applySettings);
        secret.onChange(() -> settings.current().ifPresent(this::applySettings));
    }

    private void applySettings(ReplaceClusterSettings settings) {
        AccessTable next;
        try {
            ClusterSettings content = ClusterSettings.parseFrom(settings.content());
            next = AccessTable.of(content, secret, user -> oldSecretLastUsedNanos.put(user, nanoClock.getAsLong()));
            tokens.applySettings(content);
            oldSecretLastUsedNanos
                    .keySet()
                    .retainAll(content.getUsersList().stream()
                            .filter(user -> user.getSecretsCount() > 1)
                            .map(User::getName)
                            .toList());
        } catch (InvalidProtocolBufferException e) {
            log.error(
                    "cannot read the users and permissions; the previous ones still apply version={}",
                    settings.version(),
                    e);
            return;
        }
        missingPermissionTracker.setAccessTable(next);
        table = next;
        log.info(
                "users and permissions version={} home={} access={}",
                settings.version().version(),
                settings.version().ownerGroup(),
                next.isAccessControlOff() ? "off" : next.isAuthorizationLogOnly() ? "log" : "on");
        if (!next.canVerifySignatures()) {
            log.error("no user can be authenticated: the cluster secret was changed without 'argosy cluster rekey'");
        }
    }

    /** Returns the users whose clients still sign requests with their old secret after a secret rotation. */
    public List<OlderSecret> oldSecretsInUse() {
        long now = nanoClock.getAsLong();
        return oldSecretLastUsedNanos.entrySet().stream()
                .map(used -> OlderSecret.newBuilder()
                        .setUser(used.getKey())
                        .setAgeMillis(TimeUnit.NANOSECONDS.toMillis(Math.max(0, now - used.getValue())))
                        .build())
                .toList();
    }

    private List<Grant> grantsToAllUsers() {
        return table.settings().getGrantsList().stream()
                .filter(grant -> grant.getUser().equals(AccessTable.WILDCARD_USER))
                .toList();
    }

    /** Returns the resources on which all users were granted the manage permission, which is usually a mistake. */
    public List<String> resourcesManagedByAllUsers() {
        return grantsToAllUsers().stream()
                .filter(grant -> grant.getAction() == GrantedAction.GRANTED_ACTION_MANAGE)
                .map(Grant::getResource)
                .toList();
    }

    /** Like {@link #resourcesManagedByAllUsers}, for the operations of Kafka's ACLs. Each result is an action and its resource. */
    public List<String> kafkaChangesAllowedToAllUsers() {
        List<String> permissions = new ArrayList<>();
        for (Grant grant : grantsToAllUsers()) {
            Action.of(grant.getAction())
                    .filter(action -> action.isKafkaOperation() && action.allowsChanges())
                    .ifPresent(action -> permissions.add(action.label() + " " + grant.getResource()));
        }
        return permissions;
    }

    /**
     * Identifies the client's user by its token or access key, or else by its TLS certificate. The user is identified
     * even while access control is off, because access control may be turned on before the request completes.
     */
    public AuthenticationResult identify(ClientHeaders headers) {
        return hasToken(headers)
                ? identifyByToken(headers)
                : blockIfAnonymous(
                        explainIgnoredToken(table.identifyCaller(headers), headers), headers.fromRemoteHost());
    }

    /** Identifies the caller of an admin request, whose signature must be recent. */
    public AuthenticationResult identifyAdminCaller(ClientHeaders headers) {
        return hasToken(headers)
                ? identifyByToken(headers)
                : explainIgnoredToken(table.identifyAdminCaller(headers), headers);
    }

    /** A cluster without an issuer ignores tokens. */
    private boolean hasToken(ClientHeaders headers) {
        return tokens.hasIssuers() && BearerTokens.isBearer(headers.authorization());
    }

    private AuthenticationResult identifyByToken(ClientHeaders headers) {
        return headers.plaintext() && (headers.fromRemoteHost() || !trustsLocalAddresses())
                ? AuthenticationResult.rejectedToken("it was sent without TLS; enable TLS in the client")
                : tokens.identify(headers.authorization(), headers.tokenUser());
    }

    private static AuthenticationResult explainIgnoredToken(AuthenticationResult identity, ClientHeaders headers) {
        return BearerTokens.isBearer(headers.authorization()) && identity.equals(AuthenticationResult.NONE)
                ? AuthenticationResult.failed(
                        ErrorReason.TOKEN_IGNORED,
                        "it sends a token, but the cluster has no token issuer; an operator adds one with 'argosy"
                                + " cluster oidc add'")
                : identity;
    }

    public TokenVerifier tokens() {
        return tokens;
    }

    /** Identifies a client that has presented no access key, by its TLS certificate if it has one. */
    public AuthenticationResult identify(ClientConnection connection) {
        return blockIfAnonymous(
                connection.user().isEmpty()
                        ? AuthenticationResult.NONE
                        : table.identifyByCertificate(connection.user(), connection.certificateIssuedMillis()),
                connection.isRemoteHost());
    }

    /** Returns false while a new broker group waits for the users of the cluster. */
    public boolean knowsUsers() {
        return !table.isAccessControlOff() || settingsSynced.getAsBoolean();
    }

    /**
     * Marks the identity of an anonymous client as blocked if {@link OpenTo} requires a user from that
     * client. The mark is stored in the identity because the request may be forwarded to the leader, which cannot see
     * the client's address.
     */
    private AuthenticationResult blockIfAnonymous(AuthenticationResult identity, boolean remote) {
        return !openTo.requiresUser(remote) || identity.isAuthenticated()
                ? identity
                : identity.withRemoteAccessDenied();
    }

    @Override
    public Optional<String> remoteClientRejectionReason(
            Supplier<AuthenticationResult> signed, ClientConnection connection) {
        if (!openTo.requiresUser(connection.isRemoteHost())) {
            return Optional.empty();
        }
        AuthenticationResult key = signed.get();
        return blockedError(key.equals(AuthenticationResult.NONE) ? identify(connection) : blockIfAnonymous(key, true))
                .map(BrokerError::text);
    }

    private Optional<BrokerError> blockedError(AuthenticationResult identity) {
        if (!identity.isBlocked()) {
            return Optional.empty();
        }
        return Optional.of(new BrokerError(
                identity.isRetriable() ? ErrorCode.HA_NOT_AVAILABLE : ErrorCode.UNAUTHORIZED,
                identity.reason(),
                identity.isRemoteAccessDenied()
                        ? identity.denialText(trustsLocalAddresses())
                        : identity.failureReason()));
    }

    /** Rejects an invalid token, and an anonymous client if {@link OpenTo} requires a user. Verifies nothing else. */
    private Optional<BrokerError> blockedError(
            ClientHeaders headers, Function<ClientHeaders, AuthenticationResult> identity) {
        return openTo.requiresUser(headers.fromRemoteHost()) || hasToken(headers)
                ? blockedError(identity.apply(headers))
                : Optional.empty();
    }

    @Override
    public AuthenticationResult authenticate(String accessKey, ByteString signed, String signature, boolean operator) {
        AccessTable now = table;
        AuthenticationResult identity = now.identifyCaller(accessKey, signed.toByteArray(), signature);
        // While access control is off or only logs violations, a client with a wrong access key is treated as anonymous
        // instead of being rejected, so that its application keeps working.
        return identity.isAuthenticated() || operator || !(now.isAccessControlOff() || now.isAuthorizationLogOnly())
                ? identity
                : AuthenticationResult.NONE;
    }

    @Override
    public boolean acceptsCertificate(ClientConnection connection) {
        AuthenticationResult identity = identify(connection);
        AccessTable now = table;
        return identity.isAuthenticated()
                || (!identity.isBlocked() && (now.isAccessControlOff() || now.isAuthorizationLogOnly()));
    }

    @Override
    public boolean routeQueriesRequirePermission() {
        return !table.isAccessControlOff();
    }

    /**
     * Identifies the client like {@code identify}, but also accepts a second kind of signature: that of a RocketMQ
     * remoting request which a name server has forwarded.
     *
     * <p>Such a signature has no timestamp and could be replayed. This method is therefore safe in only two cases: the
     * request merely looks up a topic's route, or the calling code verifies that the request matches the signed bytes.
     */
    public AuthenticationResult identifyForwardedClient(ClientHeaders headers) {
        return RemotingSignature.of(headers)
                .map(remoting -> blockIfAnonymous(
                        table.identifyCaller(remoting.accessKey(), remoting.signedBytes(), remoting.signature()),
                        headers.fromRemoteHost()))
                .orElseGet(() -> identify(headers));
    }

    @Override
    public boolean isUserAllowed(String user) {
        AccessTable now = table;
        return now.isAccessControlOff() || now.isAuthorizationLogOnly() || now.isActive(user);
    }

    @Override
    public boolean mayManage(String user, String group) {
        return table.allows(user, AccessPermission.forAction(Action.MANAGE, Resource.GROUP, group));
    }

    @Override
    public boolean mayManageTopic(String user, String topic) {
        return table.allows(user, AccessPermission.forAction(Action.MANAGE, Resource.TOPIC, topic));
    }

    @Override
    public boolean isAdminDisabled(String user) {
        return table.isRemotingAdminDisabled(user);
    }

    @Override
    public RemotingAuditLog auditLog() {
        return missingPermissionTracker.auditor()::recordRemotingEvent;
    }

    @Override
    public boolean authorizeRead(RemotingRequest request, String topic) {
        var identity = request.user.isEmpty() ? AuthenticationResult.NONE : new AuthenticationResult(request.user, "");
        return allows(new Session("", identity, request.clientAddress()), Action.SUBSCRIBE, Resource.TOPIC, topic);
    }

    @Override
    public boolean mayRead(String user, String topic) {
        return allows(user, Action.SUBSCRIBE, topic);
    }

    @Override
    public boolean mayWrite(String user, String topic) {
        return allows(user, Action.PUBLISH, topic);
    }

    private boolean allows(String user, Action action, String topic) {
        AccessTable now = table;
        return now.isAccessControlOff()
                ? settingsSynced.getAsBoolean()
                : now.isAuthorizationLogOnly()
                        || now.allows(user, AccessPermission.forAction(action, Resource.TOPIC, topic));
    }

    @Override
    public boolean allows(Caller caller, Action action, Resource resource, String name) {
        if ((openTo != OpenTo.EVERYBODY || tokens.hasIssuers())
                && caller.identity().isBlocked()) {
            return false;
        }
        AccessTable now = table;
        if (now.isAccessControlOff()) {
            return settingsSynced.getAsBoolean();
        }
        AccessPermission permission = AccessPermission.forAction(action, resource, name);
        if (now.allows(caller.identity().user(), permission)) {
            return true;
        }
        missingPermissionTracker.add(caller, permission);
        return now.isAuthorizationLogOnly();
    }

    @Override
    public boolean mayCreateBySending(Caller caller, String topic) {
        return !table.needsCreateToSendFirst(caller.identity().user(), topic)
                || allows(caller, Action.KAFKA_CREATE, Resource.TOPIC, topic);
    }

    @Override
    public Action offsetLookupAction(Caller caller, Resource resource, String name) {
        return table.allows(caller.identity().user(), AccessPermission.forAction(Action.KAFKA_DESCRIBE, resource, name))
                ? Action.KAFKA_DESCRIBE
                : Action.SUBSCRIBE;
    }

    @Override
    public BrokerError permissionDeniedError(Caller caller, AccessPermission wanted) {
        return permissionDeniedError(
                caller, List.of(AccessPermission.forAction(wanted.action(), wanted.resource(), wanted.name())));
    }

    private BrokerError permissionDeniedError(Caller caller, List<AccessPermission> lacking) {
        AuthenticationResult identity = caller.identity();
        if (identity.isBlocked()) {
            return blockedError(identity).orElseThrow();
        }
        AccessTable now = table;
        if (now.isAccessControlOff()) {
            return settingsNotSyncedError();
        }
        if (!now.isActive(identity.user())) {
            return unauthenticatedError(identity);
        }
        return new BrokerError(
                ErrorCode.FORBIDDEN,
                ErrorReason.PERMISSION_MISSING,
                "user '" + identity.user() + "' lacks the permission to "
                        + lacking.stream().map(AccessPermission::toString).collect(Collectors.joining(", "))
                        + "; an operator grants it with 'argosy acl grant " + identity.user() + " "
                        + lacking.get(0).toCliArguments()
                        + "'");
    }

    private static BrokerError settingsNotSyncedError() {
        return new BrokerError(
                ErrorCode.HA_NOT_AVAILABLE,
                "this broker group is new and has not received the users of the cluster yet; see the"
                        + " broker log for the reason");
    }

    private static BrokerError unauthenticatedError(AuthenticationResult identity) {
        return new BrokerError(
                ErrorCode.UNAUTHORIZED,
                identity.reason(),
                "this client needs a valid access key: "
                        + (identity.isAuthenticated()
                                ? "user '" + identity.user() + "' was disabled or removed"
                                : identity.failureReason()));
    }

    /** Returns an error unless the client may use the consumer group and the topics that it declares. */
    public Optional<BrokerError> authorizationError(ClientHeaders headers, String address, AccessClaim claim) {
        AccessTable now = table;
        Optional<BrokerError> denied = blockedError(headers, this::identify);
        if (denied.isPresent() || now.isAccessControlOff()) {
            return denied;
        }
        Caller caller = new Session(headers.clientId(), identify(headers), address);
        List<AccessPermission> wanted = new ArrayList<>();
        // Admin tools name a special consumer group when they only browse messages. Browsing needs no permission on
        // that group, although receiving messages or committing offsets does.
        if (!claim.group().isEmpty() && !ResourceNames.isToolConsumerGroup(claim.group())) {
            wanted.add(AccessPermission.forAction(Action.SUBSCRIBE, Resource.GROUP, claim.group()));
        }
        claim.readTopics()
                .forEach(topic -> wanted.add(AccessPermission.forAction(Action.SUBSCRIBE, Resource.TOPIC, topic)));
        claim.writeTopics()
                .forEach(topic -> wanted.add(AccessPermission.forAction(Action.PUBLISH, Resource.TOPIC, topic)));
        // Check every permission, so that the operator sees all missing ones at once.
        List<AccessPermission> lacking = wanted.stream()
                .filter(permission -> !allows(caller, permission.action(), permission.resource(), permission.name()))
                .toList();
        if (lacking.isEmpty()
                && (now.isAuthorizationLogOnly() || caller.identity().isAuthenticated())) {
            return Optional.empty();
        }
        return Optional.of(permissionDeniedError(caller, lacking));
    }

    /**
     * Checks that a client may look up which brokers host a topic (its route). Any permission on the topic suffices,
     * because it is not known yet whether the client will produce or consume.
     *
     * @param address the client's remote address
     * @return the error for the client, or empty if it is authorized
     */
    public Optional<BrokerError> routeLookupError(ClientHeaders headers, String address, String topic) {
        AccessTable now = table;
        Optional<BrokerError> denied = blockedError(headers, this::identifyForwardedClient);
        if (denied.isPresent() || now.isAccessControlOff() || now.isAuthorizationLogOnly()) {
            return denied;
        }
        return routeLookupError(new Session(headers.clientId(), identifyForwardedClient(headers), address), topic);
    }

    /** Checks the lookup of a client that {@link OpenTo} admits, and records a missing permission. */
    public Optional<BrokerError> routeLookupError(Caller caller, String topic) {
        AccessTable now = table;
        String user = caller.identity().user();
        if (now.isAccessControlOff()
                || now.isAuthorizationLogOnly()
                || hasAnyPermission(now, user, Resource.TOPIC, topic)) {
            return Optional.empty();
        }
        AccessPermission read = AccessPermission.forAction(Action.SUBSCRIBE, Resource.TOPIC, topic);
        if (!now.isActive(user) || ResourceNames.isDlqTopic(topic)) {
            missingPermissionTracker.add(caller, read);
            return Optional.of(permissionDeniedError(caller, List.of(read)));
        }
        missingPermissionTracker.recordRouteLookup(caller, read);
        AccessPermission write = AccessPermission.forAction(Action.PUBLISH, Resource.TOPIC, topic);
        String grant = "'argosy acl grant " + user + " ";
        return Optional.of(new BrokerError(
                ErrorCode.FORBIDDEN,
                "user '" + user + "' has no permission on " + read.resourceText() + "; an operator grants it with "
                        + grant + write.toCliArguments() + "' to send, or with " + grant + read.toCliArguments()
                        + "' to receive"));
    }

    /** Returns an error unless the caller has any permission on the topic. Records no missing permission. */
    public Optional<BrokerError> topicVisibilityError(Caller caller, String topic) {
        AccessTable now = table;
        if (now.isAccessControlOff()
                || now.isAuthorizationLogOnly()
                || hasAnyPermission(now, caller.identity().user(), Resource.TOPIC, topic)) {
            return identityError(caller.identity());
        }
        return Optional.of(
                permissionDeniedError(caller, AccessPermission.forAction(Action.DESCRIBE, Resource.TOPIC, topic)));
    }

    public static boolean hasAnyPermission(AccessTable table, String user, Resource resource, String name) {
        return IMPLIED_ACTIONS.stream()
                .anyMatch(action -> table.allows(user, AccessPermission.forAction(action, resource, name)));
    }

    /** Returns an error if every operation would be denied. Call this before allocating state for the client. */
    public Optional<BrokerError> identityError(AuthenticationResult identity) {
        if (identity.isBlocked()) {
            return blockedError(identity);
        }
        AccessTable now = table;
        if (now.isAccessControlOff()) {
            return settingsSynced.getAsBoolean() ? Optional.empty() : Optional.of(settingsNotSyncedError());
        }
        return now.isAuthorizationLogOnly() || now.isActive(identity.user())
                ? Optional.empty()
                : Optional.of(unauthenticatedError(identity));
    }

    /** Returns whether access control is off and anonymous clients may connect from any machine. */
    public boolean ignoresAccessKeys() {
        return table.isAccessControlOff() && openTo == OpenTo.EVERYBODY;
    }

    /** Returns this replica's current users and permissions. */
    public AccessTable table() {
        return table;
    }

    /** Returns the tracker that records which permissions this replica's clients needed but did not have. */
    public MissingPermissionTracker missingPermissionTracker() {
        return missingPermissionTracker;
    }

    private record Session(String clientId, AuthenticationResult identity, String address) implements Caller {}
}
