#!/usr/bin/env bash
# Tests the image that scripts/package.sh has built, without a container engine: starts "argosy dev" in the image's directory as a container
# would, sends a message and receives it. This machine's libraries are not visible there, so a missing one is detected. Needs root.
set -euo pipefail
cd "$(dirname "$0")/.."
image=$PWD/target/packages/image
base_port=${1:-17081}
[ -d "$image/opt/java" ] || { echo "there is no image with its own Java in $image: run scripts/package.sh" >&2; exit 2; }
[ "$(id -u)" = 0 ] || { echo "this script uses chroot: run it as root" >&2; exit 2; }

work=$(mktemp -d)
process=''
finish() {
  [ -z "$process" ] || { kill "$process" 2>/dev/null && wait "$process" || true; }
  rm -rf "$work"
}
trap finish EXIT
cp -a "$image/." "$work/"
chmod 777 "$work/tmp" "$work/var/lib/argosy"
mkdir -p "$work/proc" "$work/dev"
# inside COMMAND...: runs argosy with the image's environment, user and working directory, and with /proc and /dev.
# shellcheck disable=SC2016
inside=(unshare --mount sh -c 'mount --bind /proc "$0/proc" && mount --bind /dev "$0/dev" && exec env -i LANG=C.UTF-8 PATH=/opt/argosy/bin:/opt/java/bin:/usr/bin:/bin \
    AWS_EC2_METADATA_DISABLED=true AWS_ACCESS_KEY_ID=test AWS_SECRET_ACCESS_KEY=test \
    XDG_CONFIG_HOME=/var/lib/argosy/.config ARGOSY_LOG_LEVEL=WARN ARGOSY_ENDPOINTS="$1" "$(command -v chroot)" --userspec=1000:1000 "$0" \
    /bin/sh -c "cd /var/lib/argosy && exec argosy \"\$@\"" "$@"' "$work" "127.0.0.1:$base_port")

"${inside[@]}" dev --host 0.0.0.0 --base-port "$base_port" >"$work/log" 2>&1 &
process=$!
until grep -q "Argosy is ready" "$work/log"; do
  kill -0 "$process" 2>/dev/null || { cat "$work/log" >&2; echo "the cluster did not start" >&2; exit 1; }
  sleep 0.2
done
"${inside[@]}" produce hello -m "hello, world"
"${inside[@]}" consume hello --group me --count 1
# The cluster's port is not an S3 server, so the request must fail, but only after the S3 client has been loaded.
"${inside[@]}" backup verify --from s3://bucket --s3-endpoint "http://127.0.0.1:$base_port" >"$work/s3" 2>&1 || true
grep -q "cannot list s3://bucket" "$work/s3" || { cat "$work/s3" >&2; echo "the S3 client does not load" >&2; exit 1; }
echo "the image works"
