package io.argosy.broker.simulation.leader;

import io.argosy.broker.state.command.MarkRestored;
import io.argosy.broker.state.records.TestRecordBatch;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import org.apache.kafka.common.message.ProduceResponseData;

/**
 * The last phase of a history with Kafka clients: consumers run through two restores or forced recoveries, each of which undoes
 * records that they have read. It comes last because the other rules assume that nothing acknowledged is undone.
 */
final class KafkaRestore {

    private static final int RESTORES = 2;

    private final BrokerSimulation simulation;
    private final SplittableRandom random;
    private final List<KafkaReader> readers = new ArrayList<>();
    private int recordCount;

    KafkaRestore(BrokerSimulation simulation, SplittableRandom random) {
        this.simulation = simulation;
        this.random = random;
        for (int i = 0; i < 6; i++) {
            readers.add(new KafkaReader(simulation, "R" + i, /* isMember= */ i % 2 == 0));
        }
    }

    void run() {
        for (int i = 0; i < RESTORES; i++) {
            simulation.runUntilLeaderElected();
            Map<Machine, ReplicaLog.Snapshot> backup = new LinkedHashMap<>();
            ReplicaLog source = simulation.leader().orElseThrow().log();
            for (Machine machine : simulation.group().machines()) {
                backup.put(machine, source.takeSnapshot("restore-" + i + "-" + machine.id()));
            }
            sendAndConsume();
            long lastKeptIndex = simulation.group().lastIndex();
            sendAndConsume();
            restore(backup, lastKeptIndex);
            sendAndConsume();
        }
        readers.forEach(KafkaReader::readToEnd);
        readers.forEach(reader -> simulation.checker().kafka().checkNothingSkipped(reader.group));
    }

    private void restore(Map<Machine, ReplicaLog.Snapshot> backup, long lastKeptIndex) {
        simulation.checker().recordEvent("the log is restored to entry " + lastKeptIndex);
        simulation.checker().kafka().onRestored(lastKeptIndex);
        backup.keySet().forEach(Machine::kill);
        var mark = new MarkRestored(
                simulation.timeOfDayMillis(), MarkRestored.TICKET_SHIFT_MIN, Optional.empty(), random.nextBoolean());
        simulation.group().restoreTo(lastKeptIndex, mark.encode());
        backup.forEach(Machine::restore);
    }

    private void sendAndConsume() {
        for (int i = random.nextInt(1, 6); i > 0; i--) {
            send("restore/" + recordCount++);
        }
        if (random.nextInt(4) == 0) {
            simulation.transferLeadership();
        }
        for (KafkaReader reader : readers) {
            for (int i = random.nextInt(4); i > 0; i--) {
                if (random.nextBoolean()) {
                    reader.commitAndRestart();
                } else {
                    reader.readToEnd();
                }
            }
        }
    }

    private void send(String record) {
        var response = KafkaSocket.callLeader(
                simulation, KafkaClients.produceRequest(TestRecordBatch.of(record)), 9, new ProduceResponseData());
        KafkaReader.requireSuccess(response.responses()
                .iterator()
                .next()
                .partitionResponses()
                .get(0)
                .errorCode());
        simulation.checker().kafka().expectConsumed(record, simulation.group().lastIndex());
    }
}
