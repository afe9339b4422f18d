package io.argosy.client.sim;

import java.util.random.RandomGenerator;

/**
 * How likely each thing goes wrong, per event. Each world draws its own mixture, with most faults absent: what many
 * faults at once hide, few show.
 *
 * @param endsInside a call ends before the method that caused it has returned
 * @param throwsOnSend gRPC throws when a message is given to it; the message may have left all the same
 * @param ends a call ends by itself
 * @param hangs nothing comes or goes on a call any more, and neither side is told
 * @param cancelsLate the end of a cancelled call is told up to seconds later
 * @param busy a server refuses for a moment
 * @param unknown a batch is answered with "perhaps"
 */
public record Faults(
        double endsInside,
        double throwsOnSend,
        double ends,
        double hangs,
        double cancelsLate,
        double busy,
        double unknown) {

    public static final Faults NONE = new Faults(0, 0, 0, 0, 0, 0, 0);

    public static Faults draw(RandomGenerator random) {
        return new Faults(
                some(random), some(random), some(random), some(random), some(random), some(random), some(random));
    }

    private static double some(RandomGenerator random) {
        return switch (random.nextInt(4)) {
            case 0 -> 0.02;
            case 1 -> 0.2;
            default -> 0;
        };
    }
}
