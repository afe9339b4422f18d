#!/usr/bin/env bash
# Unpacks each package of a release into a directory with the package's file name, so that checks see what users get.
# Usage: packaging/release/unpack.sh RELEASE_DIR TARGET_DIR
set -euo pipefail
release=$1 target=$2
# Image layers have a header that GNU tar would warn about for every file.
export TAR_OPTIONS=--warning=no-unknown-keyword

# An image is unpacked as manifest.json and root/. Java and the base image are omitted.
unpack_image() {
  local layers=$2/layers layer
  mkdir "$layers" "$2/root"
  tar -xf "$1" -C "$layers"
  mv "$layers/manifest.json" "$2/"
  for layer in $(jq -r '.[0].Layers[]' "$2/manifest.json"); do
    if tar -tf "$layers/$layer" | grep '^opt/argosy/' >/dev/null; then tar -xf "$layers/$layer" -C "$2/root" opt/argosy; fi
  done
  rm -r "$layers"
}

for file in "$release"/*; do
  directory=$target/${file##*/}
  mkdir -p "$directory"
  case $file in
    *.tar.gz | *.tgz) tar -xzf "$file" -C "$directory" ;;
    *.deb) dpkg-deb --raw-extract "$file" "$directory" ;;
    *-image-*.tar) unpack_image "$file" "$directory" ;;
    *.zip) unzip -q "$file" -d "$directory" ;;
    *.md | *.json | */SHA256SUMS) ;;
    *) echo "release: $0 cannot unpack $file; add its format" >&2; exit 1 ;;
  esac
done
