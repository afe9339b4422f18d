# Sourced by argosy and by scripts that start servers. Selects the JVM and its flags. Works in any POSIX shell.

# Sets java and java_build ("25.0.3+9-LTS"). Prints advice and returns 1 if there is no suitable JVM.
find_java() {
  java=java
  if [ -n "${JAVA_HOME:-}" ] && [ -x "$JAVA_HOME/bin/java" ]; then java=$JAVA_HOME/bin/java; fi
  java=$(command -v "$java") || { echo "argosy needs Java 25 or newer: install it, or point JAVA_HOME to it" >&2; return 1; }
  # Read the JVM's release file, because running "java -version" takes as long as a short CLI command.
  java_build='' key='' value=''
  release=$(dirname -- "$(readlink -f -- "$java")")/../release
  if [ -r "$release" ]; then
    while IFS='=' read -r key value; do
      if [ "$key" = JAVA_RUNTIME_VERSION ]; then java_build=${value#\"}; java_build=${java_build%\"}; fi
    done <"$release"
  fi
  [ -n "$java_build" ] || java_build=$("$java" -version 2>&1 | sed -n 's/.*Runtime.*(build \([^)]*\)).*/\1/p')
  java_major=${java_build%%[!0-9]*}
  if [ "${java_major:-0}" -lt 25 ]; then
    echo "argosy needs Java 25 or newer, and $java is Java ${java_build:-of an unknown version}; point JAVA_HOME to a newer one" >&2
    return 1
  fi
}

prepare_server_process() {
  # The files that a server creates must be inaccessible to other users.
  umask "$(printf %o $(($(umask) | 027)))"
  # glibc has eight arenas per core by default, and each retains the state store's freed cache blocks.
  export MALLOC_ARENA_MAX="${MALLOC_ARENA_MAX:-2}"
}

# find_memory [ROOT]: sets memory_mib to the memory limit of this machine, container or service. Tests replace / with ROOT.
find_memory() {
  memory_mib=1048576 limit='' key='' value='' group=''
  if [ -r "${1:-}/proc/meminfo" ]; then
    read -r key value limit <"${1:-}/proc/meminfo"
    memory_mib=$((value / 1024))
  fi
  # In some containers the listed cgroup path does not exist, and the limit is at the root of the hierarchy.
  lower_memory "${1:-}/sys/fs/cgroup" memory.max ''
  lower_memory "${1:-}/sys/fs/cgroup/memory" memory.limit_in_bytes ''
  [ -r "${1:-}/proc/self/cgroup" ] || return 0
  while IFS=: read -r key value group; do
    case ",$value," in
      ,,) lower_memory "${1:-}/sys/fs/cgroup" memory.max "$group" ;;
      *,memory,*) lower_memory "${1:-}/sys/fs/cgroup/memory" memory.limit_in_bytes "$group" ;;
    esac
  done <"${1:-}/proc/self/cgroup"
}

# lower_memory DIR FILE GROUP: lowers memory_mib to the limit of the cgroup or of one of its ancestors.
lower_memory() {
  group=${3%/}
  while :; do
    if [ -r "$1$group/$2" ] && read -r limit <"$1$group/$2"; then
      case $limit in
        '' | *[!0-9]*) ;;
        *) [ $((limit / 1048576)) -ge "$memory_mib" ] || memory_mib=$((limit / 1048576)) ;;
      esac
    fi
    [ -n "$group" ] || return 0
    group=${group%/*}
  done
}

# find_memory_share DIR broker ARGUMENT..., after find_java: sets share_mib if the broker's file has "groups", and heap_max_mib if
# the process runs all replicas of the machine. DIR is the installation.
find_memory_share() {
  libraries="$1/lib/*" share_mib='' heap_max_mib=''
  shift 2
  for argument; do
    file=${argument#--config=}
    # This file can stand for an entry of the brokers.yaml beside it.
    case ${file##*/} in broker-*.yaml) shared_file=$(dirname -- "$file")/brokers.yaml ;; *) shared_file=$file ;; esac
    [ -f "$file" ] || file=$shared_file
    [ -f "$file" ] && grep -Eqs "^[^#]*groups[\"']? *:" -- "$file" "$shared_file" || continue
    # The broker itself reports an invalid configuration.
    sizes=$(unset JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS _JAVA_OPTIONS
      "$java" -XX:TieredStopAtLevel=1 -Xmx64m -cp "$libraries" io.argosy.broker.MachineShares "$@" 2>/dev/null) || true
    share_mib=$(echo "$sizes" | sed -n 's/^share=//p')
    heap_max_mib=$(echo "$sizes" | sed -n 's/^heap=//p')
  done
}

# Prints the operator's options that select a garbage collector, or that name a file which may. Two collectors conflict.
chosen_collector() {
  for jvm_option in ${ARGOSY_JAVA_OPTS:-} ${JAVA_TOOL_OPTIONS:-} ${JDK_JAVA_OPTIONS:-} ${_JAVA_OPTIONS:-}; do
    case $jvm_option in -XX:+Use*GC | @* | -XX:VMOptionsFile=* | -XX:Flags=*) echo "$jvm_option" ;; esac
  done
}

# initial_heap_below MIB: succeeds if the operator's last -Xms option is smaller.
initial_heap_below() {
  size=''
  for jvm_option in ${ARGOSY_JAVA_OPTS:-} ${_JAVA_OPTIONS:-}; do
    case $jvm_option in -Xms*) size=${jvm_option#-Xms} ;; esac
  done
  case $size in
    *[Gg]) limit=$(($1 / 1024 + 1)) ;;
    *[Mm]) limit=$1 ;;
    *[Kk]) limit=$(($1 * 1024)) ;;
    *[0-9]) limit=$(($1 * 1048576)) ;;
    *) return 1 ;;
  esac
  [ "${size%[GgMmKk]}" -lt "$limit" ]
}

shenandoah_flags() {
  # The control thread would wake every millisecond. Most garbage is whole regions of messages, which need no evacuation.
  echo "-XX:+UseShenandoahGC -XX:+UnlockExperimentalVMOptions -XX:ShenandoahControlIntervalMin=10 -XX:ShenandoahImmediateThreshold=70"
}

# The exit code is no proof, because OpenJ9 ignores unknown -XX options.
has_shenandoah() (
  unset JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS _JAVA_OPTIONS
  # shellcheck disable=SC2046
  "$java" $(shenandoah_flags) -Xmx32m -Xlog:gc -version 2>&1 | grep 'Using Shenandoah' >/dev/null
)

# The flag exists only on Linux, and only this mode of the kernel needs it.
huge_pages_flag() {
  if grep -qs '\[madvise\]' /sys/kernel/mm/transparent_hugepage/enabled; then echo "-XX:+UseTransparentHugePages"; fi
}

# Netty, RocksDB and protobuf use APIs that cause warnings, and that later JDKs will forbid.
native_access_flags() { echo "--enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow"; }

# jvm_flags COMMAND, after find_java: COMMAND is the first word after argosy.
jvm_flags() {
  case $1 in
    broker | namesrv)
      # Netty's leak detection samples one buffer in 128, with two stack traces each. That costs 8 % of the network threads' time.
      echo "-XX:+ExitOnOutOfMemoryError -XX:MetaspaceSize=64m -Xss512k -XX:-UsePerfData" \
        "-Dio.grpc.netty.shaded.io.netty.leakDetection.level=disabled" ;;
  esac
  case $1 in
    broker)
      find_memory
      [ "${share_mib:-$memory_mib}" -ge "$memory_mib" ] || memory_mib=$share_mib
      heap=${heap_max_mib:-768}
      if [ "$memory_mib" -ge $((heap * 5 / 2)) ]; then
        echo "-Xms256m -Xmx${heap}m"
      else
        # The state store, threads and classes together need about as much memory as the heap or the network buffers.
        heap=$((memory_mib * 2 / 5))
        echo "-Xms$((heap / 3))m -Xmx${heap}m -XX:MaxDirectMemorySize=$((heap / 2))m"
      fi
      case $(chosen_collector) in
        # Long pauses cause elections (docs/adr/0065). Shenandoah needs a large enough heap, and Oracle's JDK lacks it.
        '') if [ "$memory_mib" -ge 900 ] && has_shenandoah; then shenandoah_flags; else echo "-XX:+UseG1GC -XX:MaxGCPauseMillis=30"; fi ;;
        *Serial*)
          # The cache of recent log entries must fit into a survivor space, or it fills the old generation.
          echo "-XX:SurvivorRatio=3 -XX:MaxTenuringThreshold=3"
          # The JVM exits if the old generation has no room for the objects of the class archive.
          young=$((heap * 5 / 24))
          initial_heap_below $((young + 40)) || echo "-Xmn${young}m" ;;
      esac
      # Every message passes through the heap.
      huge_pages_flag
      # Less inlining makes compilation faster, so the compiler takes less CPU from messaging after a start or an election.
      echo "-XX:FreqInlineSize=100 -XX:MaxInlineLevel=6 -XX:InlineSmallCode=1000" ;;
    namesrv)
      [ -n "$(chosen_collector)" ] || echo "-XX:+UseSerialGC"
      # The heap grows only with the clients, and sets their limit. Their sockets and TLS state are outside of the heap.
      find_memory
      echo "-Xms32m -Xmx$((memory_mib < 1536 ? memory_mib / 2 : 768))m" ;;
    # Long-running commands need the optimizing compiler and a larger heap.
    dev | bench | console | migrate) echo "-XX:+UseSerialGC -Xmx1g -XX:+ExitOnOutOfMemoryError" ;;
    *) echo "-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Xmx512m" ;;
  esac
  # gRPC puts each certificate's key into an in-memory key store. Stretching that store's password would dominate a short command.
  echo "-Dkeystore.pkcs12.keyPbeIterationCount=1"
  native_access_flags
  # An unusable class archive is harmless, so its warnings must not appear on standard output.
  echo "-Xlog:cds=off -Xlog:cds+dynamic=off -Xlog:aot=off"
  # Java 25 and 26 store machine code in the archive and run it without checking the CPU (JDK-8388703), so an archive
  # from another machine can crash the JVM. Other versions, and early-access builds of 25, may not know the flag.
  case $java_build in
    25-ea* | 25-beta*) ;;
    25* | 26*) echo "-XX:+UnlockDiagnosticVMOptions -XX:-AOTAdapterCaching" ;;
  esac
}

# The operator's own archive options replace Argosy's class archive, because the JVM does not start with both.
has_archive_option() {
  case "${JAVA_OPTS:-} ${ARGOSY_JAVA_OPTS:-} ${JAVA_TOOL_OPTIONS:-} ${JDK_JAVA_OPTIONS:-}" in
    *-Xshare* | *SharedArchiveFile* | *ArchiveClassesAtExit* | *-XX:AOT*) return 0 ;;
    *) return 1 ;;
  esac
}

# class_archive DIR, after find_java: prints the flag for the class archive in DIR if it matches this JVM build. An
# archive from another build would also disable the JVM's default archive.
class_archive() {
  ! has_archive_option || return 0
  # In a source tree, a later build has replaced the archived classes.
  [ ! "$1/built" -nt "$1/classes.jsa" ] || return 0
  if [ -f "$1/classes.jsa" ] && grep -qF "(build $java_build)" "$1/classes.made-by" 2>/dev/null; then
    echo "-XX:AOTCache=$1/classes.jsa"
  fi
}

# new_class_archive FILE: prints the flag that makes the JVM write an archive at exit. The archive also holds the profiles
# of hot methods, so they are compiled immediately.
new_class_archive() { echo "-XX:AOTCacheOutput=$1"; }

# Forces UTF-8, even if the locale has another encoding or is not installed. The JVM decodes arguments and file names in the
# locale's encoding and loses other characters. Sets locale_charset to the encoding of the user's locale.
use_utf8_locale() {
  locale_charset=$(locale charmap 2>/dev/null)
  [ "$locale_charset" != UTF-8 ] || return 0
  LC_ALL=$(locale -a 2>/dev/null | sed -n '/[Uu][Tt][Ff]-\{0,1\}8$/{p;q;}')
  LC_ALL=${LC_ALL:-C.UTF-8}
  export LC_ALL
}

# require_linux SCRIPT_DIRECTORY: exits with advice unless this system can run a cluster of separate processes.
require_linux() {
  lacking=''
  for program in setsid timeout; do command -v "$program" >/dev/null 2>&1 || lacking="$lacking, $program"; done
  [ -r /proc/self/stat ] || lacking="$lacking, /proc"
  [ -n "$lacking" ] || return 0
  {
    echo "${0##*/} needs Linux. This system lacks: ${lacking#, }."
    echo "Use a Linux container or virtual machine, or run three replicas in one process:"
    [ ! -f "$1/../pom.xml" ] || echo "    mvn -f '${1%/*}' -pl tools/cli -am -Dmaven.test.skip=true package"
    echo "    '$1/argosy' dev"
  } >&2
  exit 1
}
