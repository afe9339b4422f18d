#!/usr/bin/env bash
# Signs the Maven repository of a release, and uploads it through the publisher API of Maven Central.
# A release candidate is only validated there. A final version is published, which cannot be undone.
# Usage: packaging/release/publish-maven.sh argosy-VERSION-maven.zip
# RELEASING.md describes the settings MAVEN_PORTAL_URL, MAVEN_USERNAME, MAVEN_PASSWORD, GPG_PRIVATE_KEY and GPG_PASSPHRASE.
set -euo pipefail
repository=${1:?name the file argosy-VERSION-maven.zip}
: "${MAVEN_PORTAL_URL:?}" "${MAVEN_USERNAME:?}" "${MAVEN_PASSWORD:?}" "${GPG_PRIVATE_KEY:?}"

work=$(mktemp -d)
export GNUPGHOME=$work/gnupg
trap 'gpgconf --kill gpg-agent; rm -rf "$work"' EXIT
mkdir -m 700 "$GNUPGHOME"
gpg --batch --quiet --import <<<"$GPG_PRIVATE_KEY"

unzip -q "$repository" -d "$work/bundle"
find "$work/bundle" -name '*.jar' -o -name '*.pom' | while read -r file; do
  gpg --batch --pinentry-mode loopback --passphrase-fd 0 --armor --detach-sign "$file" <<<"${GPG_PASSPHRASE:-}"
done
(cd "$work/bundle" && zip -q -r ../bundle.zip .)

# The token is in a file, so that it does not appear in the process list.
echo "Authorization: Bearer $(printf %s "$MAVEN_USERNAME:$MAVEN_PASSWORD" | base64 -w 0)" >"$work/header"
post() {
  local path=$1 response
  shift
  response=$(curl --silent --show-error --fail-with-body --max-time 600 --header "@$work/header" --request POST "$@" \
    "${MAVEN_PORTAL_URL%/}/api/v1/publisher/$path") || { echo "release: the request $path failed: $response" >&2; return 1; }
  echo "$response"
}

name=$(basename "$repository" -maven.zip)
case $name in
  *-rc.*) type=USER_MANAGED success=VALIDATED ;;
  *) type=AUTOMATIC success=PUBLISHED ;;
esac
id=$(post "upload?name=$name&publishingType=$type" --form "bundle=@$work/bundle.zip")
echo "uploaded $name as deployment $id"
while [ "$SECONDS" -lt 3600 ]; do
  status=$(post "status?id=$id" --retry 5)
  case $(jq -r .deploymentState <<<"$status") in
    "$success") echo "deployment $id is $success"; exit 0 ;;
    FAILED) echo "release: deployment $id was rejected: $status" >&2; exit 1 ;;
  esac
  sleep 10
done
echo "release: deployment $id is not $success after one hour; check it in the portal before you upload again" >&2
exit 1
