# Sourced by the other scripts, after toolchain.sh. Builds Argosy, with progress output, if the build is missing or older
# than the sources.
. scripts/jvm.sh

# Maven writes the stamp file, so a build that was started without these scripts is recognized too.
argosy_is_built() {
  local stamp=tools/cli/target/argosy-cli/built contents=tools/cli/target/argosy-cli/built.sources newer
  [ -f "$stamp" ] || return 1
  newer=$(sources -newer "$stamp" -print -quit)
  if [ -z "$newer" ]; then
    [ "$contents" -nt "$stamp" ] || fingerprint >"$contents" 2>/dev/null || true
    return 0
  fi
  # A copied source tree has new modification times but the same contents.
  [ "$(fingerprint)" = "$(cat "$contents" 2>/dev/null)" ] || return 1
  touch "$stamp" "$contents" 2>/dev/null || true
}

# sources FIND_OPTION...: lists only the files of the build's modules, because users may keep their own projects here.
sources() {
  # shellcheck disable=SC2046
  find pom.xml $(sed -n 's:.*<module>\(.*\)</module>.*:\1:p' pom.xml) -path '*/target' -prune -o \
      \( -path '*/src/main/*' -o -name pom.xml \) -not -path '*/examples/src/*' -type f "$@"
}

# A checksum of both the sources and the built jars, which shows that the two still belong together.
fingerprint() {
  { sources -print0 | LC_ALL=C sort -z | xargs -0 cksum && cksum tools/cli/target/argosy-cli/lib/argosy-*.jar; } | cksum
}

# A manual build of selected modules may omit chaos-tests. Only chaos runs and the packages need that module.
chaos_tests_are_built() { compgen -G "chaos-tests/target/argosy-chaos-tests-*.jar" >/dev/null; }

# build_jars [CHECK]: builds if the build is outdated or the command CHECK fails.
build_jars() {
  if ! { argosy_is_built && "${1:-true}"; }; then
    echo "==> building Argosy (the first build downloads libraries, which takes a few minutes)"
    # The shaded jars for applications are not built, because no script runs them.
    MAVEN_OPTS="$(build_flags) ${MAVEN_OPTS:-}" run_maven -T 1C -pl tools/cli,chaos-tests package
  fi
}

# A failure to create the class archive is ignored, but Ctrl-C stops the script.
build_class_archive() { has_archive_option || scripts/class-archive.sh || [ $? -lt 128 ]; }

# Prints the JVM flags for a Maven process that compiles many modules.
build_flags() {
  printf '%s ' "$(huge_pages_flag) -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote"
  # Growing the heap in steps takes a tenth of the build time. Type inference throws many deep exceptions.
  printf '%s ' "-XX:InitialRAMPercentage=12 -XX:NewRatio=1 -XX:MaxTenuringThreshold=1 -XX:MetaspaceSize=256m -XX:MaxJavaStackTraceDepth=20"
  # A whole build gains from the optimizing compiler if that takes only the hottest methods, and optimizes little.
  printf '%s ' "-XX:TieredStopAtLevel=4 -XX:Tier4InvocationThreshold=15000 -XX:Tier4CompileThreshold=45000"
  printf '%s ' "-XX:FreqInlineSize=50 -XX:MaxInlineLevel=4 -XX:InlineSmallCode=500 -XX:LoopOptsCount=5 -XX:LoopUnrollLimit=0 -XX:-DoEscapeAnalysis"
}

# run_maven ARGUMENT...: runs Maven on the selected modules and their dependencies, without compiling tests.
run_maven() {
  local log=target/build.log
  mkdir -p target
  # Every script that sources this has pipefail set.
  if ! mvn -B -ntp -Dmaven.test.skip=true -am "$@" 2>&1 | tee "$log" |
    sed -n -u 's/^\[INFO\] Building Argosy :: \([a-z0-9-]*\).*\[\(.*\)\]$/    \1 (\2)/p; s/^\[ERROR\]/    &/p'; then
    echo "The build failed; the whole output is in $log" >&2
    exit 1
  fi
}
