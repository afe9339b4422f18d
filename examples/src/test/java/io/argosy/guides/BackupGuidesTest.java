package io.argosy.guides;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.client.ArgosyClient;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.examples.ExamplesCluster;
import io.argosy.examples.ExamplesCluster.Outcome;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows the backup and standby procedures on {@link Machines} with three broker groups, compares the output with the pages, and checks which
 * messages each procedure keeps. {@link GuidesTest} checks that the Chinese pages have the same blocks.
 */
@Timeout(900)
final class BackupGuidesTest {

    private static final String BACKUP_PAGE = "docs/operate/backup-restore.md";
    private static final String STANDBY_PAGE = "docs/operate/standby.md";

    /** Includes the start of a server's JVM. */
    static final Duration TIMEOUT = Duration.ofMinutes(3);

    /** Matches what differs between runs in a page's output: an ellipsis, a time, a UUID, a duration or a size. */
    private static final Pattern RUN_SPECIFIC_OUTPUT_PATTERN =
            Pattern.compile("\\.\\.\\.|\\d{4}-[\\d-]+T[\\d:.]+Z|\\p{XDigit}{8}-[\\p{XDigit}-]{27}|\\b\\d+(s|KiB)\\b");

    private static final Pattern MESSAGE_BODY_PATTERN = Pattern.compile("\"body\":\"([^\"]*)\"");

    private static final Pattern HAND_OVER_OPTION_PATTERN = Pattern.compile("(--expect-mark g\\S+ ?)+");

    private static final Pattern HERE_DOCUMENT = Pattern.compile("(?s)<<'EOF'\n.*?\nEOF");

    /** Each has a topic of its own, {@code orders-NAME}. */
    private static final List<String> BROKER_GROUPS = List.of("g1", "g2", "g3");

    @TempDir
    private Path directory;

    private Machines machines;

    /** The time that replaces the example times of the pages. */
    private Instant restoreTime = Instant.EPOCH;

    /** The option that the last hand-over printed, which replaces the placeholder of the pages. */
    private String printedHandOverOption = "--expect-mark MARK";

    /** The commands that the pages have run, with one for each machine and without repetitions while waiting. */
    private int commandCount;

    private final StringBuilder printedByPages = new StringBuilder();

    @AfterEach
    void stopServers() throws IOException {
        if (machines != null) {
            machines.close();
        }
    }

    @Test
    @LongRun
    void threeMachinesSetUpTheBackupWithoutAFailedSendAndRestoreAllOrOneBrokerGroup() throws Exception {
        deploy("mq1", "mq2", "mq3");
        assertThat(whileSending(() -> runSection(BACKUP_PAGE, "Set up the backup")))
                .isPositive();
        assertThat(commandCount).isEqualTo(8);
        // The producer retries, so it would not notice a short restart.
        assertThat(Page.section(BACKUP_PAGE, "Set up the backup"))
                .noneMatch(block -> block.text().matches("(?s).*(systemctl|argosy replica).*"));
        restoreTime = Instant.now();
        send("mq1", "bad");
        assertOrders("mq1", "first", "bad");

        commandCount = 0;
        runSection(BACKUP_PAGE, "Restore to a time");

        assertThat(commandCount).isEqualTo(11);
        assertThat(printedByPages).containsOnlyOnce("no Kafka transaction across broker groups");
        assertOrders("mq1", "first");

        for (String machine : List.of("mq1", "mq2", "mq3")) {
            machines.run(machine, "rm -r var/lib/argosy/broker-g2.before-restore");
        }
        awaitUpload("mq1");
        restoreTime = Instant.now();
        send("mq1", "last");
        List<Page.Block> restore = Page.section(BACKUP_PAGE, "Restore to a time");
        runSection(restore.subList(0, 3), BackupGuidesTest::onlyForG2);
        machines.run("mq1", "argosy produce orders-g1 -m 'during the restore'");
        runSection(restore.subList(3, restore.size()), BackupGuidesTest::onlyForG2);

        awaitHealthy("mq1");
        assertThat(read("mq1", "orders-g1")).containsExactly("first", "last", "during the restore");
        assertThat(read("mq1", "orders-g2")).containsExactly("first");
        assertThat(read("mq1", "orders-g3")).containsExactly("first", "last");
    }

    /** Changes a command as the page says, and an output to match. */
    private static String onlyForG2(String text) {
        return text.replaceAll("(argosy backup \\S+)", "$1 --broker-group g2")
                .replace(" --all ", " g2 ")
                .replaceAll("(?m)^g1 ", "g2 ")
                .replace(":10913", ":10923");
    }

    @Test
    @LongRun
    void standbyTakesOverAfterTheSiteIsLost() throws Exception {
        deployWithBackup("mq1", "dr1", "dr2", "dr3");
        send("mq1", "last");
        awaitUpload("mq1");

        machines.powerOff("mq");
        runSection(Page.section(STANDBY_PAGE, "Set up a standby").subList(0, 1));
        // The standby is stalled once the last upload is three minutes old.
        runUntil(
                "dr1",
                "argosy backup status --config /etc/argosy/brokers.yaml || [ $? = 5 ]",
                Pattern.compile("(?s)( (following|stalled) +100 %.*?){9}").asPredicate());
        runSection(STANDBY_PAGE, "Take over when the site is gone");

        assertOrders("dr1", "first", "last");
    }

    @Test
    @LongRun
    void drillAndAbandonedRestoreLeaveThePrimaryIntactAndHandOverLosesNoMessages() throws Exception {
        deployWithBackup("mq1", "dr1", "drill1");
        runSection(BACKUP_PAGE, "Run a restore drill");

        restoreTime = Instant.now();
        send("mq1", "last");
        List<Page.Block> restore = Page.section(BACKUP_PAGE, "Restore to a time");
        Page.Block prepare = restore.get(2);
        String cancel = prepare.text().replaceAll("--to .*", "--cancel");
        assertThat(machines.run("mq1", prepare.text().replaceAll("--to .*", "--standby"), "too early")
                        .out())
                .contains("nothing was changed", "is running");
        runSection(restore.subList(0, 6));
        assertThat(machines.run("mq1", cancel, "too early").out()).contains("nothing was changed", "is running");
        machines.run("mq1", "argosy replica stop --all --machines mq1");
        machines.run("mq1", cancel);
        machines.run("mq1", "argosy replica start --all --machines mq1");
        runUntil("mq1", "argosy backup hand-over --cancel", printed -> printed.contains("g1, g2, g3"));
        assertOrders("mq1", "first", "last");

        runSection(STANDBY_PAGE, "Set up a standby");
        runSection(STANDBY_PAGE, "Hand over without loss");
        assertOrders("dr1", "first", "last");

        send("dr1", "at the second site");
        runSection(STANDBY_PAGE, "Return to the first site");
        String printed = machines.run("dr1", "argosy backup hand-over --yes");
        String promotion = printed.substring(printed.indexOf("argosy backup promote"));
        assertThat(promotion).containsPattern(HAND_OVER_OPTION_PATTERN);
        machines.run(
                "mq1",
                promotion.lines().findFirst().orElseThrow().replace("HOST:PORT", "mq1:10913,mq1:10923,mq1:10933"));
        assertOrders("mq1", "first", "last", "at the second site");
    }

    @Test
    @LongRun
    void developmentClusterIsRestoredToATime() throws Exception {
        List<Page.Block> blocks = Page.section(BACKUP_PAGE, "Restore a development cluster");
        machines = new Machines(directory, List.of(Machines.DEV_MACHINE));
        machines.run(Machines.DEV_MACHINE, "argosy dev; argosy topic create orders --queues 1");
        runSection(blocks.subList(0, 2));
        machines.run(Machines.DEV_MACHINE, "argosy produce orders -m first");
        restoreTime = Instant.now();
        machines.run(Machines.DEV_MACHINE, "argosy produce orders -m bad");
        awaitUpload(Machines.DEV_MACHINE);

        runSection(blocks.subList(2, blocks.size()));

        awaitHealthy(Machines.DEV_MACHINE);
        assertThat(read(Machines.DEV_MACHINE, "orders")).containsExactly("first");
    }

    /** Outside the Kafka guide, a new block that names machines must be added here, or no test would run it. */
    @Test
    void everyGuideCodeBlockThatNamesAMachineIsRun() throws IOException {
        List<Page.Block> followed = new ArrayList<>(List.of(CiScriptTest.script()));
        for (String heading : List.of(
                "Set up the backup",
                "Verify the backup",
                "Restore to a time",
                "Restore a development cluster",
                "Run a restore drill")) {
            followed.addAll(Page.section(BACKUP_PAGE, heading));
        }
        for (String heading : List.of(
                "Set up a standby",
                "Take over when the site is gone",
                "Hand over without loss",
                "Return to the first site")) {
            followed.addAll(Page.section(STANDBY_PAGE, heading));
        }

        for (String page : Manual.userPages()) {
            if (!page.startsWith("docs/zh/")
                    && !List.of(KafkaGuideTest.PAGE, KafkaMigrationGuideTest.PAGE)
                            .contains(page)) {
                assertThat(Page.read(page).blocks())
                        .filteredOn(block -> !block.machines().isEmpty())
                        .isSubsetOf(followed);
            }
        }
    }

    /** Deploys a cluster with one message in each broker group on the machines named mq. */
    private void deploy(String... names) throws Exception {
        machines = new Machines(directory, List.of(names));
        String init = "cluster init --hosts mq1,mq2,mq3 --groups 3 --storage 3GiB --out";
        List<String> arguments = new ArrayList<>(List.of(init.split(" ")));
        arguments.add(directory.resolve("conf").toString());
        assertThat(ExamplesCluster.run(arguments, List.of()).exitCode()).isZero();
        for (String name : names) {
            if (name.startsWith("mq")) {
                machines.run(name, "sudo install -m 640 ../conf/*.* /etc/argosy/");
                machines.run(name, "sudo systemctl start argosy-namesrv argosy-broker");
            }
        }
        awaitHealthy("mq1");
        machines.run("mq1", "argosy topic create orders --queues 3 --groups 3");
        for (String group : BROKER_GROUPS) {
            machines.run("mq1", "argosy topic create orders-" + group + " --queues 1 --broker-group " + group);
        }
        send("mq1", "first");
    }

    private interface Procedure {
        void run() throws Exception;
    }

    /** Sends to all broker groups during the procedure, and returns the number of sends. Fails if a send fails. */
    private int whileSending(Procedure procedure) throws Exception {
        AtomicBoolean running = new AtomicBoolean(true);
        try (ArgosyClient client = ExamplesCluster.client(machines.endpoints("mq1"));
                Producer producer = client.producer().build()) {
            CompletableFuture<Integer> sends = CompletableFuture.supplyAsync(
                    () -> {
                        int count = 0;
                        while (running.get()) {
                            var _ = producer.send(Message.of("orders", "load".getBytes(StandardCharsets.UTF_8)));
                            count++;
                        }
                        return count;
                    },
                    task -> new Thread(task, "sender").start());
            try {
                procedure.run();
            } finally {
                running.set(false);
            }
            return sends.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        }
    }

    /** Also sets up the backup, and gives the other machines the off-site files. */
    private void deployWithBackup(String... names) throws Exception {
        deploy(names);
        runSection(BACKUP_PAGE, "Set up the backup");
        runSection(BACKUP_PAGE, "Verify the backup");
        for (String name : names) {
            if (!name.startsWith("mq")) {
                Files.copy(
                        machines.homeDirectory("mq1").resolve("argosy-config.tgz"),
                        machines.homeDirectory(name).resolve("argosy-config.tgz"));
            }
        }
    }

    private void runSection(String page, String heading) throws Exception {
        runSection(Page.section(page, heading));
    }

    private void runSection(List<Page.Block> blocks) throws Exception {
        runSection(blocks, UnaryOperator.identity());
    }

    /**
     * Runs each block on its machines. A block that only reads the status is repeated until it shows what the page does.
     *
     * @param edit changes the commands and the expected lines
     */
    private void runSection(List<Page.Block> blocks, UnaryOperator<String> edit) throws Exception {
        for (int i = 0; i < blocks.size(); i++) {
            Page.Block block = blocks.get(i);
            if (block.kind() != Page.Kind.SHELL) {
                continue;
            }
            boolean hasOutput = i + 1 < blocks.size() && blocks.get(i + 1).kind() == Page.Kind.OUTPUT;
            List<String> output = hasOutput ? blocks.get(i + 1).lines() : List.of();
            Predicate<String> expected = outputMatcher(output.stream().map(edit).toList());
            String script = edit.apply(block.text())
                    .replace("--expect-mark MARK", printedHandOverOption)
                    .replace("--to 2027-01-15T14:05:00Z", "--to " + restoreTime)
                    .replace("--restore-to 10m", "--restore-to " + restoreTime);
            boolean readOnly = block.lines().stream().allMatch(line -> line.matches("argosy \\w+ (status|list)\\b.*"));
            for (String machine :
                    block.machines().stream().filter(machines::hasMachine).toList()) {
                commandCount += countCommands(script);
                if (readOnly) {
                    runUntil(machine, script, expected.and(BackupGuidesTest::noBrokerGroupIsPending));
                } else {
                    run(machine, script, block.location(), expected);
                }
            }
        }
    }

    private static int countCommands(String script) {
        return (int) HERE_DOCUMENT
                .matcher(script.replace("\\\n", ""))
                .replaceAll("")
                .lines()
                .count();
    }

    /** The pages show the rows of one broker group, and tell the reader to wait for all. */
    private static boolean noBrokerGroupIsPending(String status) {
        return !Pattern.compile("(?m)^g\\d .* (starting|waiting|replaying) ")
                .matcher(status)
                .find();
    }

    /** Returns a test for output that contains the lines in order, apart from their spacing and variable parts. */
    private Predicate<String> outputMatcher(List<String> lines) {
        String pattern = lines.stream()
                .filter(machines::hasAllMachinesIn)
                .map(line -> Stream.of(RUN_SPECIFIC_OUTPUT_PATTERN.split(line.replaceAll(" +", " "), -1))
                        .map(Pattern::quote)
                        .collect(Collectors.joining(".+")))
                .collect(Collectors.joining("\n"));
        return printed -> Pattern.compile(pattern)
                .matcher(printed.replaceAll(" +", " ").replace(" \n", "\n"))
                .find();
    }

    private void runUntil(String machine, String script, Predicate<String> expected) {
        await().atMost(TIMEOUT)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(500))
                .untilAsserted(() -> run(machine, script, script, expected));
    }

    private void run(String machine, String script, String where, Predicate<String> expected) throws Exception {
        Outcome outcome = machines.run(machine, script, where);
        if (outcome.exitCode() != 0 || !expected.test(outcome.out())) {
            throw new AssertionError("unexpected result of %s on %s: exit code %s, output:%n%s%s"
                    .formatted(where, machine, outcome.exitCode(), outcome.out(), machines.logs()));
        }
        printedByPages.append(outcome.out());
        HAND_OVER_OPTION_PATTERN
                .matcher(outcome.out())
                .results()
                .findFirst()
                .ifPresent(mark -> printedHandOverOption = mark.group());
    }

    private void awaitHealthy(String machine) {
        int leaders = brokerGroupCount(machine);
        runUntil(
                machine,
                "argosy cluster status",
                printed ->
                        Pattern.compile(" LEADER ").matcher(printed).results().count() == leaders);
    }

    private void awaitUpload(String machine) {
        Pattern uploaded = Pattern.compile("\"lagBytes\" ?: ?0\\b");
        runUntil(
                machine,
                "argosy backup status -o json",
                printed -> printed.contains("archiving")
                        && !printed.contains("starting")
                        && uploaded.matcher(printed).results().count() == brokerGroupCount(machine));
    }

    private static int brokerGroupCount(String machine) {
        return machine.equals(Machines.DEV_MACHINE) ? 1 : BROKER_GROUPS.size();
    }

    private void send(String machine, String body) throws Exception {
        for (String group : BROKER_GROUPS) {
            machines.run(machine, "argosy produce orders-" + group + " -m '" + body + "'");
        }
    }

    private void assertOrders(String machine, String... bodies) throws Exception {
        awaitHealthy(machine);
        for (String group : BROKER_GROUPS) {
            assertThat(read(machine, "orders-" + group)).as(group).containsExactly(bodies);
        }
    }

    private List<String> read(String machine, String topic) throws Exception {
        String printed = machines.run(machine, "argosy consume " + topic + " --until-end -o jsonl");
        return MESSAGE_BODY_PATTERN
                .matcher(printed)
                .results()
                .map(body -> body.group(1))
                .toList();
    }
}
