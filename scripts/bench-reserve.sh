#!/usr/bin/env bash
# Measures what keeping messages beyond the log costs, on dedicated clusters.
[ -n "${BASH_VERSION:-}" ] || exec bash "$0" "$@"
set -euo pipefail
. "$(dirname "$0")/bench-common.sh"

usage() {
  cat <<'EOF'
Usage: scripts/bench-reserve.sh [--parts PART,...] [--rate MB] [--rounds N] [--time-percent N] [--dir DIR] [--base-port PORT]

Measures what it costs to protect quiet topics from a busy one, and prints every round and the medians. Each part takes up to
ten minutes on two idle cores. The script needs 30 GB of free disk space, and deletes its data afterwards.

  --parts P,...      run only these parts (default: all)
                       latency     p99 of sends before, while and after a quiet topic is moved to history files
                       memory      the broker's memory with about 100 MiB and 1 GiB of moved messages
                       history     the speed of moving; heap, failover, start-up and catch-up with 0.5 and 5 GiB
                       queues      the speed of moving a topic with 50,000 queues
                       full        the send rate of one, two and three topics while the storage is at its limit
                       unread      the same without consumers
  --rate MB          latency: the load in MB/s (default 40)
  --rounds N         latency, full and unread: the number of rounds (default 4)
  --time-percent N   reduce all durations and data sizes to N percent to try the command out
  --dir DIR          data, logs and results.txt (default ./data/bench-reserve)
  --base-port PORT   first of the 40 ports that the servers use (default 24800)

Exit codes: 1 if a send failed, the leader changed or the quiet topic was not moved, 2 for an invalid option.
EOF
}

dir=$PWD/data/bench-reserve base_port=24800 parts=latency,memory,history,queues,full,unread options=()
while [ $# -gt 0 ]; do
  case $1 in
    --dir) need "$1" "a directory" "${2:-}"; dir=$(absolute "$2"); shift 2 ;;
    --base-port) need_base_port "$1" "${2:-}"; base_port=$2; shift 2 ;;
    --parts) need "$1" "comma-separated names" "${2:-}"; parts=$2; shift 2 ;;
    --rate | --rounds) need_number "$1" 1 1000 "${2:-}"; options+=("$1" "$2"); shift 2 ;;
    --time-percent) need_number "$1" 40 100 "${2:-}"; options+=("$1" "$2"); shift 2 ;;
    -h | --help) usage; exit 0 ;;
    *) reject "unknown option $1" ;;
  esac
done
for part in ${parts//,/ }; do
  case $part in
    latency | memory | history | queues | full | unread) ;;
    *) reject "--parts takes latency, memory, history, queues, full and unread, not '$part'" ;;
  esac
done
require_own_directory "$dir"

delete_clusters() {
  wipe_cluster "$dir/primary"
  rm -rf "$dir/primary"
}
prepare_benchmark
run_benchmark "${options[*]:-none}" reserve --base-port "$base_port" --parts "$parts" ${options[@]+"${options[@]}"}
