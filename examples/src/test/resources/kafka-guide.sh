# Provides the programs that the reader of "Coming from Kafka" and "Migrate from Kafka" has installed.
# Arguments: the source tree, the JDK, and the base port for cluster.sh.
tools=$1/target/tools base_port=$3
export JAVA_HOME=$2 PATH=$1/scripts:$2/bin:$tools/kcat/usr/bin:$PATH XDG_CONFIG_HOME=$PWD/config
unset ARGOSY_PROFILE ARGOSY_ENDPOINTS ARGOSY_SECRET_FILE
jvm_options=(-XX:TieredStopAtLevel=1 -XX:+UseSerialGC)
export ARGOSY_JAVA_OPTS=${jvm_options[*]} ARGOSY_RAFT_ELECTION_MIN=2s ARGOSY_RAFT_ELECTION_MAX=4s

# Without a selected profile, the CLI would prefer a developer's cluster on the default port.
cluster.sh() {
  command cluster.sh "$@" --base-port "$base_port" || return
  [ "$1" != start ] || argosy profile use local >/dev/null
}
java() { command java "${jvm_options[@]}" -Xmx256m "$@"; }
kcat() { LD_LIBRARY_PATH=$(echo "$tools"/kcat/usr/lib/*-linux-*) command kcat "$@"; }

# Tests download nothing, so this links the libraries that scripts/setup-tests.sh has copied for the same dependency.
mvn() {
  dependencies() { sed -n '/<dependencies>/,/<\/dependencies>/p' "$1"; }
  diff <(dependencies pom.xml) <(dependencies "$tools/kafka-spring/installed")
  ln -s "$tools/kafka-spring/lib" lib
}

# Kafka's scripts, which Maven Central lacks, only start these classes.
kafka_tool() { java -Dorg.slf4j.simpleLogger.defaultLogLevel=warn -cp "$tools/kafka/lib/*" "$@"; }
kafka-configs.sh() { kafka_tool kafka.admin.ConfigCommand "$@"; }
kafka-console-consumer.sh() { kafka_tool org.apache.kafka.tools.consumer.ConsoleConsumer "$@"; }
kafka-console-producer.sh() { kafka_tool org.apache.kafka.tools.ConsoleProducer "$@"; }
kafka-consumer-groups.sh() { kafka_tool org.apache.kafka.tools.consumer.group.ConsumerGroupCommand "$@"; }
kafka-topics.sh() { kafka_tool org.apache.kafka.tools.TopicCommand "$@"; }
kafka-storage.sh() { kafka_tool kafka.tools.StorageTool "$@"; }
kafka-server-start.sh() { kafka_tool kafka.Kafka "$@"; }
connect-mirror-maker.sh() { java -cp "$tools/kafka-mirror/lib/*" org.apache.kafka.connect.mirror.MirrorMaker "$@"; }
