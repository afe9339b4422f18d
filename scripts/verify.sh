#!/usr/bin/env bash
# Builds everything, runs the tests, and checks all files with the linter and the formatter.
set -euo pipefail
cd "$(dirname "$0")/.."

usage() {
  cat <<USAGE
Usage: scripts/verify.sh [--strict] [--no-setup] [MAVEN_OPTION...]

  --strict               fail if a test is skipped because this machine lacks a tool or a capability
  --no-setup             do not run scripts/setup-tests.sh; use the tools that are already there
  -Dargosy.long=true     add the tests of the long run, and use fresh seeds
  -Dargosy.firstSeed=N   start the simulations at seed N (default: 1; random in the long run)

Logs are written to target/verify, and the output of each test class to MODULE/target/*-reports.
USAGE
}

report_options=() setup=yes options=(-B -ntp)
for argument in "$@"; do
  case $argument in
    -h | --help) usage; exit 0 ;;
    --strict) report_options+=(--strict) ;;
    --no-setup) setup=no ;;
    *) options+=("$argument") ;;
  esac
done
long_run=no
[[ " $* " != *" -Dargosy.long=true "* ]] || long_run=yes
if [ "$long_run" = no ]; then
  # A test that hangs fails with its stack trace, and the run continues.
  options=(-Djunit.jupiter.execution.timeout.default=5m "${options[@]}")
elif [[ " $* " != *" -Dargosy.firstSeed="* ]]; then
  seed=$((RANDOM * 8192 + RANDOM % 8192))
  echo "==> fresh seeds; to repeat this run, add -Dargosy.firstSeed=$seed"
  options+=("-Dargosy.firstSeed=$seed")
fi

. scripts/toolchain.sh
ensure_toolchain
logs=target/verify
rm -rf "$logs" {.,libs,client,tools}/*/target/{surefire,failsafe}-reports
mkdir -p "$logs"

# Each background stage has its own process group, so that an interrupt can stop it with all its child processes.
set -m
stop_stages() { for group in $(jobs -p); do kill -- "-$group" 2>/dev/null || true; done; }
trap stop_stages EXIT
trap 'exit 130' INT
trap 'exit 143' TERM

say() { printf '==> [%d:%02d] %s\n' $((SECONDS / 60)) $((SECONDS % 60)) "$*"; }

# stage NAME MAVEN_ARGUMENT...: runs Maven, and records success in the file NAME.passed.
# Maven continues after failed tests and still exits with 0, so its log decides too.
stage() {
  local name=$1 log=$logs/$1.log
  shift
  if mvn "${options[@]}" "$@" 2>&1 </dev/null | tee "$log" | progress && ! grep -q '^\[ERROR\]' "$log"; then
    touch "$logs/$name.passed"
    say "$name: passed"
  else
    say "$name: FAILED; see $log"
  fi
}

# Prints Surefire's totals of each module, and the name of each test as soon as it fails.
progress() {
  local line module=''
  while IFS= read -r line; do
    case $line in
      '[INFO] Building Argosy :: '*) read -r _ _ _ _ module _ <<<"$line" ;;
      *'Tests run: '*' -- in '*) ;;
      '['*'] Tests run: '* | *'<<< FAILURE!' | *'<<< ERROR!') printf '    %-12s %s\n' "$module" "${line#* }" ;;
    esac
  done
}

# suite NAME SUITE MAVEN_ARGUMENT...: tests the modules of one suite (see pom.xml).
suite() {
  local name=$1 own=$2 other skipped=()
  shift 2
  for other in unit servers embedded processes; do
    [ "$other" = "$own" ] || skipped+=("-Dargosy.skip.$other=true")
  done
  stage "$name" -Pprebuilt --fail-never "${skipped[@]}" "$@" failsafe:integration-test failsafe:verify
}

say "building"
if [ "$setup" = yes ]; then { scripts/setup-tests.sh </dev/null | sed 's/^/    /' || true; } & fi
stage build -T 1C -DskipTests pre-integration-test &
build=$!
prepared=$(jobs -p)
# Most modules depend on each other, so the build leaves a core to the formatter, and then to the linter.
{
  stage format -pl tools/lint spotless:check@format
  # The linter needs only the classes of proto, which are complete when the build reaches tools/lint.
  while kill -0 "$build" 2>/dev/null && ! grep -qs 'Building Argosy :: lint' "$logs/build.log"; do sleep 1; done
  stage lint -Pprebuilt -pl tools/lint -am compile compiler:testCompile@lint
} &
# shellcheck disable=SC2086
wait $prepared

stages=(build format lint)
if [ -e "$logs/build.passed" ]; then
  say "testing"
  # The suites take about equally long, and often wait. The linter runs at a low priority and uses the idle time.
  suite unit-tests unit test &
  suites=$!
  suite server-tests servers test &
  suites+=" $!"
  suite embedded-tests embedded test &
  suites+=" $!"
  {
    # Otherwise the first cluster would create the class archive, within the time limit of its start.
    scripts/class-archive.sh >"$logs/class-archive.log" 2>&1 </dev/null ||
      say "servers start without a class archive; see $logs/class-archive.log"
    suite process-tests processes test -DexcludedGroups=alone
  } &
  suites+=" $!"
  # shellcheck disable=SC2086
  wait $suites
  stages+=(unit-tests server-tests embedded-tests process-tests)
  if [ "$long_run" = yes ]; then
    suite chaos-tests processes test-compile -Dgroups=alone &
    stages+=(chaos-tests)
  fi
fi
wait

failed=''
for name in "${stages[@]}"; do
  [ ! -e "$logs/$name.passed" ] || continue
  failed+=" $name"
  say "errors of the stage $name, from $logs/$name.log"
  grep -E -m 60 '^\[(ERROR|WARNING)\] +[^ ]' "$logs/$name.log" | cut -c 1-300 || tail -n 20 "$logs/$name.log"
done
"$(java_of_a_jdk)" -XX:TieredStopAtLevel=1 scripts/TestReport.java ${report_options[@]+"${report_options[@]}"} || failed+=" report"
if [ -n "$failed" ]; then
  say "FAILED:$failed"
  exit 1
fi
say "PASSED"
