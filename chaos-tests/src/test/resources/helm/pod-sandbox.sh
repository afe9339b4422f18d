#!/bin/sh
# Builds the read-only root directory of a pod, prints "ready", and keeps the pod's namespaces alive until its input ends.
# The root has the same programs as the container image, with this machine's Java and C library.
# Usage: unshare --net --mount --uts sh pod-sandbox.sh ROOT HOSTNAME CHECKOUT JAVA_HOME [SOURCE TARGET ro|rw]...
set -eu
root=$1 checkout=$3 java=$4
hostname "$2"
shift 4

attach() {
  mkdir -p "$root$2"
  mount --bind -o "$3" "$1" "$root$2"
}

mkdir -p "$root/bin" "$root/etc" "$root/opt/argosy/bin" "$root/var/lib/argosy" "$root/proc" "$root/dev"
for program in sh readlink dirname sed grep; do cp -L "$(command -v $program)" "$root/bin/"; done
cp "$checkout/scripts/argosy" "$checkout/scripts/jvm.sh" "$root/opt/argosy/bin/"
echo 'hosts: files' >"$root/etc/nsswitch.conf"
echo 'argosy:x:1000:1000::/var/lib/argosy:/bin/sh' >"$root/etc/passwd"

mount --bind "$root" "$root"
for directory in /lib /lib64 /usr/lib /etc/java* "$java"; do
  [ ! -d "$directory" ] || attach "$directory" "$directory" ro
done
attach "$checkout/tools/cli/target/argosy-cli/lib" /opt/argosy/lib ro
mount --rbind /proc "$root/proc"
mount --rbind /dev "$root/dev"
while [ $# -gt 0 ]; do
  attach "$1" "$2" "$3"
  shift 3
done
mount -o remount,bind,ro "$root"

echo ready
exec cat
