# Uses kcat over SASL_SSL; see KafkaSecuredApplicationsIT.
set -eu

run() {
  kcat -b "$SERVERS" -m 60 -X security.protocol=SASL_SSL -X "ssl.ca.location=$CA" \
    -X "sasl.mechanism=$MECHANISM" -X sasl.username=shop -X "sasl.password=$PASSWORD" "$@"
}

echo hello | run -P -t "$TOPIC"
echo "> foreign topic: $(echo hello | run -P -t foreign 2>&1 | paste -s)"
echo "> received: $(run -G "$TOPIC" -X auto.offset.reset=earliest -e "$TOPIC")"
echo "> wrong password: $(echo hello | PASSWORD=wrong run -P -t "$TOPIC" 2>&1 | paste -s)"
