#!/usr/bin/env bash
# Apache RocketMQ 5: one group of three brokers in Controller mode, and a name server that includes the controller.
# Variants: controller; sync-flush (SYNC_FLUSH); proxy (with its gRPC proxy in cluster mode, as a separate process, for the
# RocketMQ gRPC client); failover (as proxy, with the replication settings of RocketMQ's sample configuration, and without
# tunings); dledger (the deprecated DLedger mode, whose results are not published).
# `single VERSION COMMAND...` runs a command beside one small broker, in a network namespace that has only loopback.
# `pair VERSION COMMAND...` does the same with two small brokers, g1 and g2, and with orderMessageEnable.
. "$(dirname "$0")/common.sh"
work=$BENCH_WORK/rocketmq$instance_suffix
pids=$work/pids data=$work/data lib=$BENCH_WORK/rocketmq/lib
namesrv=$((24400 + port_offset))
controller=$((namesrv + 5)) grpc=$((namesrv + 81))
port() { echo $((namesrv + 10 * $1)); }
peer() { echo $((namesrv + 10 * $1 + 5)); }
export ROCKETMQ_HOME=$work/home
jvm=(-server -XX:+IgnoreUnrecognizedVMOptions -XX:-UseBiasedLocking -XX:-OmitStackTraceInFastThrow
  --add-exports=java.base/jdk.internal.ref=ALL-UNNAMED --add-opens=java.base/java.nio=ALL-UNNAMED
  --add-opens=java.base/sun.nio.ch=ALL-UNNAMED --add-opens=java.base/jdk.internal.misc=ALL-UNNAMED
  -Djava.io.tmpdir="$work/tmp")

# The tunings of the published results, joined with +. benchmarks/README.md lists them among its settings.
published_tuning=majority+large-transfers+no-index
tuning=${BENCH_ROCKETMQ_TUNING:-$published_tuning}

# print_tuning NAME: prints settings that replace those of print_controller_settings. With each of them, a send is still
# acknowledged only after another broker has received it.
print_tuning() {
  case $1 in
    none) ;;
    majority) printf '%s\n' allAckInSyncStateSet=false inSyncReplicas=2 ;;
    large-transfers) echo haTransferBatchSize=1048576 ;;
    many-threads) echo sendMessageThreadPoolNums=16 ;;
    spin-lock) printf '%s\n' useReentrantLockWhenPutMessage=false sendMessageThreadPoolNums=1 ;;
    no-index) echo messageIndexEnable=false ;;
    zero-copy) echo transferMsgByHeap=false ;;
    warm-files) echo warmMapedFileEnable=true ;;
    # Only data that has left the pool is replicated, so without the last setting a small send would wait for a timer.
    store-pool) printf '%s\n' transientStorePoolEnable=true transientStorePoolSize=4 commitCommitLogLeastPages=0 ;;
    *) echo "there is no RocketMQ tuning '$1'; see print_tuning in $self" >&2; return 1 ;;
  esac
}

# print_controller_settings N VARIANT
print_controller_settings() {
  local name retained_share
  # RocketMQ has no size limit, but deletes its oldest files above a share of the file system, which three brokers divide.
  retained_share=$(df -Pk "$data" | LC_ALL=C awk 'NR == 2 { printf "%.6f", 3 * 4 * 1048576 / ($3 + $4) }')
  cat <<EOF
enableControllerMode=true
controllerAddr=127.0.0.1:$controller
brokerId=-1
brokerRole=SLAVE
brokerIP2=127.0.0.1
haListenPort=$(peer "$1")
allAckInSyncStateSet=true
# Each broker retains 4 GiB, as those of Argosy and Kafka do.
replicasPerDiskPartition=3
logicalDiskSpaceCleanForciblyThreshold=$retained_share
# By default, a send that has waited for 200 ms is rejected. This is the client's timeout.
waitTimeMillsInSendQueue=3000
EOF
  # A tuning could lose acknowledged messages in a failover. With minInSyncReplicas=2, a new master would reject sends
  # until the other slave has joined it, which can take as long as the old master is frozen; see benchmarks/README.md.
  [ "$2" != failover ] || return 0
  echo minInSyncReplicas=2
  [ "$2" != sync-flush ] || echo flushDiskType=SYNC_FLUSH
  for name in ${tuning//+/ }; do
    # With SYNC_FLUSH, nothing would move the data from the pool to the file.
    [ "$2 $name" = "sync-flush store-pool" ] || print_tuning "$name"
  done
}

# print_dledger_settings N
# enableBatchPush, which is off by default, is 2 to 4.5 times as fast. This mode ignores flushDiskType: a timer
# flushes every 10 ms, and no client waits for it.
print_dledger_settings() {
  cat <<EOF
enableDLegerCommitLog=true
dLegerGroup=RaftNode00
dLegerPeers=n1-127.0.0.1:$(peer 1);n2-127.0.0.1:$(peer 2);n3-127.0.0.1:$(peer 3)
dLegerSelfId=n$1
sendMessageThreadPoolNums=16
enableBatchPush=true
EOF
}

is_dledger() { [ "$(cat "$work/variant")" = dledger ]; }
is_failover() { [ "$(cat "$work/variant")" = failover ]; }

start_node() {
  local n=$1
  mkdir -p "$work/conf" "$work/home/$n"
  cat >"$work/conf/$n.conf" <<EOF
brokerClusterName=RaftCluster
brokerName=RaftNode00
brokerIP1=127.0.0.1
bindAddress=127.0.0.1
listenPort=$(port "$n")
namesrvAddr=127.0.0.1:$namesrv
storePathRootDir=$data/$n
storePathCommitLog=$data/$n/commitlog
mappedFileSizeCommitLog=268435456
autoCreateTopicEnable=false
EOF
  if is_dledger; then
    print_dledger_settings "$n"
  else
    print_controller_settings "$n" "$(cat "$work/variant")"
  fi >>"$work/conf/$n.conf"
  launch "rocketmq-$n" "$work/logs/$n.log" "$java" -XX:+UseG1GC -Xms1g -Xmx1g -XX:MaxDirectMemorySize=2g "${jvm[@]}" \
    -Duser.home="$work/home/$n" -cp "$lib/*" org.apache.rocketmq.broker.BrokerStartup -c "$work/conf/$n.conf"
}

start_namesrv() {
  printf 'listenPort=%s\nbindAddress=127.0.0.1\n' $namesrv >"$work/conf/namesrv.conf"
  is_dledger || cat >>"$work/conf/namesrv.conf" <<EOF
enableControllerInNamesrv=true
controllerDLegerGroup=controller
controllerDLegerPeers=n0-127.0.0.1:$controller
controllerDLegerSelfId=n0
controllerStorePath=$data/controller
EOF
  launch rocketmq-namesrv "$work/logs/namesrv.log" "$java" -Xms256m -Xmx256m "${jvm[@]}" -Duser.home="$work/home/namesrv" \
    -cp "$lib/*" org.apache.rocketmq.namesrv.NamesrvStartup -c "$work/conf/namesrv.conf"
  wait_port $namesrv "$work/logs/namesrv.log"
}

small=(-XX:+UseSerialGC -XX:TieredStopAtLevel=1 "${jvm[@]}")

# start_small_namesrv VERSION ORDER_MESSAGE_ENABLE
start_small_namesrv() {
  mkdir -p "$work/logs" "$work/conf" "$work/tmp" "$data"
  printf 'listenPort=%s\nbindAddress=127.0.0.1\norderMessageEnable=%s\n' $namesrv "$2" >"$work/conf/namesrv.conf"
  launch rocketmq-namesrv "$work/logs/namesrv.log" "$java" -Xmx256m "${small[@]}" -cp "$work/lib-$1/*" \
    -Duser.home="$work/home/namesrv" org.apache.rocketmq.namesrv.NamesrvStartup -c "$work/conf/namesrv.conf"
  wait_port $namesrv "$work/logs/namesrv.log"
}

# start_small_broker VERSION N NAME
# A broker of the side-by-side suite. Its settings are RocketMQ's defaults, except for addresses, file sizes, more
# frequent transaction checks, three optional features, and limits that a busy machine would otherwise reach.
start_small_broker() {
  local n=$2
  cat >"$work/conf/$n.conf" <<EOF
brokerName=$3
brokerIP1=127.0.0.1
brokerIP2=127.0.0.1
bindAddress=127.0.0.1
listenPort=$(port "$n")
haListenPort=$(peer "$n")
namesrvAddr=127.0.0.1:$namesrv
storePathRootDir=$data/$n
mappedFileSizeCommitLog=268435456
mappedFileSizeConsumeQueue=60000
maxHashSlotNum=10000
maxIndexNum=100000
enablePropertyFilter=true
traceTopicEnable=true
recallMessageEnable=true
# Otherwise the name server can miss one of several concurrent topic changes.
enableSingleTopicRegister=true
transactionCheckInterval=5000
brokerFastFailureEnable=false
osPageCacheBusyTimeOutMills=30000
diskMaxUsedSpaceRatio=95
EOF
  : >"$work/logs/$n.log"
  launch "rocketmq-$n" "$work/logs/$n.log" "$java" -Xmx768m -XX:MaxDirectMemorySize=1g "${small[@]}" -cp "$work/lib-$1/*" \
    -Duser.home="$work/home/$n" org.apache.rocketmq.broker.BrokerStartup -c "$work/conf/$n.conf"
  # The port opens before the broker has registered with the name server, where the proxy must find it.
  retry grep -q 'boot success' "$work/logs/$n.log"
}

start_pair() {
  start_small_namesrv "$1" true
  for n in 1 2; do start_small_broker "$1" $n g$n; done
  export CLUSTER_NAME=DefaultCluster STOP_G2="'$self' kill 2" RESTART_NAMESRV="'$self' restart-pair-namesrv $1"
}

start_single() {
  start_small_namesrv "$1" false
  start_small_broker "$1" 1 broker-a
  # The scenarios of 5.3.3 use no gRPC. On a busy machine, the proxy needs more than one wait to generate its certificates.
  [ "$1" = 5.3.3 ] || start_proxy DefaultCluster -Xmx512m "${small[@]}" -cp "$work/lib-$1/*" ||
    wait_port $grpc "$work/logs/proxy.log"
}

# start_proxy [CLUSTER JVM_OPTION...]
start_proxy() {
  [ $# -gt 0 ] || set -- RaftCluster -XX:+UseG1GC -Xms1g -Xmx1g -XX:MaxDirectMemorySize=1g "${jvm[@]}" -cp "$lib/*"
  mkdir -p "$work/home/conf"
  cat >"$work/conf/proxy.json" <<EOF
{
  "rocketMQClusterName": "$1",
  "proxyClusterName": "$1",
  "namesrvAddr": "127.0.0.1:$namesrv",
  "proxyMode": "CLUSTER",
  "grpcServerPort": $grpc,
  "remotingListenPort": $((grpc - 1))
}
EOF
  launch rocketmq-proxy "$work/logs/proxy.log" "$java" "${@:2}" \
    -Duser.home="$work/home/proxy" org.apache.rocketmq.proxy.ProxyStartup \
    -pm cluster -pc "$work/conf/proxy.json"
  wait_port $grpc "$work/logs/proxy.log"
}

admin() {
  "$java" -Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 "${jvm[@]}" -Duser.home="$work/home/admin" \
    -cp "$lib/*" org.apache.rocketmq.tools.command.MQAdminStartup "$@" -n 127.0.0.1:$namesrv
}

# In Controller mode, the master waits only for the brokers that the controller lists as in sync.
all_are_in_sync() {
  # A variable and not a pipe: grep -q would end it early, which counts as a failure.
  is_dledger || grep -q 'SyncStateSetNums.3' <<<"$(admin getSyncStateSet -a 127.0.0.1:$controller -b RaftNode00 2>/dev/null)"
}

# Prints the master. Fails unless all three brokers are in sync, and the name server lists them.
healthy_leader() {
  all_are_in_sync || return 1
  admin clusterList 2>/dev/null | awk -v base=$namesrv '$2 == "RaftNode00" {
      brokers++
      if ($3 == 0) { split($4, address, ":"); leader = (address[2] - base) / 10 }
    }
    END { if (brokers != 3 || !leader) exit 1; print leader }'
}

# Replaces the logs of the previous cluster in $work-logs. Each process writes its log files below its home directory.
keep_logs() {
  local directory
  [ -d "$work/logs" ] || return 0
  rm -rf "$work-logs"
  mv "$work/logs" "$work-logs"
  for directory in "$work"/home/*/logs; do
    [ ! -d "$directory" ] || mv "$directory" "$work-logs/$(basename "${directory%/logs}")"
  done
}

names="rocketmq-1 rocketmq-2 rocketmq-3 rocketmq-proxy rocketmq-namesrv"
case ${1:-} in
  prepare) fetch_peer rocketmq; fetch_peer official ;;
  start)
    [[ ${2:-} =~ ^(controller|sync-flush|proxy|failover|dledger)$ ]] || { echo "there is no RocketMQ variant '${2:-}'" >&2; exit 2; }
    # The replication and controller ports ignore bindAddress, and listen on all interfaces.
    if [ "${BENCH_NAMESPACE:-}" != "$(readlink /proc/self/ns/net)" ]; then
      echo "RocketMQ would listen on all interfaces, so it needs the network namespace that the benchmark scripts create" >&2
      exit 1
    fi
    "$0" wipe
    mkdir -p "$work/logs" "$work/conf" "$work/tmp" "$data"
    echo "$2" >"$work/variant"
    require_ports_free $namesrv $controller $grpc "$(port 1)" "$(port 2)" "$(port 3)" "$(peer 1)" "$(peer 2)" "$(peer 3)"
    start_namesrv
    for n in 1 2 3; do start_node $n; done
    for n in 1 2 3; do wait_port "$(port $n)" "$work/logs/$n.log"; done
    retry healthy_leader >/dev/null
    if [ "$2" = proxy ] || is_failover; then start_proxy; fi
    ;;
  check-tuning) for name in ${2//+/ }; do print_tuning "$name" >/dev/null; done ;;
  proxy) start_proxy ;;
  single | pair)
    layout=$1
    shift
    single_lib=$work/lib-$1
    if [ ! -f "$single_lib/.complete" ]; then
      mvn -B -q -f "$home/benchmarks/peers/rocketmq/pom.xml" dependency:copy-dependencies \
        -Drocketmq.version="$1" -DoutputDirectory="$single_lib" -DincludeScope=runtime
      touch "$single_lib/.complete"
    fi
    # The replication port ignores bindAddress and listens on all interfaces, so the namespace has no other interface.
    exec unshare --map-root-user --net "$self" in-namespace "$layout" "$@"
    ;;
  restart-pair-namesrv) stop_process rocketmq-namesrv KILL; start_small_namesrv "$2" true ;;
  in-namespace)
    layout=$2
    shift 2
    ip link set lo up
    "$0" wipe
    trap 'for name in $names; do stop_process "$name" KILL; done; rm -rf "$data"' EXIT
    "start_$layout" "$1"
    NAMESRV_ADDR=127.0.0.1:$namesrv BROKER_ADDR=127.0.0.1:$(port 1) GRPC_ADDR=127.0.0.1:$grpc "${@:2}"
    ;;
  stop) for name in $names; do stop_process "$name" TERM & done; wait ;;
  wipe)
    for name in $names; do stop_process "$name" KILL; done
    keep_logs
    rm -rf "$data" "$work/home" "$work/conf" "$work/tmp"
    ;;
  kill) for n in $(targets "$2"); do stop_process "rocketmq-$n" KILL; done ;;
  restart) for n in $(targets "$2"); do start_node "$n"; done; for n in $(targets "$2"); do wait_port "$(port "$n")" "$work/logs/$n.log"; done ;;
  create-topic)
    type=${4:-normal}
    admin updateTopic -c RaftCluster -t "$2" -r "$3" -w "$3" -a "+message.type=${type^^}" >>"$work/logs/admin.log" 2>&1
    # RocketMQ delivers in order only to an ordered consumer group. This one has the name of the topic.
    [ "$type" != fifo ] || admin updateSubGroup -c RaftCluster -g "$2" -o true >>"$work/logs/admin.log" 2>&1
    # The failover benchmark has a warm-up, in which the topic reaches the other brokers.
    is_failover || sleep 5
    ;;
  delete-topic) admin deleteTopic -c RaftCluster -t "$2" >>"$work/logs/admin.log" 2>&1 ;;
  endpoints) if [ "$2" = GRPC ]; then echo 127.0.0.1:$grpc; else echo 127.0.0.1:$namesrv; fi ;;
  pid) cat "$pids/rocketmq-$2.pid" ;;
  await-healthy) retry healthy_leader ;;
  bench)
    shift
    case " $* " in
      *" --driver official "*)
        # shellcheck disable=SC2086
        exec "$java" $client_flags -Drocketmq.log.level=WARN -Duser.home="$work/home/client" \
          -cp "$(bench_path):$BENCH_WORK/official/classes:$BENCH_WORK/official/lib/*" io.argosy.benchmarks.harness.HarnessMain \
          "$@" --endpoints 127.0.0.1:$grpc --pids "$pids" --control "$self"
        ;;
    esac
    # shellcheck disable=SC2086
    exec "$java" $client_flags -Drocketmq.serialize.type=ROCKETMQ -Drocketmq.client.logRoot="$work/logs/client" \
      -Drocketmq.client.logLevel=ERROR -Duser.home="$work/home/client" \
      -cp "$(bench_path):$BENCH_WORK/rocketmq/classes:$lib/*" io.argosy.benchmarks.harness.HarnessMain "$@" \
      --driver rocketmq --endpoints 127.0.0.1:$namesrv --pids "$pids" --control "$self" \
      -O brokerPorts="$(port 1),$(port 2),$(port 3)"
    ;;
  *) sed -n '2,7p' "$0" >&2; exit 2 ;;
esac
