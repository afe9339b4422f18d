name: Test host
description: Installs the tools and grants the permissions without which tests are skipped.

inputs:
  java:
    description: The Java version.
    default: '17'

runs:
  using: composite
  steps:
    - uses: actions/setup-java@v5
      with:
        distribution: temurin
        java-version: ${{ inputs.java }}
        cache: maven
    # scripts/setup-tests.sh installs some tools with micromamba.
    - uses: mamba-org/setup-micromamba@v2
    - shell: bash
      run: |
        sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
        sudo apt-get update
        sudo apt-get install -y --no-install-recommends nftables locales language-pack-de
        scripts/setup-tests.sh
