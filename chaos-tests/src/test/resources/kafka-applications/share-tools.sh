# Prints what a user of Kafka's tools for share groups sees. Arguments: the bootstrap servers, and a new topic.
set -euo pipefail
servers=$1 topic=$2 group=$2.workers

# Kafka's scripts, such as kafka-share-groups.sh, only start these classes.
tools=org.apache.kafka.tools
run() { java "$1" --bootstrap-server "$servers" "${@:2}"; }
configs() { run kafka.admin.ConfigCommand --entity-type groups --entity-name "$group" "$@"; }
groups() { run $tools.consumer.group.ShareGroupCommand "$@"; }
consumer=(java "$tools.consumer.ConsoleShareConsumer" --bootstrap-server "$servers" --topic "$topic" --group "$group")
show() { echo "> $1: $(awk 'NF { $1 = $1; print }' | paste -sd ,)"; }
own_rows() { awk -v group="$group" '$1 == group' | sort; }
offsets() { groups --describe --group "$group" | own_rows; }
# Kafka's start offset depends on how the acknowledgements were batched.
lag() { offsets | awk '{ print $3, $5 }'; }

configs --alter --add-config share.auto.offset.reset=earliest,share.delivery.count.limit=3 | show "settings changed"
configs --describe | awk '/sensitive/ { print $1 }' | sort | show "settings"
printf '%s\tjob\n' a b c d e f g h i | run $tools.ConsoleProducer --topic "$topic" --reader-property parse.key=true

"${consumer[@]}" --formatter-property print.key=true --formatter-property print.partition=true >received.txt &
consumer_pid=$!
until [ "$(wc -l <received.txt)" -ge 9 ]; do kill -0 $consumer_pid; sleep 0.1; done
sort received.txt | show "console share consumer"
groups --list --state | own_rows | show "list"
run $tools.GroupsCommand --list --share | own_rows | show "all types of group"
groups --describe --group "$group" --state | own_rows | awk '{ print $(NF - 1), $NF }' | show "state and members"
groups --describe --group "$group" --members | own_rows | awk '{ $2 = "ID"; print }' | show "members"
{ groups --delete --group "$group" 2>&1 || true; } | grep -oE '\w+Exception' | tail -n 1 | show "deletion with a member"
kill $consumer_pid
wait $consumer_pid || true
lag | show "lag"

groups --reset-offsets --group "$group" --topic "$topic" --to-earliest --execute | own_rows | show "reset"
offsets | show "offsets after the reset"
"${consumer[@]}" --reject --max-messages 9 | sort | uniq -c | show "rejected"
lag | show "lag after the rejections"

groups --delete-offsets --group "$group" --topic "$topic" | show "deletion of offsets"
offsets | show "offsets after their deletion"
groups --delete --group "$group" | show "deletion"
groups --list | own_rows | show "list after the deletion"
run $tools.FeatureCommand describe | awk '$2 == "share.version" { print $7, $8 }' | show "share.version"
