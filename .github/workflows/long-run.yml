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
  list:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      parts: ${{ steps.list.outputs.parts }}
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - id: list
        run: echo "parts=$(scripts/verify.sh --list-parts | jq -Rcn '[inputs]')" >>"$GITHUB_OUTPUT"

  part:
    needs: list
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.list.outputs.parts) }}
    env:
      PART: ${{ matrix.part }}
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/test-host
      - if: startsWith(matrix.part, 'kafka') || matrix.part == 'recordings'
        run: scripts/setup-tests.sh kafka kafka-clients
      - if: matrix.part == 'kafka-ecosystem'
        run: scripts/setup-tests.sh kafka-ecosystem apicurio
      - if: matrix.part == 'login'
        run: scripts/setup-tests.sh keycloak kafka-clients
      - if: matrix.part == 'migration'
        run: scripts/setup-tests.sh rocketmq
      - if: matrix.part != 'chart'
        run: scripts/verify.sh --strict --no-setup --long --part "$PART"
      # The chart's pods run in network namespaces that only root can connect.
      - if: matrix.part == 'chart'
        run: |
          scripts/setup-tests.sh control-plane
          trap 'sudo chown -R "$USER" .' EXIT
          sudo env "PATH=$PATH" "JAVA_HOME=$JAVA_HOME" scripts/verify.sh --strict --no-setup --long --part "$PART"
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: test-logs-${{ matrix.part }}
          overwrite: true
          path: |
            target/verify
            **/target/*-reports
            chaos-tests/target/cluster-logs
            chaos-tests/target/work/*/chaos-*/report.html
            chaos-tests/target/work/*/chaos-*/logs

  # The ordinary tests, under conditions that expose a dependence on speed, ports, order, the locale or client versions.
  variant:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        include:
          - name: one-core
            command: taskset -c 0 scripts/verify.sh --strict --no-setup
          - name: many-jvms
            command: scripts/verify.sh --strict --no-setup -Dargosy.forks=16
          - name: slow-followers
            command: scripts/verify.sh --strict --no-setup "-Dargosy.delaySeed=$GITHUB_RUN_NUMBER"
          - name: production-heartbeats
            command: scripts/verify.sh --strict --no-setup -Dargosy.productionHeartbeats=true
          - name: locale-and-order
            command: LC_ALL=de_DE.UTF-8 TZ=Asia/Kolkata scripts/verify.sh --strict --no-setup -Dsurefire.runOrder=random
          - name: newest-clients
            command: >-
              scripts/test.sh --long --newest-clients RocketMqJavaClientTest SharedAddressTest RocketMqJavaClientIT
              RemotingClientsIT RemotingLeaderLossIT
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/test-host
      - run: ${{ matrix.command }}
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: test-logs-${{ matrix.name }}
          overwrite: true
          path: |
            target/verify
            **/target/*-reports
            chaos-tests/target/cluster-logs
