#!/usr/bin/env bash
# Measures Kafka's ShareConsumerPerformance against Argosy and Kafka.
[ -n "${BASH_VERSION:-}" ] || exec bash "$0" "$@"
set -euo pipefail
. "$(dirname "$0")/own-cluster.sh"

usage() {
  cat <<'EOF'
Usage: scripts/bench-share-groups.sh [--rounds N] [--variant VARIANT] [--dir DIR]

Reads 600,000 records of 1 KiB from 8 partitions with Kafka's ShareConsumerPerformance, in a new share group each time.
Argosy and Kafka run three replicas each, and take turns. The script needs 8 GB of free disk space, and takes about twelve
minutes on two cores.

  --rounds N         rounds per system, of which the first half is the warm-up (default 6)
  --variant VARIANT  fsync: Argosy's defaults (default); async-plaintext: no fsync and no TLS, like Kafka's defaults
  --dir DIR          data, logs and libraries (default ./data/bench-share-groups)
EOF
}

dir=$PWD/data/bench-share-groups rounds=6 variant=fsync
while [ $# -gt 0 ]; do
  case $1 in
    --dir) need "$1" "a directory" "${2:-}"; dir=$(absolute "$2"); shift 2 ;;
    --rounds) need_number "$1" 1 100 "${2:-}"; rounds=$2; shift 2 ;;
    --variant) need "$1" "a name" "${2:-}"; variant=$2; shift 2 ;;
    -h | --help) usage; exit 0 ;;
    *) reject "unknown option $1" ;;
  esac
done
[[ $variant = fsync || $variant = async-plaintext ]] || reject "--variant takes fsync or async-plaintext, not '$variant'"
require_own_directory "$dir"
require_linux "$scripts"
. scripts/toolchain.sh
ensure_toolchain
. scripts/build.sh
build_jars
find_java
mkdir -p "$dir"
echo "made by $ARGOSY_CALLER, which deletes its clusters" >"$dir/own-cluster"
export BENCH_WORK=$dir
argosy=benchmarks/systems/argosy.sh kafka=benchmarks/systems/kafka.sh
$kafka prepare

delete_clusters() {
  $argosy wipe
  $kafka wipe
}
trap delete_clusters EXIT
trap 'exit 130' INT
trap 'exit 143' TERM

ARGOSY_CLIENT_KAFKA_LOCAL_ADMIN=true $argosy start "$variant"
$kafka start default
for topic in measured warm-up; do
  $argosy create-topic $topic 8
  $kafka create-topic $topic 8
done

echo "commit $(git describe --always --dirty 2>/dev/null || echo unknown), $(nproc) cores, variant $variant; log: $dir/client.log"
"$java" -XX:+UseParallelGC -Xms1g -Xmx1g -Dorg.slf4j.simpleLogger.defaultLogLevel=error \
  -cp "$(echo tools/cli/target/argosy-cli/lib/argosy-benchmarks-*.jar):$dir/kafka/classes:$dir/kafka/lib/*" \
  io.argosy.benchmarks.kafka.ShareConsumption "$rounds" \
  "argosy=$($argosy endpoints KAFKA)" "kafka=$($kafka endpoints)" 2>"$dir/client.log"
