#!/usr/bin/env bash
# Runs an example from its source file, so that a change needs no build.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/.."
programs=examples/src/main/java/io/argosy/examples
if [ ! -f "$programs/${1:-}.java" ]; then
  {
    echo "Usage: examples/run.sh EXAMPLE [HOST:PORT], with one of these examples:"
    grep -l 'void main' "$programs"/*.java | sed 's:.*/\(.*\)\.java:  \1:'
  } >&2
  exit 2
fi
. scripts/toolchain.sh
. scripts/jvm.sh
ensure_toolchain
if [ ! -f tools/cli/target/argosy-cli/built ]; then
  . scripts/build.sh
  build_jars
fi
example=$programs/$1.java
shift
# shellcheck disable=SC2046
exec "$(jdk_java)" -XX:TieredStopAtLevel=1 $(native_access_flags) -Dlogback.configurationFile=io/argosy/cli/logback.xml \
  -cp 'tools/cli/target/argosy-cli/lib/*' "$example" "$@"
