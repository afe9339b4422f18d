#!/usr/bin/env bash
# Moves a broker group with a large log to three new replicas under load, on a dedicated cluster. Wipes one replica,
# replaces it with a fourth, adds a fifth and a sixth, and removes the leader and the last original replica. Prints each
# step's duration, the longest write gap and the failed sends. Exits with code 1 if a send failed or a message was lost.
[ -n "${BASH_VERSION:-}" ] || exec bash "$0" "$@"
set -euo pipefail
. "$(dirname "$0")/own-cluster.sh"

usage() {
  cat <<'EOF'
Usage: scripts/catchup.sh [--mib N] [--trimmed] [--body BYTES] [--rate R] [--dir DIR] [--base-port PORT]

  --mib N           log size in MiB (default 5120; the disk holds up to five copies at once)
  --trimmed         fill the log until it is trimmed, so that a new replica gets a snapshot and then the older log
                    (default: no trimming)
  --body BYTES      body size of the messages that fill the log (default 4096)
  --rate R          messages per second of the steady load (default 200)
  --dir DIR         cluster directory, which is wiped first (default ./data/catchup)
  --base-port PORT  name server at PORT, replica N at PORT+10*N (default 22000)

Exit codes: 1 if a send failed or an acknowledged message was lost, 2 for an invalid option.

Examples:
  scripts/catchup.sh --mib 256
  scripts/catchup.sh --mib 512 --trimmed --rate 1000 --dir /tmp/catchup --base-port 23000
EOF
}

dir=data/catchup base_port=22000 options=()
while [ $# -gt 0 ]; do
  case $1 in
    --dir) need "$1" "a directory" "${2:-}"; dir=$(absolute "$2"); shift 2 ;;
    --base-port) need_base_port "$1" "${2:-}"; base_port=$2; shift 2 ;;
    --mib) need_number "$1" 1 1000000 "${2:-}"; options+=("$1" "$2"); shift 2 ;;
    # The maximum message body size.
    --body) need_number "$1" 1 4194304 "${2:-}"; options+=("$1" "$2"); shift 2 ;;
    --rate) need_number "$1" 1 100000 "${2:-}"; options+=("$1" "$2"); shift 2 ;;
    --trimmed) options+=("$1"); shift ;;
    -h | --help) usage; exit 0 ;;
    *) reject "unknown option $1" ;;
  esac
done

run_on_own_cluster "$dir" "$base_port" Catchup "${options[@]}"
