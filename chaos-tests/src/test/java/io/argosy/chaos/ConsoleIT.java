package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A real browser on every page of the console, while the leader is killed. */
@ExtendWith(SharedCluster.class)
class ConsoleIT {

    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    /** A name of the maximum length, which no page may truncate. */
    private static final String LONG_NAME = "long-" + "x".repeat(118) + "-end";

    private static final String LONG_GROUP = LONG_NAME.substring(7);

    private static final String XSS_PAYLOAD = "<img src=x onerror=\"window.pwned=1\">'\"";
    private static final String RIGHT_TO_LEFT_TEXT = "\u202eevil\u202c \u0645\u0631\u062d\u0628\u0627";

    /** A path prefix that a reverse proxy adds. */
    private static final String PROXY_PATH = "/tools/argosy/";

    /** Unlikely to be the machine's zone, and its offset is not a whole hour. */
    private static final ZoneId ZONE = ZoneId.of("Asia/Kathmandu");

    /** Names that are copied as something else, and cells that hide each other or lie outside of their table. */
    private static final String LAYOUT_CHECK_SCRIPT = """
            [...[...document.querySelectorAll('main .name')].filter(name => {
              getSelection().selectAllChildren(name);
              return name.offsetWidth && String(getSelection()).trim() !== name.textContent.trim();
            }), ...[...document.querySelectorAll('main .scroll, main td:not(.wide)')].filter(box => box.scrollWidth > box.clientWidth + 1)]
              .map(node => node.textContent).join(', ')
            """;

    /** The text of a page without commands, what they printed, and what users wrote. */
    private static final String UI_TEXT_SCRIPT = """
            (page => { page.querySelectorAll('code, pre, bdi, .name, .pairs dd').forEach(node => node.remove()); return page.textContent; })(
              document.querySelector('main').cloneNode(true)).replace(/argosy [ -~]*/g, '')
            """;

    private static final String ENGLISH_REGEX = "[A-Za-z]{2,} [a-z]{2,}";

    private static TestCluster cluster;
    private static Path directory;
    private static Process console;
    private static String address;
    private static Browser browser;

    @BeforeAll
    static void start(TestCluster shared) throws Exception {
        Optional<Path> program = Browser.findExecutable();
        assumeTrue(
                program.isPresent(),
                "SKIPPED: there is no chromium (Debian: apt-get install chromium), so the console's pages are not tested");
        cluster = shared;
        directory = TestCluster.workPath("console");
        Files.createDirectories(directory);
        createTestData();
        ProcessBuilder builder =
                new ProcessBuilder(TestCluster.homePath("scripts/argosy").toString(), "console", "--port", "0");
        Map<String, String> environment = builder.redirectErrorStream(true).environment();
        environment.put("ARGOSY_ENDPOINTS", cluster.endpoints());
        environment.put("ARGOSY_SECRET_FILE", cluster.secretFile().toString());
        environment.put("JAVA_OPTS", String.join(" ", TestCluster.JVM_FLAGS));
        console = builder.start();
        address = Objects.requireNonNull(
                        console.inputReader(StandardCharsets.UTF_8).readLine())
                .replaceFirst(".* (http\\S+)", "$1")
                .replace("/?", PROXY_PATH + "?");
        browser = new Browser(program.orElseThrow(), directory.resolve("browser"));
        browser.setWidth(1280);
        browser.setTimeZone(ZONE.getId());
        browser.open(address);
        browser.await("location.search === '' && !!document.querySelector('main h1')");
    }

    /** Something on each page, with names and texts that are hard to show. */
    private static void createTestData() throws IOException {
        cluster.retryCli(TIMEOUT, "topic", "create", "--queues", "1", "--", "-looks");
        cluster.runCli("topic", "create", "--queues", "2", LONG_NAME);
        cluster.runCli("group", "create", "--attempts", "1", "--", "-reads");
        cluster.runCli("produce", "-m", "first", "--", "-looks");
        cluster.runCli("consume", "--group=-reads", "--count", "1", "--", "-looks");
        cluster.runCli("produce", "-k", XSS_PAYLOAD, "-m", XSS_PAYLOAD + "\n" + RIGHT_TO_LEFT_TEXT, "--", "-looks");
        cluster.runCli("produce", "looks", "-m", "later", "--after", "1h");
        cluster.runCli("consume", LONG_NAME, "--group", LONG_GROUP, "--until-end");
        cluster.runCli("dlq", "move", "--", "-reads", "-looks", "0", "1");
    }

    @AfterAll
    static void stop() throws InterruptedException {
        if (browser != null) {
            browser.close();
        }
        if (console != null) {
            console.descendants().forEach(ProcessHandle::destroy);
            console.destroy();
            var _ = console.waitFor(30, TimeUnit.SECONDS);
        }
        if (directory != null) {
            RunDirectoryCleaner.delete(directory);
        }
    }

    private static List<String> pages() throws IOException {
        JsonNode found = new ObjectMapper()
                .readTree(cluster.runCli("message", "query", "--key=" + XSS_PAYLOAD, "-o", "json", "--", "-looks"));
        return List.of(
                "",
                "topics",
                "topics/-looks",
                "topics/" + LONG_NAME,
                "groups",
                "groups/-reads",
                "groups/" + LONG_GROUP + "?hours=24",
                "messages?topic=-looks",
                "messages?key=" + URLEncoder.encode(XSS_PAYLOAD, StandardCharsets.UTF_8),
                "messages/" + found.at("/items/0/messageId").asText(),
                "messages/nothing",
                "dead",
                "dead/-reads",
                "deleted",
                "timers",
                "transactions",
                "cluster",
                "backup",
                "clients",
                "nowhere");
    }

    /** Shows the page, and returns its text once the cluster's answer is there. */
    private static String openPage(String page) throws Exception {
        browser.evaluate("location.hash = '#/" + page + "'; document.querySelector('main').replaceChildren()");
        browser.await("!!document.querySelector('main .sentence') && !document.querySelector('main [aria-busy]')");
        return browser.evaluate("document.querySelector('main').innerText");
    }

    @Test
    void dialogsCreateAndChangeACompactedTopicAndOfferOnlyEffectiveSettings() throws Exception {
        openPage("topics");
        openDialog("Create a topic");
        browser.evaluate("(name => { name.value = 'table'; name.dispatchEvent(new Event('input')); })"
                + "(document.querySelector('dialog [type=text]'))");
        browser.click("dialog [value=forever]");
        browser.click("dialog [value=compact]");
        assertThat(browser.text("dialog .command")).contains("--queues 4 --cleanup-policy compact table");
        browser.click("dialog button.main");
        browser.await("!document.querySelector('dialog')");

        openPage("topics/table");
        openDialog("Change settings");
        assertThat(browser.evaluate("document.querySelector('dialog').innerText"))
                .contains("tombstones")
                .doesNotContain("Retention period", "Size limit");
        assertThat(browser.evaluate("document.querySelector('dialog button.main').disabled"))
                .isEqualTo("true");
        browser.click("dialog [value=delete]");
        browser.await("!document.querySelector('dialog button.main').disabled");
        assertThat(browser.text("dialog .answer")).contains("even the newest message of a key");
        assertThat(cluster.runCli("topic", "describe", "table")).contains("DIRTY");
        browser.click("dialog button.main");
        browser.await("!document.querySelector('dialog')");
        assertThat(cluster.runCli("topic", "describe", "table")).doesNotContain("DIRTY");
        assertThat(browser.errors()).isEmpty();
    }

    @Test
    void settingsDialogShowsCurrentValuesAndSendsOnlyTheChangedOnes() throws Exception {
        cluster.runCli("topic", "create", "limited", "--ordered", "--max-message-bytes", "1MiB", "--retention", "5h");

        openPage("topics/limited");
        openDialog("Change settings");
        assertThat(browser.evaluate("document.querySelector('dialog [name=retention]:checked').value"))
                .isEqualTo("5h");
        browser.click("dialog [name=ordered][value=false]");
        browser.evaluate("(size => { size.value = ''; size.dispatchEvent(new Event('input')); })"
                + "([...document.querySelectorAll('dialog [type=text]')].find(field => field.value === '1MiB'))");
        assertThat(browser.text("dialog .command")).contains("alter --no-ordered --max-message-bytes none limited");
        browser.await("!document.querySelector('dialog button.main').disabled");
        browser.click("dialog button.main");
        browser.await("!document.querySelector('dialog')");

        assertThat(cluster.runCli("topic", "describe", "limited"))
                .contains("5h")
                .doesNotContain("ORDERED", "MAX MESSAGE");
        assertThat(browser.errors()).isEmpty();
    }

    @Test
    @LongRun
    void orderedTopicIsLabelledInTheListAndOnItsPage() throws Exception {
        cluster.runCli("topic", "create", "payments", "--queues", "1", "--ordered");

        openPage("topics?find=payments");
        browser.await("document.querySelector('main').textContent.includes('payments')");
        assertThat(browser.text("main tbody tr")).contains("Ordered");
        assertThat(openPage("topics/payments")).contains("a key keeps its queue");
        cluster.runCli("topic", "delete", "payments", "--yes");
    }

    @Test
    @LongRun
    void sizesHaveTheBinaryUnitsOfTheCli() throws Exception {
        assertThat(openPageWithStubbedResponse("topics/t", """
                readers: [], topic: { type: 'normal', cleanupPolicy: 'compact', brokerGroup: 'g1', dirtyBytes: 412 }
                """)).contains("not compacted yet: 412 B");
        assertThat(openPage("cluster")).containsPattern("\\d [KMGT]iB").doesNotContainPattern("\\d [kMG]B");
    }

    private static void openDialog(String label) throws Exception {
        String button = "[...document.querySelectorAll('main button')].find(b => b.textContent === '" + label + "')";
        browser.await("!!" + button);
        browser.evaluate(button + ".click()");
    }

    @Test
    void overviewAndATopicAreShownWithoutAScriptError() throws Exception {
        assertThat(openPage("")).contains("Replicas responding").doesNotContain("undefined", "NaN", "[object");
        openPage("topics");
        browser.await("document.querySelector('main').textContent.includes('" + LONG_NAME + "')");
        openPage("topics/-looks");
        browser.await("document.querySelector('main').textContent.includes('-reads')");

        assertThat(browser.errors()).isEmpty();
    }

    @Test
    @LongRun
    void kafkaConsumerGroupShowsItsProtocolAndOffsets() throws Exception {
        String group = "dc/api/orders #1?+%2F" + XSS_PAYLOAD;
        String servers = KafkaTopics.bootstrapServers(cluster);
        KafkaTopics.create(servers, "visits-page", 2);
        for (String value : List.of("a", "b", "c")) {
            KafkaTopics.send(servers, "visits-page", value);
        }
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", servers))) {
            admin.alterConsumerGroupOffsets(
                            group, Map.of(new TopicPartition("visits-page", 0), new OffsetAndMetadata(1)))
                    .all()
                    .get();
        }

        String page =
                "groups/" + URLEncoder.encode(group, StandardCharsets.UTF_8).replace("+", "%20");
        openPage(page);
        browser.await("document.querySelector('main').textContent.includes('End offset')");

        assertThat(openPage(page).replaceAll("\\s+", " "))
                .contains(group, "Protocol Kafka", "visits-page 0 1 3 2", "visits-page 1 none 0 unknown")
                .doesNotContain("Pause", "delivery attempt", "Change settings", "In flight", "false", "undefined");
        assertThat(browser.errors()).isEmpty();
        cluster.runCli("group", "delete", group, "--yes");
        cluster.runCli("topic", "delete", "visits-page", "--yes");
    }

    @Test
    @LongRun
    void everyPageShowsItsDataAndEscapesText() throws Exception {
        for (String page : pages()) {
            String text = openPage(page);

            assertThat(text)
                    .as(page)
                    .isNotBlank()
                    .doesNotContain("undefined", "NaN", "[object", "not responding", "did not respond");
            assertThat(browser.evaluate("document.querySelectorAll('main img').length"))
                    .as(page)
                    .isEqualTo("0");
            assertThat(browser.evaluate("String(window.pwned)")).as(page).isEqualTo("undefined");
            assertThat(text).as(page + " has a time in UTC").doesNotContainPattern("\\dT\\d\\d:[\\d:.]+Z");
            for (int width : List.of(390, 1280)) {
                browser.setWidth(width);
                // Nothing is wider than the page, once charts have followed.
                browser.await("document.documentElement.scrollWidth <= " + width);
                assertThat(browser.evaluate(LAYOUT_CHECK_SCRIPT))
                        .as(page + " in " + width)
                        .isEmpty();
            }
        }
        assertThat(openPage("messages?topic=-looks")).contains("<img src=x");
        assertThat(openPage("topics/" + LONG_NAME)).contains(LONG_NAME);
        assertThat(openPage("dead/-reads")).contains("argosy dlq reasons -- -reads");
        var timer = cluster.cliJson("timer", "list").at("/items/0");
        String later =
                timer.get("messageId").asText() + "?topic=" + timer.get("topic").asText();
        openPage("timers");
        assertThat(browser.evaluate("document.querySelector('main td a').hash")).isEqualTo("#/messages/" + later);
        assertThat(openPage("messages/" + later)).contains("This message is scheduled for later delivery.");
        assertThat(browser.errors()).isEmpty();
    }

    @Test
    @LongRun
    void timesAreShownAndEnteredInTheBrowserTimeZone() throws Exception {
        browser.await("import('./session.js').then(session => session.call('messages?topic=-looks'))"
                + ".then(answer => !!(window.stored = answer.messages?.[0]?.storedAt))");
        Instant stored = Instant.parse(browser.evaluate("stored"));
        OffsetDateTime there = stored.atZone(ZONE).toOffsetDateTime();
        assertThat(openPage("messages?topic=-looks"))
                .contains(there.format(DateTimeFormatter.ofPattern("HH:mm:ss", Locale.ROOT)));

        browser.evaluate("document.querySelector('[name=from]').value = document.querySelector('td.num').innerText;"
                + " document.querySelector('main form').requestSubmit()");

        browser.await("/--from/.test(document.querySelector('main').innerText)");
        assertThat(browser.evaluate("document.querySelector('main').innerText"))
                .contains(
                        "--from " + there.format(DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ssxxx", Locale.ROOT)))
                .contains("<img src=x");
        assertThat(browser.evaluate("""
                import('./components.js').then(({ clock, parseLocalTime }) => [-400, -40, -1, 0, 1, 400].map(days => Math.floor(Date.now() / 1e3) * 1e3 + days * 864e5)
                  .filter(at => Date.parse(parseLocalTime(clock(at, true))) !== at).join()
                  + ['', '1h', '02-30', '25:00', '2026-01-31T12:00:00Z'].filter(text => parseLocalTime(text) !== text).join())
                """)).as("not read as it was shown").isEmpty();
        openPage("timers");
        browser.await("!!document.querySelector('.column')");
        assertThat(browser.evaluate(
                        "[...document.querySelectorAll('.column')].every(hour => /:00 /.test(hour.textContent))"))
                .isEqualTo("true");
    }

    /** Shows the page as if the console's answer had these fields, and returns its text. */
    private static String openPageWithStubbedResponse(String page, String fields) throws Exception {
        browser.evaluate("window.asks = fetch; window.fetch = async () => new Response(JSON.stringify("
                + "{ now: Date.now(), at: Date.now(), marks: {}, " + fields + " })); true");
        try {
            browser.evaluate("history.replaceState(null, '', '#/nowhere')");
            return openPage(page);
        } finally {
            browser.evaluate("window.fetch = asks; true");
        }
    }

    @Test
    @LongRun
    void messagePagesShowPriorityExpiryAndChosenIds() throws Exception {
        assertThat(openPageWithStubbedResponse("messages?topic=t", """
                topic: 't', whole: true, messages: [{ messageId: '1', topic: 't', keys: [], priority: 0,
                  storedAt: '2020-01-31T12:00:00Z', expiresAt: '2020-01-31T12:00:01Z' }]
                """)).contains("priority 0 · expired");
        assertThat(openPageWithStubbedResponse("messages?key=page-1", "topic: '', messages: [], foundAsId: true"))
                .contains("A message has the ID page-1");
    }

    @Test
    @LongRun
    void messageSearchDoesNotShowAnUnknownDeliveryStateAsUnread() throws Exception {
        String found = openPageWithStubbedResponse("messages?key=k", """
                user: 'clerk', topic: '', whole: true, messages: [{ outcomes: [] }, { waits: true, parked: true },
                  { outcomes: [{ name: 'billing', state: 'DONE', again: true }] }]
                  .map(m => ({ messageId: '1', topic: 't', storedAt: '2026-01-31T12:00:00Z', ...m }))
                """);

        assertThat(found)
                .contains(
                        "no consumer groups visible to you",
                        "transaction parked",
                        "acknowledged",
                        "will be redelivered")
                .doesNotContain("not read yet");
    }

    @Test
    @LongRun
    void backupPageShowsPeriodsGapsAndErrorsOrHowToEnableTheBackup() throws Exception {
        assertThat(openPage("backup"))
                .contains("has no backup", "backup.url", "argosy backup enable --broker-group g1");

        String text = openPageWithStubbedResponse("backup", """
                list: { items: [{ brokerGroup: 'g1', state: 'failing', lagMillis: 180000, sizeBytes: 12 << 20, windowMillis: 6048e5,
                  url: 's3://acme/prod', encrypted: true, problem: '<img src=x> timed out', damage: 'chunk 7 is missing',
                  restorableFrom: '2020-01-31T01:00:00Z', archivedUntil: '2020-01-31T04:00:00Z',
                  gaps: [{ from: '2020-01-31T02:00:00Z', until: '2020-01-31T03:00:00Z' }, { from: '2020-01-31T04:00:00Z' }] },
                  { brokerGroup: 'g2', state: 'off', url: 'file:/mnt/backup', gaps: [] }] },
                issues: [{ code: 'BACKUP_LAGS', kind: 'late', thing: 'g1', what: 'it is 3 min behind', next: '' }]
                """);

        assertThat(text.replace("2020-01-31", "").replaceAll("\\s+", " "))
                .contains(
                        "The backup of 1 broker group needs attention.",
                        "The backup of g1 is lagging",
                        "g1 failing s3://acme/prod",
                        "<img src=x> timed out",
                        "chunk 7 is missing",
                        "Lag 3 min",
                        "Size 12 MiB encrypted",
                        "restorable 06:45:00 07:45:00 gap 07:45:00 08:45:00"
                                + " restorable 08:45:00 09:45:00 gap 09:45:00 ongoing",
                        "To start the backup to file:/mnt/backup")
                .doesNotContain("undefined", "NaN");
        browser.setWidth(390);
        String badlyShown = browser.evaluate(LAYOUT_CHECK_SCRIPT);
        browser.setWidth(1280);
        assertThat(badlyShown).isEmpty();
    }

    @Test
    @LongRun
    void timestampsInUserContentAreNotConverted() throws Exception {
        String typed = "2026-01-31T12:00:00Z";

        String life = openPageWithStubbedResponse("messages/1", """
                life: { messageId: '1', keys: [], properties: {}, outcomes: [], whole: true, bornAt: '2026-02-01T00:00:00Z', events: [
                  { at: '2026-02-01T00:00:00Z', what: 'TAKEN', until: '2026-02-01T00:00:30Z', text: 'by job-%s, until 2026-02-01T00:00:30Z' }] }
                """.formatted(typed));
        String trouble = browser.evaluate("""
                import('./troubles.js').then(words => words.issueTexts({ code: 'PAUSED', until: '2026-02-01T00:00:30Z',
                  what: 'The consumer group is paused until 2026-02-01T00:00:30Z: import of %s.', next: '' })[0])
                """.formatted(typed));

        assertThat(List.of(life, trouble)).allSatisfy(text -> assertThat(text).contains(typed, "05:45:30"));
    }

    @Test
    @LongRun
    void chartTimeAxisSpansTheMeasuredPeriod() throws Exception {
        String topics = openPageWithStubbedResponse("topics", """
                all: 2, from: 0, items: [1, 30].map(steps => ({ name: 't', retentionMillis: 1, brokerGroups: [],
                  past: Array.from({ length: 288 }, (none, i) => (i < 288 - steps ? null : 5)) }))
                """);

        assertThat(topics).contains("3 hours");
        assertThat(
                        browser.evaluate(
                                "[...document.querySelectorAll('.spark .line')].map(line => Math.round(line.getBBox().width / 96 * 36)).join()"))
                .as("steps of five minutes")
                .isEqualTo("1,30");
    }

    @Test
    @LongRun
    void jsonBodiesAreIndentedWithoutChangingAnyToken() throws Exception {
        openPageWithStubbedResponse("messages/1", """
                life: { messageId: '1', keys: [], properties: {}, outcomes: [], events: [], whole: true, bornAt: '2026-02-01T00:00:00Z',
                  body: String.raw`{"id":12345678901234567891,"2":[1.10, {},[ ]],"note":"<img src=x>, \\"{a}\\": \\\\"}` }
                """);

        assertThat(browser.text("pre.message")).isEqualTo("""
                {
                  "id": 12345678901234567891,
                  "2": [
                    1.10,
                    {},
                    []
                  ],
                  "note": "<img src=x>, \\"{a}\\": \\\\"
                }""");
        assertThat(browser.text(".raw pre")).startsWith("{\"id\":123");
        assertThat(browser.evaluate("document.querySelectorAll('main img').length"))
                .isEqualTo("0");
        assertThat(browser.evaluate("""
                import('./json.js').then(({ formatJson }) => ['', 'text', '12', '{"a":', '[1] x', '['.repeat(5000) + ']'.repeat(5000)]
                  .every(text => formatJson(text) === null))
                """)).as("shown as they are").isEqualTo("true");
    }

    @Test
    @LongRun
    void binaryRecordIsShownInHexadecimalAndDownloadedExactly() throws Exception {
        assertThat(openPageWithStubbedResponse("messages/1", """
                life: { messageId: '1', keys: [], properties: {}, outcomes: [], events: [], whole: true, bornAt: '2026-02-01T00:00:00Z',
                  keyBase64: 'AAE=', bodyBase64: 'AAAAAAf/QQ==', binaryBytes: 7, schemaId: 7 }
                """))
                .contains("(binary, 7 B, Schema ID 7)", "00 00 00 00 07 ff 41", "......A", "0000  00 01");
        assertThat(browser.evaluate("""
                new Promise(resolve => {
                  const create = URL.createObjectURL, link = HTMLAnchorElement.prototype;
                  URL.createObjectURL = blob => { resolve(blob.arrayBuffer()); return ''; };
                  link.click = () => {};
                  document.querySelector('.download').click();
                  URL.createObjectURL = create;
                  delete link.click;
                }).then(bytes => new Uint8Array(bytes).join())
                """)).isEqualTo("0,0,0,0,7,255,65");
    }

    @Test
    @LongRun
    void timeRangeLimitsTheMessages() throws Exception {
        openPage("messages?topic=-looks");

        browser.evaluate("document.querySelector('[name=until]').value = '2001-02-03 04:05';"
                + " document.querySelector('main form').requestSubmit()");

        browser.await("/--to /.test(document.querySelector('main').innerText)");
        assertThat(browser.evaluate("document.querySelector('main').innerText"))
                .contains("--to 2001-02-03T04:05:00+05:45", "has no matching messages");
        assertThat(openPage("messages?topic=-looks&from=1h&until=2999-01-01")).contains("first");
    }

    @Test
    @LongRun
    void liveTailShowsANewMessageWithoutAReload() throws Exception {
        openPage("messages?topic=" + LONG_NAME);
        browser.click("main .acts a");
        browser.await("!!document.querySelector('[data-live]')");

        runInConsole("'produce', '-m', 'just arrived', '" + LONG_NAME + "'");

        browser.await("document.querySelector('main').innerText.includes('just arrived')");
        browser.click("main .acts a");
        browser.await("!location.hash.includes('live') && !document.querySelector('[data-live]')");
    }

    /** Runs a command as a button would, which is much faster than starting the CLI. */
    private static void runInConsole(String words) throws Exception {
        assertThat(browser.evaluate("import('./session.js').then(session => session.call('run', { method: 'POST',"
                        + " body: JSON.stringify({ words: [" + words + "] }) })).then(JSON.stringify)"))
                .containsAnyOf("\"exitCode\":0", "\"running\":true");
    }

    @Test
    @LongRun
    void lagChartUpdatesWithNewSamplesAndRatesAreLabelled() throws Exception {
        String text = openPageWithStubbedResponse("groups/g", """
                group: { clients: ['c'], attempts: 3 }, members: { c: 7.6 }, reasons: [], stepMillis: 6e4,
                figures: { state: 'GROWS', lag: 800, taking: 3.9, arriving: 80, clients: 1, topics: [] },
                past: Array.from({ length: 120 }, (none, i) => (i < 112 ? null : (i - 111) * 100))
                """);
        browser.await("!!document.querySelector('.chart .line')");

        assertThat(text).containsPattern("(?s)Acked/s\\s+3\\.9.*Delivered/s.*7\\.6");
        assertThat(browser.evaluate("""
                (([line, forecast, label], chart) => [line.width > chart.clientWidth / 2, line.height > chart.clientHeight / 2, forecast.y > label.y + label.height].join())(
                  ['.line', '.future', '.note.late'].map(part => document.querySelector('.chart ' + part).getBBox()), document.querySelector('.chart'))
                """))
                .as("wide, tall, and the forecast below its label")
                .isEqualTo("true,true,true");
        assertThat(browser.text(".chart .note.late"))
                .as("the label describes the end of the dashed line")
                .isEqualTo("in 3 s: 1,000");
    }

    @Test
    @LongRun
    void deadLetterCountInTheHeadlineMatchesTheTable() throws Exception {
        String deadLetters = "letters: { letters: 412, lookedAt: 412, reasons: [] }, figures: ";

        assertThat(openPageWithStubbedResponse("dead/g", deadLetters + "{ all: 406, deadLetters: 406 }"))
                .contains("412 dead-letter messages are pending")
                .doesNotContain("redriven");
        assertThat(openPageWithStubbedResponse("dead/h", deadLetters + "{ all: 406, deadLetters: 6 }"))
                .containsPattern("\\b12 dead-letter messages are pending");
    }

    @Test
    @LongRun
    void groupAndTopicListsShowRetriesExactRetentionAndZeroValues() throws Exception {
        String groups = openPageWithStubbedResponse("groups", """
                all: 1, from: 0, items: [{ name: 'g', state: 'FAILING', lag: 0, lagSeconds: 0, arriving: 0, taking: 0,
                  clients: 1, deadLetters: 0, pendingRetries: 20 }]
                """);
        assertThat(groups).contains("Pending retries: 20").doesNotContain("–");
        assertThat(browser.evaluate(LAYOUT_CHECK_SCRIPT)).isEmpty();

        String topics = openPageWithStubbedResponse("topics", """
                all: 2, from: 0, items: [36, 72].map(hours => ({ name: 't', retentionMillis: hours * 36e5, rate: 0,
                  messages: 0, storedBytes: 0, retainedBytes: 0, unreadBytes: 0, protected: true, brokerGroups: [],
                  past: [] }))
                """);
        assertThat(topics).contains("36h", "3d").doesNotContain("–");
    }

    @Test
    @LongRun
    void oneDeadLetterMessageIsRedrivenToItsOwnConsumerGroup() throws Exception {
        runInConsole("'topic', 'create', '--queues', '1', 'redriven-once'");
        runInConsole("'produce', '-m', 'stays', 'redriven-once'");
        runInConsole("'produce', '-m', 'returns', 'redriven-once'");
        runInConsole("'group', 'seek', '--to-earliest', '" + LONG_GROUP + "', 'redriven-once'");
        cluster.runCli("dlq", "move", LONG_GROUP, "redriven-once", "0", "0");
        cluster.runCli("dlq", "move", LONG_GROUP, "redriven-once", "0", "1");
        openPage("messages?topic=redriven-once");
        assertThat(openPage(browser.evaluate("document.querySelector('main td a').hash.slice(2)")))
                .contains("returns", "Moved to the dead-letter queue");

        browser.click(".lives button");
        browser.await(
                "/redrive 1 .*this consumer group only/.test(document.querySelector('dialog .answer').textContent)");
        browser.click("dialog button.main");
        browser.await("!document.querySelector('dialog') && !document.querySelector('.lives button')");

        openPage("messages?topic=redriven-once");
        assertThat(browser.evaluate(
                        "[...document.querySelectorAll('main .body')].map(body => body.textContent).join()"))
                .isEqualTo("returns,returns,stays");
    }

    @Test
    @LongRun
    void mobileMenuShowsTheBadgeOfTheWorstIssue() throws Exception {
        openPageWithStubbedResponse("transactions", """
                list: {}, marks: { dead: { count: 2, kind: 'late' }, cluster: { count: 1, kind: 'wrong' } }
                """);

        assertThat(browser.evaluate("document.querySelector('.menu .count.wrong')?.textContent ?? ''"))
                .isEqualTo("3");
    }

    @Test
    @LongRun
    void kafkaTransactionIsShownAsTextAndItsAbortNamesItsBeginIndex() throws Exception {
        openPageWithStubbedResponse("transactions", """
                list: { items: [{ protocol: 'kafka', state: 'open', transactionalId: '-<img src=x>', brokerGroup: 'g1',
                  coordinator: 'g2', beginIndex: 7, ageMillis: 700000, timeoutMillis: 900000, topics: ['orders'],
                  moreTopics: false }] }
                """);

        assertThat(browser.text("main"))
                .contains("-<img src=x>", "orders", "over 10 minutes")
                .doesNotContain("undefined", "false");
        browser.click("main .row-actions button");
        assertThat(browser.text("dialog code"))
                .isEqualTo("argosy txn abort --yes --broker-group g2 --begin-index 7 -- '-<img src=x>'");
        browser.evaluate("document.querySelector('dialog').close()");
    }

    @Test
    @LongRun
    void undeleteButtonRestoresADeletedTopic() throws Exception {
        cluster.retryCli(TIMEOUT, "raft", "features", "--raise");
        cluster.runCli("topic", "create", "mistake");
        cluster.runCli("topic", "delete", "mistake", "--yes");
        assertThat(openPage("deleted")).contains("mistake");

        browser.click("main tbody button");
        browser.await("!!document.querySelector('dialog[open]')");
        browser.evaluate("document.querySelector('dialog form').requestSubmit()");
        browser.await(
                "!document.querySelector('dialog[open]') && !document.querySelector('main').innerText.includes('mistake')");

        assertThat(cluster.runCli("topic", "list")).contains("mistake");
        cluster.runCli("topic", "delete", "mistake", "--for-good", "--yes");
    }

    @Test
    @LongRun
    void chinesePagesHaveNoEnglishSentences() throws Exception {
        browser.evaluate("import('./components.js').then(ui => ui.setPreference('lang', 'zh'))");
        try {
            for (String page : pages()) {
                openPage(page);
                assertThat(browser.evaluate(UI_TEXT_SCRIPT)).as(page).doesNotContainPattern(ENGLISH_REGEX);
            }
            for (String bad : List.of("problem", "lacks", "failed", "refused: true, failed")) {
                openPageWithStubbedResponse("transactions", "list: {}, " + bad + ": 'the words of a command'");
                assertThat(browser.evaluate(UI_TEXT_SCRIPT)).as(bad).doesNotContainPattern(ENGLISH_REGEX);
            }
        } finally {
            browser.evaluate("import('./components.js').then(ui => ui.setPreference('lang', 'en'))");
        }
    }

    @Test
    @LongRun
    void accessTokenIsPrivateToTheBrowserTab() throws Exception {
        browser.open("about:blank");
        browser.open(address.replaceFirst("\\?.*", "#/topics"));
        browser.await("!!document.querySelector('main table')");

        assertThat(browser.evaluate("document.cookie")).isEmpty();
        assertThat(browser.evaluate("sessionStorage.getItem('argosy.token:" + PROXY_PATH + "')"))
                .isEqualTo(address.replaceFirst(".*token=", ""));
    }

    @Test
    @LongRun
    void loggedInUserSeesOnlyPermittedResources() throws Exception {
        cluster.retryCli(TIMEOUT, "raft", "features", "--raise");
        String secret = cluster.createUser("clerk");
        cluster.runCli("acl", "grant", "clerk", "describe", "topic:-looks");
        cluster.runCli("cluster", "access", "log");
        try {
            browser.open(address);
            browser.await("!!document.querySelector('input[type=password]')");
            logIn("document", "guessed");
            browser.await("/there is no user 'clerk'/.test(document.querySelector('.refused').textContent)");
            assertLoginSurvivesStaleRejection(secret);

            assertThat(openPage("topics")).contains("-looks").doesNotContain(LONG_NAME);
            assertThat(openPage("messages?topic=-looks"))
                    .contains("not shown: requires permission to subscribe topic:-looks")
                    .doesNotContain("first", "onerror");
            assertThat(openPage("groups/-reads")).contains("lacks the permission to describe group:-reads");
            assertThat(openPage("topics/-looks"))
                    .contains("No consumer group visible to you subscribes to this topic.");
            for (String page : List.of("", "cluster", "backup", "clients", "dead", "timers", "transactions")) {
                assertThat(openPage(page))
                        .as(page)
                        .isNotBlank()
                        .doesNotContain("undefined", "NaN", "[object", LONG_NAME);
            }
            assertThat(browser.evaluate("document.cookie")).isEmpty();

            assertNewTabRequiresLogin(secret);
            browser.click("#guest button");
            browser.await("!!document.querySelector('input[type=password]')");
        } finally {
            cluster.runCli("cluster", "access", "off");
            cluster.runCli("user", "delete", "clerk", "--yes");
        }
        await().atMost(TIMEOUT).until(ConsoleIT::acceptsToken);
        browser.open(address);
        browser.await("!!document.querySelector('nav ul')");
    }

    /** A rejected request keeps the login form's input, and one that completes after the login keeps the page. */
    private static void assertLoginSurvivesStaleRejection(String secret) throws Exception {
        browser.evaluate("""
                import('./session.js').then(async session => {
                  const read = Response.prototype.json, form = document.querySelector('form');
                  const refusal = () => new Promise(begun => {
                    Response.prototype.json = async function () {
                      Response.prototype.json = read;
                      const json = await read.call(this);
                      await new Promise(end => begun(end));
                      return json;
                    };
                    window.answered = false;
                    session.call('overview').then(() => { window.answered = true; });
                  });
                  location.hash = '#/groups';
                  (await refusal())();
                  window.endRefusal = await refusal();
                  window.stayed = form.isConnected;
                })
                """);
        assertThat(browser.evaluate("stayed")).isEqualTo("true");
        logIn("document", secret);
        browser.await("!!document.querySelector('#guest button')");

        browser.evaluate("endRefusal()");

        browser.await("answered && !!document.querySelector('nav ul')");
    }

    /** The first tab sends no request meanwhile. Both tabs continue with the new login. */
    private static void assertNewTabRequiresLogin(String secret) throws Exception {
        browser.evaluate("window.other = open('#/clients'); true");
        browser.await("!!other.document.querySelector('#guest button')");
        openPage("messages?topic=-looks");

        browser.evaluate("other.document.querySelector('#guest button').click()");
        browser.await("!!other.document.querySelector('input[type=password]')");
        logIn("other.document", secret);
        browser.await(
                "!!other.document.querySelector('#guest button') && !other.document.querySelector('[aria-busy]')");

        assertThat(openPage("topics")).contains("-looks");
        browser.evaluate("other.location.hash = '#/topics'");
        browser.await("!!other.document.querySelector('main table')");
        browser.evaluate("other.close()");
    }

    private static void logIn(String document, String secret) throws Exception {
        browser.evaluate(document + ".querySelector('[name=user]').value = 'clerk'; " + document
                + ".querySelector('[name=secret]').value = '" + secret + "'; " + document
                + ".querySelector('form').requestSubmit()");
    }

    private static boolean acceptsToken() throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create(address.replaceFirst("\\?.*", "api/overview")))
                .header("X-Argosy-Console", address.replaceFirst(".*token=", ""))
                .build();
        var response = HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.discarding());
        return response.statusCode() == 200;
    }

    @Test
    @LongRun
    void pagesSurviveALeaderKillAndShowTheNewLeader() throws Exception {
        int killed = cluster.awaitLeader();
        openPage("cluster");
        browser.await("/leader: replica " + killed + "/.test(document.querySelector('main').innerText)");

        cluster.kill(killed);
        for (String page : pages()) {
            assertThat(openPage(page)).as(page).isNotBlank().doesNotContain("undefined", "NaN", "[object");
        }
        openPage("cluster");
        browser.await("/leader: replica \\d/.test(document.querySelector('main').innerText)" + " && !/leader: replica "
                + killed + "/.test(document.querySelector('main').innerText)");
        cluster.restart(killed);

        assertThat(browser.errors()).isEmpty();
    }

    @Test
    @LongRun
    void userRedrivesADeadLetterAndSeesTheEquivalentCliCommand() throws Exception {
        String text = openPage("dead/-reads");
        assertThat(text).contains("moved by an operator");

        browser.click("main button.main");
        assertThat(browser.evaluate("document.querySelector('dialog button.main').disabled"))
                .as("before the outcome shows, Enter does nothing")
                .isEqualTo("true");
        browser.await("/argosy dlq redrive/.test(document.querySelector('dialog code').textContent)");
        browser.await("/1/.test(document.querySelector('dialog .answer').textContent)");
        browser.click("dialog button.main");
        browser.await("!document.querySelector('dialog')");

        await().atMost(TIMEOUT).until(() -> {
            String list = cluster.runCli("message", "list", "-o", "json", "--", "-looks");
            return new ObjectMapper().readTree(list).path("items").size() == 3;
        });
    }
}
