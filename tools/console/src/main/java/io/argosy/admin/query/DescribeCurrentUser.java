package io.argosy.admin.query;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.BrokerGroupFanOut.GroupResult;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.KnownOutages;
import io.argosy.admin.SettingsVersions;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.proto.v1.AccessMode;
import io.argosy.proto.v1.DescribeCallerRequest;
import io.argosy.proto.v1.DescribeCallerResponse;
import io.argosy.proto.v1.TokenHolder;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Asks the cluster which user this client is authenticated as. A new or recovering broker group may have outdated
 * users, so the query waits for all that respond. It uses the newest permissions and the strictest access control mode.
 */
public record DescribeCurrentUser() implements ClusterQuery.Admin<DescribeCurrentUser.Result> {

    /**
     * The response that is assumed for a broker too old to have access control. Such a broker accepts only the cluster
     * secret, so the caller is a superuser.
     */
    private static final DescribeCallerResponse NO_ACCESS_CONTROL =
            DescribeCallerResponse.newBuilder().setSuperuser(true).build();

    private static final Comparator<GroupResult<DescribeCallerResponse>> OLDEST_FIRST = Comparator.comparing(
            GroupResult::response,
            Comparator.comparing(DescribeCallerResponse::getSettings, SettingsVersions.ORDER)
                    .thenComparing(response -> AccessControlMode.of(response.getAccess())));

    /**
     * The caller's identity and permissions.
     *
     * @param outdatedBrokerGroups the broker groups that still apply older permissions
     */
    public record Result(DescribeCallerResponse caller, List<String> outdatedBrokerGroups) implements QueryResult {
        @Override
        public String kind() {
            return "Caller";
        }

        @Override
        public ObjectNode json() {
            ObjectNode json = JsonDocuments.newObject()
                    .put("user", caller.getUser())
                    .put("superuser", caller.getSuperuser())
                    .put("access", AccessControlMode.of(caller.getAccess()).label());
            if (caller.hasToken()) {
                TokenHolder token = caller.getToken();
                json.put("person", token.getPerson())
                        .put("subject", token.getSubject())
                        .put(
                                "tokenExpires",
                                Instant.ofEpochMilli(token.getExpiresMillis()).toString());
                token.getUsersList().forEach(json.putArray("tokenUsers")::add);
            }
            return json;
        }
    }

    @Override
    public Result run(AdminClient admin, BrokerGroupFanOut fanOut) {
        List<GroupResult<DescribeCallerResponse>> responses = new ArrayList<>();
        Optional<CommandFailure> rejection = Optional.empty();
        CommandFailure failure = CommandFailure.unreachable(
                "there is no broker group to query; start the brokers, then check 'argosy cluster status'");

        DescribeCallerRequest request = DescribeCallerRequest.getDefaultInstance();
        List<Group> groups = admin.groups();
        List<Supplier<DescribeCallerResponse>> pending =
                admin.requestInParallel(groups, group -> admin.request(group, stub -> stub.describeCaller(request)));
        for (int i = 0; i < groups.size(); i++) {
            try {
                responses.add(new GroupResult<>(groups.get(i), pending.get(i).get()));
            } catch (CommandFailure e) {
                if (e.isUnsupported() && !e.isRejected()) {
                    responses.add(new GroupResult<>(groups.get(i), NO_ACCESS_CONTROL));
                } else if (e.isRejected() && !e.isUnsupported()) {
                    rejection = Optional.of(e);
                }
                failure = e;
            }
        }
        if (responses.isEmpty()) {
            throw rejection.orElse(failure);
        }
        GroupResult<DescribeCallerResponse> newest = Collections.max(responses, OLDEST_FIRST);
        if (rejection.isPresent() && !admin.hasClusterSecret() && !overridesRejection(newest)) {
            throw rejection.get();
        }
        AccessMode strictest = responses.stream()
                .map(part -> AccessControlMode.of(part.response().getAccess()))
                .max(Comparator.naturalOrder())
                .orElseThrow()
                .wireMode;
        return new Result(
                newest.response().toBuilder().setAccess(strictest).build(),
                responses.stream()
                        .filter(part -> isOlder(part.response(), newest.response()))
                        .map(part -> part.group().name())
                        .toList());
    }

    /**
     * Returns whether a broker group that rejects the caller must be the outdated one. Only a running home knows that
     * the user still exists. An older broker does not name the home, so its response counts if it is running.
     */
    private static boolean overridesRejection(GroupResult<DescribeCallerResponse> accepted) {
        DescribeCallerResponse response = accepted.response();
        return !KnownOutages.isDown(accepted.group())
                && (!response.hasSettings()
                        || response.getSettings()
                                .getHome()
                                .equals(accepted.group().name()));
    }

    private static boolean isOlder(DescribeCallerResponse response, DescribeCallerResponse newest) {
        return response.hasSettings()
                && response.getSettings()
                        .getClusterId()
                        .equals(newest.getSettings().getClusterId())
                && SettingsVersions.ORDER.compare(response.getSettings(), newest.getSettings()) < 0;
    }
}
