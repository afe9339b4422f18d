#!/usr/bin/env bash
# freeze.sh freeze|resume PID     suspends or resumes a server; its kernel still acknowledges packets
# freeze.sh cut|reconnect PID     also drops all its packets, as if its machine had disappeared
set -euo pipefail
PATH=$PATH:/usr/sbin
if [[ $1 =~ cut|reconnect && ${BENCH_NAMESPACE:-} != "$(readlink /proc/self/ns/net)" ]]; then
  echo "dropping packets needs the network namespace that scripts/bench-failover.sh creates" >&2
  exit 1
fi

# A suspended process opens no connection, so the rules for its present sockets cover all its packets.
drop_rules() {
  echo "add table inet cut"
  echo "add chain inet cut input { type filter hook input priority 0; }"
  ss -Htanp | grep -F "pid=$1," | while read -r _ _ _ own peer _; do
    own=${own##*:} peer=${peer##*:}
    [ "$peer" != '*' ] || peer=1-65535
    echo "add rule inet cut input tcp dport $own tcp sport $peer drop"
    echo "add rule inet cut input tcp sport $own tcp dport $peer drop"
  done
}

case $1 in
  freeze) kill -STOP "$2" ;;
  resume) kill -CONT "$2" ;;
  cut) kill -STOP "$2"; drop_rules "$2" | nft -f - ;;
  reconnect) nft delete table inet cut; kill -CONT "$2" ;;
  *) sed -n '2,3p' "$0" >&2; exit 2 ;;
esac
