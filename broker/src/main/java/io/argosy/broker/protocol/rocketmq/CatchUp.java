package io.argosy.broker.protocol.rocketmq;

/** How far a replica has come since its start, which others went on without; readable from any thread. */
public interface CatchUp {

    /** Of a replica that lacks nothing. */
    CatchUp OVER = new CatchUp() {
        @Override
        public boolean isOver() {
            return true;
        }

        @Override
        public boolean lacksMuch() {
            return false;
        }
    };

    /** Once it is, it stays so. */
    boolean isOver();

    /** Whether clients are better off at other replicas. */
    boolean lacksMuch();
}
