package io.argosy.build;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.parsers.ParserConfigurationException;
import org.w3c.dom.Element;
import org.w3c.dom.NodeList;
import org.xml.sax.SAXException;

/**
 * Summarizes the Surefire and Failsafe reports of all modules for {@code verify.sh}. Exits with code 1 if a test failed
 * or none ran. With {@code --strict}, a skipped test fails too, unless it belongs to another kind of run. With
 * {@code --part FILE}, only the classes listed in the file count, and each of them must have run.
 */
final class TestReport {

    /** The skip reason of a test that belongs to the ordinary, the long or the release run. */
    private static final Pattern OTHER_RUN =
            Pattern.compile("belongs to (the \\w+ run: scripts/verify\\.sh( --\\w+)?)");

    private static final int SLOWEST = 20;
    private static final int TRACE_LINES_MAX = 60;
    private static final Set<String> FRAMEWORK_FRAMES =
            Set.of("at org.junit.", "at org.apache.maven.", "at java.base/jdk.internal.", "at java.base/java.util.");

    private record TestClass(String module, String name, double seconds) {}

    private final List<TestClass> classes = new ArrayList<>();
    private final List<String> failures = new ArrayList<>();
    private final Map<String, Integer> skipsByReason = new TreeMap<>();
    private int passed;
    private final Map<String, Integer> skipsByRun = new TreeMap<>();

    public static void main(String[] arguments) throws Exception {
        List<String> options = List.of(arguments);
        int partOption = options.indexOf("--part");
        List<String> part = partOption < 0 ? List.of() : Files.readAllLines(Path.of(options.get(partOption + 1)));
        TestReport report = new TestReport();
        try (Stream<Path> files = Files.find(Path.of(""), 5, (file, attributes) -> isReport(file))) {
            for (Path file : files.sorted().toList()) {
                String testClass = file.getFileName().toString().replaceAll("^TEST-|(\\$.*)?\\.xml$", "");
                if (part.isEmpty() || part.contains(testClass)) {
                    report.read(file);
                }
            }
        }
        if (!part.isEmpty()) {
            report.requireAllToHaveRun(part);
        }
        System.exit(report.print(options.contains("--strict")) ? 0 : 1);
    }

    private void requireAllToHaveRun(List<String> part) {
        for (String name : part) {
            if (classes.stream().noneMatch(each -> (each.name + '$').startsWith(name + '$'))) {
                failures.add("FAILED " + name + ": the class belongs to this part, but has no report");
            }
        }
        if (skipsByRun.keySet().stream().anyMatch(run -> run.startsWith("the long run"))) {
            failures.add("FAILED: tests of the long run were skipped in the long run");
        }
    }

    private static boolean isReport(Path file) {
        return file.toString().matches("((libs|client|tools)/)?[^/]+/target/(surefire|failsafe)-reports/TEST-.*\\.xml");
    }

    private void read(Path file) throws IOException, ParserConfigurationException, SAXException {
        Element suite = DocumentBuilderFactory.newInstance()
                .newDocumentBuilder()
                .parse(file.toFile())
                .getDocumentElement();
        String name = suite.getAttribute("name");
        double seconds = Double.parseDouble(suite.getAttribute("time").replace(",", ""));
        classes.add(new TestClass(file.getName(file.getNameCount() - 4).toString(), name, seconds));
        Path output = file.resolveSibling(name + "-output.txt");
        for (Element test : children(suite, "testcase")) {
            List<Element> problems = children(test, "failure");
            problems.addAll(children(test, "error"));
            List<Element> skips = children(test, "skipped");
            if (!problems.isEmpty()) {
                failures.add("FAILED " + name + "." + test.getAttribute("name") + "\n"
                        + shorten(problems.get(0).getTextContent()) + "\n  Report: " + file
                        + (Files.exists(output) ? "\n  Log: " + output : ""));
            } else if (!skips.isEmpty()) {
                countSkip(name, skips.get(0));
            } else {
                passed++;
            }
        }
    }

    private void countSkip(String testClass, Element skip) {
        String reason = (skip.getAttribute("message") + "\n" + skip.getTextContent()).strip();
        Matcher otherRun = OTHER_RUN.matcher(reason);
        if (otherRun.find()) {
            skipsByRun.merge(otherRun.group(1), 1, Integer::sum);
        } else {
            String firstLine = reason.lines().findFirst().orElse("no reason given");
            String cause = firstLine.replaceFirst(".*(SKIPPED|Assumption failed): ", "");
            skipsByReason.merge(testClass + ": " + cause, 1, Integer::sum);
        }
    }

    private static List<Element> children(Element parent, String tag) {
        NodeList nodes = parent.getElementsByTagName(tag);
        List<Element> elements = new ArrayList<>();
        for (int i = 0; i < nodes.getLength(); i++) {
            elements.add((Element) nodes.item(i));
        }
        return elements;
    }

    private static String shorten(String stackTrace) {
        List<String> lines = stackTrace
                .lines()
                .filter(line -> FRAMEWORK_FRAMES.stream().noneMatch(line.strip()::startsWith))
                .toList();
        if (lines.size() <= TRACE_LINES_MAX) {
            return String.join("\n", lines);
        }
        return String.join("\n", lines.subList(0, TRACE_LINES_MAX / 2)) + "\n  [...]\n"
                + String.join("\n", lines.subList(lines.size() - TRACE_LINES_MAX / 2, lines.size()));
    }

    /** Returns whether the run passed. */
    private boolean print(boolean strict) {
        System.out.println("Slowest test classes, in seconds:");
        classes.stream()
                .sorted(Comparator.comparingDouble(TestClass::seconds).reversed())
                .limit(SLOWEST)
                .forEach(each ->
                        System.out.printf(Locale.ROOT, "%8.1f  %-12s %s%n", each.seconds, each.module, each.name));
        System.out.println("Modules, in seconds:");
        Map<String, Double> secondsByModule = new TreeMap<>();
        classes.forEach(each -> secondsByModule.merge(each.module, each.seconds, Double::sum));
        secondsByModule.forEach((module, seconds) -> System.out.printf(Locale.ROOT, "%8.1f  %s%n", seconds, module));

        failures.forEach(failure -> System.out.println("\n" + failure + "\n"));
        String label = strict ? "FAILED (--strict): skipped" : "Skipped";
        skipsByReason.forEach((reason, count) -> System.out.println(label + " " + count + " in " + reason));
        skipsByRun.forEach((run, count) -> System.out.println("Skipped " + count + " that belong to " + run));
        int skipped = Stream.concat(skipsByReason.values().stream(), skipsByRun.values().stream())
                .reduce(0, Integer::sum);
        System.out.println(passed + " passed, " + failures.size() + " failed, " + skipped + " skipped");
        return passed > 0 && failures.isEmpty() && (!strict || skipsByReason.isEmpty());
    }
}
