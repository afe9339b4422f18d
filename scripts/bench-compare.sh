#!/usr/bin/env bash
# Runs the published comparison with other brokers, and generates the benchmark pages and the README tables from it.
# With --quick, compares two builds of Argosy on one workload instead.
[ -n "${BASH_VERSION:-}" ] || exec bash "$0" "$@"
set -euo pipefail
. "$(dirname "$0")/bench-common.sh"

usage() {
  cat <<'EOF'
Usage: scripts/bench-compare.sh [--parts PART,...] [--systems SYSTEM,...] [--baseline BUILD] [--rounds N] [--no-publish] [--dir DIR]
       scripts/bench-compare.sh --quick WORKLOAD --baseline BUILD [--warm-up S] [--seconds S] [--c2] [--profile] [--dir DIR]
       scripts/bench-compare.sh --publish-only [--dir DIR]
       scripts/bench.sh [--against SYSTEM,...] [--rows PART,...] [--minutes N] [--runs N] [--dir DIR]
       scripts/bench.sh --list-rows | --report [--dir DIR]

Warms up each system, measures the systems in alternating rounds, and updates the benchmark pages and both READMEs.
scripts/bench.sh publishes nothing.
The published parts take about three hours on two cores, and need 20 GiB of memory and 60 GB of free disk space.

  --parts P,...        run only these parts (default: all of the following except kafka-share-consumer,
                       kafka-transactions, rocketmq-tuning, leader-kill and fifo-pause)
                         throughput        batched sends of 1 KiB, 100 B and 10 B against Kafka, and the disk's write limit
                         throughput-1k     the same with only 1 KiB
                         throughput-10     only the sends of 10 B
                         latency           2,000 sends per second, reading a backlog, and both together, against Kafka
                         backlog           only the last two of these
                         consume           send, consume and acknowledge, against Kafka's share consumer and RabbitMQ
                         end-to-end        latency from send to listener, against the same two
                         kafka-tools       Kafka's ProducerPerformance and ConsumerPerformance, against Kafka
                         kafka-producer    only the tuned ProducerPerformance, against Kafka with and without fsync and
                                           TLS, and with Argosy also without them; kafka-tools-fsync is another name for it
                         kafka-consumer    only ConsumerPerformance: large batches, default batches and three consumer groups
                         kafka-share-consumer
                                           ShareConsumerPerformance with one consumer and with four, against Kafka; implies
                                           --no-publish, and takes about 15 minutes
                         kafka-transactions
                                           ProducerPerformance with and without transactions, against Kafka; implies
                                           --no-publish, and takes less than 10 minutes with --rounds 3
                         fsync             batched sends against Kafka with fsync and TLS
                         remoting          single sends of the RocketMQ remoting client, 1 KiB and 10 B, against RocketMQ
                                           in Controller mode, with and without SYNC_FLUSH
                         consume-remoting  send, consume and acknowledge with that client, against RocketMQ
                         consume-grpc      the same with the RocketMQ gRPC client
                         rocketmq-tuning   consume-remoting on RocketMQ alone, with and without each of --tunings; implies
                                           --no-publish, and takes about 12 minutes with --rounds 3
                         queues            50,000 queues against 8 queues, chosen by the producer and in turn
                         leader-kill       scripts/bench-failover.sh with one leader kill per round; for RabbitMQ, the part failover
                         fifo-pause        the same on Argosy only
                         delay             throughput-1k, consume and end-to-end with 1 ms between replicas; needs nft
  --systems S,...      measure only argosy and these of kafka, rocketmq and rabbitmq (default: all)
  --baseline BUILD     also measure another Argosy: a built checkout, or a commit, which is built once in DIR/commits. The
                       parts from kafka-tools to remoting and the last three omit it, and its results are not published
  --tunings T,...      up to five candidates for rocketmq-tuning, each of one or more tunings joined with +; see
                       print_tuning in benchmarks/systems/rocketmq.sh (default: all tunings, in five candidates)
  --warm-up-percent N  shorten only the warm-ups to N percent, which favors the systems that warm up fastest
  --rounds N           rounds per workload (default 5)
  --time-percent N     shorten all runs to N percent to try the command out; implies --no-publish
  --no-publish         leave the pages unchanged
  --publish-only       measure nothing, and generate the pages from the results in DIR
  --dir DIR            data, logs, libraries and results (default ./data/bench)

RabbitMQ must be installed: put rabbitmq-server on PATH, or set BENCH_RABBITMQ_BIN to its directory.
Argosy's client is the shaded jar that applications use. BENCH_CLIENT=plain measures the unshaded classes instead.
BENCH_ROCKETMQ_TUNING replaces RocketMQ's published tuning, and implies --no-publish.

Each result is appended to DIR/comparison.jsonl at once. A failed run does not stop the others, and makes the script
exit with code 1. A part that you run again replaces its earlier results, unless it completes fewer rounds. Results of
other commits are ignored. DIR/comparison.md shows every round, including the baseline.

Further parts, such as failover, run an "argosy bench" command and are not published. produce-* selects all of them with
that prefix. By default, scripts/bench.sh runs all of them for three rounds.

  --list-rows             list the unpublished parts, with their configurations and commands
  --rows P,..., --runs N  the same as --parts and --rounds
  --against S,...         also measure kafka, rocketmq or rabbitmq (default: none)
  --configurations C,...  run only these configurations, such as argosy,kafka-fsync (default: all of each system)
  --warm-up S             seconds before each measurement (default 30, at least 4)
  --seconds S             seconds to measure, excluding intervals that other processes disturb (default 60)
  --minutes N             shorten the warm-up and measurement to fit this time, but not below 4 s and 8 s
  --report                only print the tables of all results so far

Their results are appended to DIR/results/results.jsonl and are not measured again, so the same command resumes an
interrupted run. For new results, move that directory away.

--quick compares the working tree with --baseline in about three minutes, plus the time to build them. It prints the CPU
time per message, the rate and a verdict, and writes every turn to DIR/quick.json. The exit code is 0 for every verdict.

  --warm-up S  seconds of warm-up for both builds together (default 35, or 300 with --c2)
  --seconds S  seconds to measure both builds together (default 110)
  --c2         also use the optimizing JIT compiler, as in production (default: only C1, which warms up in seconds)
  --profile    afterwards, write a flame graph of each broker and client to DIR/profiles; downloads async-profiler

Its workloads use Argosy's client and messages of 1 KiB, except as noted:

EOF
  quick_workloads
}

quick_workloads() {
  cat <<'EOF'
  send                batched sends
  send-small          batched sends of 100 B
  kafka-send          batched sends of Kafka's producer
  remoting-send       single sends of the RocketMQ remoting client
  grpc-send           single sends of the RocketMQ gRPC client, connected to the leader
  queues              50,000 queues, each message to the next queue
  queues-any          50,000 queues, of which the producer chooses
  consume             send, consume and acknowledge
  consume-remoting    the same with the RocketMQ remoting client
  consume-grpc        the same with the RocketMQ gRPC client
  read                reading a backlog with the pull consumer
  kafka-read          reading a backlog with Kafka's ConsumerPerformance, from batches of 256 KiB
  kafka-read-default  the same from batches of Kafka's default size, 16 KiB
  kafka-read-groups   kafka-read with three consumer groups at once
  fixed-rate          2,000 sends per second, with their latency
  mixed               the same while a backlog is read; sent and read messages both count
  end-to-end          200 sends per second, with the latency from send to listener
EOF
}

# read_table NAME: prints the lines of workloads.txt or configurations.txt, without comments and padding.
read_table() { sed '/^#/d; s/ *| */|/g' "benchmarks/src/main/resources/io/argosy/benchmarks/$1.txt"; }

list_rows() {
  read_table workloads | awk -F '|' '{ printf "%-22s %s (%s)\n", $1, $5, $4 }'
  printf '\n%s\n' 'Each line shows a part, its arguments for "argosy bench", and its configurations.'
  echo "DATA stands for the cluster's directory. THROUGHPUT and LATENCY stand for these arguments of each configuration:"
  read_table configurations | awk -F '|' '$4 { printf "  %-25s THROUGHPUT: %s%s\n", $1, $4, $5 ? "; LATENCY: " $5 : "" }'
}

parts=throughput,latency,consume,end-to-end,kafka-tools,fsync,remoting,consume-remoting,consume-grpc,queues,delay
dir=$PWD/data/bench selected=kafka,rocketmq,rabbitmq rounds=5 baseline='' publish=yes options=()
rows='' against='' only='' report=no durations=() quick='' quick_options=() other_option=''
tunings=majority+large-transfers,many-threads,spin-lock,no-index+zero-copy,warm-files+store-pool has_tunings_option=no
[ -z "${BENCH_ROCKETMQ_TUNING:-}" ] || publish=no
while [ $# -gt 0 ]; do
  [[ $1 =~ ^--(quick|baseline|warm-up|seconds|c2|profile|dir|no-publish)$ ]] || other_option=$1
  case $1 in
    --quick) need "$1" "a workload" "${2:-}"; quick=$2; shift 2 ;;
    --c2 | --profile) quick_options+=("$1"); shift ;;
    --dir) need "$1" "a directory" "${2:-}"; dir=$(absolute "$2"); shift 2 ;;
    --parts) need "$1" "comma-separated names" "${2:-}"; parts=$2; shift 2 ;;
    --baseline) need "$1" "a directory or a commit" "${2:-}"; baseline=$2; shift 2 ;;
    --rounds | --runs) need_number "$1" 1 1000000 "${2:-}"; rounds=$2; shift 2 ;;
    --rows) need "$1" "comma-separated names" "${2:-}"; rows+=,$2 parts=$rows; shift 2 ;;
    --against) need "$1" "comma-separated names" "${2:-}"; against+=,$2; shift 2 ;;
    --configurations | --contestants) need "$1" "comma-separated names" "${2:-}"; only+=,$2; shift 2 ;;
    --seconds) need_number "$1" 1 1000000 "${2:-}"; durations+=("$1" "$2"); shift 2 ;;
    --minutes | --warm-up) need_number "$1" 0 1000000 "${2:-}"; durations+=("$1" "$2"); shift 2 ;;
    --list-rows) list_rows; exit 0 ;;
    --report) report=yes; shift ;;
    --time-percent) need_number "$1" 1 100 "${2:-}"; options+=("$1" "$2"); publish=no; shift 2 ;;
    --warm-up-percent) need_number "$1" 1 100 "${2:-}"; options+=("$1" "$2"); shift 2 ;;
    --systems) need "$1" "comma-separated names" "${2:-}"; selected=$2; shift 2 ;;
    --tunings) need "$1" "comma-separated names" "${2:-}"; tunings=$2 has_tunings_option=yes; shift 2 ;;
    --no-publish) publish=no; shift ;;
    --publish-only) parts=''; shift ;;
    -h | --help) usage; exit 0 ;;
    *) reject "unknown option $1" ;;
  esac
done
if [ -n "$quick" ]; then
  grep -qxF -- "$quick" < <(quick_workloads | awk '{ print $1 }') || reject "there is no workload '$quick'"
  [ -z "$other_option" ] || reject "--quick cannot be combined with $other_option"
  [ -n "$baseline" ] || reject "--quick needs --baseline, such as --baseline HEAD"
  parts=''
elif [ ${#quick_options[@]} -gt 0 ]; then
  reject "${quick_options[0]} needs --quick"
fi
if [ "$report" = yes ]; then
  if ! grep -qs '"row"' "$dir"/results/*.jsonl; then
    echo "there are no results in $dir/results; run scripts/bench.sh first, or pass the --dir of an earlier run" >&2
    exit 1
  fi
  build_benchmarks
  exec scripts/argosy bench report "$dir/results"
fi

# Select the parts. "available" collects the configurations of the unpublished ones, and "systems" those to download.
available='' configurations='' systems='' failover_systems=''
# add_part SYSTEM...: selects the published part $part, which compares Argosy with these systems.
add_part() {
  options+=(--parts "${part//-/_}")
  for system; do [[ ,$selected, != *,$system,* ]] || systems+=" $system"; done
}
set -f
for part in ${parts//,/ }; do
  case $part in
    throughput | throughput-1k | throughput-10 | latency | backlog | fsync) add_part kafka ;;
    kafka-tools | kafka-producer | kafka-consumer) add_part kafka; configurations+=' argosy-kafka' ;;
    kafka-tools-fsync) part=kafka-producer; add_part kafka; configurations+=' argosy-kafka' ;;
    kafka-share-consumer | kafka-transactions) add_part kafka; configurations+=' argosy-kafka' publish=no ;;
    consume | end-to-end | delay) add_part kafka rabbitmq ;;
    remoting | consume-remoting) add_part rocketmq; configurations+=' argosy-classic' ;;
    consume-grpc) add_part rocketmq; configurations+=' argosy-official' ;;
    rocketmq-tuning)
      [[ $tunings =~ ^[a-z+-]+(,[a-z+-]+){0,4}$ ]] || reject "--tunings takes one to five candidates, not '$tunings'"
      BENCH_WORK=$dir benchmarks/systems/rocketmq.sh check-tuning "${tunings//,/+}" || exit 2
      add_part rocketmq
      options+=(--tunings "none,$tunings")
      publish=no ;;
    leader-kill) failover_systems=argosy,$selected ;;
    fifo-pause) failover_systems=${failover_systems:-argosy} ;;
    queues) add_part ;;
    *)
      found=no
      while IFS='|' read -r name _ _ names _; do
        # shellcheck disable=SC2053
        if [[ $name = $part ]]; then options+=(--workloads "$name"); available+=" $names " found=yes; fi
      done < <(read_table workloads)
      if [ $found = no ]; then
        echo "there is no part '$part'; see $ARGOSY_CALLER --help" >&2
        # Existing callers expect code 1 for --rows, and code 2 for --parts.
        if [ -n "$rows" ]; then exit 1; else exit 2; fi
      fi ;;
  esac
done
set +f
[[ $has_tunings_option = no || ,$parts, = *,rocketmq-tuning,* ]] || reject "--tunings needs the part rocketmq-tuning"
case $quick in
  *kafka*) configurations=argosy-kafka ;;
  *remoting*) configurations=argosy-classic ;;
  *grpc*) configurations=argosy-official ;;
esac
[ -n "$available$quick" ] || [ -z "$against$only${durations[*]}" ] ||
  reject "--against, --configurations, --warm-up, --seconds and --minutes need an unpublished part"
for system in ${against//,/ } ${selected//,/ }; do
  grep -qF "|$system/" <(read_table configurations) || reject "there is no system '$system'"
done
[[ ${BENCH_CLIENT-shaded} =~ ^(shaded|plain)$ ]] || reject "BENCH_CLIENT takes shaded or plain, not '$BENCH_CLIENT'"
for name in ${only//,/ }; do
  grep -q "^$name|" <(read_table configurations) || reject "there is no configuration '$name'"
done
while IFS='|/' read -r name system _; do
  if [[ $available = *" $name "* && ,argosy,machine$against, = *,$system,* && ${only:-,$name}, = *,$name,* ]]; then
    options+=(--configurations "$name")
    configurations+=" $name" systems+=" $system"
  fi
done < <(read_table configurations)
resolve_baseline
[ -z "$baseline" ] || options+=(--baseline "$baseline")
[ "$publish" = no ] || options+=(--publish)

status=0
if [ -n "$failover_systems" ]; then
  scripts/bench-failover.sh --failures kill-leader --trials "$rounds" --dir "$dir" \
    --parts "$(grep -oE 'argosy|kafka|rocketmq' <<<"$failover_systems" | sort -u | paste -sd , -)" || status=1
  [[ $failover_systems != *rabbitmq* ]] ||
    scripts/bench.sh --rows failover --against rabbitmq --configurations rabbitmq --runs 1 --dir "$dir" || status=1
  [[ ${options[*]} =~ --parts|--workloads ]] || exit $status
fi

export BENCH_WORK=$dir
delete_clusters() {
  local system cluster
  for system in kafka rocketmq rabbitmq argosy; do "benchmarks/systems/$system.sh" wipe || true; done
  for cluster in "$dir"/{kafka,rocketmq,argosy}-[1-7]; do
    system=$(basename "${cluster%-*}")
    [ ! -d "$cluster" ] || BENCH_INSTANCE=${cluster##*-} "benchmarks/systems/$system.sh" wipe || true
  done
  BENCH_BASELINE=$PWD benchmarks/systems/argosy.sh wipe || true
  rm -rf "$dir"/builds/{argosy,baseline}
}
prepare_benchmark
[ -n "$quick" ] || build_class_archive
build_baseline
if [ -n "$parts$quick" ] && [ "${BENCH_CLIENT:-}" != plain ]; then
  for jar in {client/core,libs/wire,proto}/target/argosy-*.jar; do
    [ "$(shaded_jar .)" -nt "$jar" ] || run_maven -Pcompiled -pl client/shaded package
  done
fi

# If a download fails, only the runs that need it fail.
for system in $(xargs -n 1 <<<"argosy $systems" | sort -u); do "benchmarks/systems/$system.sh" prepare "$configurations" || true; done

find_network_namespace "$systems"

run_harness() {
  run_logged "$dir/bench.log" "${isolated[@]}" "$(jdk_java)" -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Xmx256m \
    -cp "$harness_path" io.argosy.benchmarks.harness.HarnessMain "$@" --dir "$dir" "${durations[@]}"
}

if [ -z "$quick" ]; then
  run_harness compare --commit "$commit" --rounds "$rounds" --systems "argosy,$selected" "${options[@]}"
  exit $status
fi
if [[ ${quick_options[*]} = *--profile* ]]; then
  benchmarks/systems/profile.sh prepare
  # In a user namespace, the profiler cannot read kernel stacks.
  isolated=()
fi
copy_build . argosy
copy_build "$baseline" baseline
echo "==> $quick: the current build ($commit) against $baseline" | tee -a "$dir/bench.log"
run_harness quick --workload "${quick//-/_}" "${quick_options[@]}"
