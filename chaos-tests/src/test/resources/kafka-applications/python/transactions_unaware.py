"""A program of KafkaTransactionClientsIT that reads like kafka-go: it ignores the control flag and the aborted list."""
import socket
import sys

from kafka.protocol.fetch import FetchRequest
from kafka.protocol.parser import KafkaProtocol
from kafka.record import MemoryRecords

servers, topic = sys.argv[1:]
connection = socket.create_connection(servers.split(":"))
protocol = KafkaProtocol(client_id=topic)
READ_COMMITTED = 1


def fetch(offset):
    partitions = [(topic + ".input", [(0, offset, 1 << 20)])]
    protocol.send_request(FetchRequest[4](-1, 500, 1, 1 << 20, READ_COMMITTED, partitions))
    connection.sendall(protocol.send_bytes())
    while not (responses := protocol.receive_bytes(connection.recv(1 << 16) or sys.exit("disconnected"))):
        pass
    return MemoryRecords(responses[0][1].topics[0][1][0][-1])


position = 0
while True:
    for batch in fetch(position):
        for record in batch:
            if record.offset >= position:
                print("> received", record.value.decode())
        position = batch.next_offset
    print("> position", position, flush=True)
