#!/usr/bin/env bash
# Pushes the images and the Helm chart of a release, and signs them with the identity of the workflow.
# Usage: packaging/release/publish-oci.sh RELEASE_DIR VERSION
# RELEASING.md describes the settings ARGOSY_IMAGE_REPOSITORY, ARGOSY_CHART_REGISTRY, REGISTRY_USERNAME and REGISTRY_PASSWORD.
set -euo pipefail
files=$1/argosy-$2 version=$2
image=${ARGOSY_IMAGE_REPOSITORY:?} charts=${ARGOSY_CHART_REGISTRY:?}

# Helm and cosign also use Docker's credentials.
for registry in "${image%%/*}" "${charts%%/*}"; do
  docker login "$registry" --username "${REGISTRY_USERNAME:?}" --password-stdin <<<"${REGISTRY_PASSWORD:?}"
done

for architecture in amd64 arm64; do
  docker load --input "$files-image-$architecture.tar"
  docker tag "argosy:$version" "$image:$version-$architecture"
  docker push "$image:$version-$architecture"
done
docker buildx imagetools create --tag "$image:$version" "$image:$version"-{amd64,arm64}
digest=$(docker buildx imagetools inspect "$image:$version" --format '{{json .Manifest}}' | jq -er .digest)
cosign sign --yes --recursive "$image@$digest"
cosign attest --yes --type cyclonedx --predicate "$files.cdx.json" "$image@$digest"

pushed=$(helm push "$files-chart.tgz" "oci://$charts" 2>&1) || { echo "$pushed" >&2; exit 1; }
echo "$pushed"
cosign sign --yes "$charts/argosy@$(sed -n 's/^Digest: //p' <<<"$pushed")"
