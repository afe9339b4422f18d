package io.argosy.broker.leader.session;

import io.argosy.proto.v1.ClientReport;
import io.argosy.proto.v1.ProducerQuestion;
import java.util.List;
import java.util.function.Consumer;

/** Supplies the transaction status checks that replicas send to their connected producers. */
public interface TransactionCheckSource {

    /**
     * Selects the next transaction status checks that the reporting replica should send to its producers. Selects none
     * if this replica is not the leader.
     *
     * @param callback receives the checks, on any thread
     */
    void nextChecks(ClientReport report, Consumer<List<ProducerQuestion>> callback);
}
