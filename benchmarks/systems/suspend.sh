#!/usr/bin/env bash
# suspend.sh DIR: suspends the servers whose process IDs are in DIR/*.pid, until standard input closes.
# They run for a tenth of each second. Without that, their heartbeats would time out and they would elect a new leader.
set -u
mapfile -t pids < <(cat "$1"/*.pid)
trap 'kill -CONT "${pids[@]}"' EXIT
# Succeeds if the time has passed, and fails if standard input has closed.
wait_for() { read -r -t "$1"; [ $? -gt 128 ]; }
while wait_for 0.1; do
  kill -STOP "${pids[@]}"
  wait_for 0.9 || break
  kill -CONT "${pids[@]}"
done
