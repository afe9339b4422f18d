#!/usr/bin/env bash
# Apache Kafka: three nodes, each controller and broker, replication factor 3, min.insync.replicas 2.
# Variants: default; fsync (log.flush.interval.messages=1, which is the topic setting flush.messages=1 for all topics);
# fsync-tls (also TLS between replicas, as Argosy has); many-topics (one controller, and the default intervals of retention).
. "$(dirname "$0")/common.sh"
work=$BENCH_WORK/kafka$instance_suffix
pids=$work/pids data=$work/data lib=$BENCH_WORK/kafka/lib
# With BENCH_HOSTS, each node runs on a host of hosts.sh.
host() { if [ -n "${BENCH_HOSTS:-}" ]; then echo "10.77.0.$1"; else echo 127.0.0.1; fi; }
port() { echo $((24091 + port_offset + $1)); }
peer() { echo $((24141 + port_offset + $1)); }
controller() { echo $((24191 + port_offset + $1)); }
endpoints=$(host 1):$(port 1),$(host 2):$(port 2),$(host 3):$(port 3)

configure() {
  local n=$1 variant security=PLAINTEXT
  variant=$(cat "$work/variant")
  [ "$variant" != fsync-tls ] || security=SSL
  mkdir -p "$work/conf"
  cat >"$work/conf/$n.properties" <<EOF
process.roles=broker,controller
node.id=$n
controller.quorum.voters=1@$(host 1):$(controller 1),2@$(host 2):$(controller 2),3@$(host 3):$(controller 3)
listeners=PLAINTEXT://$(host "$n"):$(port "$n"),PEER://$(host "$n"):$(peer "$n"),CONTROLLER://$(host "$n"):$(controller "$n")
advertised.listeners=PLAINTEXT://$(host "$n"):$(port "$n"),PEER://$(host "$n"):$(peer "$n")
controller.listener.names=CONTROLLER
inter.broker.listener.name=PEER
listener.security.protocol.map=PLAINTEXT:PLAINTEXT,PEER:$security,CONTROLLER:PLAINTEXT
log.dirs=$data/$n
default.replication.factor=3
min.insync.replicas=2
offsets.topic.replication.factor=3
transaction.state.log.replication.factor=3
transaction.state.log.min.isr=2
share.coordinator.state.topic.replication.factor=3
# The highest limit of unacknowledged messages per partition that Kafka allows.
group.share.partition.max.record.locks=10000
group.share.max.partition.max.record.locks=10000
# Permits a share group to ask for faster heartbeats. The default interval is unchanged.
group.share.min.heartbeat.interval.ms=250
# The default socket buffers of about 100 KiB would limit replication over a link with delay.
socket.send.buffer.bytes=-1
socket.receive.buffer.bytes=-1
replica.socket.receive.buffer.bytes=-1
auto.create.topics.enable=false
# The driver limits the size of each topic, so that the disk does not fill up.
# Segments are deleted promptly, so that the deletion does not slow down another system's run.
log.retention.check.interval.ms=1000
log.segment.delete.delay.ms=1000
EOF
  if [[ $variant = fsync* ]]; then echo log.flush.interval.messages=1 >>"$work/conf/$n.properties"; fi
  if [ "$variant" = many-topics ]; then
    sed -i '/^controller.quorum.voters=/s/,.*//; /^min.insync.replicas=/d; /^log.retention.check/d' "$work/conf/$n.properties"
    [ "$n" = 1 ] || sed -i '/^process.roles=/s/,controller//; /^listeners=/s/,CONTROLLER.*//' "$work/conf/$n.properties"
  fi
  [ $security = SSL ] || return 0
  [ -f "$data/tls.p12" ] || "${java%java}keytool" -genkeypair -keyalg EC -dname CN=kafka -ext san=ip:127.0.0.1 \
    -keystore "$data/tls.p12" -storepass benchmark
  cat >>"$work/conf/$n.properties" <<EOF
ssl.keystore.location=$data/tls.p12
ssl.keystore.password=benchmark
ssl.truststore.location=$data/tls.p12
ssl.truststore.password=benchmark
ssl.cipher.suites=TLS_AES_128_GCM_SHA256
# Larger batches and fetches need fewer fsyncs.
message.max.bytes=8388608
replica.fetch.max.bytes=8388608
EOF
}

start_node() {
  local n=$1
  configure "$n"
  if [ ! -f "$data/$n/meta.properties" ]; then
    "$java" -Dorg.slf4j.simpleLogger.defaultLogLevel=warn -cp "$lib/*" kafka.tools.StorageTool format \
      -t MkU3OEVBNTcwNTJENDM2Qg -c "$work/conf/$n.properties" >>"$work/logs/format.log" 2>&1
  fi
  # Heap and collector as in Kafka's own start script.
  launch "kafka-$n" "$work/logs/$n.log" ${BENCH_HOSTS:+ip netns exec "mq$n"} "$java" -Xms1g -Xmx1g -server -XX:+UseG1GC -XX:MaxGCPauseMillis=20 \
    -XX:InitiatingHeapOccupancyPercent=35 -XX:+ExplicitGCInvokesConcurrent -Djava.awt.headless=true \
    -Dorg.slf4j.simpleLogger.defaultLogLevel=warn -Dorg.slf4j.simpleLogger.showDateTime=true \
    -cp "$lib/*" kafka.Kafka "$work/conf/$n.properties"
}

topics() {
  "$java" -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Dorg.slf4j.simpleLogger.defaultLogLevel=error -cp "$lib/*" \
    org.apache.kafka.tools.TopicCommand --bootstrap-server "$endpoints" "$@"
}

# Prints the node that leads the most partitions. Fails unless all replicas are in sync.
healthy_leader() {
  topics --describe | awk '$5 == "Leader:" {
      if (split($10, replicas, ",") < 3) lagging = 1
      if ($2 !~ /^__/ && ++led[$6] > most) { most = led[$6]; leader = $6 }
    }
    END { if (lagging || !most) exit 1; print leader }'
}

case ${1:-} in
  prepare) fetch_peer kafka ;;
  start)
    "$0" stop
    rm -rf "$data" "$work/logs"
    mkdir -p "$work/logs" "$data"
    echo "${2:?variant}" >"$work/variant"
    for n in 1 2 3; do require_ports_free "$(port $n)" "$(peer $n)" "$(controller $n)"; done
    for n in 1 2 3; do start_node $n; done
    for n in 1 2 3; do wait_port "$(port $n)" "$work/logs/$n.log" "$(host $n)"; done
    ;;
  stop) for n in 1 2 3; do stop_process "kafka-$n" TERM & done; wait ;;
  wipe) for n in 1 2 3; do stop_process "kafka-$n" KILL; done; rm -rf "$data" "$work/logs" ;;
  kill) for n in $(targets "$2"); do stop_process "kafka-$n" KILL; done ;;
  restart) for n in $(targets "$2"); do start_node "$n"; done; for n in $(targets "$2"); do wait_port "$(port "$n")" "$work/logs/$n.log"; done ;;
  create-topic) topics --create --topic "$2" --partitions "$3" >/dev/null ;;
  endpoints) echo "$endpoints" ;;
  pid) cat "$pids/kafka-$2.pid" ;;
  await-healthy) retry healthy_leader ;;
  bench)
    shift
    # shellcheck disable=SC2086
    exec "$java" $client_flags -Dorg.slf4j.simpleLogger.defaultLogLevel=error \
      -cp "$(bench_path):$BENCH_WORK/kafka/classes:$lib/*" io.argosy.benchmarks.harness.HarnessMain "$@" \
      --driver kafka --endpoints "$endpoints" --pids "$pids" --control "$self"
    ;;
  *) sed -n '2,4p' "$0" >&2; exit 2 ;;
esac
