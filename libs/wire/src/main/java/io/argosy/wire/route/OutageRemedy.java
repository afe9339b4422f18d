package io.argosy.wire.route;

/** Tells an operator what to do about a broker group that is down. Brokers and tools give the same advice (docs/adr/0131). */
public final class OutageRemedy {

    private OutageRemedy() {}

    public static String of(String brokerGroup) {
        return "Start it. Only if its data is permanently lost, run 'argosy broker-group forget " + brokerGroup + "'";
    }
}
