#!/usr/bin/env bash
# Creates a JVM class archive next to the libraries of the servers and the CLI. With it, a server starts in half the time
# and its first failover is faster. From Java 25 on, the archive also holds method profiles, which shorten the warm-up.
# The archive is optional: if it cannot be created or used, the JVM loads classes normally.
# The training run is a cluster in one process, on free loopback ports and in a temporary directory.
# Does nothing if the archive exists.
set -euo pipefail
here=$(dirname "$(readlink -f "$0")")
. "$here/jvm.sh"
unset ARGOSY_SECRET_FILE ARGOSY_ENDPOINTS
export ARGOSY_PROFILE=none

product=${here%/*}
[ -d "$product/lib" ] || product=$product/tools/cli/target/argosy-cli
archive=$product/classes.jsa failure=$product/class-archive.log maker=$product/classes.made-by

find_java
# The archive is valid only for the same JVM build and the same library path.
made_by="$("$java" -version 2>&1)
$product"

# In a source tree, a failed attempt is not repeated until the next build.
is_tried() {
  [ "$made_by" = "$(cat "$maker" 2>/dev/null)" ] &&
    { [ "$archive" -nt "$product/built" ] || { [ -f "$product/built" ] && [ "$failure" -nt "$product/built" ]; }; }
}
if is_tried; then exit 0; fi

work=$(mktemp -d "$product/archive.XXXXXX" 2>/dev/null) || {
  echo "no class archive, servers start more slowly: this user cannot write to $product" >&2
  exit 1
}
process=''
end_process() {
  [ -z "$process" ] || kill -KILL "$process" 2>/dev/null || true
  process=''
}
trap 'end_process; rm -rf "$work"' EXIT
trap 'exit 130' INT
trap 'exit 143' TERM
# If several processes start at once, one creates the archive and the others wait.
if command -v flock >/dev/null 2>&1; then
  exec 9>"$product/archive.lock"
  flock 9
  if is_tried; then exit 0; fi
fi
echo "==> loading classes ahead, once for this build and this Java (a minute or two; servers then start in half the time)"

# within SECONDS COMMAND...: retries the command until it succeeds. Fails after SECONDS.
within() {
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

# archive_classes BASE_PORT: archives the classes that the process has loaded at exit, after it has sent and received.
archive_classes() {
  local like=archive
  # Profiles are collected only if the optimizing compiler is enabled.
  ! keeps_profiles || like=dev
  rm -rf "$work/data"
  : >"$work/log"
  # shellcheck disable=SC2046
  "$java" $(jvm_flags "$like") "$(new_class_archive "$work/classes.jsa")" \
    -cp "$product/lib/*" io.argosy.cli.ArgosyMain dev --dir "$work/data" --base-port "$1" >"$work/log" 2>&1 &
  process=$!
  within 90 is_ready_or_has_ended && is_ready || return 1
  local client=(env ARGOSY_ENDPOINTS="127.0.0.1:$1" ARGOSY_SECRET_FILE="$work/data/cluster.secret" "$here/argosy")
  "${client[@]}" produce archive -m "a message" >>"$work/log" 2>&1 || return 1
  "${client[@]}" consume archive --group archive --count 1 --timeout 20s >>"$work/log" 2>&1 || return 1
  ! keeps_profiles || train "${client[@]}" >>"$work/log" 2>&1 || return 1
  kill "$process"
  within 120 has_ended || return 1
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
    rm -f "$failure"
    echo "$made_by" >"$maker"
    exit 0
  fi
  end_process
  # A port was in use, so try other ports.
  grep -q -- --base-port "$work/log" || break
done
echo "no class archive, servers start more slowly; see $failure" >&2
rm -f "$archive"
cp "$work/log" "$failure"
echo "$made_by" >"$maker"
exit 1
