# Sourced by the benchmark scripts, before they parse their options. Each of them sets dir and defines delete_clusters.
. "$(dirname "$0")/own-cluster.sh"

harness_path='bench-harness/target/classes:chaos-tests/target/classes:tools/cli/target/argosy-cli/lib/*'

# The other scripts build Argosy without the harness.
harness_is_built() {
  local jar
  jar=$(compgen -G 'bench-harness/target/argosy-bench-harness-*.jar' | sed -n 1p) &&
    [ -z "$(find {bench-harness,benchmarks}/src/main -name '*.java' -newer "$jar" -print -quit)" ]
}

build_benchmarks() {
  require_linux "$scripts"
  . scripts/toolchain.sh
  ensure_toolchain
  . scripts/build.sh
  if ! { argosy_is_built && harness_is_built; }; then
    echo "==> building Argosy and the benchmark harness"
    . scripts/compile.sh
    compile_tests bench-harness
    run_maven -Pcompiled -pl bench-harness package
    touch bench-harness/target/argosy-bench-harness-*.jar
  fi
}

# Builds, locks the directory, sets commit, and arranges that the clusters are deleted at exit.
prepare_benchmark() {
  build_benchmarks
  mkdir -p "$dir"
  dir=$(cd "$dir" && pwd)
  if [ -e "$dir/lock" ] && kill -0 "$(cat "$dir/lock")" 2>/dev/null; then
    echo "another benchmark (process $(cat "$dir/lock")) is using $dir" >&2
    exit 1
  fi
  echo $$ >"$dir/lock"
  process=''
  trap stop_benchmark EXIT
  trap 'exit 130' INT
  trap 'exit 143' TERM
  # A run that was killed can have left servers running.
  delete_clusters

  # The last commit that changed more than documentation, so that publishing results does not make them outdated.
  local code=(. ':!*.md' ':!benchmarks/results')
  commit=$(git log -1 --format=%h -- "${code[@]}" 2>/dev/null || echo unknown)
  [ -z "$(git status --porcelain --untracked-files=no -- "${code[@]}" 2>/dev/null)" ] || commit=$commit+
}

stop_benchmark() {
  trap '' INT TERM
  # The process group includes the clients, standby replicas, and any script that is starting a cluster.
  [ -z "$process" ] || kill -KILL -- "-$process" 2>/dev/null || true
  delete_clusters
  rm -f "$dir/lock"
}

# run_logged FILE COMMAND...: runs the command in its own process group, and appends a copy of its output to FILE.
run_logged() {
  setsid "${@:2}" > >(tee -a "$1") &
  process=$!
  # A signal interrupts this wait, but not a command in the foreground.
  wait "$process"
}

# run_benchmark DESCRIPTION COMMAND OPTION...: runs a command of HarnessMain that generates its load itself.
run_benchmark() {
  build_class_archive
  echo "made by $ARGOSY_CALLER, which deletes its clusters" >"$dir/own-cluster"
  echo "commit $commit, $(date -u +%FT%TZ), $(nproc) cores, options: $1" | tee -a "$dir/results.txt"
  # shellcheck disable=SC2046
  run_logged "$dir/results.txt" "$(jdk_java)" -XX:+UseParallelGC -Xms1g -Xmx1g -XX:-UsePerfData $(native_access_flags) \
    -cp "$harness_path" io.argosy.benchmarks.harness.HarnessMain "${@:2}" --dir "$dir"
}

shaded_jar() { compgen -G "$1/client/shaded/target/argosy-client-*.jar" | sed -n 1p; }
# An older checkout has the CLI module at the top level.
libraries() { compgen -G "$1/tools/cli/target/argosy-cli/lib" || compgen -G "$1/cli/target/argosy-cli/lib"; }

# Turns the value of --baseline into a directory, and sets baseline_commit if build_baseline must create it.
resolve_baseline() {
  baseline_commit=''
  if [ -n "$baseline" ] && [ -d "$(absolute "$baseline")" ]; then
    baseline=$(absolute "$baseline")
    libraries "$baseline" >/dev/null || reject "$baseline is not a built Argosy checkout"
    [ "${BENCH_CLIENT:-}" = plain ] || [ "$baseline" -ef . ] || [ -n "$(shaded_jar "$baseline")" ] ||
      reject "$baseline has no shaded client; run 'mvn package -DskipTests' there, or set BENCH_CLIENT=plain"
  elif [ -n "$baseline" ]; then
    baseline_commit=$(git rev-parse --quiet --verify "$baseline^{commit}" 2>/dev/null) ||
      reject "--baseline takes a built checkout or a commit, not '$baseline'"
    baseline=$dir/commits/$baseline_commit
  fi
}

build_baseline() {
  if [ -n "$baseline_commit" ] && [ ! -f "$baseline/target/complete" ]; then
    echo "==> building the baseline in $baseline"
    mkdir -p "$baseline"
    git archive "$baseline_commit" | tar -x -C "$baseline"
    (cd "$baseline" && run_maven -pl :argosy-cli,:argosy-client package && touch target/complete)
  fi
}

# copy_build CHECKOUT NAME: the copy has no class archive and no sources, so both builds start alike and neither is rebuilt.
copy_build() {
  mkdir -p "$dir/builds/$2/client/shaded/target"
  cp -R "$1/scripts" "$(libraries "$1")" "$dir/builds/$2"
  [ "${BENCH_CLIENT:-}" = plain ] || cp "$(shaded_jar "$1")" "$dir/builds/$2/client/shaded/target"
}

# find_network_namespace SYSTEMS: sets isolated to a command prefix. RocketMQ listens on all interfaces, so everything runs
# in a network namespace that has only loopback.
find_network_namespace() {
  # shellcheck disable=SC2016
  isolated=(unshare --map-root-user --net bash -c 'ip link set lo up && BENCH_NAMESPACE=$(readlink /proc/self/ns/net) exec "$@"' -)
  if ! "${isolated[@]}" true 2>/dev/null; then
    isolated=()
    if [[ $1 = *rocketmq* ]]; then
      echo "cannot create a network namespace, and RocketMQ would listen on all interfaces; enable user namespaces, or omit RocketMQ" >&2
      exit 1
    fi
  fi
}
