package io.argosy.benchmarks;

/**
 * One task for a {@link LoadWorker}. The worker creates the workload's topic on first use.
 *
 * @param leadInSeconds time under load before the measurement starts
 * @param seconds measured time
 * @param messages size of the backlog, for {@link Action#FILL}
 */
record WorkerRequest(Action action, Workload workload, double leadInSeconds, double seconds, long messages) {

    /** The kinds of task. */
    enum Action {
        /** Sends one message, which can take a cold system longer than a whole run. */
        CONNECT,
        /** Sends the workload and measures it. */
        PRODUCE,
        /** Replaces the worker's backlog with a new one. */
        FILL,
        /** Reads the backlog once and measures that. */
        DRAIN,
        /** Sends the workload and measures it, while a consumer reads the backlog repeatedly. */
        PRODUCE_DURING_DRAIN,
        DELETE_TOPIC
    }

    static WorkerRequest connect(Workload workload) {
        return new WorkerRequest(Action.CONNECT, workload, 0, 0, 0);
    }

    static WorkerRequest produce(Workload workload, double leadInSeconds, double seconds) {
        return new WorkerRequest(Action.PRODUCE, workload, leadInSeconds, seconds, 0);
    }

    static WorkerRequest fill(Workload backlog, long messages) {
        return new WorkerRequest(Action.FILL, backlog, 0, 0, messages);
    }

    static WorkerRequest drain(Workload backlog) {
        return new WorkerRequest(Action.DRAIN, backlog, 0, 0, 0);
    }

    static WorkerRequest produceDuringDrain(Workload workload, double leadInSeconds, double seconds) {
        return new WorkerRequest(Action.PRODUCE_DURING_DRAIN, workload, leadInSeconds, seconds, 0);
    }

    static WorkerRequest deleteTopic(Workload workload) {
        return new WorkerRequest(Action.DELETE_TOPIC, workload, 0, 0, 0);
    }
}
