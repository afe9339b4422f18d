package io.argosy.client.sim;

import java.util.random.RandomGenerator;

/**
 * How likely each thing goes wrong, per event. Each world draws its own mixture, with most faults absent: what many
 * faults at once hide, few show.
 *
 * @param synchronousCallCloseProbability a call ends before the method that caused it has returned
 * @param sendExceptionRate gRPC throws when a message is given to it; the message may have left all the same
 * @param callCloseRate a call ends by itself
 * @param callHangProbability nothing comes or goes on a call any more, and neither side is told
 * @param delayedCancellationProbability the end of a cancelled call is told up to seconds later
 * @param busyResponseRate a server refuses for a moment
 * @param unknownOutcomeRate a batch is answered with "perhaps"
 */
public record Faults(
        double synchronousCallCloseProbability,
        double sendExceptionRate,
        double callCloseRate,
        double callHangProbability,
        double delayedCancellationProbability,
        double busyResponseRate,
        double unknownOutcomeRate) {

    public static final Faults NONE = new Faults(0, 0, 0, 0, 0, 0, 0);

    public static Faults randomFaults(RandomGenerator random) {
        return new Faults(
                randomProbability(random),
                randomProbability(random),
                randomProbability(random),
                randomProbability(random),
                randomProbability(random),
                randomProbability(random),
                randomProbability(random));
    }

    private static double randomProbability(RandomGenerator random) {
        return switch (random.nextInt(4)) {
            case 0 -> 0.02;
            case 1 -> 0.2;
            default -> 0;
        };
    }
}
