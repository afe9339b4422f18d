# Sourced by the scripts that run test code, after toolchain.sh. Compiles only what has changed (docs/adr/0073).

list_modules() { sed -n 's:.*<module>\(.*\)</module>.*:\1:p' pom.xml; }

test_classpath() { echo "$PWD/$1/target/test-classes:$PWD/$1/target/classes:$(cat "$1/target/test-classpath")"; }

# is_outdated FILE SOURCE...: succeeds if FILE is missing, or older than a file in the sources.
is_outdated() { [ ! -e "$1" ] || [ -n "$(find "${@:2}" -newer "$1" -print -quit 2>/dev/null)" ]; }

# run_build_tool CLASS ARGUMENT...: runs a program of tools/build.
run_build_tool() {
  local java sources=tools/build/src/main/java/io/argosy/build
  java=$(jdk_java)
  if is_outdated "target/build-tools/io/argosy/build/$1.class" "$sources"; then
    "${java}c" -J-XX:TieredStopAtLevel=1 --release 25 -d target/build-tools "$sources"/[[:upper:]]*.java || return
  fi
  "$java" -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Xms512m -cp target/build-tools "io.argosy.build.$1" "${@:2}"
}

compile_protos() {
  local compiled=proto/target/classes/io/argosy/proto/v1/AdminGrpc.class module
  is_outdated $compiled proto/src proto/pom.xml || return 0
  echo "==> compiling the .proto files"
  for module in $(list_modules); do rm -rf "$module"/target/{classes,test-classes,test-classpath}; done
  rm -rf proto/target # The sources of a removed message would stay.
  mvn -B -q -pl proto compile
}

# Lets Maven copy the resources and write each module's class path, if their inputs have changed.
prepare_modules() {
  local stamp=target/prepared
  if is_outdated $stamp pom.xml {.,libs,client,tools}/*/{pom.xml,src/*/resources} packaging/monitoring ||
    [ "$(cat $stamp)" != "$(list_classpath_files)" ]; then
    echo "==> resolving libraries and copying resources"
    rm -f $stamp
    mkdir -p target
    mvn -B -q -Pclasspath,compiled process-test-classes && list_classpath_files >$stamp
  fi
}

# The output changes when the checkout is moved or a module is cleaned.
list_classpath_files() { echo "$PWD"/{.,libs,client,tools}/*/target/test-classpath; }

# compile_tests MODULE...: compiles the tests of the modules, and everything that they use.
compile_tests() {
  local status=0
  compile_protos && prepare_modules && run_build_tool IncrementalCompiler "$@" || status=1
  # Only Maven runs this module's annotation processor, so Maven must not find the classes up to date.
  [[ " $* " != *" client/spring "* ]] || find client/spring/target/classes -name '*.class' -delete
  return $status
}
