# Sourced by verify.sh. Reads the parts of the long run from scripts/long-parts.txt.

list_parts() { awk '/^[a-z]/ && !seen[$1]++ { print $1 }' scripts/long-parts.txt; }

is_part() { grep -qxF -- "$1" <<<"$(list_parts)"; }

modules_of_part() { awk -v part="$1" '$1 == part && !seen[$2]++ { print $2 }' scripts/long-parts.txt; }

# test_classes DIRECTORY...: prints the qualified names of the test classes in the given source directories.
test_classes() {
  find "$@" -name '*Test.java' -o -name '*IT.java' | sed -n 's:.*/src/test/java/\(.*\)\.java:\1:p' | tr / . | LC_ALL=C sort
}

# classes_of_part NAME: prints the test classes of a part. Fails if a pattern matches no class.
classes_of_part() (
  set -f
  grep "^$1 " scripts/long-parts.txt | while read -r _ module patterns; do
    all=$(test_classes "$module/src/test/java") included='' excluded=''
    for pattern in $patterns; do
      regex=${pattern#!} regex=${regex//./[.]}
      matches=$(grep "[.]${regex//\*/.*}\$" <<<"$all") || {
        echo "scripts/long-parts.txt: the pattern $pattern matches no test class in $module" >&2
        exit 1
      }
      if [[ $pattern = !* ]]; then excluded+=$matches$'\n'; else included+=$matches$'\n'; fi
    done
    excluded=${excluded%$'\n'}
    printf %s "$included" | grep -vxF "${excluded:-.}"
  done
)
