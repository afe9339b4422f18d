#!/usr/bin/env bash
# RabbitMQ: three nodes with default settings. BENCH_RABBITMQ_BIN names the directory of rabbitmq-server if it is not
# on PATH. Variants: default.
. "$(dirname "$0")/common.sh"
work=$BENCH_WORK/rabbitmq pids=$work/pids data=$work/data
port() { echo $((24600 + $1)); }
peer() { echo $((24610 + $1)); }
# Debian's commands on PATH are wrappers that switch to the user and the directories of the system service.
PATH=${BENCH_RABBITMQ_BIN:-/usr/lib/rabbitmq/bin}:$PATH
erlang_flags='-start_epmd false -kernel inet_dist_use_interface {127,0,0,1}'
export ERL_EPMD_ADDRESS=127.0.0.1 ERL_EPMD_PORT=24600 RABBITMQ_CTL_ERL_ARGS=$erlang_flags
export RABBITMQ_CONF_ENV_FILE=$data/env.conf RABBITMQ_ADVANCED_CONFIG_FILE=$data/advanced.config
export RABBITMQ_ENABLED_PLUGINS_FILE=$data/plugins RABBITMQ_MNESIA_BASE=$data RABBITMQ_LOG_BASE=$work/logs
ctl() { HOME=$data rabbitmqctl -q -n node1@localhost "$@"; }

start_node() {
  local n=$1
  cat >"$data/$n.conf" <<EOF
listeners.tcp.1 = 127.0.0.1:$(port "$n")
cluster_formation.peer_discovery_backend = classic_config
cluster_formation.classic_config.nodes.1 = node1@localhost
cluster_formation.classic_config.nodes.2 = node2@localhost
cluster_formation.classic_config.nodes.3 = node3@localhost
EOF
  # With RABBITMQ_ALLOW_INPUT, the start script replaces itself with the server, so it keeps the recorded process ID.
  launch "rabbitmq-$n" "$work/logs/$n.log" env HOME="$data" RABBITMQ_NODENAME="node$n@localhost" \
    RABBITMQ_CONFIG_FILE="$data/$n.conf" RABBITMQ_DIST_PORT="$(peer "$n")" RABBITMQ_ALLOW_INPUT=true \
    ERL_CRASH_DUMP="$work/logs/$n.dump" RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS="-noinput $erlang_flags" rabbitmq-server
}

start_nodes() {
  for n in $(targets "$1"); do start_node "$n"; done
  for n in $(targets "$1"); do wait_port "$(port "$n")" "$work/logs/$n.log"; done
}

require_server() {
  command -v rabbitmq-server >/dev/null && return
  echo "rabbitmq-server was not found; install it, set BENCH_RABBITMQ_BIN, or omit rabbitmq from --systems" >&2
  exit 1
}

case ${1:-} in
  prepare) require_server; fetch_peer rabbitmq ;;
  start)
    require_server
    "$0" wipe
    mkdir -p "$data"
    require_ports_free $ERL_EPMD_PORT "$(port 1)" "$(port 2)" "$(port 3)" "$(peer 1)" "$(peer 2)" "$(peer 3)"
    (umask 077; cat /proc/sys/kernel/random/uuid >"$data/.erlang.cookie")
    # stop_process recognizes a server by the work directory on its command line.
    ln -s "$(command -v epmd)" "$data/epmd"
    launch epmd "$work/logs/epmd.log" "$data/epmd"
    wait_port $ERL_EPMD_PORT "$work/logs/epmd.log"
    start_nodes all
    ctl await_online_nodes 3 --timeout 30
    ;;
  stop) for name in rabbitmq-{1,2,3} epmd; do stop_process "$name" TERM; done ;;
  wipe) for name in rabbitmq-{1,2,3} epmd; do stop_process "$name" KILL; done; rm -rf "$data" "$work/logs" ;;
  kill) for n in $(targets "$2"); do stop_process "rabbitmq-$n" KILL; done ;;
  restart) start_nodes "$2" ;;
  leader) ctl list_queues name leader | sed -n "s/^$2\tnode\([1-3]\)@.*/\1/p" ;;
  bench)
    shift
    # shellcheck disable=SC2086
    exec "$java" $client_flags -cp "$(bench_path):$work/classes:$work/lib/*" io.argosy.benchmarks.harness.HarnessMain "$@" \
      --driver rabbitmq --endpoints "127.0.0.1:$(port 1),127.0.0.1:$(port 2),127.0.0.1:$(port 3)" --pids "$pids" --control "$self"
    ;;
  *) sed -n '2,3p' "$0" >&2; exit 2 ;;
esac
