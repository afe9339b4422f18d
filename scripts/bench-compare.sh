#!/usr/bin/env bash
# Runs the published comparison with Kafka and RocketMQ, and generates the benchmark pages and the README tables from it.
[ -n "${BASH_VERSION:-}" ] || exec bash "$0" "$@"
set -euo pipefail
. "$(dirname "$0")/bench-common.sh"

usage() {
  cat <<'EOF'
Usage: scripts/bench-compare.sh [--parts PART,...] [--baseline CHECKOUT] [--rounds N] [--no-publish] [--dir DIR]
       scripts/bench-compare.sh --publish-only [--dir DIR]
       scripts/bench.sh [--against SYSTEM,...] [--rows PART,...] [--minutes N] [--runs N] [--dir DIR]
       scripts/bench.sh --list-rows | --report [--dir DIR]

Warms up each system, measures the systems in alternating rounds, and updates the benchmark pages and both READMEs.
scripts/bench.sh publishes nothing.
The published parts take up to 30 minutes on two cores, and need 12 GiB of memory and 50 GB of free disk space.

  --parts P,...        run only these parts (default: the four published parts)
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

Further parts, such as failover, run an "argosy bench" command and are not published. produce-* selects all of them with
that prefix. By default, scripts/bench.sh runs all of them for three rounds.

  --list-rows             list the unpublished parts, with their configurations and commands
  --rows P,..., --runs N  the same as --parts and --rounds
  --against S,...         also measure kafka or rocketmq, which Maven downloads on first use (default: none)
  --configurations C,...  run only these configurations, such as argosy,kafka-fsync (default: all of each system)
  --warm-up S             seconds before each measurement (default 30, at least 4)
  --seconds S             seconds to measure, excluding intervals that other processes disturb (default 60)
  --minutes N             shorten the warm-up and measurement to fit this time, but not below 4 s and 8 s
  --report                only print the tables of all results so far

Their results are appended to DIR/results/results.jsonl and are not measured again, so the same command resumes an
interrupted run. For new results, move that directory away.
EOF
}

# read_table NAME: prints the lines of workloads.txt or configurations.txt, without comments and padding.
read_table() { sed '/^#/d; s/ *| */|/g' "benchmarks/src/main/resources/io/argosy/benchmarks/$1.txt"; }

dir=$PWD/data/bench parts=throughput,latency,remoting,queues rounds=5 baseline='' publish=yes options=()
rows='' against='' only='' report=no durations=()
while [ $# -gt 0 ]; do
  case $1 in
    --dir) need "$1" "a directory" "${2:-}"; dir=$(absolute "$2"); shift 2 ;;
    --parts) need "$1" "comma-separated names" "${2:-}"; parts=$2; shift 2 ;;
    --baseline) need "$1" "a directory" "${2:-}"; baseline=$(absolute "$2"); shift 2 ;;
    --rounds | --runs) need_number "$1" 1 1000000 "${2:-}"; rounds=$2; shift 2 ;;
    --rows) need "$1" "comma-separated names" "${2:-}"; rows+=,$2 parts=$rows; shift 2 ;;
    --against) need "$1" "kafka, rocketmq or both" "${2:-}"; against+=,$2; shift 2 ;;
    --configurations | --contestants) need "$1" "comma-separated names" "${2:-}"; only+=,$2; shift 2 ;;
    --seconds) need_number "$1" 1 1000000 "${2:-}"; durations+=("$1" "$2"); shift 2 ;;
    --minutes | --warm-up) need_number "$1" 0 1000000 "${2:-}"; durations+=("$1" "$2"); shift 2 ;;
    --list-rows) read_table workloads | awk -F '|' '{ printf "%-22s %s (%s)\n", $1, $5, $4 }'; exit 0 ;;
    --report) report=yes; shift ;;
    --time-percent) need_number "$1" 1 100 "${2:-}"; options+=("$1" "$2"); publish=no; shift 2 ;;
    --no-publish) publish=no; shift ;;
    --publish-only) parts=''; shift ;;
    -h | --help) usage; exit 0 ;;
    *) reject "unknown option $1" ;;
  esac
done
if [ "$report" = yes ]; then
  build_benchmarks
  exec scripts/argosy bench report "$dir/results"
fi

# Select the parts. "available" collects the configurations of the unpublished ones, and "systems" those to download.
available='' configurations='' systems=''
set -f
for part in ${parts//,/ }; do
  case $part in
    throughput | latency) options+=(--parts "$part"); systems+=' kafka' ;;
    remoting) options+=(--parts "$part"); configurations+=' argosy-classic' ;;
    queues) options+=(--parts "$part") ;;
    *)
      found=no
      while IFS='|' read -r name _ _ names _; do
        # shellcheck disable=SC2053
        if [[ $name = $part ]]; then options+=(--workloads "$name"); available+=" $names " found=yes; fi
      done < <(read_table workloads)
      if [ $found = no ]; then
        echo "there is no part '$part'; see $ARGOSY_CALLER --help" >&2
        # Existing callers expect code 1 for --rows, and code 2 for --parts.
        if [ -n "$rows" ]; then exit 1; else exit 2; fi
      fi ;;
  esac
done
set +f
[ -n "$available" ] || [ -z "$against$only${durations[*]}" ] ||
  reject "--against, --configurations, --warm-up, --seconds and --minutes need an unpublished part"
for system in ${against//,/ }; do
  [ -x "benchmarks/systems/$system.sh" ] || reject "--against takes kafka and rocketmq, not '$system'"
done
for name in ${only//,/ }; do
  grep -q "^$name|" <(read_table configurations) || reject "there is no configuration '$name'"
done
while IFS='|/' read -r name system _; do
  if [[ $available = *" $name "* && ,argosy,machine$against, = *,$system,* && ${only:-,$name}, = *,$name,* ]]; then
    options+=(--configurations "$name")
    configurations+=" $name" systems+=" $system"
  fi
done < <(read_table configurations)
[ -z "$baseline" ] || [ -d "$baseline/tools/cli/target/argosy-cli/lib" ] || [ -d "$baseline/cli/target/argosy-cli/lib" ] ||
  reject "$baseline is not a built Argosy checkout"
[ -z "$baseline" ] || options+=(--baseline "$baseline")
[ "$publish" = no ] || options+=(--publish)

export BENCH_WORK=$dir
delete_clusters() {
  local system
  for system in kafka rocketmq argosy; do "benchmarks/systems/$system.sh" wipe || true; done
  BENCH_BASELINE=${baseline:-$PWD} benchmarks/systems/argosy.sh wipe || true
}
prepare_benchmark

# If a download fails, only the runs that need it fail.
for system in $(xargs -n 1 <<<"argosy $systems" | sort -u); do "benchmarks/systems/$system.sh" prepare "$configurations" || true; done

# RocketMQ listens on all interfaces, so everything runs in a network namespace that has only loopback.
isolated=(unshare --map-root-user --net bash -c 'ip link set lo up && exec "$@"' -)
if ! "${isolated[@]}" true 2>/dev/null; then
  isolated=()
  [[ $parts != *remoting* && $systems != *rocketmq* ]] || echo "warning: cannot create a network namespace; RocketMQ will listen on all interfaces" >&2
fi

run_logged "$dir/bench.log" "${isolated[@]}" "$(jdk_java)" -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Xmx256m \
  -cp "tools/cli/target/argosy-cli/lib/*" io.argosy.benchmarks.BenchMain compare --dir "$dir" --commit "$commit" \
  --rounds "$rounds" "${options[@]}" "${durations[@]}"
