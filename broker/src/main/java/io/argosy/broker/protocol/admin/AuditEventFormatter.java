package io.argosy.broker.protocol.admin;

import static com.google.protobuf.Descriptors.FieldDescriptor.JavaType.BYTE_STRING;

import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Message;
import io.argosy.broker.state.settings.ClusterSettingsApplier;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.NoteKind;
import io.argosy.proto.v1.ReplaceSettingsRequest;
import io.argosy.proto.v1.ReplaceSettingsResponse;
import io.argosy.wire.protocol.TopicRetention;
import io.grpc.MethodDescriptor;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Builds the text of the audit event for an admin request. */
final class AuditEventFormatter {

    /** The length at which an audit event truncates one value. It is small because many events are retained. */
    static final int CHARS_MAX = 1000;

    static final String TRUNCATE_ACTION = "truncate topic";
    static final String REDRIVE_ACTION = "send dead letters back";
    static final String REDRIVE_TO_GROUP = "redrive dead letters to their group";

    /**
     * Defines which requests of an RPC are audited, and how they are described.
     *
     * @param action the name of the action, such as "create topic"; empty for a read-only RPC
     * @param resourcePrefixesByField maps each request field that names the changed resource to a prefix such as "topic:"
     * @param auditOptional whether the request is executed even if no leader can record the audit event
     * @param readOnly tests whether a request is read-only, such as a dry run
     */
    record AuditRule<Q>(
            String action, Map<String, String> resourcePrefixesByField, boolean auditOptional, Predicate<Q> readOnly) {

        /** Returns the rule for RPCs that are not audited: read-only RPCs and RPCs between servers. */
        static <Q> AuditRule<Q> none() {
            return new AuditRule<>("", Map.of(), false, request -> true);
        }

        static <Q> AuditRule<Q> of(String action) {
            return new AuditRule<>(action, Map.of(), false, request -> false);
        }

        static <Q> AuditRule<Q> ofTopic(String action) {
            return ofTopic(action, request -> false);
        }

        static <Q> AuditRule<Q> ofTopic(String action, Predicate<Q> looks) {
            return new AuditRule<>(action, Map.of("name", "topic:"), false, looks);
        }

        static <Q> AuditRule<Q> ofGroup(String action) {
            return ofGroup(action, request -> false);
        }

        static <Q> AuditRule<Q> ofGroup(String action, Predicate<Q> looks) {
            return new AuditRule<>(action, Map.of("name", "group:", "group", "group:"), false, looks);
        }

        /** For commands that must work even when the disks are full and no audit event can be written. */
        static <Q> AuditRule<Q> bestEffort(String action) {
            return bestEffort(action, request -> false);
        }

        static <Q> AuditRule<Q> bestEffort(String action, Predicate<Q> looks) {
            return new AuditRule<>(action, Map.of(), true, looks);
        }

        boolean isMutating() {
            return !action.isEmpty();
        }
    }

    /**
     * The description of one request in the audit log.
     *
     * @param resource the changed resource, or empty if the request names none
     * @param details one text for each audit event of the request; never empty
     */
    record AuditText(String action, String resource, List<String> details, boolean auditOptional) {

        /** The key is the same for all retries and steps of a command, so that they can share one audit event. */
        String deduplicationKey() {
            return action + '\n' + resource + '\n' + (isRedrive() ? "" : details);
        }

        boolean isRedrive() {
            return action.equals(REDRIVE_ACTION) || action.equals(REDRIVE_TO_GROUP);
        }
    }

    private final ClusterSettingsApplier settings;

    /** Creates a formatter that compares requested changes with the current cluster {@code settings}. */
    AuditEventFormatter(ClusterSettingsApplier settings) {
        this.settings = settings;
    }

    static NoteKind kind(MethodDescriptor<?, ?> method) {
        return method.getFullMethodName()
                        .equals(AdminGrpc.getReplaceSettingsMethod().getFullMethodName())
                ? NoteKind.NOTE_KIND_RIGHTS
                : NoteKind.NOTE_KIND_CHANGE;
    }

    /** Describes an admin request for the audit log, or returns empty if the request is read-only. */
    <Q> Optional<AuditText> toAuditText(AuditRule<Q> note, Q asked) {
        if (note.readOnly.test(asked)) {
            return Optional.empty();
        }
        Message request = (Message) asked;
        List<String> details = request instanceof ReplaceSettingsRequest replace
                ? ClusterSettingsDiff.describeChanges(settings.current(), replace.getTable())
                : List.of(details(request, note.resourcePrefixesByField.keySet()));
        return Optional.of(new AuditText(
                note.action,
                truncate(resource(request, note.resourcePrefixesByField)),
                details.isEmpty() ? List.of("") : details,
                note.auditOptional));
    }

    /** Extracts the status to record in the audit log from a response. */
    static AdminStatus outcome(Message response) {
        return response instanceof ReplaceSettingsResponse replaced && replaced.getOutdated()
                ? AdminResponses.failedPrecondition("another command changed the same settings at the same time")
                : (AdminStatus)
                        response.getField(response.getDescriptorForType().findFieldByName("status"));
    }

    private static String truncate(String text) {
        return text.length() <= CHARS_MAX ? text : text.substring(0, CHARS_MAX) + "...";
    }

    private static String resource(Message request, Map<String, String> names) {
        return request.getAllFields().entrySet().stream()
                .filter(field -> names.containsKey(field.getKey().getName()))
                .map(field -> names.get(field.getKey().getName()) + field.getValue())
                .findFirst()
                .orElse("");
    }

    /**
     * Formats the request fields that are set as text for the audit log. Omits byte-string fields, which may contain
     * secrets. Each value is truncated separately, so that a long one cannot hide the fields after it.
     */
    private static String details(Message message, Set<String> without) {
        return message.getAllFields().entrySet().stream()
                .filter(field -> field.getKey().getJavaType() != BYTE_STRING
                        // Omit the request's timestamp, because the audit event has its own.
                        && !field.getKey().getName().equals("changed_millis")
                        && !without.contains(field.getKey().getName()))
                .map(field -> formatField(field.getKey().getName().replace('_', ' '), field.getValue()))
                .collect(Collectors.joining(", "));
    }

    private static String formatField(String name, Object value) {
        return name.endsWith("retention millis") && value.equals(TopicRetention.FOREVER.toMillis())
                ? name.replace("millis", "forever")
                : name + ' ' + truncate(formatValueOrList(value));
    }

    private static String formatValueOrList(Object value) {
        if (value instanceof List<?> values) {
            return values.stream()
                    .limit(CHARS_MAX)
                    .map(AuditEventFormatter::formatValue)
                    .collect(Collectors.joining(", ", "[", "]"));
        }
        return formatValue(value);
    }

    private static String formatValue(Object value) {
        if (value instanceof Message message) {
            return '(' + details(message, Set.of()) + ')';
        }
        return value instanceof EnumValueDescriptor named ? named.getName() : value.toString();
    }
}
