#!/usr/bin/env bash
# Fails unless every package that unpack.sh has unpacked reports VERSION.
# Usage: packaging/release/check-versions.sh UNPACKED_DIR VERSION
set -euo pipefail
cd "$1"
version=$2 status=0

# expect SUBJECT ACTUAL [EXPECTED]
expect() {
  [ "$2" != "${3:-$version}" ] || return 0
  echo "release: $1 is '$2', but must be '${3:-$version}'" >&2
  status=1
}

# value KEY: reads lines of the form "KEY: VALUE".
value() { tr -d '\r"' | sed -n "s/^ *$1: *//p" | head -n 1; }

archive=argosy-$version.tar.gz/argosy-$version deb=argosy_$version.deb chart=argosy-$version-chart.tgz/argosy
maven=argosy-$version-maven.zip/io/argosy

while read -r jar; do
  expect "the version in the manifest of $jar" "$(unzip -p "$jar" META-INF/MANIFEST.MF | value Implementation-Version)"
done < <(find . -name 'argosy-*.jar' ! -name '*-sources.jar' ! -name '*-javadoc.jar')

for home in "$archive" "$deb/usr/share/argosy" argosy-*-image-*.tar/root/opt/argosy; do
  expect "the version that $home/bin/argosy prints" "$(ARGOSY_PROFILE=none "$home/bin/argosy" version | cut -d ' ' -f 2)"
done

# Debian sorts 1.2.3~rc.1 before 1.2.3.
expect "the version of the Debian package" "$(value Version <"$deb/DEBIAN/control")" "$(tr - '~' <<<"$version")"

for manifest in argosy-*-image-*.tar/manifest.json; do
  expect "the tag in $manifest" "$(jq -r '.[0].RepoTags - ["argosy:latest"] | join(" ")' "$manifest")" "argosy:$version"
done

expect "the version of the chart" "$(grep '^version:' "$chart/Chart.yaml" | value version)"
expect "the appVersion of the chart" "$(value appVersion <"$chart/Chart.yaml")"
[ -z "${ARGOSY_IMAGE_REPOSITORY:-}" ] ||
  expect "the image of the chart" "$(sed -n '/^image:/,$p' "$chart/values.yaml" | value repository)" "$ARGOSY_IMAGE_REPOSITORY"

for artifact in "$maven"/*; do
  name=$artifact/$version/${artifact##*/}-$version
  expect "the versions of io.argosy in $name.pom" \
    "$(grep -A 2 '<groupId>io.argosy<' "$name.pom" | sed -n 's:.*<version>\(.*\)</version>:\1:p' | sort -u)"
  for file in "$name"{.pom,.jar,-sources.jar,-javadoc.jar}; do
    expect "the checksum in $file.sha1" "$(cat "$file.sha1")" "$(sha1sum "$file" | cut -c 1-40)"
  done
done
exit "$status"
