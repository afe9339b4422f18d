#!/usr/bin/env bash
# Measures Argosy and Kafka on separate hosts whose links are the limit.
[ -n "${BASH_VERSION:-}" ] || exec bash "$0" "$@"
set -euo pipefail
. "$(dirname "$0")/bench-common.sh"

usage() {
  cat <<'EOF'
Usage: scripts/bench-hosts.sh [--parts PART,...] [OPTION...] | --publish-only [--dir DIR]

Measures clusters whose hosts are network namespaces with limited links. The default parts take about 35 minutes, and need ip, tc, curl,
user namespaces and 12 GiB of memory. The script exits with code 1 if a send or a part failed, or if a leader moved.

  --parts P,...            kafka, spread (three broker groups), rocketmq (the same with RocketMQ's clients), single (one broker
                           group), followers (reads from followers and from the leader), scale (six hosts and three),
                           transactions (Kafka transactions on three broker groups, and idempotent sends); default: all of these
                           costs (memory, idle CPU time and the idempotent rate of three broker groups, and the first two
                           for ten; takes about 12 minutes, and is printed but not published)
  --baseline BUILD         for costs, also measure a built checkout or a commit, with one process per replica
  --clients C,...          replace the clients of spread, single and scale with push, pull, kafka, remoting or grpc (default push)
  --consumer-groups N,...  from 0 to 9 (default 0,1,3, but 3 for followers and 1 for scale)
  --mbit N                 link rate in each direction (default 10, but 2 for scale, 3 for rocketmq and 1000 for transactions
                           and costs)
  --rounds N, --seconds N  number and length of the rounds (default 3 of 15 s, but of 10 s for costs)
  --publish-only           measure nothing, and update the benchmark pages from the latest results in DIR/hosts.jsonl
  --dir DIR                data, logs, libraries and results (default ./data/bench)

These options are for experiments, whose results are not published:
  --set KEY=VALUE          a setting of Argosy's brokers; can be repeated
  --option NAME=VALUE      a driver option, such as batchBytes=16384; can be repeated
  --producers N            number of producers (default 12)
  --window MILLIS          messages in flight, as the time that they take at the arithmetic limit (default 1500)
EOF
}

export parts=kafka,spread,rocketmq,single,followers,scale,transactions clients=push consumer_groups='' mbit='' rounds=3 seconds=''
export producers=12 window=1500 settings='' driver_options='' experiment='' baseline='' commit
dir=$PWD/data/bench publish=() status=0
need_list() { [[ ${3:-}, =~ ^(($2),)+$ ]] || reject "$1 takes a list of ${2//|/, }, not '${3:-}'"; }
while [ $# -gt 0 ]; do
  [[ ! $1 =~ ^--(set|option|producers|window)$ ]] || experiment+=" $1 ${2:-}"
  case $1 in
    --dir) need "$1" "a directory" "${2:-}"; dir=$(absolute "$2"); shift 2 ;;
    --parts) need_list "$1" 'kafka|spread|rocketmq|single|followers|scale|transactions|costs' "${2:-}"; parts=$2; shift 2 ;;
    --baseline) need "$1" "a directory or a commit" "${2:-}"; baseline=$2; shift 2 ;;
    --clients) need_list "$1" 'push|pull|kafka|remoting|grpc' "${2:-}"; clients=$2; shift 2 ;;
    --consumer-groups) need_list "$1" '[0-9]' "${2:-}"; consumer_groups=$(tr , '\n' <<<"$2" | sort -ru | paste -sd ,); shift 2 ;;
    --mbit | --rounds | --seconds | --producers) need_number "$1" 1 1000 "${2:-}"; declare "${1#--}=$2"; shift 2 ;;
    --window) need_number "$1" 200 20000 "${2:-}"; window=$2; shift 2 ;;
    --set) need "$1" KEY=VALUE "${2:-}"; settings+=" --$2"; shift 2 ;;
    --option) need "$1" NAME=VALUE "${2:-}"; driver_options+=" -O $2"; shift 2 ;;
    --publish-only) publish=(--publish); shift ;;
    -h | --help) usage; exit 0 ;;
    *) reject "unknown option $1" ;;
  esac
done

[[ -z $baseline || ,$parts, = *,costs,* ]] || reject "--baseline needs the part costs"
[[ ${#publish[@]} = 0 || ,$parts, != *,costs,* ]] || reject "--publish-only does not publish the part costs"
# Only the servers of the baseline run, so it needs no shaded client.
BENCH_CLIENT=plain resolve_baseline

export BENCH_WORK=$dir
delete_clusters() { benchmarks/systems/hosts.sh wipe; }
prepare_benchmark
if [ ${#publish[@]} = 0 ]; then
  [ "$parts" = costs ] || build_class_archive
  build_baseline
  benchmarks/systems/hosts.sh prepare
  run_logged "$dir/bench.log" unshare --map-root-user --net --mount benchmarks/systems/hosts.sh run || status=1
fi
tables() { "$(jdk_java)" -Dfile.encoding=UTF-8 -cp "$harness_path" io.argosy.benchmarks.harness.HarnessMain tables "$@"; }
[ "$parts" = costs ] || tables --hosts --results "$dir/hosts.jsonl" "${publish[@]}"
[[ ,$parts, != *,costs,* ]] || tables --costs --results "$dir/costs.jsonl"
exit $status
