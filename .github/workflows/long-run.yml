name: Long run

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  verify:
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: '17'
          cache: maven
      # scripts/setup-tests.sh installs some tools with micromamba.
      - uses: mamba-org/setup-micromamba@v2
      - run: scripts/verify.sh -Dargosy.long=true
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: test-logs-long-run
          overwrite: true
          path: |
            target/verify
            **/target/*-reports
            chaos-tests/target/cluster-logs
