package io.argosy.benchmarks.harness;

/**
 * One task for a {@link LoadWorker}. The worker creates the workload's topic on first use.
 *
 * @param leadInSeconds time under load before the measurement starts
 * @param seconds measured time
 * @param messages size of the backlog, for {@link Action#FILL}
 */
record LoadWorkerRequest(Action action, Workload workload, double leadInSeconds, double seconds, long messages) {

    enum Action {
        /**
         * Sends one message to establish the connection. This is done before any measurement, because on a newly
         * started cluster the first send can take longer than the whole measurement.
         */
        CONNECT,
        /** Sends the workload and measures its sends, or its deliveries if it has a consumer. */
        PRODUCE,
        /** Writes a backlog of messages to a topic. Later read tasks use this backlog instead of any earlier one. */
        FILL,
        /** Reads the previously written backlog of messages once, and measures the consumer's throughput. */
        DRAIN,
        /** Measures sends while a consumer repeatedly reads the backlog. */
        PRODUCE_DURING_DRAIN,
        DELETE_TOPIC
    }

    static LoadWorkerRequest connect(Workload workload) {
        return new LoadWorkerRequest(Action.CONNECT, workload, 0, 0, 0);
    }

    static LoadWorkerRequest produce(Workload workload, double leadInSeconds, double seconds) {
        return new LoadWorkerRequest(Action.PRODUCE, workload, leadInSeconds, seconds, 0);
    }

    static LoadWorkerRequest fillBacklog(Workload backlog, long messages) {
        return new LoadWorkerRequest(Action.FILL, backlog, 0, 0, messages);
    }

    static LoadWorkerRequest drainBacklog(Workload backlog) {
        return new LoadWorkerRequest(Action.DRAIN, backlog, 0, 0, 0);
    }

    /** Lets a tool read only as many messages as its previous read's rate allows in this time. */
    static LoadWorkerRequest drainBacklogFor(Workload backlog, double seconds) {
        return new LoadWorkerRequest(Action.DRAIN, backlog, 0, seconds, 0);
    }

    static LoadWorkerRequest produceDuringDrain(Workload workload, double leadInSeconds, double seconds) {
        return new LoadWorkerRequest(Action.PRODUCE_DURING_DRAIN, workload, leadInSeconds, seconds, 0);
    }

    static LoadWorkerRequest deleteTopic(Workload workload) {
        return new LoadWorkerRequest(Action.DELETE_TOPIC, workload, 0, 0, 0);
    }
}
