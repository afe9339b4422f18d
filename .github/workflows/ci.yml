name: CI

on:
  push:
    branches: [main, 'release/**']
  pull_request:
  # The release workflow runs these jobs too.
  workflow_call:

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  verify:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/test-host
      - run: scripts/verify.sh --strict --no-setup
      - run: scripts/verify.sh --lint
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: test-logs
          overwrite: true
          path: |
            target/verify
            **/target/*-reports
            chaos-tests/target/cluster-logs

  dry-run:
    # On a tag, the release workflow builds the real packages.
    if: github.ref_type != 'tag'
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: '25'
          cache: maven
      - uses: stCarolas/setup-maven@v5
        with:
          maven-version: 3.10.3
      - uses: azure/setup-helm@v4
      - run: scripts/release.sh --dry-run
