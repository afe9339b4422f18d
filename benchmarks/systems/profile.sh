#!/usr/bin/env bash
# Profiles the CPU time of a running JVM with async-profiler.
# Commands: prepare; start PID; stop PID FILE, which writes the flame graph FILE.html and the stacks FILE.collapsed.
. "$(dirname "$0")/common.sh"
version=4.6
work=$BENCH_WORK/async-profiler-$version
library=linux-$(uname -m | sed 's/x86_64/x64/; s/aarch64/arm64/')/libasyncProfiler.so

# control PID OPTIONS: jcmd exits with code 0 even if the profiler fails.
control() {
  local output
  output=$("${java%java}jcmd" -J-XX:TieredStopAtLevel=1 "$1" JVMTI.agent_load "$work/$library" "\"$2\"" 2>&1) &&
    [[ $output = *'return code: 0'* ]] || { echo "cannot profile process $output" >&2; exit 1; }
}

case ${1:-} in
  prepare)
    [ ! -f "$work/$library" ] || exit 0
    mvn -B -q -N -f "$home" dependency:copy "-Dartifact=tools.profiler:async-profiler:$version" "-DoutputDirectory=$work"
    (cd "$work" && "${java%java}jar" xf "async-profiler-$version.jar" "$library")
    ;;
  start) control "$2" start,event=cpu,interval=2ms ;;
  stop)
    mkdir -p "$(dirname "$3")"
    control "$2" "stop,file=$3.collapsed"
    control "$2" "dump,file=$3.html"
    ;;
  *) sed -n '2,3p' "$0" >&2; exit 2 ;;
esac
