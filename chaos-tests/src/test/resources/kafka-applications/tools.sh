# Prints what a user of Kafka's command-line tools sees. Arguments: the bootstrap servers, and a new topic.
set -euo pipefail
servers=$1 topic=$2

# Kafka's scripts, such as kafka-console-producer.sh, only start these classes.
run() { java "org.apache.kafka.tools.$1" --bootstrap-server "$servers" "${@:2}"; }
show() { echo "> $1: $(tr '\t' ' ' | paste -sd ,)"; }
consume() {
  run consumer.ConsoleConsumer --topic "$topic" --group "$topic.resume" --from-beginning --max-messages "$1" \
    --formatter-property print.key=true --formatter-property print.offset=true
}

printf 'user\t%s\n' home search cart | run ConsoleProducer --topic "$topic" --reader-property parse.key=true
consume 2 | show "console consumer"
consume 1 | show "console consumer resumed"
run GetOffsetShell --topic "$topic" | show "end offsets"
run GetOffsetShell --topic "$topic" --time 1 | show "offsets by time"
run BrokerApiVersionsCommand | sed -nE 's/^\s*(Produce|Fetch|JoinGroup)\(.*usable.*/\1/p' | sort -u | show "usable APIs"
run ProducerPerformance --topic "$topic.perf" --num-records 20000 --record-size 1024 --throughput -1 |
  tail -n 1 | cut -d , -f 1 | show "producer performance"
run ConsumerPerformance --topic "$topic.perf" --num-records 20000 --timeout 60000 |
  tail -n 1 | awk -F ', ' '{ print $5, "records received" }' | show "consumer performance"
