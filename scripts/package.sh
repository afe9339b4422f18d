#!/usr/bin/env bash
# Builds the installation packages: an archive, a Debian package, a container image and a Maven repository.
[ -n "${BASH_VERSION:-}" ] || exec bash "$0" "$@"
set -euo pipefail

usage() {
  cat <<'TEXT'
Usage: scripts/package.sh [--platforms LIST] [--image-base IMAGE] [--dependencies]
       scripts/package.sh [--platforms LIST] --archive | --unpacked DIR
       scripts/package.sh --maven

Creates in target/packages, all with the version of pom.xml (scripts/release.sh builds a release version):
  argosy-VERSION.tar.gz        runs from any directory, with Java 25 or newer
  argosy_VERSION.deb           includes systemd services
  argosy-VERSION-image.tar     for "docker load" or "podman load"; neither is needed to build it
  maven/                       a Maven repository with argosy-client, argosy-test and argosy-spring-boot-starter

  --platforms LIST    native libraries to include: linux-x64, linux-arm64, macos-arm64 (default: this machine's platform)
  --image-base IMAGE  an image with Java 25 or newer, by name or as tar://FILE (default: none; the image then gets this
                      machine's Java and C library). An Alpine image must have the package libstdc++
  --dependencies      also list the dependencies of all modules in target/bom.json, in CycloneDX format
  --archive           only create the archive
  --unpacked DIR      only write the archive's contents to DIR, which must not exist
  --maven             only create maven/
TEXT
}

caller=$PWD
cd "$(dirname "$(readlink -f "$0")")/.."
platforms='' image_base='' unpacked='' only_maven='' only_archive='' dependencies=''
while [ $# -gt 0 ]; do
  case $1 in
    --platforms | --image-base | --unpacked)
      [ -n "${2:-}" ] || { echo "$1 needs a value; see scripts/package.sh --help" >&2; exit 2; } ;;
  esac
  case $1 in
    --platforms) platforms=$2; shift 2 ;;
    --image-base) image_base=$2; shift 2 ;;
    --unpacked) case $2 in /*) unpacked=$2 ;; *) unpacked=$caller/$2 ;; esac; shift 2 ;;
    --dependencies) dependencies=yes; shift ;;
    --archive) only_archive=yes; shift ;;
    --maven) only_maven=yes; shift ;;
    -h | --help) usage; exit 0 ;;
    *) echo "unknown option $1; see scripts/package.sh --help" >&2; exit 2 ;;
  esac
done
if [ -n "$only_maven" ] && [ -n "$platforms$image_base$unpacked$only_archive$dependencies" ]; then
  echo "--maven takes no other option; see scripts/package.sh --help" >&2
  exit 2
fi
if [ -n "$only_archive" ] && [ -n "$image_base$unpacked$dependencies" ]; then
  echo "--archive takes no other option than --platforms; see scripts/package.sh --help" >&2
  exit 2
fi
case $(uname -m) in
  aarch64 | arm64) host_platform=linux-arm64 architecture=arm64 ;;
  *) host_platform=linux-x64 architecture=amd64 ;;
esac
platforms=${platforms:-$host_platform}

. scripts/toolchain.sh
. scripts/build.sh
. scripts/compile.sh
ensure_toolchain
version=$(sed -n 's:^  <version>\(.*\)</version>.*:\1:p' pom.xml | head -n 1)
jdk=$(dirname "$(dirname "$(readlink -f "$(jdk_java)")")")
out=$PWD/target/packages

# publish ARTIFACT MODULE SOURCES PACKAGE: publishes MODULE's jar, with the sources of module SOURCES and the Javadoc of PACKAGE.
publish() {
  local work=$3/target/javadoc file
  local name=$out/maven/io/argosy/$1/$version/$1-$version
  mkdir -p "${name%/*}"
  cp "$2/target/$1-$version.jar" "$name.jar"
  # Replace each @NAME.version@ with that property of the root POM.
  sed -e "s/@version@/$version/" -e "$(sed -n 's:^ *<\([a-z0-9-]*\.version\)>\(.*\)</.*:s/@\1@/\2/:p' pom.xml)" \
    "packaging/src/maven/$1.xml" >"$name.pom"
  if grep '@.*@' "$name.pom" >&2; then echo "pom.xml has no such property" >&2; exit 1; fi
  "$jdk/bin/jar" --create --file "$name-sources.jar" -C "$3/src/main/java" . LICENSE
  rm -rf "$work"
  "$jdk/bin/javadoc" -J-XX:TieredStopAtLevel=1 -quiet -Xdoclint:none -notimestamp -encoding UTF-8 -windowtitle "$1 $version" -d "$work" \
    -sourcepath "$3/src/main/java" -classpath "$(cat "$3/target/classpath")" "$4"
  "$jdk/bin/jar" --create --file "$name-javadoc.jar" -C "$work" .
  for file in "$name"*; do
    { sha1sum "$file" 2>/dev/null || shasum "$file"; } | cut -c1-40 >"$file.sha1"
    { md5sum "$file" 2>/dev/null || md5 -q "$file"; } | cut -c1-32 >"$file.md5"
  done
}

# build_for_applications [MODULES]: builds the jars that applications use, and MODULES in the same Maven run.
build_for_applications() {
  local goals=(package dependency:build-classpath -Dmdep.outputFile=target/classpath)
  [ -z "$dependencies" ] || goals+=(org.cyclonedx:cyclonedx-maven-plugin:2.9.3:makeAggregateBom -DschemaVersion=1.6
    -DoutputFormat=json -DoutputReactorProjects=false -DincludeProvidedScope=false)
  echo "==> building Argosy (the first build downloads libraries, which takes a few minutes)"
  run_maven -pl "client/shaded,client/junit,client/spring${1:+,$1}" "${goals[@]}"
}

assemble_maven() {
  rm -rf "$out/maven"
  publish argosy-client client/shaded client/core io.argosy.client
  publish argosy-test client/junit client/junit io.argosy.test
  publish argosy-spring-boot-starter client/spring client/spring io.argosy.spring
  echo "The Maven repository is file://$out/maven; docs/guides/java-client.md explains how to use it."
}

if [ -n "$only_maven" ]; then
  build_for_applications
  assemble_maven
  exit 0
elif [ -n "$unpacked$only_archive" ]; then
  build_jars chaos_tests_are_built
else
  build_for_applications tools/cli,chaos-tests
fi

# assemble DIR CONF DATA [NATIVE]: creates bin, conf and lib in DIR, configured for the directories CONF and DATA. The native
# libraries are extracted into NATIVE.
assemble() {
  mkdir -p "$1/bin" "$1/conf" "$1/lib" "$1/monitoring"
  cp scripts/{argosy,jvm.sh,class-archive.sh,cluster.sh,own-cluster.sh,chaos.sh,lossy.sh,simulate.sh} "$1/bin/"
  # Classes that only "argosy chaos run" loads. The RocketMQ gRPC client is omitted, because it would double the size.
  mkdir -p "$1/chaos"
  cp chaos-tests/target/argosy-chaos-tests-*.jar chaos-tests/src/main/resources/logback.xml "$1/chaos/"
  assemble_simulator "$1/sim"
  # Include the files that the documentation links to.
  cp LICENSE README.md README_zh.md ARCHITECTURE.md CHANGELOG.md CONTRIBUTING.md RELEASING.md SECURITY.md "$1/"
  cp -r docs "$1/"
  # Packages have no source code, so a link to it becomes plain text.
  find "$1/docs" "$1/CONTRIBUTING.md" -name '*.md' -exec sed -i -E \
    's#\[([^]]*)\]\((\.\./)*(([a-z-]+/){1,2}src|benchmarks)/[^)]*\)#\1#g; s#packaging/monitoring/#monitoring/#g' {} +
  cp packaging/monitoring/alerts.yaml "$1/monitoring/"
  mkdir -p "$1/examples/src"
  cp examples/README.md "$1/examples/"
  cp -r examples/src/main "$1/examples/src/"
  configuration "$1/conf" "$2" "$3" ''
  "$jdk/bin/java" packaging/NativeLibraries.java tools/cli/target/argosy-cli/lib "$1/lib" "$platforms" ${4:+"$4"}
  cp -r packaging/src/licenses "$1/"
  cp LICENSE "$1/licenses/Apache-2.0.txt"
  "$jdk/bin/java" packaging/LibraryNotices.java "$1/lib" "$1/licenses"
}

# assemble_simulator DIR: copies the classes of "argosy sim". They are among Raft's test classes, but need no test library.
assemble_simulator() {
  local classes=raft/target/test-classes source
  for source in $(cd raft/src/test/java && find . -name '*.java'); do
    if [ "raft/src/test/java/$source" -nt "$classes/${source%.java}.class" ]; then compile_tests raft; break; fi
  done
  mkdir -p "$1/classes"
  cp -r $classes/io $classes/logback-simulate.xml "$1/classes/"
  find "$1/classes/io" -type f \( -name '*Test.class' -o -name '*Test$*' -o ! -name '*.class' \) -delete
  find "$1/classes/io" -type d -empty -delete
}

# keep_linux_libraries LIB [-glibc]: removes the native libraries of other operating systems. With -glibc it also removes the musl
# builds, which saves 7 MB per platform.
keep_linux_libraries() {
  local linux
  linux=$(tr , '\n' <<<"$platforms" | sed -n "s/^linux-.*/&${2:-}/p" | paste -s -d , -)
  rm -r "$1"
  mkdir "$1"
  "$jdk/bin/java" packaging/NativeLibraries.java "$archive/lib" "$1" "${linux:-$platforms}"
}

# configuration DIR CONF DATA NEW: writes the configuration files. NEW is the prefix of keys that would lock clients out if a
# package update replaced the file.
configuration() {
  local file
  for file in packaging/src/conf/*.yaml; do
    sed -e "s:@conf@:$2:" -e "s:@data@:$3:" -e "s:@new@:$4:" "$file" >"$1/${file##*/}"
  done
}

if [ -n "$unpacked" ]; then
  [ ! -e "$unpacked" ] || { echo "$unpacked already exists" >&2; exit 2; }
  assemble "$unpacked" conf data
  exit 0
fi

rm -rf "$out"
mkdir -p "$out"
echo "==> assembling argosy $version for $platforms"
archive=$out/argosy-$version
assemble "$archive" conf data "$out/native"
if [ -n "$only_archive" ]; then
  mvn -B -ntp -q -f packaging/pom.xml assembly:single@archive
  ls -l "$out"/*.tar.gz
  exit 0
fi

assemble_deb() {
  local root=$out/deb/root
  mkdir -p "$root/usr/share/argosy" "$root/usr/share/doc/argosy" "$root/usr/share/bash-completion/completions" \
    "$root/usr/lib/systemd/system" "$root/etc/argosy" "$root/etc/default" "$root/etc/needrestart/conf.d"
  cp -r "$archive/." "$root/usr/share/argosy/"
  rm -r "$root/usr/share/argosy/conf"
  keep_linux_libraries "$root/usr/share/argosy/lib" -glibc
  { printf 'The notices of the included libraries are in /usr/share/argosy/licenses.\n\n'; cat LICENSE; } \
    >"$root/usr/share/doc/argosy/copyright"
  cp packaging/src/systemd/* "$root/usr/lib/systemd/system/"
  cp packaging/src/deb/default "$root/etc/default/argosy"
  cp packaging/src/deb/needrestart.conf "$root/etc/needrestart/conf.d/argosy.conf"
  configuration "$root/etc/argosy" /etc/argosy /var/lib/argosy '# '
  "$archive/bin/argosy" generate-completion >"$root/usr/share/bash-completion/completions/argosy"
  mkdir -p "$out/deb/control"
  cp packaging/src/deb/control/* "$out/deb/control/"
  # The native libraries determine the package's architecture.
  case $platforms in
    linux-x64) sed -i 's/@architecture@/amd64/' "$out/deb/control/control" ;;
    linux-arm64) sed -i 's/@architecture@/arm64/' "$out/deb/control/control" ;;
    *) sed -i 's/@architecture@/all/' "$out/deb/control/control" ;;
  esac
}

# copy_with_libraries DIR FILE...: copies programs of this machine, and the libraries that they load, to the same paths under DIR.
# For files under target/packages only the libraries are copied: the files are already in the image, or in one of its jars.
copy_with_libraries() {
  local root=$1 file
  shift
  # ldd fails if a file is for another platform or loads no library.
  { printf '%s\n' "$@"; { ldd "$@" 2>/dev/null || true; } | sed -n 's:^[^/]*\(/[^ ]*\) (.*:\1:p'; } | sort -u |
    while read -r file; do
      case $file in "$out"/*) continue ;; esac
      mkdir -p "$root$(dirname "$file")"
      cp -L "$file" "$root$file"
      copy_copyright "$root" "$file"
    done
}

# copy_copyright DIR FILE: copies the notice of the Debian package that contains FILE, and the licenses to which it refers.
copy_copyright() {
  local real package
  real=$(readlink -f "$2")
  # A package may list the file with or without /usr.
  package=$({ dpkg-query -S "$real" "${real#/usr}" 2>/dev/null || true; } | sed -n '/^diversion /d; s/[:,].*//p' | sed -n 1p)
  if [ -f "/usr/share/doc/$package/copyright" ]; then
    mkdir -p "$1/usr/share/doc/$package"
    cp -L "/usr/share/doc/$package/copyright" "$1/usr/share/doc/$package/"
    cp -rL /usr/share/common-licenses "$1/usr/share/"
  else
    echo "warning: the image has no license notice for $2; use --image-base for an image that you distribute" >&2
  fi
}

assemble_image() {
  local root=$out/image
  mkdir -p "$root/opt/argosy" "$root/tmp" "$root/var/lib/argosy"
  cp -r "$archive/." "$root/opt/argosy/"
  configuration "$root/opt/argosy/conf" conf data '# '
  # These scripts need system tools that the image lacks.
  rm -r "$root"/opt/argosy/{chaos,sim} "$root"/opt/argosy/bin/{cluster,own-cluster,class-archive,chaos,lossy,simulate}.sh
  if [ -n "$image_base" ]; then
    keep_linux_libraries "$root/opt/argosy/lib"
    return 0
  fi
  keep_linux_libraries "$root/opt/argosy/lib" -glibc
  # The available modules depend on the JDK. Native libraries are stripped only if binutils is installed.
  local modules=java.se module strip=--strip-java-debug-attributes
  for module in jdk.httpserver jdk.unsupported jdk.crypto.ec jdk.management jdk.naming.dns jdk.net jdk.random jdk.zipfs jdk.localedata; do
    if "$jdk/bin/java" --list-modules | grep -q "^$module\(@\|$\)"; then modules=$modules,$module; fi
  done
  if command -v objcopy >/dev/null 2>&1; then strip=--strip-debug; fi
  "$jdk/bin/jlink" --output "$root/opt/java" "$strip" --no-man-pages --no-header-files --compress=zip-6 --add-modules "$modules"
  mkdir -p "$root/bin" "$root/usr/lib/locale" "$root/etc"
  copy_with_libraries "$root" "$(command -v readlink)" "$(command -v dirname)" "$(command -v sed)" "$(command -v grep)" \
    "$(readlink -f /bin/sh)" "$root/opt/java/lib/server/libjvm.so" "$root/opt/java/lib/libzip.so" "$out/native"/*
  # Further parts of the C library, which native libraries and host name resolution load at run time.
  local libc part
  libc=$(dirname "$(ldd /bin/sh | sed -n 's:.*libc\.so.* => \(/[^ ]*\) .*:\1:p')")
  for part in pthread rt dl resolv nss_files nss_dns; do
    cp -L "$libc/lib$part".so.[0-9] "$root$libc/" 2>/dev/null || true
  done
  cp -L /bin/sh "$root/bin/sh"
  cp -r /usr/lib/locale/C.utf8 "$root/usr/lib/locale/" 2>/dev/null || true
  printf 'argosy:x:1000:1000::/var/lib/argosy:/bin/sh\n' >"$root/etc/passwd"
  printf 'argosy:x:1000:\n' >"$root/etc/group"
  printf 'hosts: files dns\n' >"$root/etc/nsswitch.conf"
}

assemble_deb
assemble_image
# The image contains only the directory above, but the Maven plugin requires compiled classes.
mkdir -p packaging/target/classes
echo "==> packaging (the first run downloads Maven plugins)"
mvn -B -ntp -q -f packaging/pom.xml package "-Dimage.base=${image_base:-scratch}" "-Dimage.architecture=$architecture" \
  -Djib.skip=false
assemble_maven
ls -l "$out"/*.tar.gz "$out"/*.deb "$out"/*.tar
