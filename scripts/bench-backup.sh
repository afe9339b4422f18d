#!/usr/bin/env bash
# Measures the continuous backup, the replay and the promotion of a standby, and offloading, on dedicated clusters.
[ -n "${BASH_VERSION:-}" ] || exec bash "$0" "$@"
set -euo pipefail
. "$(dirname "$0")/bench-common.sh"

usage() {
  cat <<'EOF'
Usage: scripts/bench-backup.sh [--parts PART,...] [--rate MB] [--rounds N] [--time-percent N] [--dir DIR]
                               [--backup-dir DIR] [--base-port PORT] [--replicas N] [--idle-poll]

Measures an encrypted backup and offloading, and prints every round and the medians. Each part takes
up to nine minutes on two idle cores. The script needs 30 GB of free disk space, and deletes its data afterwards.

  --parts P,...      run only these parts (default: all)
                       latency    p99 of sends with and without the backup
                       memory     the leader's memory without the backup and while the backup grows tenfold, and the
                                  recovery point
                       replay     the rate and the memory of three replicas that replay a backup
                       promotion  the take-over by a standby after the primary was killed
                       offload    the send rate while every byte is offloaded
                       recovery   a wiped replica, a machine move and a copy, with 1 and 10 GiB offloaded
                       reads      replays and 64 readers of offloaded messages with 50 ms per store request, and tail
                                  reads during an outage of the store
  --rate MB          load in MB/s (default 50)
  --rounds N         rounds per part (default 40 for latency, 8 for offload, 4 for reads, 2 for replay and promotion,
                     1 for recovery; memory has one)
  --time-percent N   reduce all durations and data sizes to N percent to try the command out
  --dir DIR          data, logs and results.txt (default ./data/bench-backup)
  --backup-dir DIR   existing directory below which the backup is written, for example on another disk (default: --dir)
  --base-port PORT   first of the 90 ports that the servers use (default 24700)
  --replicas N       replicas in the latency part (default 3). With 1, the leader does not share the cores with its
                     followers, as in a cluster of several machines
  --idle-poll        keep idle cores spinning at the lowest priority, like the kernel option idle=poll. In a virtual
                     machine, waking an idle core can take milliseconds, which hides small differences in latency

Exit codes: 1 if a send failed, a read returned a wrong message, the leader changed or the backup had a gap, 2 for an
invalid option.
EOF
}

dir=$PWD/data/bench-backup backup_parent='' base_port=24700 options=() idle_poll=''
parts=latency,memory,replay,promotion,offload,recovery,reads
while [ $# -gt 0 ]; do
  case $1 in
    --dir) need "$1" "a directory" "${2:-}"; dir=$(absolute "$2"); shift 2 ;;
    --backup-dir) need "$1" "a directory" "${2:-}"; backup_parent=$(absolute "$2"); shift 2 ;;
    --base-port) need_base_port "$1" "${2:-}"; base_port=$2; shift 2 ;;
    --parts) need "$1" "comma-separated names" "${2:-}"; parts=$2; shift 2 ;;
    --rate | --rounds) need_number "$1" 1 1000 "${2:-}"; options+=("$1" "$2"); shift 2 ;;
    --replicas) need_number "$1" 1 3 "${2:-}"; options+=("$1" "$2"); shift 2 ;;
    --time-percent) need_number "$1" 1 100 "${2:-}"; options+=("$1" "$2"); shift 2 ;;
    --idle-poll) idle_poll=--idle-poll; shift ;;
    -h | --help) usage; exit 0 ;;
    *) reject "unknown option $1" ;;
  esac
done
for part in ${parts//,/ }; do
  case $part in
    latency | memory | replay | promotion | offload | recovery | reads) ;;
    *) reject "--parts takes latency, memory, replay, promotion, offload, recovery and reads, not '$part'" ;;
  esac
done
[ -z "$backup_parent" ] || [ -d "$backup_parent" ] || reject "--backup-dir: there is no directory $backup_parent"
[ -z "$idle_poll" ] || command -v chrt >/dev/null || reject "--idle-poll needs the program chrt from util-linux"
require_own_directory "$dir"

scratch=''
delete_clusters() {
  wipe_cluster "$dir/primary"
  wipe_cluster "$dir/second/primary"
  rm -rf "$dir"/{standby,machines,copy} "$dir"/{.,second}/{primary,backup.key} ${scratch:+"$scratch"}
}
prepare_benchmark
scratch=$(mktemp -d "${backup_parent:-$dir}/backup.XXXXXX")

if [ -n "$idle_poll" ]; then
  # Linux can divide the CPU equally between sessions (autogroups), so the session needs the lowest priority too.
  # Each loop ends with this script.
  # shellcheck disable=SC2016
  setsid chrt --idle 0 bash -c '
    [ ! -e /proc/self/autogroup ] || echo 19 >/proc/self/autogroup
    for _ in $(seq "$(nproc)"); do while kill -0 "$1" 2>/dev/null; do :; done & done' idle-poll $$
fi

run_benchmark "${options[*]:-none} $idle_poll" backup --backup-dir "$scratch/store" --base-port "$base_port" \
  --parts "$parts" "${options[@]}"
