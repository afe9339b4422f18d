#!/usr/bin/env bash
# Builds and checks the files of a release. It publishes nothing: .github/workflows/release.yml does that.
[ -n "${BASH_VERSION:-}" ] || exec bash "$0" "$@"
set -euo pipefail

usage() {
  cat <<'TEXT'
Usage: scripts/release.sh [--check] TAG
       scripts/release.sh [--check] --dry-run [TAG]

Builds all packages with the version of TAG (v1.2.3 or v1.2.3-rc.1), an SBOM and SHA256SUMS into target/release.
The build runs in a copy of the sources. It does not change the working tree, and publishes nothing.

  --dry-run  build the working tree as it is. The tag need not exist, the changelog section needs no date, and the
             settings are optional. The default version is that of pom.xml without -SNAPSHOT
  --check    only check the tag, the changelog and the settings, and print the version

Settings are environment variables; RELEASING.md describes them:
  ARGOSY_PROJECT_URL, ARGOSY_SCM_URL, ARGOSY_DEVELOPERS, ARGOSY_IMAGE_REPOSITORY, ARGOSY_IMAGE_BASE

Needs Linux, JDK 25+, Maven 3.10+, git, jq, zip, unzip, dpkg-deb and helm.
Exits with code 2 if a check before the build fails.
TEXT
}

reject() {
  echo "release: $*" >&2
  exit 2
}

cd "$(dirname "$(readlink -f "$0")")/.."
dry_run='' only_check='' tag=''
for argument in "$@"; do
  case $argument in
    --dry-run) dry_run=yes ;;
    --check) only_check=yes ;;
    -h | --help) usage; exit 0 ;;
    -*) reject "unknown option $argument; see scripts/release.sh --help" ;;
    *)
      [ -z "$tag" ] || reject "expected one tag, but got $tag and $argument"
      tag=$argument ;;
  esac
done

pom_version=$(sed -n 's:^  <version>\(.*\)</version>.*:\1:p' pom.xml | head -n 1)
[ -n "$tag$dry_run" ] || reject "name a tag, or use --dry-run; see scripts/release.sh --help"
tag=${tag:-v${pom_version%-SNAPSHOT}}
# Maven, Debian and Helm all sort these two forms in the same order.
number='(0|[1-9][0-9]*)'
[[ $tag =~ ^v$number\.$number\.$number(-rc\.$number)?$ ]] || reject "invalid tag '$tag': use the form v1.2.3 or v1.2.3-rc.1"
version=${tag#v}
final_version=${version%-rc.*}
IFS=';' read -r -a developers <<<"${ARGOSY_DEVELOPERS:-}"
developer_pattern='^ *([^<> ]([^<>]*[^<> ])?) +<([^<>@ ]+@[^<>@ ]+)> *$'

# Prints the heading and the text of this version's changelog section. A release candidate uses that of its final version.
changelog_section() {
  awk -v version="$final_version" '{ sub(/\r$/, "") } /^## / { inside = $2 == version } inside' CHANGELOG.md
}

check_changelog() {
  local section
  section=$(changelog_section)
  [ -n "$section" ] || reject "CHANGELOG.md has no section '## $final_version'; add one"
  [ -n "$(sed '/^#/d; /^ *$/d' <<<"$section")" ] || reject "the section '## $final_version' of CHANGELOG.md is empty"
  if [ -z "$dry_run" ] && [ "$version" = "$final_version" ]; then
    [[ ${section%%$'\n'*} =~ \([0-9]{4}-[0-9]{2}-[0-9]{2}\)$ ]] ||
      reject "the section of CHANGELOG.md has no release date; change its heading to '## $version (YYYY-MM-DD)'"
  fi
}

check_tag() {
  local commit
  commit=$(git rev-parse --quiet --verify "refs/tags/$tag^{commit}") || reject "the tag $tag does not exist; create it, or use --dry-run"
  [ "$commit" = "$(git rev-parse HEAD)" ] || reject "the tag $tag is not checked out; run: git checkout $tag"
  [ -z "$(git status --porcelain --untracked-files=all)" ] || reject "the working tree has uncommitted files; see git status"
}

# check_setting NAME PATTERN FORM
check_setting() {
  local value=${!1:-}
  if [ -z "$value" ]; then
    [ -n "$dry_run" ] || reject "the setting $1 is missing; see RELEASING.md"
  else
    [[ $value =~ $2 && $value != *$'\n'* ]] || reject "invalid $1 '$value': expected $3"
  fi
}

check_settings() {
  local developer
  check_setting ARGOSY_PROJECT_URL '^https?://[^[:space:]]+$' "an HTTP or HTTPS URL"
  check_setting ARGOSY_SCM_URL '^https?://[^[:space:]]+$' "an HTTP or HTTPS URL"
  check_setting ARGOSY_IMAGE_REPOSITORY '^[a-z0-9.-]+(:[0-9]+)?(/[a-z0-9._-]+)+$' "REGISTRY/PATH in lower case, without a tag"
  check_setting ARGOSY_IMAGE_BASE '^[^[:space:]]+@sha256:[0-9a-f]{64}$' "IMAGE@sha256:DIGEST"
  check_setting ARGOSY_DEVELOPERS . "one line"
  for developer in "${developers[@]}"; do
    [[ $developer =~ $developer_pattern ]] || reject "invalid ARGOSY_DEVELOPERS entry '$developer': expected NAME <EMAIL>"
  done
}

check_changelog
[ -n "$dry_run" ] || check_tag
check_settings
if [ -n "$only_check" ]; then
  echo "$version"
  exit 0
fi

root=$PWD out=$PWD/target/release work=$PWD/target/release-work
PATH=$PATH:$root/target/tools/helm/bin
for tool in git jq zip unzip dpkg-deb sha256sum; do
  command -v "$tool" >/dev/null || reject "$tool is not installed; install it with the system's package manager"
done
command -v helm >/dev/null || reject "helm is not installed; install it, or run scripts/setup-tests.sh helm"
git rev-parse --git-dir >/dev/null || reject "a release must be built in a Git clone"

print_status() { printf '==> [%d:%02d] %s\n' $((SECONDS / 60)) $((SECONDS % 60)) "$*"; }
xml() { sed 's/&/\&amp;/g; s/</\&lt;/g; s/>/\&gt;/g' <<<"$1"; }

# Copies the files that Git does not ignore. Files that were deleted but not yet committed are skipped.
copy_sources() {
  local file
  mkdir -p "$1"
  git ls-files -z --cached --others --exclude-standard | while IFS= read -r -d '' file; do
    [ ! -e "$file" ] || printf '%s\0' "$file"
  done | tar --create --null --files-from - | tar --extract --directory "$1"
}

# Sets the version in the POMs, in the dependency examples of the documentation, and in the client's request headers.
set_version() {
  local signer=client/core/src/main/java/io/argosy/client/internal/RequestHeaderSigner.java
  find . \( -name pom.xml -o -name '*.md' \) -exec sed -i "s:<version>${pom_version//./\\.}</version>:<version>$version</version>:" {} +
  sed -i "s/String VERSION = \".*\";/String VERSION = \"$version\";/" $signer
  grep -qF "String VERSION = \"$version\";" $signer || { echo "release: $signer has no constant VERSION" >&2; exit 1; }
}

# Prints the POM elements that Maven Central requires and that only the settings provide.
pom_metadata() {
  local developer
  [ -z "${ARGOSY_PROJECT_URL:-}" ] || echo "  <url>$(xml "$ARGOSY_PROJECT_URL")</url>"
  [ -z "${ARGOSY_SCM_URL:-}" ] || cat <<XML
  <scm>
    <connection>scm:git:$(xml "$ARGOSY_SCM_URL")</connection>
    <url>$(xml "$ARGOSY_SCM_URL")</url>
    <tag>$tag</tag>
  </scm>
XML
  [ ${#developers[@]} -gt 0 ] || return 0
  echo "  <developers>"
  for developer in "${developers[@]}"; do
    [[ $developer =~ $developer_pattern ]]
    echo "    <developer><name>$(xml "${BASH_REMATCH[1]}")</name><email>$(xml "${BASH_REMATCH[3]}")</email></developer>"
  done
  echo "  </developers>"
}

apply_settings() {
  local control=packaging/src/deb/control/control
  pom_metadata >"$work/metadata.xml"
  sed -i "\:</licenses>:r $work/metadata.xml" packaging/src/maven/*.xml
  if [[ ${developers[0]:-} =~ $developer_pattern ]]; then
    sed -i '/^Maintainer:/d' $control
    echo "Maintainer: ${BASH_REMATCH[1]} <${BASH_REMATCH[3]}>" >>$control
  fi
  [ -z "${ARGOSY_PROJECT_URL:-}" ] || echo "Homepage: $ARGOSY_PROJECT_URL" >>$control
  [ -z "${ARGOSY_IMAGE_REPOSITORY:-}" ] ||
    sed -i "/^image:/,/^[^ #]/s|^  repository:.*|  repository: $ARGOSY_IMAGE_REPOSITORY|" packaging/helm/argosy/values.yaml
}

# Without a base image, the image gets this machine's Java, so it exists only for this machine's architecture.
collect_images() {
  local own=amd64 other=arm64 image=target/packages/argosy-$version-image.tar
  case $(uname -m) in aarch64 | arm64) own=arm64 other=amd64 ;; esac
  mv "$image" "$out/argosy-$version-image-$own.tar"
  [ -n "${ARGOSY_IMAGE_BASE:-}" ] || return 0
  mvn -B -ntp -q -f packaging/pom.xml jib:buildTar "-Dimage.base=$ARGOSY_IMAGE_BASE" -Dimage.architecture=$other -Djib.skip=false
  mv "$image" "$out/argosy-$version-image-$other.tar"
}

print_status "copying the sources, and setting the version $version"
rm -rf "$out" "$work"
mkdir -p "$out"
copy_sources "$work/source"
cd "$work/source"
set_version
apply_settings
changelog_section | tail -n +2 >"$out/argosy-$version-notes.md"

print_status "packaging the Helm chart"
helm package packaging/helm/argosy --version "$version" --app-version "$version" --destination "$work" >/dev/null
mv "$work/argosy-$version.tgz" "$out/argosy-$version-chart.tgz"

print_status "building the packages"
scripts/package.sh --dependencies --platforms linux-x64,linux-arm64,macos-arm64 ${ARGOSY_IMAGE_BASE:+--image-base "$ARGOSY_IMAGE_BASE"}
mv "target/packages/argosy-$version.tar.gz" "target/packages/argosy_$version.deb" "$out/"
collect_images
(cd target/packages/maven && zip -q -r -X "$out/argosy-$version-maven.zip" io)

print_status "checking the versions, and writing the SBOM"
packaging/release/unpack.sh "$out" "$work/unpacked"
packaging/release/check-versions.sh "$work/unpacked" "$version"
packaging/release/sbom.sh "$work/unpacked" target/bom.json >"$out/argosy-$version.cdx.json"

# SHA256SUMS is written last, so its presence means that every check has passed.
cd "$out"
sha256sum argosy* >"$work/SHA256SUMS"
mv "$work/SHA256SUMS" .
rm -rf "$work"
cat SHA256SUMS
print_status "Argosy $version is in target/release. Nothing was published."
