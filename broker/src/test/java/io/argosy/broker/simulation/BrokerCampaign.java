package io.argosy.broker.simulation;

import io.argosy.raft.sim.Campaign;

/** The main class of {@code scripts/simulate.sh --state broker} and {@code --state rocksdb}. */
public final class BrokerCampaign {

    private BrokerCampaign() {}

    /** Exit code 1 if a seed failed. The property {@code sim.state} names the store. */
    public static void main(String[] args) throws Exception {
        boolean onRocksDb = "rocksdb".equals(System.getProperty("sim.state"));
        System.exit(Campaign.run(args, onRocksDb ? BrokerWorkload::onRocksDb : BrokerWorkload::inMemory));
    }
}
