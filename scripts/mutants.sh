#!/usr/bin/env bash
# Mutation testing: breaks one rule at a time in the production classes, in memory, and checks that a test detects it.
set -euo pipefail
cd "$(dirname "$0")/.."

usage() {
  cat <<'USAGE'
Usage: scripts/mutants.sh [--seconds S] [--minutes M] [--resume] [--table] [WORDS...]

  --seconds S   maximum CPU seconds for each mutant (default 600)
  --minutes M   start no more seeds after M minutes; --resume continues the unfinished mutants. Mutants that have a
                scripted test are still tried (default: no limit)
  --resume      skip killed mutants, and continue the others after their last seed (default: start over)
  --table       print the recorded results without running anything
  WORDS         only mutants whose rule or description contains one of them (default: all)

Prints the test that killed each mutant, and records it in raft/target/mutants.txt. That scripted test or seed must pass
without the mutant. Exit codes: 1 if a mutant survives, 2 for an invalid option or words that match no mutant, 3 if some
mutants are unfinished. The mutants are defined in raft/src/test/mutants/mutants.txt.

Examples:
  scripts/mutants.sh --seconds 60 R50          the mutants of rule R50, a minute each
  scripts/mutants.sh --minutes 30 --resume     continue for half an hour with the mutants that are not killed yet
USAGE
}

reject() { echo "$1; see scripts/mutants.sh --help" >&2; exit 2; }

args=()
while [ $# -gt 0 ]; do
  case $1 in
    --seconds | --minutes)
      [[ ${2:-} =~ ^[1-9][0-9]{0,8}$ ]] || reject "$1 takes a positive number, not '${2:-}'"
      args+=("${1#--}=$2"); shift 2 ;;
    --resume) args+=(resume); shift ;;
    --table) args+=(table); shift ;;
    -h | --help) usage; exit 0 ;;
    -*) reject "unknown option $1" ;;
    *) args+=("$1"); shift ;;
  esac
done

. scripts/toolchain.sh
ensure_toolchain
. scripts/compile.sh
compile_tests raft

exec "$(jdk_java)" -XX:+UseSerialGC -Xmx1g -Xmn500m -Dlogback.configurationFile=logback-simulate.xml \
  -cp "$(test_classpath raft)" io.argosy.raft.mutants.MutantRun "${args[@]}"
