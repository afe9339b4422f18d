package io.argosy.cli.users;

import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.ColumnLayout;
import io.argosy.admin.format.OutputFields;
import io.argosy.admin.format.TimeArgumentParser;
import io.argosy.cli.basics.ParentCommand;
import io.argosy.cli.connection.MultiBrokerGroupCommand;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.ChangeNote;
import io.argosy.proto.v1.ListChangesRequest;
import io.argosy.proto.v1.ListChangesResponse;
import io.argosy.proto.v1.NoteKind;
import io.argosy.proto.v1.NotedChange;
import io.argosy.proto.v1.PassedOnBy;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** {@code argosy audit}: shows the audit log. */
@Command(
        name = "audit",
        description = "Shows the audit log.",
        subcommands = AuditCommand.ListAll.class,
        footer = "argosy audit list")
public final class AuditCommand extends ParentCommand {

    @Command(
            name = "list",
            description = {
                "Lists audit events, newest first: who changed what, when, from where and with what outcome.",
                "By default, the command lists administrative changes. Use --kind to list message reads,"
                        + " rejected commands or failed logins instead.",
                "Exits with code 5 if a broker group could not be queried."
            },
            footer = {"argosy audit list --since 24h", "argosy audit list --kind logins"})
    static final class ListAll extends MultiBrokerGroupCommand {

        /** The maximum number of audit events that one request fetches. */
        private static final int PAGE_SIZE = 1000;

        @Option(
                names = "--since",
                paramLabel = "TIME",
                description = "List only events since this time: " + TimeArgumentParser.EXAMPLES)
        private String since = "";

        @Option(
                names = {"-n", "--count"},
                paramLabel = "N",
                description = "Maximum number of events (default: 100)")
        private int count = 100;

        @Option(
                names = "--kind",
                paramLabel = "KIND",
                converter = CategoryConverter.class,
                description = {
                    "Kind of events to list. 'changes' (default) lists all changes. 'permissions' lists changes to"
                            + " users, permissions, access control and namespaces.",
                    "'reads' lists which users read messages from which topics. 'rejections' lists commands"
                            + " rejected for lack of permission.",
                    "'logins' lists requests that failed to authenticate because of a wrong secret or"
                            + " timestamp. 'all' lists every event"
                })
        private EventCategory kind = EventCategory.CHANGES;

        enum EventCategory {
            CHANGES,
            PERMISSIONS,
            READS,
            REJECTIONS,
            LOGINS,
            ALL;

            private List<NoteKind> protocolEventKinds() {
                return switch (this) {
                    case CHANGES -> List.of(NoteKind.NOTE_KIND_CHANGE, NoteKind.NOTE_KIND_RIGHTS);
                    case PERMISSIONS -> List.of(NoteKind.NOTE_KIND_RIGHTS);
                    case READS -> List.of(NoteKind.NOTE_KIND_READ);
                    case REJECTIONS -> List.of(NoteKind.NOTE_KIND_REFUSED);
                    case LOGINS -> List.of(NoteKind.NOTE_KIND_LOGIN);
                    case ALL ->
                        Arrays.stream(NoteKind.values())
                                .filter(known -> known != NoteKind.UNRECOGNIZED)
                                .toList();
                };
            }
        }

        /** Also accepts the former names of two categories. */
        static final class CategoryConverter implements ITypeConverter<EventCategory> {
            @Override
            public EventCategory convert(String text) {
                String name = text.toUpperCase(Locale.ROOT);
                try {
                    return EventCategory.valueOf(Map.of("RIGHTS", "PERMISSIONS", "REFUSALS", "REJECTIONS")
                            .getOrDefault(name, name));
                } catch (IllegalArgumentException e) {
                    throw new TypeConversionException("use changes, permissions, reads, rejections, logins or all");
                }
            }
        }

        private long sinceMillis;

        private record EventRow(NotedChange change, String brokerGroup) {

            ChangeNote event() {
                return change.getNote();
            }

            PassedOnBy caller() {
                return event().getBy();
            }

            boolean usedClusterSecret() {
                return caller().getUser().isEmpty() && event().getKind() != NoteKind.NOTE_KIND_LOGIN;
            }

            String personSuffix() {
                return caller().getPerson().isEmpty() ? "" : " (" + caller().getPerson() + ")";
            }

            String reason() {
                return change.getOutcome().getMessage();
            }
        }

        private static final OutputFields<EventRow> FIELDS = new OutputFields<EventRow>()
                .json("name", row -> row.brokerGroup + "/" + row.change.getNumber())
                .columnAndJson(
                        "WHEN",
                        "at",
                        row -> Instant.ofEpochMilli(row.change.getAtMillis()).truncatedTo(ChronoUnit.SECONDS))
                .columnAndJson(
                        "BROKER GROUP",
                        "brokerGroup",
                        EventRow::brokerGroup,
                        ColumnLayout.PLAIN.atPosition(6).withHideOrder(1))
                .json("user", row -> row.caller().getUser())
                .column(
                        "USER",
                        row -> row.usedClusterSecret()
                                ? "(cluster secret)"
                                : row.caller().getUser().isEmpty()
                                        ? "-"
                                        : row.caller().getUser() + row.personSuffix())
                .jsonIfSet("person", row -> row.caller().getPerson())
                .jsonIfSet("subject", row -> row.caller().getSubject())
                .json("clusterSecret", EventRow::usedClusterSecret)
                .columnAndJson("FROM", "address", row -> row.caller().getAddress(), ColumnLayout.PLAIN.withHideOrder(2))
                .json("changeKind", row -> label(row.event().getKind()))
                .json("action", row -> row.event().getAction())
                .json("resource", row -> row.event().getResource())
                .column(
                        "ACTION",
                        row -> (row.event().getAction() + " " + row.event().getResource()).strip())
                .columnAndJson(
                        "DETAILS",
                        "details",
                        row -> row.event().getDetails(),
                        ColumnLayout.SPARSE.withHideOrder(3).wrapped())
                .json("outcome", row -> outcome(row.change))
                .column(
                        "OUTCOME",
                        row -> outcome(row.change) + (row.reason().isEmpty() ? "" : ": " + row.reason()),
                        ColumnLayout.PLAIN.wrapped())
                .jsonIfSet("why", EventRow::reason);

        @Override
        protected void validateArgs() {
            CommandFailure.throwUsageErrorIf(count < 1, "invalid -n " + count + ": the count must be at least 1");
            sinceMillis = since.isEmpty()
                    ? 0
                    : TimeArgumentParser.tryParse(since)
                            .orElseThrow(() -> CommandFailure.usage(
                                    "--since '" + since + "' is not a valid time; use " + TimeArgumentParser.EXAMPLES))
                            .toEpochMilli();
        }

        @Override
        protected void run(AdminClient admin, BrokerGroupFanOut fanOut) {
            List<EventRow> rows =
                    fanOut.queryRows(admin, brokerGroup -> fetchAuditEvents(admin, brokerGroup), EventRow::new);
            rows.sort(Comparator.comparingLong((EventRow row) -> row.change.getAtMillis())
                    .thenComparingLong(row -> row.change.getNumber())
                    .reversed());
            connection.output().printList("Change", rows.subList(0, Math.min(count, rows.size())), FIELDS);
        }

        private List<NotedChange> fetchAuditEvents(AdminClient admin, Group brokerGroup) {
            List<NotedChange> changes = new ArrayList<>();
            boolean more = true;
            while (more && changes.size() < count) {
                long before =
                        changes.isEmpty() ? 0 : changes.get(changes.size() - 1).getNumber();
                ListChangesRequest request = ListChangesRequest.newBuilder()
                        .setSinceMillis(sinceMillis)
                        .setLimit(Math.min(PAGE_SIZE, count - changes.size()))
                        .addAllKinds(kind.protocolEventKinds())
                        .setBefore(before)
                        .build();
                ListChangesResponse page = admin.request(brokerGroup, stub -> stub.listChanges(request));
                changes.addAll(page.getChangesList());
                more = page.getMore();
            }
            return changes;
        }

        private static String label(NoteKind kind) {
            return switch (kind) {
                case NOTE_KIND_CHANGE -> "change";
                case NOTE_KIND_RIGHTS -> "rights";
                case NOTE_KIND_READ -> "read";
                case NOTE_KIND_REFUSED -> "refusal";
                case NOTE_KIND_LOGIN -> "login";
                case UNRECOGNIZED -> "unknown";
            };
        }

        /** The outcome is unknown if, for example, the replica stopped while applying the change. */
        private static String outcome(NotedChange change) {
            AdminCode code = change.getOutcome().getCode();
            return switch (change.getNote().getKind()) {
                case NOTE_KIND_READ -> "done";
                case NOTE_KIND_REFUSED, NOTE_KIND_LOGIN -> "refused";
                case NOTE_KIND_CHANGE, NOTE_KIND_RIGHTS, UNRECOGNIZED -> {
                    boolean unknown =
                            code == AdminCode.ADMIN_CODE_UNKNOWN_OUTCOME || code == AdminCode.ADMIN_CODE_INTERNAL;
                    yield unknown || !change.hasOutcome()
                            ? "unknown"
                            : code == AdminCode.ADMIN_CODE_OK ? "done" : "refused";
                }
            };
        }
    }
}
