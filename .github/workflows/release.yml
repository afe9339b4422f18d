# Publishes a release when a maintainer pushes a tag. RELEASING.md describes the settings and the manual steps.
name: Release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

concurrency: release-${{ github.ref }}

defaults:
  run:
    shell: bash

env:
  ARGOSY_PROJECT_URL: ${{ vars.ARGOSY_PROJECT_URL || format('{0}/{1}', github.server_url, github.repository) }}
  ARGOSY_SCM_URL: ${{ vars.ARGOSY_SCM_URL || format('{0}/{1}', github.server_url, github.repository) }}
  ARGOSY_DEVELOPERS: ${{ vars.ARGOSY_DEVELOPERS }}
  ARGOSY_IMAGE_BASE: ${{ vars.ARGOSY_IMAGE_BASE }}
  ARGOSY_IMAGE_REPOSITORY: ${{ vars.ARGOSY_IMAGE_REPOSITORY }}
  ARGOSY_CHART_REGISTRY: ${{ vars.ARGOSY_CHART_REGISTRY }}
  MAVEN_PORTAL_URL: ${{ vars.MAVEN_PORTAL_URL }}

jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - name: Check the tag, the changelog and the settings
        run: |
          scripts/release.sh --check "$GITHUB_REF_NAME"
          : "${ARGOSY_CHART_REGISTRY:?see RELEASING.md}" "${MAVEN_PORTAL_URL:?see RELEASING.md}"

  test:
    needs: check
    uses: ./.github/workflows/ci.yml

  build:
    needs: check
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      # A release uses no dependency cache, because other workflows can write to it.
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: '25'
      - uses: stCarolas/setup-maven@v5
        with:
          maven-version: 3.10.3
      - uses: azure/setup-helm@v4
      - run: scripts/release.sh "$GITHUB_REF_NAME"
      - uses: actions/upload-artifact@v7
        with:
          name: release
          path: target/release
          compression-level: 0
          if-no-files-found: error
          overwrite: true

  scan:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      # Grype reads accepted findings from .grype.yaml, if the repository has that file.
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          name: release
          path: target/release
      - uses: mamba-org/setup-micromamba@v2
        with:
          environment-name: scan
          create-args: -c conda-forge grype
      - name: Reject high and critical vulnerabilities that have a fix
        run: |
          for source in "sbom:$(echo target/release/*.cdx.json)" target/release/*-image-*.tar; do
            micromamba run -n scan grype "$source" --only-fixed --fail-on high
          done

  kind:
    needs: build
    strategy:
      matrix:
        include:
          - {architecture: amd64, runner: ubuntu-24.04}
          - {architecture: arm64, runner: ubuntu-24.04-arm}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 40
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          name: release
          path: target/release
      - uses: azure/setup-helm@v4
      - uses: helm/kind-action@v1
        with:
          install_only: true
      - name: Install the chart, then restart a pod and delete a volume under load
        env:
          ARCHITECTURE: ${{ matrix.architecture }}
        run: packaging/release/try-kind.sh target/release/*-chart.tgz target/release/*-image-"$ARCHITECTURE".tar

  publish:
    needs: [test, scan, kind]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    environment: release
    permissions:
      contents: write
      # cosign signs with the identity of this workflow.
      id-token: write
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          name: release
          path: target/release
      - uses: azure/setup-helm@v4
      - uses: sigstore/cosign-installer@v4.0.0
      - name: Verify and sign the checksums
        working-directory: target/release
        run: |
          sha256sum --check SHA256SUMS
          cosign sign-blob --yes --bundle SHA256SUMS.sigstore.json SHA256SUMS
      - name: Push and sign the image and the chart
        env:
          REGISTRY_USERNAME: ${{ secrets.REGISTRY_USERNAME }}
          REGISTRY_PASSWORD: ${{ secrets.REGISTRY_PASSWORD }}
        run: packaging/release/publish-oci.sh target/release "${GITHUB_REF_NAME#v}"
      - name: Create the GitHub release
        env:
          GH_TOKEN: ${{ github.token }}
          PRERELEASE: ${{ contains(github.ref_name, '-rc.') }}
        run: |
          gh release create "$GITHUB_REF_NAME" target/release/* --verify-tag --prerelease="$PRERELEASE" \
            --title "Argosy ${GITHUB_REF_NAME#v}" --notes-file target/release/*-notes.md

  # This job is last, because Maven Central never deletes or replaces a version.
  maven:
    needs: publish
    runs-on: ubuntu-24.04
    timeout-minutes: 75
    environment: release
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          name: release
          path: target/release
      - name: Sign and upload the Maven artifacts
        env:
          MAVEN_USERNAME: ${{ secrets.MAVEN_USERNAME }}
          MAVEN_PASSWORD: ${{ secrets.MAVEN_PASSWORD }}
          GPG_PRIVATE_KEY: ${{ secrets.GPG_PRIVATE_KEY }}
          GPG_PASSPHRASE: ${{ secrets.GPG_PASSPHRASE }}
        run: packaging/release/publish-maven.sh target/release/*-maven.zip
