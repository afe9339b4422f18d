# Sourced by verify.sh, whose variables and functions it uses. Runs the parts of the long run, one per core.

# The running parts and their start times, by process group.
running_parts=() start_times=()

# Otherwise the first cluster would create the class archive, within the time limit of its start.
create_class_archive() {
  scripts/class-archive.sh >"$logs/class-archive.log" 2>&1 </dev/null &
  wait $! || { failed+=" class-archive"; print_status "class-archive: FAILED; see $logs/class-archive.log"; }
}

run_parts() {
  local name parallel='' alone=''
  for name in ${part:-$(list_parts)}; do
    if [ "$release$part" = no ] && has_unchanged_inputs "$name"; then
      print_status "$name: omitted, because its inputs have not changed since it passed (see scripts/long-parts.txt)"
    elif is_marked alone "$name"; then
      alone+=" $name"
    else
      parallel+=" $name"
    fi
  done
  for name in $parallel $alone; do
    if [[ $(modules_of_part "$name") = *chaos-tests* ]]; then create_class_archive; break; fi
  done
  for name in $alone; do start_part "$name"; await_fewer_parts_than 1; done
  for name in $parallel; do
    await_fewer_parts_than $((cores > 4 ? 4 : cores))
    start_part "$name"
  done
  await_fewer_parts_than 1
}

start_part() {
  local name=$1 classes=$logs/$1.classes settings
  print_status "testing the part $name"
  settings=("-Dargosy.work=$PWD/chaos-tests/target/work/$name" "-DtempDir=surefire-$name")
  if [ "$release" = yes ]; then
    classes_of_part "$name" >"$classes"
  else
    classes_of_part "$name" | grep -xFf <(long_run_classes) >"$classes"
    settings+=("-Dargosy.onlyLongTestsOf=$(grep -vxFf <(unfiltered_classes) "$classes" | paste -sd , - || true)")
  fi
  ! is_marked optimized "$name" || settings+=(-Dargosy.compilers=-XX:+TieredCompilation)
  exclude_other_classes "$name"
  run_tests "$name" -pl "$(modules_of_part "$name" | paste -sd , -)" -am "${exclusions[@]}" "${settings[@]}" &
  running_parts[$!]=$name start_times[$!]=$SECONDS
}

await_fewer_parts_than() {
  local group name elapsed
  while [ ${#running_parts[@]} -ge "$1" ]; do
    sleep 1
    for group in "${!running_parts[@]}"; do
      name=${running_parts[group]} elapsed=$((SECONDS - start_times[group]))
      if kill -0 "$group" 2>/dev/null; then
        [ $elapsed -ge $((part_minutes * 60)) ] || continue
        print_status "$name: stopped after $part_minutes minutes, in $(sed -n 's/.*] Running //p' "$logs/$name.log" | tail -n 1)"
        kill -- "-$group" || true
        wait "$group" 2>/dev/null || true
        stop_clusters "chaos-tests/target/work/$name"
      fi
      # Otherwise the shell would print that the job has ended.
      jobs >/dev/null
      unset "running_parts[$group]"
      record_part "$name" $elapsed
    done
  done
}

# record_part NAME SECONDS
record_part() {
  local result=PASSED
  has_passed "$1" || result=FAILED
  report "$1-report" --part "$logs/$1.classes" || result=FAILED
  [ $result = PASSED ] || failed+=" $1"
  printf '%s %s in %d:%02d, commit %s, seed %s: %s\n' "$1" $result $(($2 / 60)) $(($2 % 60)) \
    "$(git describe --always --dirty 2>/dev/null || echo unknown)" "$seed" "$(tail -n 1 "$logs/$1-report.log")" | tee -a target/long-run.txt
}
