#!/usr/bin/env bash
# Tests the packaged Maven repository from an application outside the checkout. Takes several minutes.
set -euo pipefail

usage() {
  cat <<'TEXT'
Usage: scripts/try-maven.sh [JDK...]

Builds target/packages/maven, and then tests:
  - the project client/junit/src/it/first with JUnit 5 and 6, with and without an older gRPC, protobuf and Guava of its own,
    on each JDK (given as directories; default: the JDK that builds Argosy)
  - the transitive dependencies of argosy-client
  - programs compiled against earlier clients. These come from the Git history, so the clone must not be shallow
TEXT
}
case ${1:-} in
  -h | --help) usage; exit 0 ;;
esac
jdks=()
for jdk in "$@"; do
  [ -x "$jdk/bin/javac" ] || { echo "$jdk is not a JDK directory; see scripts/try-maven.sh --help" >&2; exit 2; }
  jdks+=("$(readlink -f "$jdk")")
done
cd "$(dirname "$(readlink -f "$0")")/.."
. scripts/toolchain.sh
scripts/package.sh --maven
own_jdk=$(dirname "$(dirname "$(readlink -f "$(jdk_java)")")")
[ $# -gt 0 ] || jdks=("$own_jdk")

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
fail() {
  cat "$work/log" >&2
  echo "FAILED: $1" >&2
  exit 1
}

# Maven never downloads a release twice, so it gets a local repository that links to all cached artifacts except Argosy.
mkdir -p "$work/repository/io"
for directory in ~/.m2/repository/* ~/.m2/repository/io/*; do
  case $directory in
    */repository/io | */repository/io/argosy) ;;
    *) [ ! -d "$directory" ] || ln -s "$directory" "$work/repository/${directory#*/.m2/repository/}" ;;
  esac
done
mkdir "$work/first"
cp -r client/junit/src/it/first/pom.xml client/junit/src/it/first/src "$work/first/"
directory=$PWD/target/packages/maven
export MAVEN_OPTS="-XX:TieredStopAtLevel=1 -XX:+UseSerialGC ${MAVEN_OPTS:-}"
run_maven() {
  (cd "$work/first" && mvn -B -ntp "-Dmaven.repo.local=$work/repository" "-Dargosy.repo=file://$directory" "$@") >"$work/log" 2>&1
}

for jdk in "${jdks[@]}"; do
  for profiles in '' junit6 own-grpc junit6,own-grpc; do
    test_name="first project, Java $(java_major "$jdk/bin/java")${profiles:+, $profiles}"
    rm -rf "$work/first/target"
    start=$SECONDS
    JAVA_HOME=$jdk run_maven test ${profiles:+-P "$profiles"} || fail "$test_name"
    grep -q 'Tests run: 3, Failures: 0, Errors: 0, Skipped: 0' "$work/log" || fail "$test_name: not all three tests ran"
    echo "ok  $test_name ($((SECONDS - start)) s)"
  done
done

plugin=org.apache.maven.plugins:maven-dependency-plugin:3.8.1
run_maven $plugin:tree -DoutputType=dot "-DoutputFile=$work/tree" $plugin:build-classpath "-Dmdep.outputFile=$work/classpath" ||
  fail "dependency:tree"
children=$(sed -n 's/.*"io.argosy:argosy-client:[^"]*" -> "[^:]*:\([^:]*\):.*/\1/p' "$work/tree" | xargs)
[ "$children" = "slf4j-api zstd-jni" ] || fail "argosy-client depends on: $children"
echo "ok  argosy-client depends on: $children"

# The lines that the examples print on success.
final_lines=("All tasks are done." "Everybody has everything." "Each group has what it asked for." "All orders are shipped."
  "ms: the tea is ready" "Delivered: payment-3" "The first worker is too late" "12 * 12 = 144")
for commit in 8335428 fc4db6e 87d45687 91d7ca40 2990eb71; do
  old=$work/$commit
  mkdir -p "$old/classes"
  git archive "$commit" | tar -x -C "$old"
  sources=(client/junit/src/it/old/FirstCalls.java) programs=(FirstCalls) expected=("refused with 40402.")
  if [ -d "$old/examples" ]; then
    for file in "$old"/examples/src/main/java/io/argosy/examples/[[:upper:]]*.java; do
      sources+=("$file") programs+=("io.argosy.examples.$(basename "$file" .java)")
    done
    expected+=("${final_lines[@]}")
  fi
  client=$old/client/core/src/main/java:$old/libs/wire/src/main/java
  [ -d "$old/client/core" ] || client=$old/client/src/main/java:$old/wire/src/main/java
  # The old client's sources replace its jar: the compiler reads their signatures and writes only the programs' classes.
  "$own_jdk/bin/javac" -implicit:none -Xprefer:source -proc:none -encoding UTF-8 -d "$old/classes" \
    -sourcepath "$client" -cp "$(cat client/core/target/classpath)" "${sources[@]}" \
    >"$work/log" 2>&1 || fail "compiling against $commit"
  timeout 300 "$own_jdk/bin/java" -XX:TieredStopAtLevel=1 "-Dargosy.test.log=$old/servers.log" \
    -cp "$old/classes:$(cat "$work/classpath")" client/junit/src/it/old/RunPrograms.java "${programs[@]}" >"$work/log" 2>&1 ||
    fail "programs of $commit"
  for line in "${expected[@]}"; do
    grep -qF "$line" "$work/log" || fail "programs of $commit: no line '$line'"
  done
  echo "ok  compiled against $commit: ${programs[*]##*.}"
done
