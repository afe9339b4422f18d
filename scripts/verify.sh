#!/usr/bin/env bash
# Builds everything and runs the tests, or checks all files with the linter and the formatter.
[ -n "${BASH_VERSION:-}" ] || exec bash "$0" "$@"
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/long-parts.sh

usage() {
  cat <<USAGE
Usage: scripts/verify.sh [OPTION...] [MAVEN_OPTION...]

Without options, builds everything and runs the tests that every change must pass.

  --lint                 run the linter and the format check instead of the tests
  --changed[=COMMIT]     test only the modules that the changes since COMMIT can affect (default: uncommitted changes)
  --long                 run the long run: the long tests and those that grow, with fresh seeds, one part per core
  --release              run the long run with its full counts, all test classes and all parts
  --part NAME[,NAME...]  with --long or --release, run only these parts (each for at most $part_minutes or $release_part_minutes minutes)
  --list-parts           print the names of the parts; with --part NAME, print the test classes of that part,
                         of which --long omits those that would only repeat the ordinary run
  --strict               fail if a test is skipped because this machine lacks a tool or a capability
  --no-setup             do not run scripts/setup-tests.sh; use the tools that are already there
  --no-build             test the build of the previous run
  -Dargosy.firstSeed=N   start the simulations and chaos runs at seed N (default: 1; random in the long run)
  -Dargosy.forks=N       use N test JVMs per module (default: one per two cores, at most 4)

Logs are written to target/verify, and the output of each test class to MODULE/target/*-reports.
The result of each part is appended to target/long-run.txt.
USAGE
}

reject() { echo "$1; see scripts/verify.sh --help" >&2; exit 2; }

part_minutes=25 release_part_minutes=60
release=no base='' lint=no long_run=no list=no part='' setup=yes build=yes seed='' forks='' report_options=() options=()
while [ $# -gt 0 ]; do
  case $1 in
    -h | --help) usage; exit 0 ;;
    --lint) lint=yes ;;
    --long | -Dargosy.long=true | -Dargosy.long) long_run=yes ;;
    --release) long_run=yes release=yes ;;
    --changed) base=HEAD ;;
    --changed=*)
      base=${1#*=}
      git rev-parse --quiet --verify "$base^{commit}" >/dev/null || reject "'$base' is not a commit" ;;
    --part | --part=*)
      [ -z "$part" ] || reject "--part can be given only once; separate the names with commas"
      if [ "$1" = --part ]; then shift; part=${1:-}; else part=${1#*=}; fi
      [ -n "$part" ] || reject "--part needs a name. The parts are: $(list_parts | xargs)"
      part=$(tr , '\n' <<<"$part" | awk '!seen[$0]++')
      while read -r name; do
        is_part "$name" || reject "Unknown part '$name'. The parts are: $(list_parts | xargs)"
      done <<<"$part" ;;
    --list-parts) list=yes ;;
    --strict) report_options+=(--strict) ;;
    --no-setup) setup=no ;;
    --no-build) build=no ;;
    -Dargosy.firstSeed=*) seed=${1#*=}; [[ $seed =~ ^-?[0-9]+$ ]] || reject "The seed must be a number, not '$seed'" ;;
    -Dargosy.forks=*) forks=${1#*=}; [[ $forks =~ ^[1-9][0-9]*$ ]] || reject "The number of JVMs must be 1 or more, not '$forks'" ;;
    -pl | --projects | -rf | --resume-from | -f | --file | -P | --activate-profiles)
      [ $# -gt 1 ] || reject "$1 needs a value"
      options+=("$1" "$2"); shift ;;
    help | lint | long | release | changed | list-parts) reject "Write --$1 instead of $1" ;;
    *)
      ! is_part "$1" || reject "To select a part, write --part ${part:+${part//$'\n'/,},}$1"
      [[ $base != HEAD || $1 = -* ]] || reject "To name a commit, write --changed=$1"
      options+=("$1") ;;
  esac
  shift
done
if [ "$list" = yes ]; then
  [ -n "$part" ] || list_parts
  for name in $part; do classes_of_part "$name"; done
  exit
fi
[ -z "$part" ] || [ "$long_run" = yes ] || reject "--part needs --long"
[ "$lint$release" != yesyes ] || reject "--lint and --release cannot be combined"
[ "$lint$long_run" != yesyes ] || reject "--lint and --long cannot be combined"
[ -z "$base" ] || [ "$lint$long_run" = nono ] || reject "--changed applies only to the ordinary run"
[ "$build" = yes ] || [ -d examples/target/test-classes ] || reject "--no-build needs the build of an earlier run"

cores=$(nproc 2>/dev/null || getconf _NPROCESSORS_ONLN)
defaults=(-B -ntp "-Dargosy.forks=${forks:-$((cores < 2 ? 1 : cores > 8 ? 4 : cores / 2))}")
if [ "$long_run" = yes ]; then
  seed=${seed:-$((RANDOM * 8192 + RANDOM % 8192))}
  echo "==> to repeat the seeds of this run, add -Dargosy.firstSeed=$seed"
  defaults+=(-Dargosy.long=true -Dargosy.timeout=15m)
fi
if [ "$release" = yes ]; then
  part_minutes=$release_part_minutes
  defaults+=(-Dargosy.release=true)
fi
options=("${defaults[@]}" ${seed:+"-Dargosy.firstSeed=$seed"} ${options[@]+"${options[@]}"})

. scripts/toolchain.sh
ensure_toolchain
. scripts/build.sh
. scripts/compile.sh
# Like the servers, the tests need a locale in which the JVM can encode every file name.
use_utf8_locale || true
# In a virtual machine, huge pages save a tenth of the CPU time.
test_flags=$(huge_pages_flag)
export MAVEN_OPTS="$test_flags -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote ${MAVEN_OPTS:-}"
# With one CPU, RocketMQ's gRPC client can deadlock (docs/guides/transactions.md).
[ "$cores" -gt 1 ] || test_flags+=" -XX:ActiveProcessorCount=2"
options+=("-Dargosy.jvmFlags=$test_flags" "-Dargosy.cores=$cores")
logs=target/verify
mkdir -p "$logs"
rm -f "$logs"/*.passed

# Each background stage has its own process group, so that an interrupt can stop it with all its child processes.
set -m
stop_stages() {
  local groups group
  groups=$(jobs -pr)
  [ -n "$groups" ] || return 0
  for group in $groups; do kill -- "-$group" 2>/dev/null || true; done
  wait 2>/dev/null
  stop_clusters chaos-tests/target/work
}

# stop_clusters DIRECTORY: the servers of cluster.sh have their own process groups.
stop_clusters() {
  local cluster
  for cluster in "$1"/{*/*/*,*/*,*}/cluster.env; do
    [ ! -f "$cluster" ] || scripts/cluster.sh stop --dir "${cluster%/*}" >/dev/null || true
  done
}
trap stop_stages EXIT
trap 'exit 130' INT
trap 'exit 143' TERM HUP

print_status() { printf '==> [%d:%02d] %s\n' $((SECONDS / 60)) $((SECONDS % 60)) "$*"; }

# stage NAME MAVEN_ARGUMENT...: runs Maven, and records success in the file NAME.passed.
# Maven continues after failed tests and still exits with 0, so its log decides too.
stage() {
  local name=$1 log=$logs/$1.log
  shift
  if nice -n "${niceness:-0}" mvn "${options[@]}" "$@" 2>&1 </dev/null | tee "$log" | progress && ! grep -q '^\[ERROR\]' "$log"; then
    touch "$logs/$name.passed"
    print_status "$name: passed"
  else
    print_status "$name: FAILED; see $log"
  fi
}

# Prints Surefire's totals of each module, and the name of each test as soon as it fails.
progress() {
  local line module=''
  while IFS= read -r line; do
    case $line in
      '[INFO] Building Argosy :: '*) read -r _ _ _ _ module _ <<<"$line" ;;
      *'Tests run: '*' -- in '* | *'Tests run: 0,'*) ;;
      '['*'] Tests run: '* | *'<<< FAILURE!' | *'<<< ERROR!') printf '    %-12s %s\n' "$module" "${line#* }" ;;
    esac
  done
}

# run_tests NAME MAVEN_ARGUMENT...: runs unit and integration tests on the existing build.
run_tests() { stage "$@" -Pcompiled,prebuilt --fail-never test failsafe:integration-test failsafe:verify; }

# suite NAME SUITE: tests the modules of one suite (see pom.xml).
suite() {
  local other skipped=()
  for other in unit servers embedded processes; do
    [ "$other" = "$2" ] || skipped+=("-Dargosy.skip.$other=true")
  done
  run_tests "$1" "${skipped[@]}" "-Dargosy.permits=$PWD/$logs/permits"
}

failed=''

# has_passed STAGE: prints the errors of a finished stage if it has failed.
has_passed() {
  [ ! -e "$logs/$1.passed" ] || return 0
  print_status "errors of the stage $1, from $logs/$1.log"
  grep -aE '^\[(ERROR|WARNING)\] +[^ ]|^Unable to parse' "$logs/$1.log" | grep -av '^.WARNING. Tests run' | sed -n 1,60p | cut -c 1-300 ||
    tail -n 20 "$logs/$1.log"
  return 1
}

# await STAGE...: waits for the background stages.
await() {
  local name
  wait
  for name in "$@"; do has_passed "$name" || failed+=" $name"; done
}

# report NAME [OPTION...]: summarizes the test results, also in the file NAME.log.
report() { run_build_tool TestReport ${report_options[@]+"${report_options[@]}"} "${@:2}" | tee "$logs/$1.log"; }

# exclude_other_classes NAME: sets exclusions to the Maven options that run only the classes in the file NAME.classes.
# Unlike -Dtest, they keep the selection in the POMs.
exclude_other_classes() {
  local others=$PWD/$logs/$1.excluded
  { echo '**/*$*'; test_classes {.,libs,client,tools}/*/src/test/java | grep -vxFf "$logs/$1.classes" | tr . / | sed 's/$/.java/'; } >"$others" || true
  exclusions=("-Dsurefire.excludesFile=$others" "-Dfailsafe.excludesFile=$others")
}

finish() {
  [ -z "$failed" ] || { print_status "FAILED:$failed"; exit 1; }
  print_status "PASSED"
  exit 0
}

# Shorter suites get a lower priority, so that the longest does not run alone at the end while the other cores are idle.
run_ordinary_tests() {
  print_status "testing"
  suite server-tests servers &
  niceness=4 suite embedded-tests embedded &
  niceness=5 suite unit-tests unit &
  niceness=5 suite process-tests processes &
  await unit-tests server-tests embedded-tests process-tests
  report report || failed+=" report"
}

select_changed_modules() {
  local modules module
  modules=$(changed_files "$base" | run_build_tool AffectedModules)
  [ -n "$modules" ] || { print_status "no file differs from $base, so there is nothing to test"; exit 0; }
  print_status "the changes since $base can affect: $(xargs <<<"$modules")"
  for module in $modules; do
    [ ! -d "$module/src/test/java" ] || test_classes "$module/src/test/java"
  done >"$logs/changed.classes"
  exclude_other_classes changed
  options+=("${exclusions[@]}")
}

if [ "$lint" = yes ]; then
  print_status "checking all files"
  stage format -pl tools/lint spotless:check@format &
  stage lint -pl tools/lint -am compile compiler:testCompile@lint &
  await format lint
  finish
fi

[ -z "$base" ] || select_changed_modules
rm -rf {.,libs,client,tools}/*/target/{surefire,failsafe}-reports
# The tools are unpacked whenever the build leaves a core idle.
if [ "$setup" = yes ]; then { nice -n 15 scripts/setup-tests.sh </dev/null | sed 's/^/    /' || true; } & fi
if [ "$build" = yes ]; then
  print_status "building"
  # Maven would keep the classes of deleted sources if scripts/test.sh has compiled them.
  [ ! -e target/prepared ] || run_build_tool IncrementalCompiler
  MAVEN_OPTS="$(build_flags) $MAVEN_OPTS" stage build -T 1C -DskipTests pre-integration-test &
  await build
  [ -z "$failed" ] || finish
fi
wait

if [ "$long_run" = yes ]; then
  . scripts/long-run.sh
  run_parts
else
  run_ordinary_tests
fi
finish
