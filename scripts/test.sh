#!/usr/bin/env bash
# Compiles what has changed, and runs single test classes or methods.
[ -n "${BASH_VERSION:-}" ] || exec bash "$0" "$@"
set -euo pipefail
cd "$(dirname "$0")/.."

usage() {
  cat <<'USAGE'
Usage: scripts/test.sh [--long | --release] [--newest-clients] [-DKEY=VALUE...] CLASS[#METHOD]...
       scripts/test.sh --compile [MODULE...]

Compiles the changed files and the files that they affect, and runs the named tests. CLASS is a simple name, a qualified
name or the path of a source file. Integration tests need the packaged jars, so Maven updates those first.

  --long        also run the methods marked @LongRun, with the seeds and counts of the long run
  --release     like --long, with the methods marked @ReleaseRun and the full counts
  --newest-clients
                use RocketMQ's newest Java clients instead of gRPC client 5.2.0 and remoting client 5.3.3
  -DKEY=VALUE   set a system property of the tests, such as -Dargosy.firstSeed=7
  --compile     only compile the modules and their tests (default: all modules)

Exit codes: 1 if the compilation or a test fails, or if no test ran; 2 for an invalid option or name.

Examples:
  scripts/test.sh MessageSearchTest
  scripts/test.sh IncrementalCompilerTest#editOfAMethodBodyCompilesOnlyItsFile
  scripts/test.sh --long NameServersIT

To test every module that your changes can affect, run scripts/verify.sh --changed.
USAGE
}

reject() { echo "$1; see scripts/test.sh --help" >&2; exit 2; }

compile_only=no newest_clients=no names=() properties=(-Dargosy.timeout=15m)
for argument in "$@"; do
  case $argument in
    -h | --help) usage; exit 0 ;;
    --compile) compile_only=yes ;;
    --long) properties+=(-Dargosy.long=true) ;;
    --release) properties+=(-Dargosy.long=true -Dargosy.release=true) ;;
    --newest-clients) newest_clients=yes ;;
    -D?*) properties+=("$argument") ;;
    -*) reject "Unknown option $argument" ;;
    *) names+=("${argument%/}") ;;
  esac
done

. scripts/toolchain.sh
. scripts/compile.sh
. scripts/jvm.sh
[ -e target/prepared ] || ensure_toolchain
use_utf8_locale || true

if [ $compile_only = yes ]; then
  for name in ${names[@]+"${names[@]}"}; do
    grep -qxF -- "$name" <<<"$(list_modules)" || reject "Unknown module '$name'. The modules are: $(list_modules | xargs)"
  done
  # shellcheck disable=SC2046,SC2086
  compile_tests ${names[*]:-$(list_modules)}
  exit
fi
[ ${#names[@]} -gt 0 ] || reject "Name a test class"

# Each line has a module, a qualified class name and optionally a method.
tests=''
for name in "${names[@]}"; do
  class=${name%%#*} method=''
  [[ $name != *#* ]] || method=${name#*#} method=${method%%(*}
  [[ $method != *[*.+]* ]] || reject "Name one method, not the pattern '$method'"
  class=${class%.java} class=${class##*src/test/java/}
  found=$(find {.,libs,client,tools}/*/src/test/java -path "*/${class//.//}.java")
  [ -n "$found" ] || reject "No test class is named '$class'. Write CLASS or CLASS#METHOD"
  for file in $found; do
    file=${file#./} class=${file#*/src/test/java/} class=${class%.java}
    tests+="${file%%/src/*} ${class//\//.} $method"$'\n'
  done
done
modules=$(printf %s "$tests" | cut -d ' ' -f 1 | sort -u)
needed=$modules
# This test reads the class files of all modules, and Maven needs them to package the jars of an integration test.
[[ $tests != *.TestCodeRulesTest\ * && $tests != *IT\ * ]] || needed=$(list_modules)
# shellcheck disable=SC2086
compile_tests $needed
[ $newest_clients = no ] || { . scripts/newest-clients.sh; properties+=("$newest_property"); }

# run_with_launcher MODULE: starts JUnit directly, with the settings that the POMs give to Maven's test JVMs.
run_with_launcher() {
  local class method selectors=() expected='' classpath settings=("${properties[@]}") log=$PWD/$1/target/test.log
  while read -r _ class method; do
    selectors+=("--select-class=$class" "--include-methodname=$class([$].*)?#${method:-.*}")
    expected+=" ${method:-${class##*.}}${method:+(}"
  done < <(grep "^$1 " <<<"$tests")
  classpath=${newest_classpath:-}$(test_classpath "$1")
  [ "$1" != chaos-tests ] || settings+=("-Dargosy.home=$PWD" "-Dargosy.work=$PWD/$1/target/work" "-Duser.home=$PWD/$1/target/work")
  # shellcheck disable=SC2046
  (cd "$1" && exec "$(jdk_java)" -ea -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:ReservedCodeCacheSize=240m $(huge_pages_flag) \
    -XX:MetaspaceSize=256m -Xms512m -Xmx2g -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote \
    $(native_access_flags) -Dkeystore.pkcs12.keyPbeIterationCount=1 -Djunit.jupiter.extensions.autodetection.enabled=true \
    -Djunit.jupiter.execution.timeout.default=15m -Drocketmq.log.level=WARN "-Drocketmq.log.root=$PWD/target/official-client" \
    "${settings[@]}" \
    -cp "$classpath" org.junit.platform.console.ConsoleLauncher execute --disable-banner --disable-ansi-colors \
    "--redirect-stdout=$log" "--redirect-stderr=$log" "${selectors[@]}" </dev/null) |
    awk -v output="$1/target/test.log" -v expected="$expected" '
      /^\[ +[0-9]+ (tests|containers) / { count[$3 " " $4] = $2; next }
      NF { sub(/scripts.verify.sh --/, "scripts/test.sh --"); print; report = report $0 }
      END {
        for (i = split(expected, names); i > 0; i--) {
          if (!index(report, " " names[i])) { sub(/[(]/, "", names[i]); print "No test matches " names[i]; missing = 1 }
        }
        printf "%d passed, %d failed, %d skipped; the output of the tests is in %s\n", count["tests successful"],
          count["tests failed"] + count["containers failed"], count["tests skipped"] + count["tests aborted"], output
        exit missing || !count["tests successful"]
      }'
}

# run_with_maven MODULE: for the tests that need the shaded jars or an annotation processor.
run_with_maven() {
  local selected unit packaged pattern=$needs_shaded_jars
  [ "$1" != client/spring ] || pattern=.
  selected=$(grep "^$1 " <<<"$tests" | cut -d ' ' -f 2- | sed 's/ $//; s/ /#/')
  unit=$(grep -vE "$pattern" <<<"$selected" | paste -sd , -)
  packaged=$(grep -E "$pattern" <<<"$selected" | paste -sd , -)
  echo "==> running the tests of $1 with Maven"
  rm -rf "$1"/target/*-reports
  mvn -B -q -pl "$1" -am verify "-Dtest=${unit:-none}" "-Dit.test=${packaged:-none}" "${properties[@]}" \
    -Dsurefire.failIfNoSpecifiedTests=false -Dfailsafe.failIfNoSpecifiedTests=false &&
    awk '/^Tests run: / { print; ran += $3 - $9 } END { exit !ran }' "$1"/target/*-reports/*.txt
}

status=0 needs_shaded_jars='(IT|PublicApiTest|OrdersTest)($|[ #])'
for module in $modules; do
  if grep "^$module " <<<"$tests" | grep -E "^client/(spring|.*$needs_shaded_jars)" >/dev/null; then
    run_with_maven "$module" || status=1
    continue
  fi
  if grep -q "^$module .*IT " <<<"$tests"; then
    . scripts/build.sh
    { argosy_is_built && [ -d chaos-tests/target/classic-clients ]; } || run_maven -Pcompiled -pl chaos-tests pre-integration-test
    # The ordinary run has too few starts to gain from a class archive.
    [[ ${properties[*]} != *-Dargosy.long=true* ]] || build_class_archive
  fi
  run_with_launcher "$module" || status=1
done
exit $status
