package io.argosy.raft.sim;

import java.util.Arrays;
import java.util.EnumSet;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * A seed, and what of that which it draws is overruled: to narrow a failure down, or to measure runs of one shape.
 *
 * @param excludedFaults kinds of faults that are left out
 * @param voters size of the group at bootstrap
 * @param durationSeconds virtual seconds of fault injection
 * @param requestsPerSecond requests per second
 * @param enabledFaultNumbers numbers of the nemesis's strikes that happen, the others don't; empty for all
 */
public record Plan(
        long seed,
        Set<FaultClass> excludedFaults,
        OptionalInt voters,
        OptionalInt durationSeconds,
        OptionalInt requestsPerSecond,
        Optional<Set<Integer>> enabledFaultNumbers) {

    public Plan {
        excludedFaults = excludedFaults.isEmpty() ? EnumSet.noneOf(FaultClass.class) : EnumSet.copyOf(excludedFaults);
        enabledFaultNumbers = enabledFaultNumbers.map(TreeSet::new);
    }

    /** The seed as it is. */
    public static Plan of(long seed) {
        return new Plan(
                seed,
                EnumSet.noneOf(FaultClass.class),
                OptionalInt.empty(),
                OptionalInt.empty(),
                OptionalInt.empty(),
                Optional.empty());
    }

    Plan withSeed(long other) {
        return new Plan(other, excludedFaults, voters, durationSeconds, requestsPerSecond, enabledFaultNumbers);
    }

    Plan withoutFaults(Set<FaultClass> kinds) {
        return new Plan(seed, kinds, voters, durationSeconds, requestsPerSecond, enabledFaultNumbers);
    }

    Plan withVoters(int count) {
        return new Plan(
                seed, excludedFaults, OptionalInt.of(count), durationSeconds, requestsPerSecond, enabledFaultNumbers);
    }

    Plan withSeconds(int virtualSeconds) {
        return new Plan(
                seed, excludedFaults, voters, OptionalInt.of(virtualSeconds), requestsPerSecond, enabledFaultNumbers);
    }

    Plan withRate(int requestsPerSecond) {
        return new Plan(
                seed, excludedFaults, voters, durationSeconds, OptionalInt.of(requestsPerSecond), enabledFaultNumbers);
    }

    Plan withFaultNumbers(Set<Integer> numbers) {
        return new Plan(seed, excludedFaults, voters, durationSeconds, requestsPerSecond, Optional.of(numbers));
    }

    /** A shape that has a name: five, a group to compare the speed of the simulator with. */
    Plan withPreset(String name) {
        if (!name.equals("five")) {
            throw new IllegalArgumentException("unknown shape " + name + ", there is: five");
        }
        return withVoters(5).withSeconds(60).withRate(100);
    }

    /** Takes one option of the command line, if it is one of the plan's. */
    Optional<Plan> withOption(String option, String value) {
        return switch (option) {
            case "--seed" -> Optional.of(withSeed(Long.parseLong(value)));
            case "--shape" -> Optional.of(withPreset(value));
            case "--voters" -> Optional.of(withVoters(Integer.parseInt(value)));
            case "--seconds" -> Optional.of(withSeconds(Integer.parseInt(value)));
            case "--rate" -> Optional.of(withRate(Integer.parseInt(value)));
            case "--without" ->
                Optional.of(withoutFaults(
                        Arrays.stream(value.split(",")).map(Plan::parseFault).collect(Collectors.toSet())));
            case "--strikes" ->
                Optional.of(withFaultNumbers(
                        value.equals("none")
                                ? Set.of()
                                : Arrays.stream(value.split(","))
                                        .map(Plan::parseFaultNumber)
                                        .collect(Collectors.toSet())));
            default -> Optional.empty();
        };
    }

    private static FaultClass parseFault(String name) {
        return Arrays.stream(FaultClass.values())
                .filter(faultClass -> faultClass.name().equalsIgnoreCase(name))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("--without takes kinds of faults, not '" + name + "': "
                        + Arrays.stream(FaultClass.values())
                                .map(FaultClass::name)
                                .collect(Collectors.joining(", "))));
    }

    private static int parseFaultNumber(String number) {
        try {
            return Integer.parseInt(number);
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException("--strikes takes numbers with commas, or none, not '" + number + "'", e);
        }
    }

    /** The options that make this plan. */
    String toCommandLineOptions() {
        return "--seed " + seed + formatOverrideOptions();
    }

    /** The options that make it from its seed. */
    String formatOverrideOptions() {
        StringBuilder out = new StringBuilder();
        if (!excludedFaults.isEmpty()) {
            out.append(" --without ")
                    .append(excludedFaults.stream().map(FaultClass::name).collect(Collectors.joining(",")));
        }
        voters.ifPresent(count -> out.append(" --voters ").append(count));
        durationSeconds.ifPresent(count -> out.append(" --seconds ").append(count));
        requestsPerSecond.ifPresent(count -> out.append(" --rate ").append(count));
        enabledFaultNumbers.ifPresent(numbers -> out.append(" --strikes ")
                .append(
                        numbers.isEmpty()
                                ? "none"
                                : numbers.stream().map(String::valueOf).collect(Collectors.joining(","))));
        return out.toString();
    }
}
