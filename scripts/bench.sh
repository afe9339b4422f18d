#!/usr/bin/env bash
# Runs the unpublished parts of bench-compare.sh, which describes the options.
ARGOSY_CALLER=${ARGOSY_CALLER:-scripts/bench.sh} exec "$(dirname "$0")/bench-compare.sh" --no-publish --parts '*' --rounds 3 "$@"
