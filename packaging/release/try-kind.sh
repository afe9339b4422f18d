#!/usr/bin/env bash
# Installs the packaged chart in a new kind cluster. While a producer runs, it restarts one pod and deletes the volume of
# another. Fails unless every message can be read afterwards. Needs Docker, kind, kubectl, helm and jq.
# Usage: packaging/release/try-kind.sh CHART_FILE IMAGE_FILE
set -euo pipefail
chart=${1:?name the chart file} image_file=${2:?name the image file}
image=$(tar -xOf "$image_file" manifest.json | jq -r '(.[0].RepoTags - ["argosy:latest"])[0]')

work=$(mktemp -d) cluster=argosy-$$
# With a configuration file of its own, kubectl cannot reach any other cluster.
export KUBECONFIG=$work/kubeconfig
finish() {
  local status=$?
  set +e
  touch "$work/stop"
  if [ "$status" != 0 ]; then
    kubectl describe pods
    for pod in $(kubectl get pods --output name); do kubectl logs --prefix --tail 200 "$pod"; done
  fi
  kind delete cluster --name "$cluster"
  wait
  rm -rf "$work"
}
trap finish EXIT

kind create cluster --name "$cluster" --wait 5m
kind load image-archive "$image_file" --name "$cluster"
kubectl create secret generic argosy --from-literal="cluster.secret=$(openssl rand -hex 32)"
helm install argosy "$chart" --wait --timeout 10m \
  --set "groups.g1.bootstrapAt=$(date -u +%FT%TZ)" \
  --set "image.repository=${image%:*}" \
  --set spread.zones=false,spread.nodes=false \
  --set broker.storage.size=2Gi,broker.resources.requests.cpu=100m,broker.resources.requests.memory=1Gi \
  --set broker.config.client.openTo=everybody

argosy() { kubectl exec --stdin argosy-g1-0 -- argosy "$@"; }

# await_replacement POD: waits until the StatefulSet has created the deleted pod again, and that pod is ready.
await_replacement() {
  kubectl wait --for=create "pod/$1" --timeout 2m
  kubectl wait --for=condition=Ready "pod/$1" --timeout 10m
}

numbers_until_stopped() {
  local number=0
  until [ -e "$work/stop" ]; do
    echo $((++number))
    sleep 0.01
  done
}

argosy topic create numbers --queues 8 </dev/null
numbers_until_stopped | tee "$work/sent" | argosy produce numbers --file - --timeout 2m &
producer=$!
argosy consume numbers --count 1 --quiet --timeout 2m </dev/null

echo "==> restarting a pod"
kubectl delete pod argosy-g1-1
await_replacement argosy-g1-1

echo "==> deleting a volume"
kubectl delete persistentvolumeclaim data-argosy-g1-2 --wait=false
kubectl delete pod argosy-g1-2
await_replacement argosy-g1-2

touch "$work/stop"
wait "$producer"
argosy consume numbers --until-end -o jsonl </dev/null | jq -r .body | sort -n -u >"$work/received"
diff "$work/sent" "$work/received"
echo "all $(wc -l <"$work/sent") messages were received"
