package io.argosy.embedded;

/** The former name of {@link PortBlockReservation}, which documents the methods. Existing programs refer to it. */
public final class PortClaim implements AutoCloseable {

    private final PortBlockReservation reservation;

    private PortClaim(PortBlockReservation reservation) {
        this.reservation = reservation;
    }

    public static PortClaim take(int groups) {
        return new PortClaim(PortBlockReservation.take(groups));
    }

    public DevPorts ports() {
        return reservation.ports();
    }

    @Override
    public void close() {
        reservation.close();
    }
}
