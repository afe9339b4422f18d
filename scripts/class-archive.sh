#!/usr/bin/env bash
# Creates a JVM class archive next to the libraries of the servers and the CLI. With it, a server starts in half the time
# and its first failover is faster. The archive also holds method profiles, which shorten the warm-up.
# The archive is optional: if it cannot be created or used, the JVM loads classes normally.
# The training run is a cluster in one process, on free loopback ports and in a temporary directory.
# Does nothing if the archive exists.
set -euo pipefail
here=$(dirname "$(readlink -f "$0")")
. "$here/jvm.sh"
unset ARGOSY_SECRET_FILE ARGOSY_ENDPOINTS
export ARGOSY_PROFILE=none

install_dir=${here%/*}
[ -d "$install_dir/lib" ] || install_dir=$install_dir/tools/cli/target/argosy-cli
archive=$install_dir/classes.jsa failure_log=$install_dir/class-archive.log identity_file=$install_dir/classes.made-by

find_java
# The archive is valid only for the same JVM build and the same library path.
identity="$("$java" -version 2>&1)
$install_dir"

# In a source tree, a failed attempt is not repeated until the next build.
was_attempted() {
  [ "$identity" = "$(cat "$identity_file" 2>/dev/null)" ] &&
    { [ "$archive" -nt "$install_dir/built" ] || { [ -f "$install_dir/built" ] && [ "$failure_log" -nt "$install_dir/built" ]; }; }
}
if was_attempted; then exit 0; fi

work=$(mktemp -d "$install_dir/archive.XXXXXX" 2>/dev/null) || {
  echo "no class archive, servers start more slowly: this user cannot write to $install_dir" >&2
  exit 1
}
process=''
kill_process() {
  [ -z "$process" ] || kill -KILL "$process" 2>/dev/null || true
  process=''
}
trap 'kill_process; rm -rf "$work"' EXIT
trap 'exit 130' INT
trap 'exit 143' TERM
# If several processes start at once, one creates the archive and the others wait.
if command -v flock >/dev/null 2>&1; then
  exec 9>"$install_dir/archive.lock"
  flock 9
  if was_attempted; then exit 0; fi
fi
echo "==> building the class archive, once for this build and this Java (a minute or two; servers then start in half the time)"

# retry_for SECONDS COMMAND...: retries the command until it succeeds. Fails after SECONDS.
retry_for() {
  local end=$((SECONDS + $1))
  shift
  until "$@"; do
    [ "$SECONDS" -lt "$end" ] || return 1
    sleep 0.1
  done
}

is_ready() { grep -q "is ready after" "$work/log"; }
has_ended() { ! kill -0 "$process" 2>/dev/null; }
is_ready_or_has_ended() { is_ready || has_ended; }

# train COMMAND...: uses the given argosy command to send small batches, large batches and delayed messages, and to read
# them in both ways.
train() {
  "$@" produce training --count 20000 --rate 2000 --timeout 1m &&
    "$@" produce training --count 100000 --size 1KiB --timeout 1m &&
    "$@" produce training --count 20000 --after 1s --timeout 1m &&
    "$@" consume training --count 140000 --quiet --timeout 1m &&
    "$@" consume training --count 140000 --quiet --timeout 1m --group training
}

# kafka_request PORT HEX...: sends one request of the Kafka protocol, and waits for the start of its response.
kafka_request() (
  hex=$(printf %s "${@:2}")
  exec 3<>"/dev/tcp/127.0.0.1/$1"
  printf %b "$(printf '%08x%s' $((${#hex} / 2)) "$hex" | sed 's/../\\x&/g')" >&3
  [ "$(head -c 1 <&3 | wc -c)" -eq 1 ]
)

# use_kafka PORT: after a failover, Kafka clients connect to replicas that have never served one, and back off if that is slow.
# The packages have no Kafka client. Each request begins with its API key, its version, a correlation ID and a client ID.
use_kafka() {
  local ids=00000001000161 batch
  local partition=000000010007617263686976650000000100000000 # Partition 0 of the topic "archive".
  batch=000000000000000000000039ffffffff0208776a12$(printf %044d 0)ffffffffffffffffffffffffffff000000010e00000001026d00
  kafka_request "$1" 0012 0003 $ids 00 0261 0231 00 && # ApiVersions
    kafka_request "$1" 0003 0001 $ids 00000001000761726368697665 && # Metadata
    kafka_request "$1" 0000 0003 $ids ffff ffff 00002710 $partition 00000045 "$batch" && # Produce
    kafka_request "$1" 0001 0004 $ids ffffffff 00000000 00000001 00100000 00 $partition 0000000000000000 00100000 # Fetch
}

# archive_classes BASE_PORT: archives the classes that the process has loaded at exit, after it has sent and received.
archive_classes() {
  local replica
  rm -rf "$work/data"
  : >"$work/log"
  # Profiles are collected only if the optimizing compiler is enabled, as it is for "dev".
  # shellcheck disable=SC2046
  "$java" $(jvm_flags dev) "$(new_class_archive "$work/classes.jsa")" \
    -cp "$install_dir/lib/*" io.argosy.cli.ArgosyMain dev --dir "$work/data" --base-port "$1" >"$work/log" 2>&1 &
  process=$!
  retry_for 90 is_ready_or_has_ended && is_ready || return 1
  local client=(env ARGOSY_ENDPOINTS="127.0.0.1:$1" ARGOSY_SECRET_FILE="$work/data/cluster.secret" "$here/argosy")
  "${client[@]}" produce archive -m "a message" >>"$work/log" 2>&1 || return 1
  "${client[@]}" consume archive --group archive --count 1 --timeout 20s >>"$work/log" 2>&1 || return 1
  for replica in 1 2 3; do
    use_kafka $(($1 + 10 * replica)) 2>>"$work/log" || echo "the class archive may lack the classes of the Kafka protocol" >&2
  done
  train "${client[@]}" >>"$work/log" 2>&1 || return 1
  kill "$process"
  retry_for 120 has_ended || return 1
  local code=0
  wait "$process" || code=$?
  process=''
  # A partly written archive can crash the JVM that maps it.
  [ "$code" = 143 ] && [ -s "$work/classes.jsa" ]
}

# These ports are used neither by a default cluster nor by the tests, which may be about to start.
for _ in 1 2 3; do
  if archive_classes $((11000 + RANDOM % 10 * 100)); then
    mv -f "$work/classes.jsa" "$archive"
    rm -f "$failure_log"
    echo "$identity" >"$identity_file"
    exit 0
  fi
  kill_process
  # A port was in use, so try other ports.
  grep -q -- --base-port "$work/log" || break
done
echo "no class archive, servers start more slowly; see $failure_log" >&2
rm -f "$archive"
cp "$work/log" "$failure_log"
echo "$identity" >"$identity_file"
exit 1
