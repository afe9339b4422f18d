# Prints what a user of kcat sees. Arguments: the bootstrap servers, and a new topic.
set -euo pipefail
servers=$1 topic=$2

run() { kcat -b "$servers" "$@"; }
show() { echo "> $1: $(paste -sd ,)"; }
in_group() { run -G "$topic.$1" -X auto.offset.reset=earliest -X check.crcs=true "${@:2}"; }
attempt() { if run "${@:2}" 2>errors; then echo accepted; else grep -om 1 '\(Broker\|Local\): [A-Za-z ]*[a-z]' errors; fi | show "$1"; }

for codec in none gzip snappy lz4 zstd; do
  printf '%s:%01000d\n' $codec 0 | run -P -t "$topic" -p 0 -K : -H a=1 -H a=2 -X compression.codec=$codec
done
run -L -t "$topic" | grep -o 'with [0-9]* partitions' | show metadata
in_group resume -e -f '%o %k=%S bytes %h\n' "$topic" | show received
echo deleted: | run -P -t "$topic" -p 0 -K : -Z -X enable.idempotence=true
in_group resume -e -Z -f '%o %k=%s\n' "$topic" | show resumed
run -C -t "$topic" -p 0 -o -2 -e -f '%o\n' | show "last two offsets"
run -Q -t "$topic:0:1" | show "offset by time"
run -C -t foreign -e -X check.crcs=true -X max.partition.fetch.bytes=1 | show "foreign messages"

head -c 6291456 /dev/zero >oversized
attempt "oversized record" -P -t "$topic" -p 1 -X message.max.bytes=10000000 oversized
attempt "unknown topic" -C -t "$topic.unknown" -e
echo value | attempt transactions -P -t "$topic" -p 1 -m 60 -X "transactional.id=$topic"
