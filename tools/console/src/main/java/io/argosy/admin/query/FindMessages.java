package io.argosy.admin.query;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.format.TimeArgumentParser;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.proto.v1.FindMessagesRequest;
import io.argosy.wire.protocol.KafkaAttributes;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Searches for messages, either within one topic or, by message key, across all topics.
 *
 * @param filter the search request without its time range
 * @param fromTime the start of the time range in a format of {@link TimeArgumentParser}, or empty
 * @param toTime the exclusive end of the time range, or empty
 */
public record FindMessages(FindMessagesRequest filter, String fromTime, String toTime, int limit)
        implements ClusterQuery.Admin<FindMessages.Result> {

    /**
     * The messages that the search found.
     *
     * @param deliveryOutcomes the state of each message in its consumer groups; present only for a search of all topics
     */
    public record Result(MessageFinder.Result matches, Optional<List<MessageWithOutcomes>> deliveryOutcomes)
            implements QueryResult {
        public ListResult<?> toListResult() {
            return deliveryOutcomes.isPresent()
                    ? new ListResult<>("Message", deliveryOutcomes.get(), MessageWithOutcomes.FIELDS)
                    : new ListResult<>("Message", matches.messages(), DisplayMessage.FIELDS);
        }

        /** Returns the number of found messages whose delivery state could not be looked up before the timeout. */
        public long unknownOutcomeCount() {
            return deliveryOutcomes.orElse(List.of()).stream()
                    .filter(outcomes -> outcomes.outcomes().isEmpty())
                    .count();
        }

        @Override
        public String kind() {
            return "MessageList";
        }

        @Override
        public ObjectNode json() {
            return toListResult().json().setAll(listFields());
        }

        /** Returns the fields that describe the whole list. */
        public ObjectNode listFields() {
            ObjectNode fields = JsonDocuments.newObject();
            return matches.skippedOffloaded() ? fields.put("skippedOffloaded", true) : fields;
        }
    }

    /** Makes a request search for a key that need not be text. */
    public static FindMessagesRequest.Builder withBase64Key(FindMessagesRequest.Builder request, String base64) {
        ByteString key = KafkaFields.decodeBase64(base64, "the key");
        return request.setKey(KafkaAttributes.label(key)).setBinaryKey(key);
    }

    /**
     * Returns the request with its time range.
     *
     * @throws CommandFailure if the time range is invalid
     */
    public FindMessagesRequest buildRequest() {
        long fromMillis = parseTimeMillis("--from", fromTime);
        long toMillis = parseTimeMillis("--to", toTime);
        CommandFailure.throwUsageErrorIf(
                !toTime.isEmpty() && fromMillis >= toMillis,
                "--from " + fromTime + " must be earlier than --to " + toTime);
        return filter.toBuilder()
                .setFromMillis(fromMillis)
                .setToMillis(toMillis)
                .build();
    }

    @Override
    public Result run(AdminClient admin, BrokerGroupFanOut fanOut) {
        FindMessagesRequest request = buildRequest();
        List<Group> groups = admin.groups();
        MessageFinder.Result found = new MessageFinder(admin, fanOut).find(groups, request, limit);
        Result result = new Result(
                found,
                filter.getTopic().isEmpty()
                        ? Optional.of(MessageWithOutcomes.fetchDeliveryOutcomes(
                                found.messages(), admin, groups, admin.timeout()))
                        : Optional.empty());
        if (!found.complete() || result.unknownOutcomeCount() > 0) {
            fanOut.markResultPartial();
        }
        return result;
    }

    /** Parses a time option into epoch milliseconds, or returns 0 if it is empty. */
    private static long parseTimeMillis(String option, String text) {
        if (text.isEmpty()) {
            return 0;
        }
        return TimeArgumentParser.tryParse(text)
                .map(Instant::toEpochMilli)
                .orElseThrow(() -> CommandFailure.usage(
                        option + " '" + text + "' is not a valid time; use " + TimeArgumentParser.EXAMPLES));
    }
}
