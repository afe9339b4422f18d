#!/usr/bin/env bash
# The clusters of scripts/bench-hosts.sh, which exports its options and provides private network and mount namespaces.
# The hosts mq1 to mq6 are further namespaces on a bridge. They have no other route, and disappear with their processes.
# shellcheck disable=SC2086,SC2154
. "$(dirname "$0")/common.sh"
work=$BENCH_WORK/hosts pids=$BENCH_WORK/hosts/pids conf=$BENCH_WORK/hosts/data/conf
argosy=$home/scripts/argosy kafka=$home/benchmarks/systems/kafka.sh

has() { [[ ,$parts, =~ ,($1), ]]; }
fail() { echo "FAILED: $1; see $work/logs" | tee -a "$work/logs/failures"; }
admin() { "$argosy" "$@" --endpoints mq1:8081 --secret-file "$conf/cluster.secret" --timeout 60s >&2; }
# ops HOST:CLIENT_PORT PATH
ops() { curl -sf --noproxy '*' -m 10 "http://10.77.0.${1:2:1}:$((${1#*:} + 3))/$2"; }
leads() { grep -q '^argosy_raft_leader[ {].*1.0$' <(ops "$1" metrics); }
# place_leader GROUP
place_leader() { leads "${leaders[$1]}" || { admin raft transfer --broker-group "g$1" --to "${slots[$1]}" && leads "${leaders[$1]}"; }; }

wipe() {
  for file in "$pids"/*.pid; do stop_process "$(basename "$file" .pid)" KILL & done
  "$kafka" wipe
  wait
  rm -rf "$work/data"
}

create_hosts() {
  mount -t tmpfs tmpfs /run
  mount -t sysfs sysfs /sys
  printf '%s\n' 'link set lo up' 'link add br0 up type bridge' 'addr add 10.77.0.9/24 dev br0' | ip -b -
  echo "127.0.0.1 localhost $HOSTNAME" >"$work/names"
  mount --bind "$work/names" /etc/hosts
  for n in {1..6}; do
    echo "10.77.0.$n mq$n" >>"$work/names"
    ip netns add mq$n
    ip link add name mq$n master br0 up type veth peer name eth0 netns mq$n
    printf '%s\n' 'link set lo up' 'link set eth0 up' "addr add 10.77.0.$n/24 dev eth0" | ip -n mq$n -b -
  done
}

# start_broker HOST NAME ARGUMENT...: the hosts share one file system, so each gets a file with its own data directories.
start_broker() {
  [ -f "$conf/$1.yaml" ] || sed "s:/data/HOST/:/data/$1/:" "$conf/brokers.yaml" >"$conf/$1.yaml"
  launch "$2-$1" "$work/logs/$setup-$2-$1.log" ip netns exec "$1" "$argosy" broker --config "$conf/$1.yaml" \
    --client.openTo=everybody "${@:3}" $settings
}

# start_argosy BROKER_GROUPS HOSTS [SETTINGS]: also chooses each leader, on the host that has the fewest so far.
# Each host runs one broker process, unless process_per_replica is set.
start_argosy() {
  broker_groups=$1 hosts=$2
  local group=0 led=() started=() replicas replica slot best
  "$argosy" cluster init --hosts "$(seq -s , -f mq%g "$hosts")" --groups "$1" --storage "${storage:-6GiB}" ${memory:+--memory "$memory"} \
    --out "$conf" --config-dir "$conf" --data-dir "$work/data/HOST" >&2
  for host in $(seq -f mq%g "$hosts"); do
    launch "namesrv-$host" "$work/logs/$setup-namesrv-$host.log" ip netns exec "$host" "$argosy" namesrv --config "$conf/namesrv.yaml"
    [ -n "${process_per_replica:-}" ] || start_broker "$host" brokers ${3:-}
  done
  while read -r replicas; do
    group=$((group + 1)) slot=0 best=''
    for replica in $replicas; do
      host=${replica%:*} slot=$((slot + 1))
      started+=("$host:$((10901 + 10 * group))")
      [ -z "${process_per_replica:-}" ] || start_broker "$host" "g$group" --group=g$group ${3:-}
      if [ -z "$best" ] || ((led[${host#mq}] < led[best])); then best=${host#mq} slots[group]=$slot leaders[group]=${started[-1]}; fi
    done
    led[best]=$((led[best] + 1))
  done < <(grep -oP '^ *hosts: \[\K[^]]*' "$conf/brokers.yaml" | tr -d ',"')
  leader_hosts=${#led[@]}
  for replica in "${started[@]}"; do retry_seconds=360 retry ops "$replica" readyz >&2; done
}

# limit_links MBIT
limit_links() {
  for n in {1..6}; do
    tc qdisc replace dev mq$n root tbf rate "$1mbit" burst 32k latency 40ms
    tc -n mq$n qdisc replace dev eth0 root tbf rate "$1mbit" burst 32k latency 40ms
  done
}

# prepare_topic NAME [OPTION]: creates the topic and places the leaders. Kafka's topic is created by its driver.
prepare_topic() {
  [ ${#leaders[@]} = 0 ] || retry admin topic create "$1" --queues 12 --groups "$broker_groups" --if-not-exists ${2:-}
  (for group in "${!leaders[@]}"; do retry place_leader "$group" & done; wait)
}

check_leaders() { for group in "${!leaders[@]}"; do leads "${leaders[group]}" || fail "the leader of g$group moved"; done; }

# run_harness DRIVER_CLASS_PATH ARGUMENT...
run_harness() {
  timeout --foreground $((180 + 20 * rounds * seconds)) "$java" $client_flags -Duser.home="$work/logs" -Dfile.encoding=UTF-8 \
    -Drocketmq.serialize.type=ROCKETMQ -Drocketmq.log.level=WARN -Dorg.slf4j.simpleLogger.defaultLogLevel=error \
    -cp "$(bench_path):$1" io.argosy.benchmarks.harness.HarnessMain "${@:2}" --control true --pids "$pids"
}

# measure_costs [OPTION]
measure_costs() {
  local seconds=${seconds:-10}
  limit_links "${mbit:-1000}"
  prepare_topic kafka --pin
  echo "==> $(date +%T) measuring $setup"
  run_harness "$BENCH_WORK/kafka/classes:$BENCH_WORK/kafka/lib/*" costs --driver kafka -e ${bootstrap:-mq1:10911 -O topics=control} \
    -O sendBufferBytes=-1 -O receiveBufferBytes=-1 -O lingerMillis=20 -O batchBytes=32768 $driver_options \
    --setup "${setup#costs-}" --rounds "$rounds" --round-seconds "$seconds" --file "$BENCH_WORK/costs.jsonl" "$@" || fail "$setup"
  check_leaders
}

# measure CLIENTS DEFAULT_MBIT DEFAULT_CONSUMER_GROUPS SETUP_TO_COMPARE_WITH [LATENCY_RATE]
measure() {
  local client driver path options rate=${mbit:-$2} seconds=${seconds:-15}
  limit_links "$rate"
  for client in ${1//,/ }; do
    local pin=''
    case $client in
      push | pull) driver=argosy options="-e mq1:8081 -O consumer=$client" ;;
      kafka) pin=--pin driver=kafka options="-e ${bootstrap:-mq1:10911 -O topics=control} -O sendBufferBytes=-1 -O receiveBufferBytes=-1" ;;
      remoting) driver=rocketmq options='-e mq1:8081 -O topics=control' ;;
      grpc) driver=official options='-e mq1:8081' ;;
    esac
    path="$BENCH_WORK/$driver/classes:$BENCH_WORK/$driver/lib/*"
    [ $driver != argosy ] || path="$home/tools/cli/target/argosy-cli/lib/*"
    prepare_topic "$client" $pin
    run_harness "$path" hosts --driver $driver $options -O lingerMillis=20 -O batchBytes=32768 $driver_options --file "$BENCH_WORK/hosts.jsonl" \
      --consumer-groups "${consumer_groups:-$3}" -P{setup="$setup",client="$client",mbit="$rate",experiment="$experiment"} \
      -P{against="$4",againstClient="$([ "$4" = kafka ] && echo kafka || echo "$client")",latencyRate="${5:-0}",queues=12} \
      -PtransactionMillis="${transaction_millis:-0}" \
      -P{hosts="$hosts",leaderHosts="$leader_hosts",rounds="$rounds",seconds="$seconds",producers="$producers",windowMillis="$window"} \
      -P{commit="$commit",cores="$(nproc)",processor="$(grep -m 1 -oP '^model name\s*: \K.*' /proc/cpuinfo || uname -m)"} ||
      fail "$setup with the client $client"
    check_leaders
  done
}

run_setup() {
  case $setup in
    kafka) has kafka || return 0
      "$kafka" start default
      bootstrap=$("$kafka" endpoints) pids=$BENCH_WORK/kafka/pids hosts=3 leader_hosts=3 measure kafka 10 3,1,0 '' ;;
    groups-3) has 'spread|rocketmq' || return 0
      start_argosy 3 3
      ! has spread || measure "$clients" 10 3,1,0 kafka
      # With the whole window, these slower clients would reach their send timeout of 3 s.
      ! has rocketmq || window=$((window / 3)) measure remoting,grpc 3 3,1,0 kafka ;;
    transactions) ! has transactions || { storage=12GiB start_argosy 3 3; transaction_millis=100 measure kafka 1000 0 ''; } ;;
    groups-1) has 'single|followers' || return 0
      start_argosy 1 3
      ! has single || measure "$clients" 10 3,1,0 kafka
      ! has followers || measure kafka 10 3 kafka 20 ;;
    follower-reads) ! has followers || { start_argosy 1 3 --client.kafkaReads=followers; measure kafka 10 3 groups-1 20; } ;;
    groups-6) ! has scale || { process_per_replica=yes ARGOSY_JAVA_OPTS=$small_heap start_argosy 6 3 "$slow_timers"; measure "$clients" 2 1 ''; } ;;
    hosts-6) ! has scale || { process_per_replica=yes ARGOSY_JAVA_OPTS=$small_heap start_argosy 6 6 "$slow_timers"; measure "$clients" 2 1 groups-6; } ;;
    costs-*) ! has costs || run_costs_setup ;;
  esac
}

run_costs_setup() {
  # Kafka has no class archive, and a baseline may lack one. This option makes every server run without.
  export ARGOSY_JAVA_OPTS="${ARGOSY_JAVA_OPTS:-} -Xshare:auto"
  storage=12GiB
  case $setup in
    costs-kafka)
      "$kafka" start default
      bootstrap=$("$kafka" endpoints) pids=$BENCH_WORK/kafka/pids measure_costs ;;
    costs-baseline) [ -n "$baseline" ] || return 0
      argosy=$baseline/scripts/argosy
      process_per_replica=yes settings='' start_argosy 3 3
      measure_costs ;;
    costs-groups-3) start_argosy 3 3; measure_costs ;;
    costs-groups-10) memory=2GiB start_argosy 10 3; measure_costs --idle-only ;;
  esac
}

case ${1:-} in
  prepare)
    fetch_peer kafka
    [ "${parts:-}" = costs ] || for peer in rocketmq official; do fetch_peer $peer; done ;;
  wipe) wipe ;;
  run)
    : "${parts:?use scripts/bench-hosts.sh}"
    rm -rf "$work/logs"
    mkdir -p "$work/logs"
    ! has costs || : >"$BENCH_WORK/costs.jsonl"
    create_hosts
    # The links are the limit, so the optimizing compiler would only take CPU time. This applies to every server and client.
    export BENCH_HOSTS=yes JAVA_TOOL_OPTIONS=-XX:TieredStopAtLevel=1
    small_heap="${ARGOSY_JAVA_OPTS:-} -Xms128m -Xmx256m" leaders=()
    # The default timers of 18 replicas would take much of the shared cores and of these slow links.
    slow_timers='--raft.tick=50ms --raft.heartbeat=250ms --raft.electionMin=1500ms --raft.electionMax=3s'
    for setup in kafka groups-3 transactions groups-1 follower-reads groups-6 hosts-6 costs-{kafka,baseline,groups-3,groups-10}; do
      # In the background, a failed command ends only this setup.
      run_setup 2>>"$work/logs/$setup.log" &
      wait $! || fail "$setup did not start"
      wipe
    done
    [ ! -f "$work/logs/failures" ]
    ;;
  *) sed -n '2,3p' "$0" >&2; exit 2 ;;
esac
