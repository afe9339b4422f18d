name: Test host
description: Installs the tools and grants the permissions without which tests are skipped.

runs:
  using: composite
  steps:
    - uses: actions/setup-java@v5
      with:
        distribution: temurin
        java-version: '25'
        cache: maven
    - uses: stCarolas/setup-maven@v5
      with:
        maven-version: 3.10.3
    - uses: actions/setup-node@v6
      with:
        node-version: '26'
    # scripts/setup-tests.sh installs some tools with micromamba.
    - uses: mamba-org/setup-micromamba@v2
    - shell: bash
      run: |
        sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
        sudo apt-get update
        sudo apt-get install -y --no-install-recommends nftables locales language-pack-de
        scripts/setup-tests.sh
