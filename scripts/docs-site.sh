#!/usr/bin/env bash
# Builds the documentation site from the Markdown pages and the Javadoc. packaging/site/README.md explains the steps.
set -euo pipefail
cd "$(dirname "$0")/.."

usage() {
  cat <<'END'
Usage: scripts/docs-site.sh [--base PATH] [--check] [--serve]

Builds the documentation site in target/docs-site/dist, and fails on a dead link. Needs Node.js 26+, npm and JDK 25+.

  --base PATH   URL path under which the site is published, such as /argosy/ (default: /)
  --check       test search, diagrams and the phone layout in Chromium; set CHROMIUM if it is not on the PATH
  --serve       serve the site on 127.0.0.1 until Ctrl-C
END
}

reject() {
  echo "docs-site.sh: $1" >&2
  exit 2
}

base=/ check='' serve=''
while [ $# -gt 0 ]; do
  case $1 in
    --base)
      [[ $# -gt 1 && $2 =~ ^(/[A-Za-z0-9._-]+)*/?$ ]] || reject "--base needs a URL path, such as /argosy/"
      base=${2%/}/
      shift
      ;;
    --check) check=1 ;;
    --serve) serve=1 ;;
    -h | --help) usage; exit 0 ;;
    *) reject "unknown option '$1'; see --help" ;;
  esac
  shift
done

javadoc=${JAVA_HOME:+$JAVA_HOME/bin/}javadoc
for tool in node npm "$javadoc"; do
  command -v "$tool" >/dev/null || reject "$tool was not found; install Node.js 26+, npm and JDK 25+"
done
[ "$(node -p 'process.versions.node.split(".")[0]')" -ge 26 ] || reject "Node.js $(node -v) is too old; install version 26 or newer"
if [ -n "$check" ]; then
  browser=$(command -v "${CHROMIUM:-chromium}") || reject "--check needs Chromium; install it, or set CHROMIUM to its path"
fi

root=$PWD
export ARGOSY_SITE_BASE=$base
mkdir -p target/docs-site
cd target/docs-site
rm -rf .vitepress pages dist screenshots
cp -R "$root/packaging/site/." .
if ! cmp -s package-lock.json node_modules/installed-lock.json; then
  echo "==> installing the site generator"
  npm ci --ignore-scripts
  cp package-lock.json node_modules/installed-lock.json
fi

echo "==> collecting the pages"
node collect-pages.js "$root"

echo "==> generating the Javadoc"
# Without a Maven build, the libraries are missing. Their types appear by simple name, and their annotations are omitted.
"$javadoc" -J-XX:TieredStopAtLevel=1 --ignore-source-errors -quiet -Xdoclint:none -notimestamp -encoding UTF-8 \
  -windowtitle Argosy -d pages/public/javadoc -sourcepath "$(printf '%s/src/main/java:' "$root"/{client/{core,junit,spring},embedded,libs/wire})" \
  io.argosy.{client,test,spring,embedded} >javadoc.log 2>&1 || { cat javadoc.log >&2; exit 1; }

echo "==> building the site"
node_modules/.bin/vitepress build
node check-links.js
[ -z "$check" ] || node check-browser.js "$browser"
echo "The site is in $PWD/dist."
[ -z "$serve" ] || exec node --input-type=module -e 'import { serve } from "./site.js"; (await serve()).printUrls()'
