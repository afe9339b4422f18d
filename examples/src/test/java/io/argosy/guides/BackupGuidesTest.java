package io.argosy.guides;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.examples.ExamplesCluster;
import io.argosy.examples.ExamplesCluster.Outcome;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows the backup and standby procedures on {@link Machines}, compares the output with the pages, and checks which
 * messages each procedure keeps. {@link GuidesTest} checks that the Chinese pages have the same blocks.
 */
@Timeout(600)
final class BackupGuidesTest {

    private static final String BACKUP_PAGE = "docs/operate/backup-restore.md";
    private static final String STANDBY_PAGE = "docs/operate/standby.md";

    /** Includes the start of a server's JVM. */
    static final Duration TIMEOUT = Duration.ofMinutes(3);

    /** Matches what differs between runs in a page's output: an ellipsis, a time, a UUID, a duration or a size. */
    private static final Pattern RUN_SPECIFIC_OUTPUT_PATTERN =
            Pattern.compile("\\.\\.\\.|\\d{4}-[\\d-]+T[\\d:.]+Z|\\p{XDigit}{8}-[\\p{XDigit}-]{27}|\\b\\d+(s|KiB)\\b");

    private static final Pattern MESSAGE_BODY_PATTERN = Pattern.compile("\"body\":\"([^\"]*)\"");

    private static final Pattern HAND_OVER_OPTION_PATTERN = Pattern.compile("--expect-mark \\S+");

    @TempDir
    private Path directory;

    private Machines machines;

    /** The time that replaces the example times of the pages. */
    private Instant restoreTime = Instant.EPOCH;

    /** The option that the last hand-over printed, which replaces the placeholder of the pages. */
    private String printedHandOverOption = "--expect-mark MARK";

    @AfterEach
    void stopServers() throws IOException {
        if (machines != null) {
            machines.close();
        }
    }

    @Test
    @LongRun
    void threeNodeClusterSupportsPointInTimeRestoreAndSiteLossRecovery() throws Exception {
        deployWithBackup("mq1", "mq2", "mq3", "dr1", "dr2", "dr3");
        restoreTime = Instant.now();
        send("mq1", "bad");
        assertThat(readOrders("mq1")).containsExactly("first", "bad");

        runSection(BACKUP_PAGE, "Restore to a time");

        assertThat(readOrders("mq1")).containsExactly("first");
        send("mq1", "last");
        awaitUpload("mq1");

        machines.powerOff("mq");
        runSection(Page.section(STANDBY_PAGE, "Set up a standby").subList(0, 1));
        // The standby is stalled once the last upload is three minutes old.
        runUntil(
                "dr1",
                "argosy backup status --admin dr1:10913 || [ $? = 5 ]",
                Pattern.compile("(?s)(:10913 +(following|stalled) +100 %.*){3}").asPredicate());
        runSection(STANDBY_PAGE, "Take over when the site is gone");

        assertThat(readOrders("dr1")).containsExactly("first", "last");
    }

    @Test
    @LongRun
    void restoreDrillDoesNotAffectThePrimaryAndHandOverLosesNoMessages() throws Exception {
        deployWithBackup("mq1", "dr1", "drill1");
        runSection(BACKUP_PAGE, "Run a restore drill");
        runSection(STANDBY_PAGE, "Set up a standby");
        send("mq1", "last");

        runSection(STANDBY_PAGE, "Hand over without loss");
        assertThat(readOrders("dr1")).containsExactly("first", "last");

        send("dr1", "at the second site");
        runSection(STANDBY_PAGE, "Return to the first site");
        String printed = machines.run("dr1", "argosy backup hand-over --yes");
        String promotion = printed.substring(printed.indexOf("argosy backup promote"));
        assertThat(promotion).containsPattern(HAND_OVER_OPTION_PATTERN);
        machines.run("mq1", promotion.lines().findFirst().orElseThrow().replace("HOST:PORT", "mq1:10913"));
        assertThat(readOrders("mq1")).containsExactly("first", "last", "at the second site");
    }

    @Test
    @LongRun
    void developmentClusterIsRestoredToATime() throws Exception {
        List<Page.Block> blocks = Page.section(BACKUP_PAGE, "Restore a development cluster");
        machines = new Machines(directory, List.of(Machines.DEV_MACHINE));
        machines.run(Machines.DEV_MACHINE, "argosy dev; argosy topic create orders --queues 1");
        runSection(blocks.subList(0, 2));
        send(Machines.DEV_MACHINE, "first");
        restoreTime = Instant.now();
        send(Machines.DEV_MACHINE, "bad");
        awaitUpload(Machines.DEV_MACHINE);

        runSection(blocks.subList(2, blocks.size()));

        assertThat(readOrders(Machines.DEV_MACHINE)).containsExactly("first");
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

    /** Deploys a cluster with one message on the machines named mq, and gives the others the off-site files. */
    private void deployWithBackup(String... names) throws Exception {
        machines = new Machines(directory, List.of(names));
        Path conf = directory.resolve("conf");
        List<String> init = List.of("cluster", "init", "--hosts", "mq1,mq2,mq3", "--out", conf.toString());
        assertThat(ExamplesCluster.run(init, List.of()).exitCode()).isZero();
        for (String name : names) {
            if (name.startsWith("mq")) {
                machines.run(name, "sudo install -m 640 ../conf/* /etc/argosy/");
                machines.run(name, "sudo systemctl start argosy-namesrv argosy-broker@g1");
            }
        }
        awaitHealthy("mq1");
        machines.run("mq1", "argosy topic create orders --queues 1");
        send("mq1", "first");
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

    /** Runs each block on its machines. A block that only reads the status is repeated until it shows what the page does. */
    private void runSection(List<Page.Block> blocks) throws Exception {
        for (int i = 0; i < blocks.size(); i++) {
            Page.Block block = blocks.get(i);
            if (block.kind() != Page.Kind.SHELL) {
                continue;
            }
            boolean hasOutput = i + 1 < blocks.size() && blocks.get(i + 1).kind() == Page.Kind.OUTPUT;
            Predicate<String> expected =
                    outputMatcher(hasOutput ? blocks.get(i + 1).lines() : List.of());
            String script = block.text()
                    .replace("--expect-mark MARK", printedHandOverOption)
                    .replace("restore.to: 2027-01-15T14:05:00Z", "restore.to: " + restoreTime)
                    .replace("--restore-to 10m", "--restore-to " + restoreTime);
            boolean readOnly = block.lines().stream().allMatch(line -> line.matches("argosy \\w+ (status|list)\\b.*"));
            for (String machine :
                    block.machines().stream().filter(machines::hasMachine).toList()) {
                if (readOnly) {
                    runUntil(machine, script, expected);
                } else {
                    run(machine, script, block.location(), expected);
                }
                if (script.contains("systemctl restart")) {
                    awaitHealthy(machine);
                }
            }
        }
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
        HAND_OVER_OPTION_PATTERN
                .matcher(outcome.out())
                .results()
                .findFirst()
                .ifPresent(mark -> printedHandOverOption = mark.group());
    }

    private void awaitHealthy(String machine) {
        runUntil(machine, "argosy cluster status", printed -> printed.contains("LEADER"));
    }

    private void awaitUpload(String machine) {
        runUntil(
                machine,
                "argosy backup status -o json",
                Pattern.compile("\"lagBytes\" ?: ?0\\b").asPredicate());
    }

    private void send(String machine, String body) throws Exception {
        machines.run(machine, "argosy produce orders -m '" + body + "'");
    }

    private List<String> readOrders(String machine) throws Exception {
        awaitHealthy(machine);
        String printed = machines.run(machine, "argosy consume orders --until-end -o jsonl");
        return MESSAGE_BODY_PATTERN
                .matcher(printed)
                .results()
                .map(body -> body.group(1))
                .toList();
    }
}
