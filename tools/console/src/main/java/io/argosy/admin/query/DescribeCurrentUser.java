package io.argosy.admin.query;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.proto.v1.DescribeCallerRequest;
import io.argosy.proto.v1.DescribeCallerResponse;
import io.argosy.proto.v1.TokenHolder;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Supplier;

/**
 * Asks the cluster which user this client is authenticated as. Uses the response of the broker group with the strictest
 * access control mode, because a new or recovering broker group may not know the users yet.
 */
public record DescribeCurrentUser() implements ClusterQuery.Admin<DescribeCurrentUser.Result> {

    /**
     * The response that is assumed for a broker too old to have access control. Such a broker accepts only the cluster
     * secret, so the caller is a superuser.
     */
    private static final DescribeCallerResponse NO_ACCESS_CONTROL =
            DescribeCallerResponse.newBuilder().setSuperuser(true).build();

    public record Result(DescribeCallerResponse caller) implements QueryResult {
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
        List<DescribeCallerResponse> responses = new ArrayList<>();
        CommandFailure failure = CommandFailure.unreachable(
                "there is no broker group to query; start the brokers, then check 'argosy cluster status'");

        DescribeCallerRequest request = DescribeCallerRequest.getDefaultInstance();
        for (Supplier<DescribeCallerResponse> response : admin.requestInParallel(
                admin.groups(), group -> admin.request(group, stub -> stub.describeCaller(request)))) {
            try {
                responses.add(response.get());
            } catch (CommandFailure e) {
                if (e.isUnsupported() && !e.isRejected()) {
                    responses.add(NO_ACCESS_CONTROL);
                }
                failure = e; // Remember the error, to throw it later if no broker group responds.
            }
        }
        CommandFailure last = failure;
        return responses.stream()
                .max(Comparator.comparing(response -> AccessControlMode.of(response.getAccess())))
                .map(Result::new)
                .orElseThrow(() -> last);
    }
}
