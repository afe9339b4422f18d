#!/usr/bin/env bash
# Prints the CycloneDX SBOM of a release: those components of Maven's dependency list whose jars are in a package.
# Fails if a package contains a jar that Maven does not list.
# Usage: packaging/release/sbom.sh UNPACKED_DIR MAVEN_BOM
#
# The libraries inside the shaded jars need no rule of their own, because the archive ships each of them as a jar too.
set -euo pipefail

# shellcheck disable=SC2016
program='
def file_name: "\(.name)-\(.version)\(.purl | (capture("[?&]classifier=(?<name>[^&]+)") | "-" + .name) // "").jar";

def in_maven_repository: .location | test("^[^/]*-maven\\.zip/");
def is_documentation: in_maven_repository and (.location | test("-(sources|javadoc)\\.jar$"));

# The servers ship the artifact argosy-client-plain under the file name of argosy-client.
def maven_name:
  (.location | split("/") | last) as $name
  | if in_maven_repository then $name | sub("-(sources|javadoc)\\.jar$"; ".jar")
    else $name | sub("^argosy-client-(?<first>[0-9])"; "argosy-client-plain-\(.first)") end;

($sums | split("\n") | map(select(. != "") | {sha256: .[:64], location: .[68:]} | .name = maven_name)) as $jars
| [.components[] | file_name] as $listed
| [$jars[] | select(.name | IN($listed[]) | not) | .location] as $unlisted
| if $jars == [] then "release: the packages contain no jar\n" | halt_error(1)
  elif $unlisted != [] then "release: the SBOM would omit these jars:\n  \($unlisted | join("\n  "))\n" | halt_error(1)
  else . end
| .metadata.component.type = "application"
| .components |= map(
    file_name as $name
    | [$jars[] | select(.name == $name)] as $copies
    | select($copies != [])
    | .evidence.occurrences = [$copies[] | {location}]
    # A jar with native libraries differs between packages, because each package keeps only those of its platforms.
    | ([$copies[] | select(is_documentation | not) | .sha256] | unique) as $hashes
    | if ($hashes | length) == 1 then .hashes = [{alg: "SHA-256", content: $hashes[0]}] else del(.hashes) end)
| [.metadata.component, .components[] | .["bom-ref"]] as $shipped
| .dependencies |= map(select(.ref | IN($shipped[])) | .dependsOn |= (. // [] | map(select(IN($shipped[])))))
'
sums=$(cd "$1" && find . -name '*.jar' -print0 | LC_ALL=C sort -z | xargs -0 -r sha256sum)
jq --rawfile sums <(echo "$sums") "$program" "$2"
