package io.argosy.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.wire.protocol.ClientBehavior;
import io.argosy.wire.protocol.KnownClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Only {@link KnownClient} recognizes clients. Other server code asks for a {@link ClientBehavior}. */
final class ClientRecognitionArchitectureTest {

    private static final List<String> SERVER_MODULES = List.of("broker", "namesrv", "libs/server", "libs/wire");

    @Test
    void identityOfAClientIsOnlyPassedOnOrDisplayed() throws IOException {
        assertThat(classesWith(
                        "[.:](get)?([lL]anguage|[cC]lientVersion|[uU]serAgent)[()]|frame\\.version\\(|\\.softwareName"))
                .containsOnly(
                        "AdminClientInfoHandler",
                        "CallContext",
                        "ClientLibraryInfo",
                        "ClientRegistry",
                        "KafkaCall",
                        "ListClientsHandler",
                        "ProducerRegistration",
                        "RelayService",
                        "RelayStream",
                        "RemotingApiCall",
                        "RemotingDispatcher",
                        "RemotingRouteHandler", // The protocol version selects the JSON format for all clients.
                        "RoutedCall");
    }

    @Test
    void onlyTheTableNamesClients() throws IOException {
        assertThat(
                        classesWith(
                                "\"(grpc-(java|node)|apache-kafka|(lib)?rdkafka|argosy-client/|(JAVA|GO|CPP|PYTHON|[45]\\.\\d\\.\\d)\")"))
                .containsOnly("KnownClient", "ClientLanguageCodes");
        assertThat(classesWith("[=!]= KnownClient\\.|import static \\S+KnownClient|switch \\(\\S+client\\(\\)\\)"))
                .containsOnly("ClientBehavior", "ClientLibraryInfo");
    }

    @Test
    void manualListsEachBehaviorWithItsClientsAndAnExistingTest() throws IOException {
        List<MatchResult> rows = Pattern.compile("(?m)^\\| `(\\S+)` \\| ([^|]+) \\|.*`(\\w+)#(\\w+)` \\|$")
                .matcher(Files.readString(Path.of("../docs/internals/client-behaviors.md")))
                .results()
                .toList();
        assertThat(rows)
                .map(row -> row.group(1))
                .isEqualTo(Arrays.stream(ClientBehavior.values())
                        .map(ClientBehavior::label)
                        .toList());
        List<Path> tests = sources(SERVER_MODULES, "test");
        tests.addAll(sources(List.of("tools/cli", "chaos-tests"), "test"));
        var remaining = rows.iterator();
        for (ClientBehavior behavior : ClientBehavior.values()) {
            MatchResult row = remaining.next();
            assertThat(Arrays.stream(KnownClient.values())
                            .filter(client -> client.has(behavior))
                            .map(KnownClient::name))
                    .as(behavior.label())
                    .containsOnly(row.group(2).split(", ", -1));
            assertThat(tests)
                    .as(behavior.label())
                    .filteredOn(file -> file.endsWith(row.group(3) + ".java"))
                    .anySatisfy(file -> assertThat(Files.readString(file)).contains("void " + row.group(4) + "("));
        }
    }

    private static List<String> classesWith(String regex) throws IOException {
        Pattern pattern = Pattern.compile(regex);
        List<String> names = new ArrayList<>();
        for (Path file : sources(SERVER_MODULES, "main")) {
            if (pattern.matcher(Files.readString(file)).find()) {
                names.add(String.valueOf(file.getFileName()).replace(".java", ""));
            }
        }
        return names;
    }

    private static List<Path> sources(List<String> modules, String sourceSet) throws IOException {
        List<Path> sources = new ArrayList<>();
        for (String module : modules) {
            try (Stream<Path> files = Files.walk(Path.of("..", module, "src", sourceSet, "java"))) {
                files.filter(Files::isRegularFile).forEach(sources::add);
            }
        }
        return sources;
    }
}
