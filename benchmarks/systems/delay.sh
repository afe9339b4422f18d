#!/usr/bin/env bash
# delay.sh start HOST PORT... | stop: redirects connections to these loopback ports to ReplicaDelayProxy on HOST.
set -euo pipefail
if [ "${BENCH_NAMESPACE:-}" != "$(readlink /proc/self/ns/net)" ]; then
  echo "the delay between replicas needs the network namespace that scripts/bench-compare.sh creates" >&2
  exit 1
fi
PATH=$PATH:/usr/sbin
[ "$1" = start ] || exec nft delete table ip delay
nft "add table ip delay
  add chain ip delay output { type nat hook output priority -100; }
  add rule ip delay output ip saddr != $2 tcp dport { $(IFS=,; echo "${*:3}") } dnat to $2"
