package io.argosy.broker.protocol.admin;

import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor.JavaType;
import com.google.protobuf.Message;
import io.argosy.broker.state.settings.SharedSettings;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.NoteKind;
import io.argosy.proto.v1.ReplaceSettingsRequest;
import io.argosy.proto.v1.ReplaceSettingsResponse;
import io.grpc.MethodDescriptor;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** How a note of an operator's call reads. */
final class ChangeWords {

    /** Of a note: many are kept. */
    static final int CHARS_MAX = 1000;

    static final String REDRIVE = "send dead letters back";
    static final String REDRIVE_TO_GROUP = "redrive dead letters to their group";

    /**
     * Which calls of a method are noted, and how they are told.
     *
     * @param action such as "create topic"; empty if no call changes anything
     * @param names fields of the request that hold the name of what is changed, and what stands before it
     * @param alone done also while no leader can note it
     * @param looks whether a request changes nothing
     */
    record Note<Q>(String action, Map<String, String> names, boolean alone, Predicate<Q> looks) {

        /** For calls that change nothing, and those between servers. */
        static <Q> Note<Q> none() {
            return new Note<>("", Map.of(), false, request -> true);
        }

        static <Q> Note<Q> of(String action) {
            return new Note<>(action, Map.of(), false, request -> false);
        }

        static <Q> Note<Q> ofTopic(String action) {
            return ofTopic(action, request -> false);
        }

        static <Q> Note<Q> ofTopic(String action, Predicate<Q> looks) {
            return new Note<>(action, Map.of("name", "topic:"), false, looks);
        }

        static <Q> Note<Q> ofGroup(String action) {
            return ofGroup(action, request -> false);
        }

        static <Q> Note<Q> ofGroup(String action, Predicate<Q> looks) {
            return new Note<>(action, Map.of("name", "group:", "group", "group:"), false, looks);
        }

        /** For what helps where the disks are full, and then nothing can be noted. */
        static <Q> Note<Q> ifItCan(String action) {
            return ifItCan(action, request -> false);
        }

        static <Q> Note<Q> ifItCan(String action, Predicate<Q> looks) {
            return new Note<>(action, Map.of(), true, looks);
        }

        boolean mayChange() {
            return !action.isEmpty();
        }
    }

    /**
     * What is noted of a call.
     *
     * @param resource empty if it has no name
     */
    record Words(String action, String resource, String details, boolean alone) {

        /** A command that is asked again because it failed, or goes on in steps, is one change. */
        String sameChange() {
            return action + '\n' + resource + '\n' + (goesOnInSteps() ? "" : details);
        }

        boolean goesOnInSteps() {
            return action.equals(REDRIVE) || action.equals(REDRIVE_TO_GROUP);
        }
    }

    private final SharedSettings settings;

    /** @param settings as they are before a change */
    ChangeWords(SharedSettings settings) {
        this.settings = settings;
    }

    /** Of the note of a change. */
    static NoteKind kind(MethodDescriptor<?, ?> method) {
        return method.getFullMethodName()
                        .equals(AdminGrpc.getReplaceSettingsMethod().getFullMethodName())
                ? NoteKind.NOTE_KIND_RIGHTS
                : NoteKind.NOTE_KIND_CHANGE;
    }

    /** Empty for a call that changes nothing. */
    <Q> Optional<Words> of(Note<Q> note, Q asked) {
        if (note.looks.test(asked)) {
            return Optional.empty();
        }
        Message request = (Message) asked;
        String details = request instanceof ReplaceSettingsRequest replace
                ? SettingsDifference.text(settings.current(), replace.getTable())
                : details(request, note.names.keySet());
        return Optional.of(new Words(note.action, cut(resource(request, note.names)), cut(details), note.alone));
    }

    /** How a call ended, from its answer. */
    static AdminStatus outcome(Message answer) {
        return answer instanceof ReplaceSettingsResponse replaced && replaced.getOutdated()
                ? AdminAnswers.status(
                        AdminCode.ADMIN_CODE_FAILED_PRECONDITION,
                        "another command changed the same settings at the same time")
                : (AdminStatus) answer.getField(answer.getDescriptorForType().findFieldByName("status"));
    }

    private static String cut(String text) {
        return text.length() <= CHARS_MAX ? text : text.substring(0, CHARS_MAX) + "...";
    }

    private static String resource(Message request, Map<String, String> names) {
        return request.getAllFields().entrySet().stream()
                .filter(field -> names.containsKey(field.getKey().getName()))
                .map(field -> names.get(field.getKey().getName()) + field.getValue())
                .findFirst()
                .orElse("");
    }

    /** All that is set and can be read: what are bytes may be secret. */
    private static String details(Message message, Set<String> without) {
        return message.getAllFields().entrySet().stream()
                .filter(field -> field.getKey().getJavaType() != JavaType.BYTE_STRING
                        // The note has a time of its own.
                        && !field.getKey().getName().equals("changed_millis")
                        && !without.contains(field.getKey().getName()))
                .map(field -> field.getKey().getName().replace('_', ' ') + ' ' + value(field.getValue()))
                .collect(Collectors.joining(", "));
    }

    private static String value(Object value) {
        if (value instanceof List<?> values) {
            return values.stream().limit(CHARS_MAX).map(ChangeWords::one).collect(Collectors.joining(", ", "[", "]"));
        }
        return one(value);
    }

    private static String one(Object value) {
        if (value instanceof Message message) {
            return '(' + details(message, Set.of()) + ')';
        }
        return value instanceof EnumValueDescriptor named ? named.getName() : value.toString();
    }
}
