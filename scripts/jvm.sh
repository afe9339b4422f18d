# Sourced by argosy and by scripts that start servers: which JVM runs them, and with which flags. For any POSIX shell.

# Sets java, java_build ("17.0.15+6-Debian-1deb12u1") and java_major; returns 1 with the next step if there is none.
find_java() {
  java=java
  if [ -n "${JAVA_HOME:-}" ] && [ -x "$JAVA_HOME/bin/java" ]; then java=$JAVA_HOME/bin/java; fi
  java=$(command -v "$java") || { echo "argosy needs Java 17 or newer: install it, or point JAVA_HOME to it" >&2; return 1; }
  # A JVM tells its build in a file beside it; to ask itself takes as long as a short command.
  java_build='' key='' value=''
  release=$(dirname -- "$(readlink -f -- "$java")")/../release
  if [ -r "$release" ]; then
    while IFS='=' read -r key value; do
      if [ "$key" = JAVA_RUNTIME_VERSION ]; then java_build=${value#\"}; java_build=${java_build%\"}; fi
    done <"$release"
  fi
  [ -n "$java_build" ] || java_build=$("$java" -version 2>&1 | sed -n 's/.*Runtime.*(build \([^)]*\)).*/\1/p')
  java_major=${java_build%%[!0-9]*}
  if [ "${java_major:-0}" -lt 17 ]; then
    echo "argosy needs Java 17 or newer, and $java is Java ${java_build:-of an unknown version}; point JAVA_HOME to a newer one" >&2
    return 1
  fi
}

# What a server writes from now on is not for other users of the machine.
close_files() {
  umask "$(printf %o $(($(umask) | 027)))"
}

# find_memory [ROOT]: sets memory_mib to what this machine, container or service has. ROOT stands for / in tests.
find_memory() {
  memory_mib=1048576 limit='' key='' value='' group=''
  if [ -r "${1:-}/proc/meminfo" ]; then
    read -r key value limit <"${1:-}/proc/meminfo"
    memory_mib=$((value / 1024))
  fi
  # Where the groups are not what they say, as in some containers, the limit stands at the top.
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

# lower_memory FOLDER FILE GROUP: to the limit of the group of processes, or of one that it is in, if that is less.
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

# jvm_flags COMMAND, after find_java: COMMAND is the first word after argosy.
jvm_flags() {
  case $1 in
    broker | namesrv)
      # Netty follows one buffer in 128 to find leaks, with two stack traces each: 8 % of the network threads' time.
      echo "-XX:+ExitOnOutOfMemoryError -XX:+UseSerialGC -XX:MetaspaceSize=64m -Xss512k -XX:-UsePerfData" \
        "-Dio.grpc.netty.shaded.io.netty.leakDetection.level=disabled" ;;
  esac
  case $1 in
    broker)
      find_memory
      if [ "$memory_mib" -ge 1920 ]; then
        echo "-Xms256m -Xmx768m -Xmn160m"
      else
        # The state store, threads and classes need about as much as heap or network buffers.
        heap=$((memory_mib * 2 / 5))
        echo "-Xms$((heap / 3))m -Xmx${heap}m -Xmn$((heap * 5 / 24))m -XX:MaxDirectMemorySize=$((heap / 2))m"
      fi
      echo "-XX:SurvivorRatio=3 -XX:MaxTenuringThreshold=3"
      # Every message passes through the heap. Only Linux knows the flag, and only this mode needs it.
      if grep -qs '\[madvise\]' /sys/kernel/mm/transparent_hugepage/enabled; then echo "-XX:+UseTransparentHugePages"; fi
      # Smaller compiled methods are there sooner: after a start or an election the compiler takes less from the messages.
      echo "-XX:FreqInlineSize=100 -XX:MaxInlineLevel=6 -XX:InlineSmallCode=1000" ;;
    namesrv) echo "-Xms32m -Xmx128m" ;;
    # These run for long: they want the real compiler and a heap.
    dev | bench | console) echo "-XX:+UseSerialGC -Xmx1g -XX:+ExitOnOutOfMemoryError" ;;
    *) echo "-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Xmx512m" ;;
  esac
  # gRPC puts the key of each certificate into a key store in memory. To stretch its password took most of the time of a short command.
  echo "-Dkeystore.pkcs12.keyPbeIterationCount=1"
  # Netty and protobuf use what JDKs from 24 on warn of, and later ones will forbid.
  [ "$java_major" -lt 24 ] || echo "--enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow"
  # An archive of classes that does not fit is no trouble, and standard output is not the place for it.
  echo "-Xlog:cds=off -Xlog:cds+dynamic=off"
  ! keeps_profiles || echo "-Xlog:aot=off"
  # Java 25 and 26 store machine code in the archive and run it without checking the CPU (JDK-8388703), so an archive
  # from another machine can crash the JVM. Other versions, and early-access builds of 25, may not know the flag.
  case $java_build in
    25-ea* | 25-beta*) ;;
    25* | 26*) echo "-XX:+UnlockDiagnosticVMOptions -XX:-AOTAdapterCaching" ;;
  esac
}

# class_archive FOLDER, after find_java: the archive of classes there, if it is of this very JVM. With one of another build
# a JVM would do without its own archive too.
class_archive() {
  # Java 25 does not start with two opinions about archives.
  case "${JAVA_OPTS:-} ${ARGOSY_JAVA_OPTS:-} ${JAVA_TOOL_OPTIONS:-} ${JDK_JAVA_OPTIONS:-}" in
    *-Xshare* | *SharedArchiveFile* | *ArchiveClassesAtExit* | *-XX:AOT*) return 0 ;;
  esac
  if [ -f "$1/classes.jsa" ] && grep -qF "(build $java_build)" "$1/classes.made-by" 2>/dev/null; then
    if keeps_profiles; then echo "-XX:AOTCache=$1/classes.jsa"; else echo "-XX:SharedArchiveFile=$1/classes.jsa"; fi
  fi
}

# new_class_archive FILE, after find_java: the flag with which a JVM writes one at its end.
new_class_archive() {
  if keeps_profiles; then echo "-XX:AOTCacheOutput=$1"; else echo "-XX:ArchiveClassesAtExit=$1"; fi
}

# From Java 25 on, an archive also tells which methods were hot and what they did, so that they are compiled at once.
keeps_profiles() { [ "$java_major" -ge 25 ]; }

# Text is UTF-8, also where the locale says something else or is not installed. A JVM reads arguments and names of files in
# the encoding of the locale, and loses what that does not know. Sets locale_charset to the encoding of the user's locale.
speak_utf8() {
  locale_charset=$(locale charmap 2>/dev/null)
  [ "$locale_charset" != UTF-8 ] || return 0
  LC_ALL=$(locale -a 2>/dev/null | sed -n '/[Uu][Tt][Ff]-\{0,1\}8$/{p;q;}')
  LC_ALL=${LC_ALL:-C.UTF-8}
  export LC_ALL
}
