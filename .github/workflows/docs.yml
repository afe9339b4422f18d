# Builds the documentation site, and publishes it from main. packaging/site/README.md describes the settings.
name: Documentation

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

concurrency: docs-${{ github.ref }}

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: '25'
      - uses: actions/setup-node@v6
        with:
          node-version: '26'
      - run: scripts/docs-site.sh --check --base "$BASE"
        env:
          BASE: ${{ vars.ARGOSY_SITE_BASE || '/' }}
          CHROMIUM: google-chrome
      - uses: actions/upload-pages-artifact@v4
        with:
          path: target/docs-site/dist

  publish:
    if: github.ref == 'refs/heads/main' && vars.ARGOSY_SITE_BASE != ''
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deploy.outputs.page_url }}
    steps:
      - id: deploy
        uses: actions/deploy-pages@v4
