#!/usr/bin/env bash
# Runs the published comparison with Kafka and RocketMQ, and generates the benchmark pages and the README tables from it.
[ -n "${BASH_VERSION:-}" ] || exec bash "$0" "$@"
set -euo pipefail
. "$(dirname "$0")/own-cluster.sh"

usage() {
  cat <<'EOF'
Usage: scripts/bench-compare.sh [--parts PART,...] [--baseline CHECKOUT] [--rounds N] [--no-publish] [--dir DIR]
       scripts/bench-compare.sh --publish-only [--dir DIR]

Warms up each system, measures the systems in alternating rounds, and updates the benchmark pages and both READMEs.
All parts together take up to 30 minutes on two cores, and need 12 GiB of memory and 50 GB of free disk space.

  --parts P,...        run only these parts (default: all)
                         throughput  batched sends of 1 KiB and 100 B against Kafka, and the disk's write limit
                         latency     2,000 sends per second, reading a backlog, and both together, against Kafka
                         remoting    single sends of the RocketMQ remoting client, against RocketMQ
                         queues      50,000 queues against 8 queues
  --baseline CHECKOUT  also run the latency part on another built Argosy checkout; these results are not published
  --rounds N           rounds per workload (default 5)
  --time-percent N     shorten all runs to N percent to try the command out; implies --no-publish
  --no-publish         leave the pages unchanged
  --publish-only       measure nothing, and generate the pages from the results in DIR
  --dir DIR            data, logs, libraries and results (default ./data/bench)

Each result is appended to DIR/comparison.jsonl at once. A failed run does not stop the others, and makes the script
exit with code 1. A part that you run again replaces its earlier results, unless it completes fewer rounds. Results of
other commits are ignored. DIR/comparison.md shows every round, including the baseline.
EOF
}

dir=data/bench parts=throughput,latency,remoting,queues baseline='' publish=yes options=()
while [ $# -gt 0 ]; do
  case $1 in
    --dir) need "$1" "a directory" "${2:-}"; dir=$(absolute "$2"); shift 2 ;;
    --parts) need "$1" "names with commas" "${2:-}"; parts=$2; shift 2 ;;
    --baseline) need "$1" "a directory" "${2:-}"; baseline=$(absolute "$2"); shift 2 ;;
    --rounds) need_number "$1" 1 1000 "${2:-}"; options+=("$1" "$2"); shift 2 ;;
    --time-percent) need_number "$1" 1 100 "${2:-}"; options+=("$1" "$2"); publish=no; shift 2 ;;
    --no-publish) publish=no; shift ;;
    --publish-only) parts=''; shift ;;
    -h | --help) usage; exit 0 ;;
    *) refuse "unknown option $1" ;;
  esac
done
for part in ${parts//,/ }; do
  case $part in
    throughput | latency | remoting | queues) ;;
    *) refuse "--parts takes throughput, latency, remoting and queues, not '$part'" ;;
  esac
done
[ -z "$baseline" ] || [ -d "$baseline/tools/cli/target/argosy-cli/lib" ] || [ -d "$baseline/cli/target/argosy-cli/lib" ] ||
  refuse "$baseline is not a built Argosy checkout"
[ -z "$parts" ] || options+=(--parts "$parts")
[ -z "$baseline" ] || options+=(--baseline "$baseline")
[ "$publish" = no ] || options+=(--publish)

require_linux "$scripts"
. scripts/toolchain.sh
ensure_toolchain
. scripts/build.sh
build_argosy

mkdir -p "$dir"
dir=$(cd "$dir" && pwd)
export BENCH_WORK=$dir
if [ -e "$dir/lock" ] && kill -0 "$(cat "$dir/lock")" 2>/dev/null; then
  echo "another benchmark (process $(cat "$dir/lock")) is using $dir" >&2
  exit 1
fi
echo $$ >"$dir/lock"

process=''
wipe_clusters() {
  local system
  for system in kafka rocketmq argosy; do "benchmarks/systems/$system.sh" wipe || true; done
  BENCH_BASELINE=${baseline:-$PWD} benchmarks/systems/argosy.sh wipe || true
}
at_end() {
  trap '' INT TERM
  # The process group includes the clients, and any script that is starting a cluster.
  [ -z "$process" ] || kill -KILL -- "-$process" 2>/dev/null || true
  wipe_clusters
  rm -f "$dir/lock"
}
trap at_end EXIT
trap 'exit 130' INT
trap 'exit 143' TERM
# A run that was killed can have left servers running.
wipe_clusters

# If a download fails, only the runs that need it fail.
case $parts in *throughput* | *latency*) benchmarks/systems/kafka.sh prepare || true ;; esac
case $parts in *remoting*) benchmarks/systems/argosy.sh prepare argosy-classic || true ;; esac

# The last commit that changed more than documentation, so that publishing results does not make them outdated.
code=(. ':!*.md' ':!benchmarks/results')
commit=$(git log -1 --format=%h -- "${code[@]}" 2>/dev/null || echo unknown)
[ -z "$(git status --porcelain --untracked-files=no -- "${code[@]}" 2>/dev/null)" ] || commit=$commit+

# RocketMQ listens on all interfaces, so everything runs in a network namespace that has only loopback.
isolated=(unshare --map-root-user --net bash -c 'ip link set lo up && exec "$@"' -)
if ! "${isolated[@]}" true 2>/dev/null; then
  isolated=()
  [[ $parts != *remoting* ]] || echo "warning: cannot create a network namespace; RocketMQ will listen on all interfaces" >&2
fi

setsid "${isolated[@]}" "$(java_of_a_jdk)" -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Xmx256m -cp "tools/cli/target/argosy-cli/lib/*" \
  io.argosy.benchmarks.BenchMain compare --dir "$dir" --commit "$commit" "${options[@]}" &
process=$!
# A signal interrupts this wait, but not a command in the foreground.
wait "$process"
