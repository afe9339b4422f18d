#!/usr/bin/env bash
# Argosy: a name server and three replicas as scripts/cluster.sh starts them.
# Variants: fsync (default), async (flush: async), async-plaintext (also no TLS between replicas, like Kafka's defaults).
. "$(dirname "$0")/common.sh"
unset ARGOSY_SECRET_FILE ARGOSY_ENDPOINTS
work=$BENCH_WORK/argosy$instance_suffix base=$((24300 + port_offset)) checkout=$home
# BENCH_BASELINE names another built checkout. Its servers and its client run with this checkout's load generator.
if [ -n "${BENCH_BASELINE:-}" ]; then work=$BENCH_WORK/baseline base=24500 checkout=$BENCH_BASELINE; fi
# BENCH_BUILD names one of the two builds that the quick comparison has copied.
if [ -n "${BENCH_BUILD:-}" ]; then work=$BENCH_WORK/$BENCH_BUILD base=$BENCH_BASE_PORT checkout=$BENCH_WORK/builds/$BENCH_BUILD; fi
cluster() { local command=$1; shift; "$checkout/scripts/cluster.sh" "$command" "$@" --dir "$work" --base-port "$base"; }
export ARGOSY_PROFILE=none ARGOSY_ENDPOINTS=127.0.0.1:$base ARGOSY_SECRET_FILE=$work/cluster.secret
export_variant_settings() {
  export ARGOSY_FLUSH=${1%-plaintext}
  if [[ $1 = *-plaintext ]]; then export ARGOSY_PEER_PLAINTEXT=true; fi
}
kafka_endpoints=127.0.0.1:$((base + 10)),127.0.0.1:$((base + 20)),127.0.0.1:$((base + 30))

is_ready() (
  exec 3<>"/dev/tcp/127.0.0.1/$((base + 10 * $1 + 3))" && printf 'GET /readyz HTTP/1.0\r\n\r\n' >&3 &&
    read -r -t 2 _ code _ <&3 && [ "$code" = 200 ]
)

case ${1:-} in
  prepare)
    case ${2:-} in *argosy-official*) fetch_peer official ;; esac
    case ${2:-} in *argosy-classic*) fetch_peer rocketmq ;; esac
    case ${2:-} in *argosy-kafka*) fetch_peer kafka ;; esac
    ;;
  start)
    "$0" wipe
    mkdir -p "$work"
    echo "${2:?variant}" >"$work/variant"
    export_variant_settings "$2"
    # Three replicas share the disk, so each retains 4 GiB by default, as Kafka's topics do.
    ARGOSY_RAFT_MAX_BYTES=${BENCH_ARGOSY_MAX_BYTES:-4GiB} cluster start >/dev/null
    ;;
  stop) [ ! -f "$work/cluster.env" ] || cluster stop >/dev/null ;;
  wipe)
    [ -f "$work/cluster.env" ] || exit 0
    # This is faster than a graceful stop, and fails if no replica is running.
    cluster kill all >/dev/null 2>&1 || true
    cluster stop >/dev/null
    if [ -d "$work/logs" ]; then rm -rf "$work-logs"; mv "$work/logs" "$work-logs"; fi
    cluster wipe >/dev/null
    ;;
  kill) cluster kill "$2" >/dev/null ;;
  restart)
    export_variant_settings "$(cat "$work/variant")"
    ARGOSY_RAFT_MAX_BYTES=${BENCH_ARGOSY_MAX_BYTES:-4GiB} cluster restart "$2" >/dev/null
    ;;
  create-topic)
    type=normal
    [ "${4:-}" != fifo ] || type=fifo
    "$home/scripts/argosy" topic create "$2" --queues "$3" --type "$type" >/dev/null
    ;;
  delete-topic) "$home/scripts/argosy" topic delete "$2" --permanent --yes >/dev/null ;;
  leader) cluster leader ;;
  endpoints) if [ "$2" = KAFKA ]; then echo "$kafka_endpoints"; else echo "$ARGOSY_ENDPOINTS"; fi ;;
  pid) cat "$work/broker-$2.pid" ;;
  await-healthy)
    # A leader that has just resumed needs an election timeout to notice that it was deposed.
    sleep 1
    for n in 1 2 3; do retry is_ready $n; done
    retry cluster leader
    ;;
  bench)
    shift
    # An older baseline checkout has the CLI module at the top level.
    lib=$checkout/tools/cli/target/argosy-cli/lib
    [ -d "$lib" ] || lib=$checkout/cli/target/argosy-cli/lib
    [ -z "${BENCH_BUILD:-}" ] || lib=$checkout/lib
    # The shaded jar takes precedence over the unshaded client in lib, whose other libraries only create topics.
    client='' endpoints=$ARGOSY_ENDPOINTS
    [ "${BENCH_CLIENT:-}" = plain ] || client=$(printf '%s:' "$checkout"/client/shaded/target/argosy-client-*.jar)
    path=$(bench_path):$client$lib/* driver_options=(-O "opsPorts=$((base + 13)),$((base + 23)),$((base + 33))")
    case " $* " in
      *" --driver official "*)
        path="$(bench_path):$BENCH_WORK/official/classes:$BENCH_WORK/official/lib/*"
        driver_options=(-O "clientPorts=$((base + 10)),$((base + 20)),$((base + 30))")
        ;;
      *" --driver kafka "*)
        path="$(bench_path):$BENCH_WORK/kafka/classes:$BENCH_WORK/kafka/lib/*"
        endpoints=$kafka_endpoints
        driver_options=(-O topics=control)
        client_flags="$client_flags -Dorg.slf4j.simpleLogger.defaultLogLevel=error"
        ;;
      *" --driver rocketmq "*)
        path="$(bench_path):$BENCH_WORK/rocketmq/classes:$BENCH_WORK/rocketmq/lib/*"
        driver_options=(-O "brokerPorts=$((base + 10)),$((base + 20)),$((base + 30))" -O topics=control)
        client_flags="$client_flags -Drocketmq.serialize.type=ROCKETMQ -Drocketmq.client.logRoot=$work/client-logs -Drocketmq.client.logLevel=ERROR"
        ;;
    esac
    # shellcheck disable=SC2086
    exec "$java" $client_flags -Drocketmq.log.level=WARN -Duser.home="$work" -cp "$path" io.argosy.benchmarks.harness.HarnessMain \
      "$@" --endpoints "$endpoints" --pids "$work" --control "$self" "${driver_options[@]}"
    ;;
  *) sed -n '2,3p' "$0" >&2; exit 2 ;;
esac
