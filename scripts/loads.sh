#!/usr/bin/env bash
# Runs heavy workloads on dedicated clusters with small heaps, and reports whether a replica exited or lost leadership.
[ -n "${BASH_VERSION:-}" ] || exec bash "$0" "$@"
set -euo pipefail
. "$(dirname "$0")/own-cluster.sh"

usage() {
  cat <<'EOF'
Usage: scripts/loads.sh [--load NAME] [--minutes N] [--dir DIR] [--base-port PORT]

  --load NAME       run only this workload (default: all in turn, each on a new cluster)
                      redrive        20,000 dead-letter messages are redriven; 5,000 queues with one message each are read
                      orphans        2,500 open transactions of 100 kB, with no producer for status checks
                      ordered        100,000 messages of one message group wait for one that is in flight
                      filters        eight consumer groups with two filters each and a backlog of 800,000 messages
                      questions      50,000 open transactions, whose producer is connected to a follower
                      timers         a search through 400,000 delayed messages, 21 times
                      subscriptions  100,000 subscriptions with filters
                      priority       urgent messages overtake a backlog of 1,000,000 messages
                      expiry         1,000,000 expired messages are discarded, and dead-lettered
                      held           six consumer groups have 870,000 messages in flight
  --minutes N       time limit of each workload (default 6)
  --dir DIR         cluster directory, which is wiped first (default ./data/loads)
  --base-port PORT  name server at PORT, replica N at PORT+10*N (default 22000)

Each of the three replicas has a heap of 256 MiB. For each workload, one line shows its duration, the replicas that exited,
the number of leader changes, each replica's peak heap and resident memory, and the result.
JAVA_OPTS="-Dargosy.backlog=N -Dargosy.bodyBytes=N" changes the backlog of priority and expiry (default body: 100 bytes).

Exit codes: 1 if a replica exited, the leader changed or a workload did not finish; 2 for an invalid option.

Examples:
  scripts/loads.sh
  scripts/loads.sh --load timers --dir /tmp/loads --base-port 23000
EOF
}

dir=data/loads base_port=22000 options=()
while [ $# -gt 0 ]; do
  case $1 in
    --dir) need "$1" "a directory" "${2:-}"; dir=$(absolute "$2"); shift 2 ;;
    --base-port) need_base_port "$1" "${2:-}"; base_port=$2; shift 2 ;;
    --load)
      need "$1" "the name of a load" "${2:-}"
      case $2 in
        redrive | orphans | ordered | filters | questions | timers | subscriptions | priority | expiry | held) options+=("$1" "$2"); shift 2 ;;
        *) reject "$1 takes redrive, orphans, ordered, filters, questions, timers, subscriptions, priority, expiry or held, not '$2'" ;;
      esac ;;
    --minutes) need_number "$1" 1 1000 "${2:-}"; options+=("$1" "$2"); shift 2 ;;
    -h | --help) usage; exit 0 ;;
    *) reject "unknown option $1" ;;
  esac
done

run_on_own_cluster "$dir" "$base_port" loads.Loads "${options[@]}"
