#!/usr/bin/env bash
# Downloads the optional tools of the tests into target/tools. Nothing is installed outside that directory.
# The tests themselves download none of these tools: a test whose tool is missing is skipped.
# Usage: scripts/setup-tests.sh [node-client] [python-client] [promtool] [haproxy] [s3proxy] [helm] [actionlint] [chromium]
#                               [control-plane] [kafka] [kafka-clients] [kafka-ecosystem] [apicurio] [keycloak] [rocketmq] [seaweedfs]
# The default is the tools in the first line. Only the long run needs the others: the Kubernetes servers, Apache Kafka with
# its command-line tools, Kafka clients in several languages, MirrorMaker 2 and Debezium, a schema registry, an identity provider,
# the RocketMQ clusters that are migrated, and an S3 server that replaces S3Proxy.
# Exits with code 1 if a tool is missing afterwards.
[ -n "${BASH_VERSION:-}" ] || exec bash "$0" "$@"
set -euo pipefail
case ${1:-} in -h | --help) sed -n '/^#/!q; s/^# //p' "$0"; exit 0 ;; esac
cd "$(dirname "$0")/.."
tools=$PWD/target/tools
mkdir -p "$tools"

has() { command -v "$1" >/dev/null 2>&1; }

# from_npm TOOL DIRECTORY: installs the packages of the lock file in DIRECTORY.
from_npm() (
  sources=$PWD/$2
  node --version
  mkdir -p "$tools/$1"
  cd "$tools/$1"
  ! cmp -s "$sources/package-lock.json" installed || return 0
  rm -f installed
  cp "$sources"/{package.json,package-lock.json,.npmrc} .
  npm ci --ignore-scripts
  cp package-lock.json installed
)

# Each setup function succeeds if its tool is available afterwards, and runs in a subshell with errexit.
setup_node_client() {
  from_npm node-client chaos-tests/src/main/node
}

setup_python_client() {
  local client=rocketmq-python-client==5.1.1 directory=$tools/python-client
  [ "$(cat "$directory/installed" 2>/dev/null)" != "$client" ] || return 0
  rm -rf "$directory"
  python3 -m pip install --retries 0 --timeout 10 --target "$directory" "$client"
  echo "$client" >"$directory/installed"
}

# Only unpacks Debian's package of Prometheus: no service is installed or started.
setup_promtool() {
  if has "${PROMTOOL:-promtool}" || [ -x "$tools/prometheus/usr/bin/promtool" ]; then return 0; fi
  mkdir -p "$tools/prometheus"
  cd "$tools/prometheus"
  apt-get download prometheus || { [ "$(id -u)" = 0 ] && apt-get update && apt-get download prometheus; }
  dpkg-deb -x prometheus_*.deb .
  rm prometheus_*.deb
}

# unpack_debian TOOL REGEX PACKAGE...: only unpacks the packages, and those of their dependencies that match.
unpack_debian() (
  mkdir -p "$tools/$1"
  cd "$tools/$1"
  apt-cache show "$3" >/dev/null || { [ "$(id -u)" = 0 ] && apt-get update; }
  # shellcheck disable=SC2046
  apt-get download "${@:3}" $(apt-cache depends --recurse --important "${@:3}" | grep -E "^$2")
  for package in *.deb; do dpkg-deb -x "$package" .; done
  rm -- *.deb
)

# from_debian PACKAGE PROGRAM_DIRECTORY REGEX: unpacks a missing program, and the libraries that a base system lacks.
from_debian() {
  has "$1" || [ -x "$tools/$1/$2/$1" ] || unpack_debian "$1" "lib($3)" "$1"
}

setup_haproxy() {
  from_debian haproxy usr/sbin 'lua|opentracing|jemalloc'
}

# create_conda_environment DIRECTORY PACKAGE...
create_conda_environment() {
  rm -rf "$1"
  micromamba create --yes --root-prefix "$tools/micromamba" --prefix "$1" --override-channels -c conda-forge "${@:2}"
}

# from_conda_forge TOOL "PROGRAM..." PACKAGE...: installs the packages, unless all the programs are available already.
from_conda_forge() {
  local directory=$tools/$1 programs=$2 program missing=''
  shift 2
  for program in $programs; do
    has "$program" || [ -x "$directory/bin/$program" ] || missing+=" $program"
  done
  [ -n "$missing" ] || return 0
  has micromamba || { echo "Put these programs on PATH, or install micromamba:$missing"; return 1; }
  create_conda_environment "$directory" "$@"
}

setup_helm() {
  from_conda_forge helm helm kubernetes-helm
}

setup_actionlint() {
  from_conda_forge actionlint "actionlint shellcheck" actionlint shellcheck
}

setup_control_plane() {
  from_conda_forge control-plane "etcd kube-apiserver kube-controller-manager kube-scheduler" etcd kubernetes-server
}

setup_seaweedfs() {
  [ ! -x "$tools/seaweedfs/bin/weed" ] || return 0
  has micromamba || { echo "Install micromamba"; return 1; }
  create_conda_environment "$tools/seaweedfs" seaweedfs
}

# An S3-compatible server in one jar. Maven runs outside the project, so that it does not read the project's POMs.
setup_s3proxy() {
  local artifact=org.gaul:s3proxy:4.0.0:jar:jar-with-dependencies directory=$tools/s3proxy
  [ "$(cat "$directory/installed" 2>/dev/null)" != "$artifact" ] || return 0
  rm -rf "$directory"
  mkdir -p "$directory"
  cd "$directory"
  mvn -B -q org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy -Dartifact="$artifact" -DoutputDirectory=.
  mv s3proxy-*.jar s3proxy.jar
  echo "$artifact" >installed
}

# from_maven TOOL POM [MAVEN_OPTION...]: copies the dependencies of the POM into the tool's directory "lib".
from_maven() {
  local directory=$tools/$1 pom=$2
  shift 2
  ! cmp -s "$pom" "$directory/installed" || return 0
  rm -rf "$directory"
  mvn -B -q -f "$pom" "$@" org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies \
    -DincludeScope=runtime -DoutputDirectory="$directory/lib"
  cp "$pom" "$directory/installed"
}

setup_kafka() {
  # The side-by-side suite has recorded this version (ApacheKafka.VERSION). The benchmarks use the POM's own.
  from_maven kafka benchmarks/peers/kafka/pom.xml -Dkafka.version=4.3.0
}

setup_rocketmq() {
  local version
  for version in 4.9.7 5.5.1; do
    from_maven "rocketmq-$version" tools/cli/src/test/resources/migration/pom.xml "-Drocketmq.version=$version"
  done
}

setup_kafka_clients() {
  local sources=chaos-tests/src/test/resources/kafka-applications version
  for version in 2.8.2 3.9.1 4.4.0; do
    from_maven "kafka-java-$version" "$sources/java/pom.xml" "-Dkafka.version=$version"
  done
  [ -e "$tools/java-17/installed" ] || create_conda_environment "$tools/java-17" openjdk=17
  touch "$tools/java-17/installed"
  from_maven kafka-spring "$sources/spring/pom.xml"
  from_maven kafka-frameworks "$sources/frameworks/pom.xml"
  from_maven kafka-flink "$sources/flink/pom.xml"
  from_npm kafkajs "$sources/node"
  from_debian kcat usr/bin 'rdkafka|yajl|avro|jansson|snappy'
  [ -e "$tools/sarama/installed" ] || unpack_debian sarama golang golang-go golang-github-shopify-sarama-dev
  touch "$tools/sarama/installed"
  local python=$tools/kafka-python packages=(python-confluent-kafka=2.14.0 kafka-python=2.3.0 python-snappy lz4 zstandard)
  [ "$(cat "$python/installed" 2>/dev/null)" != "${packages[*]}" ] || return 0
  create_conda_environment "$python" "${packages[@]}"
  echo "${packages[*]}" >"$python/installed"
}

setup_kafka_ecosystem() {
  local sources=chaos-tests/src/test/resources/kafka-applications
  from_maven kafka-mirror "$sources/mirror/pom.xml"
  from_maven kafka-debezium "$sources/debezium/pom.xml"
  has "${POSTGRES_BIN:+$POSTGRES_BIN/}initdb" || compgen -G '/usr/lib/postgresql/*/bin/initdb' || {
    echo "Install PostgreSQL with the system's package manager (Debian: apt-get install postgresql), or set POSTGRES_BIN."
    return 1
  }
}

setup_apicurio() {
  local artifact=io.apicurio:apicurio-registry-app:3.3.3:tar.gz:all directory=$tools/apicurio
  [ "$(cat "$directory/installed" 2>/dev/null)" != "$artifact" ] || return 0
  rm -rf "$directory"
  mkdir -p "$directory"
  cd "$directory"
  mvn -B -q org.apache.maven.plugins:maven-dependency-plugin:3.11.0:unpack -Dartifact="$artifact" -DoutputDirectory=. -DmarkersDirectory=.
  echo "$artifact" >installed
}

# Keycloak is built once here, which shortens each start.
setup_keycloak() {
  local artifact=org.keycloak:keycloak-quarkus-dist:26.7.3:zip directory=$tools/keycloak
  [ "$(cat "$directory/installed" 2>/dev/null)" != "$artifact" ] || return 0
  rm -rf "$directory"
  mkdir -p "$directory"
  cd "$directory"
  mvn -B -q org.apache.maven.plugins:maven-dependency-plugin:3.11.0:unpack -Dartifact="$artifact" -DoutputDirectory=. -DmarkersDirectory=.
  mv keycloak-*/ server
  JAVA_OPTS_APPEND=-XX:TieredStopAtLevel=1 sh server/bin/kc.sh build --db=dev-file
  echo "$artifact" >installed
}

setup_chromium() {
  has chromium || has chromium-browser || has google-chrome || has chrome || {
    echo "Install Chromium with the system's package manager (Debian: apt-get install chromium)."
    return 1
  }
}

[ $# -gt 0 ] || set -- node-client python-client promtool haproxy s3proxy helm actionlint chromium
status=0
for tool in "$@"; do
  declare -F "setup_${tool//-/_}" >/dev/null || {
    echo "Unknown tool '$tool': use node-client, python-client, promtool, haproxy, s3proxy, helm, actionlint, chromium, control-plane, kafka, kafka-clients, kafka-ecosystem, apicurio, keycloak, rocketmq or seaweedfs." >&2
    exit 2
  }
  # In the background, because a function that is called as a condition ignores errexit.
  "setup_${tool//-/_}" >"$tools/$tool.log" 2>&1 &
  if wait $!; then
    echo "$tool: available"
  else
    echo "$tool: MISSING, so its tests are skipped; see target/tools/$tool.log"
    status=1
  fi
done
exit "$status"
