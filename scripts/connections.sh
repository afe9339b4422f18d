#!/usr/bin/env bash
# Connects thousands of clients to a dedicated cluster, and reports leader changes, JVM pauses and memory use.
[ -n "${BASH_VERSION:-}" ] || exec bash "$0" "$@"
set -euo pipefail
. "$(dirname "$0")/own-cluster.sh"

usage() {
  cat <<'END'
Usage: scripts/connections.sh [--load NAME] [--clients N] [--rounds N] [--seconds N] [--dir DIR] [--base-port PORT]

  --load NAME       burst     the clients connect to the leader, stay for 5 s and disconnect together (default)
                    namesrv   the same, at the name server
                    failover  the clients connect to the leader, which is killed; they all reconnect at once and send
  --clients N       RocketMQ gRPC sessions, each on its own connection, with a heartbeat every 10 s
                    (default 15000; 5000 for failover). ulimit -n must be at least a quarter higher
  --rounds N        repetitions on the same cluster, after an unchecked warm-up (default 5)
  --seconds N       time over which the clients connect (default 25)
  --dir DIR         cluster directory, which is wiped first (default ./data/loads)
  --base-port PORT  name server at PORT, replica N at PORT+10*N (default 22000)

Another producer sends 200 messages per second. The servers use the default JVM settings, unless JAVA_HOME or
ARGOSY_JAVA_OPTS is set. Their garbage collection and safepoint logs are kept in DIR/logs/jvm-PID.log.

A round fails if a replica exits or pauses for 150 ms, the leader changes without being killed, a send of that producer
fails, or a client is disconnected, connects more than 5 s late or cannot send within 10 s of the kill.

Exit codes: 1 if a round failed; 2 for an invalid option.

Examples:
  scripts/connections.sh
  scripts/connections.sh --load failover --rounds 1
END
}

dir=data/loads base_port=22000 options=()
while [ $# -gt 0 ]; do
  case $1 in
    --dir) need "$1" "a directory" "${2:-}"; dir=$(absolute "$2"); shift 2 ;;
    --base-port) need_base_port "$1" "${2:-}"; base_port=$2; shift 2 ;;
    --load)
      [[ ${2:-} =~ ^(burst|namesrv|failover)$ ]] || reject "$1 takes burst, namesrv or failover, not '${2:-}'"
      options+=("$1" "$2"); shift 2 ;;
    --clients | --rounds | --seconds) need_number "$1" 1 50000 "${2:-}"; options+=("$1" "$2"); shift 2 ;;
    -h | --help) usage; exit 0 ;;
    *) reject "unknown option $1" ;;
  esac
done
# The path becomes part of the JVM option for the GC logs.
[[ $dir != *[[:space:]:]* ]] || reject "--dir must not contain spaces or colons"

# The clients share the CPU with the servers, so their JVM must spend little time on compiling and collecting.
JAVA_OPTS="-Xms3g -Xmx3g -XX:TieredStopAtLevel=1 ${JAVA_OPTS:-}"
run_on_own_cluster "$dir" "$base_port" loads.ConnectionLoads "${options[@]}"
