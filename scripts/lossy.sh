#!/usr/bin/env bash
# Runs a command in a network namespace whose loopback drops packets. Needs no privileges beyond user namespaces.
[ -n "${BASH_VERSION:-}" ] || exec bash "$0" "$@"
set -euo pipefail

[ $# -gt 0 ] && [ "$1" != --help ] || {
  echo "Usage: scripts/lossy.sh COMMAND...   for example: scripts/lossy.sh scripts/chaos.sh --scenario S2"
  exit 2
}

if [ "${ARGOSY_LOSSY:-}" != inside ]; then
  if ! command -v tc >/dev/null || ! command -v ip >/dev/null || ! unshare -rn true 2>/dev/null; then
    echo "SKIPPED: packet loss needs user namespaces, and tc and ip (package iproute2)"
    exit 0
  fi
  ARGOSY_LOSSY=inside exec unshare -rn bash "$0" "$@"
fi

# Use Ethernet-sized packets, because a large packet would be dropped or delivered as a whole.
ip link set lo mtu 1500 up
if tc qdisc add dev lo root netem loss 1% delay 1ms 2>/dev/null; then
  echo "dropping 1% of the packets"
elif tc qdisc add dev lo root tbf rate 200mbit burst 32kb limit 48kb 2>/dev/null; then
  # This kernel has no netem. Emulate a router with a small buffer, which drops bursts.
  echo "dropping packets in bursts above 200 Mbit/s"
else
  echo "SKIPPED: this kernel supports neither netem nor tbf, so it cannot drop packets"
  exit 0
fi
"$@" &
command=$!
trap 'kill "$command" 2>/dev/null || true' INT TERM
code=0
wait "$command" || code=$?
# A signal interrupts the wait before the command has stopped its child processes.
while kill -0 "$command" 2>/dev/null; do wait "$command" || code=$?; done
trap - INT TERM
lost=$(tc -s qdisc show dev lo | sed -n 's/.*dropped \([0-9]*\),.*/\1/p' | head -n 1)
echo "$lost packets were lost"
[ "$lost" -gt 0 ] || { echo "the run is invalid, because no packet was dropped" >&2; exit 1; }
exit "$code"
