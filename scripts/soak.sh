#!/usr/bin/env bash
# Runs a steady load on a dedicated cluster with default JVM settings, and checks that the cluster stays healthy.
[ -n "${BASH_VERSION:-}" ] || exec bash "$0" "$@"
set -euo pipefail
. "$(dirname "$0")/own-cluster.sh"

usage() {
  cat <<'EOF'
Usage: scripts/soak.sh [OPTIONS]

Writes 1 KiB messages to every queue of a topic and reads them with a pull and a push consumer, while three replicas
trim their logs and run a backup.
Argosy, RocketMQ gRPC and RocketMQ remoting clients also produce and consume at a low rate on their own topics.

  --minutes N       duration after the warm-up (default 45)
  --warm-up SECONDS time before rate and memory are checked; the rate rises during three quarters of it (default 180)
  --rate N          messages per second to the main topic (default 20000)
  --queues N        queues of the main topic (default 64)
  --unread          do not consume the main topic
  --log-size MIB    raft.maxBytes of each replica (default 2048)
  --trims N         minimum number of 10-second intervals in which the log is trimmed (default 10)
  --dir DIR         cluster directory, which is wiped first (default ./data/soak)
  --base-port PORT  name server at PORT, replica N at PORT+10*N (default 23000)

The run continues after a violation. It fails on a rejected send, a leader change, a lost, corrupt or reordered message,
growing memory, a missed rate, too few trims, or a lagging or damaged backup. See docs/internals/testing.md#soak-test.

DIR needs space for four logs plus three minutes of messages. It keeps soak.csv, soak.svg, and the server and GC logs.
The replicas' data and the backup are kept only if the run fails.

Exit codes: 1 if a check failed, 2 for an invalid option.

Examples:
  scripts/soak.sh --rate 40000
  scripts/soak.sh --minutes 15 --queues 50000 --unread
EOF
}

dir=data/soak base_port=23000 options=()
while [ $# -gt 0 ]; do
  case $1 in
    --dir) need "$1" "a directory" "${2:-}"; dir=$(absolute "$2"); shift 2 ;;
    --base-port) need_base_port "$1" "${2:-}"; base_port=$2; shift 2 ;;
    --minutes) need_number "$1" 1 10000 "${2:-}"; options+=("$1" "$2"); shift 2 ;;
    --warm-up | --trims) need_number "$1" 0 10000 "${2:-}"; options+=("$1" "$2"); shift 2 ;;
    --rate | --log-size) need_number "$1" 64 10000000 "${2:-}"; options+=("$1" "$2"); shift 2 ;;
    --queues) need_number "$1" 1 65536 "${2:-}"; options+=("$1" "$2"); shift 2 ;;
    --unread) options+=("$1"); shift ;;
    -h | --help) usage; exit 0 ;;
    *) reject "unknown option $1" ;;
  esac
done
# The path becomes part of the JVM option for the GC logs.
[[ $dir != *[[:space:]:]* ]] || reject "--dir must not contain spaces or colons"

require_own_directory "$dir"
require_linux "$scripts"
if [ ! -d chaos-tests/target/classic-clients/4.9.8 ]; then
  echo "==> building Argosy and downloading the RocketMQ remoting client"
  . scripts/toolchain.sh
  ensure_toolchain
  . scripts/build.sh
  run_maven -pl chaos-tests pre-integration-test
fi
# A large young generation keeps the load generator's own collections from taking the servers' processor time.
JAVA_OPTS="-Xms2g -Xmx2g -Xmn1500m ${JAVA_OPTS:-}"
run_on_own_cluster "$dir" "$base_port" soak.Soak "${options[@]}"
