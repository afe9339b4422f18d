#!/usr/bin/env bash
# Builds Argosy, starts one name server and three replicas on loopback, sends and receives with the RocketMQ gRPC client
# for Java while the leader is killed, and prints the next steps.
[ -n "${BASH_VERSION:-}" ] || exec bash "$0" "$@"
set -euo pipefail
# A cluster that keeps running gets a CLI profile, which is written with the caller's original environment.
caller_environment=("ARGOSY_PROFILE=${ARGOSY_PROFILE:-}" "ARGOSY_ENDPOINTS=${ARGOSY_ENDPOINTS:-}" "ARGOSY_SECRET_FILE=${ARGOSY_SECRET_FILE:-}")
. "$(dirname "$0")/own-cluster.sh"

usage() {
  cat <<'EOF'
Usage: scripts/quickstart.sh [--dir DIR] [--base-port PORT] [--messages N] [--then-stop]

  --dir DIR         data, logs and process ids (default ./data)
  --base-port PORT  name server at PORT, replica N at PORT+10*N (default: 8081 and 10911, 10921, 10931)
  --messages N      how many messages to send (default 10000)
  --then-stop       stop the cluster at the end (default: the cluster keeps running)
EOF
}

dir=data base_port='' messages=10000 then_stop=no
while [ $# -gt 0 ]; do
  case $1 in
    --dir) need "$1" "a directory" "${2:-}"; dir=$(absolute "$2"); shift 2 ;;
    --base-port) need_base_port "$1" "${2:-}"; base_port=$2; shift 2 ;;
    --messages) need_number "$1" 1 999999999 "${2:-}"; messages=$2; shift 2 ;;
    --then-stop) then_stop=yes; shift ;;
    -h | --help) usage; exit 0 ;;
    *) reject "unknown option $1" ;;
  esac
done

require_linux "$scripts"
. scripts/toolchain.sh
ensure_toolchain
. scripts/build.sh
build_jars chaos_tests_are_built

cluster_options=(--dir "$dir")
[ -z "$base_port" ] || cluster_options+=(--base-port "$base_port")
echo "==> starting one name server and three replicas"
scripts/cluster.sh start "${cluster_options[@]}"

java=$(jdk_java)
result=0
# The client ends before the optimizing compiler would pay, and leaves that CPU time to the servers.
# shellcheck disable=SC2046
"$java" -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Xms256m -Xmx512m -XX:MetaspaceSize=128m $(huge_pages_flag) $(native_access_flags) \
  -Drocketmq.log.level=WARN -Duser.home="$(cd "$dir" && pwd)" \
  -cp "chaos-tests/target/chaos/lib/*:chaos-tests/target/classes" io.argosy.chaos.Quickstart \
  --home "$PWD" --dir "$dir" --base-port "${base_port:-0}" --messages "$messages" || result=$?

if [ "$then_stop" = yes ]; then
  scripts/cluster.sh stop "${cluster_options[@]}"
  echo "The cluster is stopped. Its data is in $dir."
else
  echo "The cluster is still running."
  env "${caller_environment[@]}" scripts/cluster.sh profile "${cluster_options[@]}"
  cat <<EOF
The times above include the warm-up of the JVMs. To measure throughput, run scripts/argosy bench produce.
To make servers and commands start faster, run scripts/class-archive.sh once after each build.
Kill the leader with:
  scripts/cluster.sh kill \$(scripts/cluster.sh leader ${cluster_options[*]}) ${cluster_options[*]}
Stop it with:
  scripts/cluster.sh stop ${cluster_options[*]}
EOF
fi
exit $result
