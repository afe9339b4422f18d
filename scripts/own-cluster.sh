# Sourced by the scripts that run a dedicated cluster, before they parse their options. Changes to the source tree's root.
# Cluster settings in the caller's environment are ignored, and no CLI profile is read or written.

caller=$PWD
scripts=$(cd "$(dirname "$0")" && pwd)
cd "$scripts/.."
. "$scripts/jvm.sh"
unset ARGOSY_SECRET_FILE ARGOSY_ENDPOINTS
export ARGOSY_PROFILE=none
export ARGOSY_CALLER="${ARGOSY_CALLER:-scripts/${0##*/}}"

# Resolves a path against the caller's working directory.
absolute() { case $1 in /*) echo "$1" ;; *) echo "$caller/$1" ;; esac; }

reject() { echo "$1; see $ARGOSY_CALLER --help" >&2; exit 2; }

# need OPTION WHAT [VALUE]: fails if the option's value is missing or is the next option.
need() { [[ -n ${3:-} && $3 != --* ]] || reject "$1 needs $2"; }

# need_number OPTION MIN MAX [VALUE]
need_number() {
  need "$1" "a number from $2 to $3" "${4:-}"
  # At most nine digits, so that the value cannot overflow the shell's arithmetic.
  [[ $4 =~ ^(0|[1-9][0-9]{0,8})$ ]] && [ "$4" -ge "$2" ] && [ "$4" -le "$3" ] ||
    reject "$1 takes a number from $2 to $3, not '$4'"
}

need_base_port() { need_number "$1" 1024 65400 "${2:-}"; }

# require_own_directory DIR: ensures that only the data of an earlier run is wiped. A default directory of these scripts may
# still contain the reports of a wiped cluster.
require_own_directory() {
  case $1 in data/chaos | data/catchup | data/loads | "$caller/argosy-chaos") [ -f "$1/cluster.env" ] || return 0 ;; esac
  if [ -d "$1" ] && [ -n "$(ls -A "$1")" ] && [ ! -f "$1/own-cluster" ]; then
    echo "$1 contains a cluster or files that this script did not create; they were not touched. Choose another --dir" >&2
    exit 1
  fi
}

# wipe_cluster DIR: stops and deletes the cluster that an earlier run left in DIR, if any.
wipe_cluster() {
  local group
  for group in "$1"/g[2-9]; do # The further broker groups of a run that has several.
    [ ! -d "$group" ] || wipe_cluster "$group"
  done
  [ -f "$1/cluster.env" ] || return 0
  "$scripts/cluster.sh" stop --dir "$1" >/dev/null
  "$scripts/cluster.sh" wipe --dir "$1" >/dev/null
}

# Sets the JVM and the class path of the chaos tests. In a source tree, builds first if necessary.
find_chaos_classes() {
  if [ -d chaos ]; then
    chaos_classes="chaos/*:lib/*" chaos_logback=chaos/logback.xml
  else
    . scripts/toolchain.sh
    ensure_toolchain
    . scripts/build.sh
    build_jars chaos_tests_are_built
    build_class_archive
    chaos_classes="chaos-tests/target/chaos/lib/*:chaos-tests/target/classes"
    chaos_logback=chaos-tests/target/classes/logback.xml
  fi
  find_java || exit 1
}

# run_on_own_cluster DIR BASE_PORT MAIN OPTION...: wipes DIR, runs the chaos-tests class MAIN and returns its exit code. The
# cluster is always stopped afterwards.
run_on_own_cluster() {
  own_dir=$1 own_base_port=$2
  local main=$3
  shift 3
  require_own_directory "$own_dir"
  require_linux "$scripts"
  find_chaos_classes
  wipe_cluster "$own_dir"
  mkdir -p "$own_dir"
  echo "made by $ARGOSY_CALLER, which wipes it before the next run" >"$own_dir/own-cluster"
  own_process=''
  export ARGOSY_OWN_CLUSTER=1
  trap stop_own_cluster EXIT
  trap 'exit 130' INT
  trap 'exit 143' TERM
  # The RocketMQ gRPC client writes its log under the user's home directory.
  # shellcheck disable=SC2046,SC2086
  setsid "$java" -XX:+UseSerialGC -Xmx1g $(native_access_flags) ${JAVA_OPTS:-} -Drocketmq.log.level=WARN -Duser.home="$(cd "$own_dir" && pwd)" \
    -Dlogback.configurationFile="$PWD/$chaos_logback" -cp "$chaos_classes" "io.argosy.chaos.$main" \
    --home "$PWD" --dir "$own_dir" --base-port "$own_base_port" "$@" &
  own_process=$!
  # A signal interrupts this wait, but not a command in the foreground.
  wait "$own_process"
}

stop_own_cluster() {
  trap '' INT TERM
  # Also stop the scripts that the run has started, which would otherwise continue to start servers.
  if [ -n "$own_process" ] && kill -- "-$own_process" 2>/dev/null; then
    wait "$own_process" || true
    # A suspended client does not handle the first signal.
    kill -KILL -- "-$own_process" 2>/dev/null || true
    echo "interrupted: all processes of this run were stopped, and there is no result" >&2
  fi
  local group
  for group in "$own_dir"/g[2-9]; do
    [ ! -f "$group/cluster.env" ] || "$scripts/cluster.sh" stop --dir "$group" >/dev/null
  done
  [ ! -f "$own_dir/cluster.env" ] || "$scripts/cluster.sh" stop --dir "$own_dir" --base-port "$own_base_port" >/dev/null
}
