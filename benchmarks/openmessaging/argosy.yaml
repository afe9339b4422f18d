# Driver of the OpenMessaging Benchmark for Argosy. What is left out has the value given here, except secretFile.
# Unknown keys are errors.

# The benchmark's: a name for its results, and where the driver is.
name: Argosy
driverClass: io.argosy.benchmarks.openmessaging.ArgosyBenchmarkDriver

# Name servers or brokers, host:port, with commas.
endpoints: 127.0.0.1:8081

# The cluster's secret, with which topics are created; scripts/cluster.sh keeps it in data/cluster.secret. With several
# workers, the first of them needs the file. Left out, the servers create topics with as many queues as topic.queues says
# (8), and workloads that want another number are refused.
secretFile: data/cluster.secret

# How names of topics begin.
topicPrefix: omb

# Connections of a worker to each server. Producers and consumers are dealt to them in turn.
connections: 1

# Of each producer. An acknowledgement comes after fsync on a majority, unless the servers run with flush: async.
producer:
  # false: each of the workload's producers is one of ours. true: those on a connection share one, whose batches then hold
  # messages of them all; for workloads with thousands of producers.
  shared: false
  # How long a message waits for company while another request of its topic is under way; 0 sends at once.
  lingerMillis: 1
  # Largest batch.
  batchBytes: 1048576
  batchMessages: 32768
  # Bytes accepted and not yet acknowledged. When they are used up, a send waits, at most for deliveryTimeoutMillis.
  bufferBytes: 67108864
  # Requests under way over all queues, and their bytes.
  requestsInFlight: 16
  bytesInFlight: 8388608
  # How long a message is tried before it counts as an error.
  deliveryTimeoutMillis: 30000
  # none, lz4 or zstd: of the bodies of a batch together. The servers store and replicate them compressed.
  compression: none
  # From when on end-to-end latency counts. message: from the time of each send, which travels in a property, about 15
  # bytes a message. batch: from the time at which its batch left the producer, which hides the wait before and costs nothing.
  sendTime: message

consumer:
  # push: every message is acknowledged; consumers of a subscription share its messages, wherever they run.
  # pull: reads queues in order and commits offsets, as consumers of Kafka do. Consumers of a subscription share the queues
  # only within one worker: with several workers, a workload must have one consumer per subscription, or messages are
  # read, and counted, more than once.
  mode: push
  # push: threads that take messages, of each consumer.
  listenerThreads: 1
  # push: receive requests open at a time, of each consumer.
  receives: 2
  # push: messages that wait in a consumer.
  cacheMessages: 1024
  # Bytes that wait in a consumer of either kind.
  cacheBytes: 67108864
  # pull: messages taken at once, at most.
  pollMessages: 256
  # pull: time between commits.
  commitMillis: 5000
