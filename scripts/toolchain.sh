# Sourced by the other scripts. Checks that JDK 25 or newer and Maven 3.10 or newer are installed.

java_major() {
  local version
  version=$("$1" -version 2>&1 | sed -n 's/.*version "\([0-9][0-9]*\).*/\1/p' | head -1)
  echo "${version:-0}"
}

jdk_java() {
  if [ -n "${JAVA_HOME:-}" ] && [ -x "$JAVA_HOME/bin/javac" ]; then
    echo "$JAVA_HOME/bin/java"
  elif command -v javac >/dev/null 2>&1; then
    echo "$(dirname "$(readlink -f "$(command -v javac)")")/java"
  fi
}

check_jdk() {
  local java
  java=$(jdk_java)
  if [ -z "$java" ]; then
    echo "Argosy needs JDK 25 or newer, and found no JDK. Install one, and point JAVA_HOME to it." >&2
    return 1
  fi
  if [ "$(java_major "$java")" -lt 25 ]; then
    echo "Argosy needs JDK 25 or newer, and found JDK $(java_major "$java") ($java). Point JAVA_HOME to a newer one." >&2
    return 1
  fi
}

check_maven() {
  local version
  version=$(mvn -v 2>/dev/null | sed -n 's/.*Apache Maven \([0-9.]*\).*/\1/p' | head -1) || true
  if [ "$(printf '%s\n3.10\n' "${version:-0}" | sort -V | head -1)" != 3.10 ]; then
    echo "Argosy needs Maven 3.10 or newer, and found ${version:-none}. Download Apache Maven, and put its bin directory first in PATH." >&2
    return 1
  fi
}

ensure_toolchain() {
  local status=0
  check_jdk || status=1
  check_maven || status=1
  [ "$status" = 0 ] || exit 1
}
