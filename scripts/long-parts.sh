# Sourced by verify.sh. Reads the parts of the long run from scripts/long-parts.txt, and selects their classes.

list_parts() { awk '/^[a-z]/ && !seen[$1]++ { print $1 }' scripts/long-parts.txt; }

is_part() { grep -qxF -- "$1" <<<"$(list_parts)"; }

modules_of_part() { awk -v part="$1" '$1 == part && !seen[$2]++ { print $2 }' scripts/long-parts.txt; }

# test_classes DIRECTORY...: prints the qualified names of the test classes in the given source directories.
test_classes() { find "$@" -name '*Test.java' -o -name '*IT.java' | qualified_names; }

qualified_names() { sed -n 's:.*/src/test/java/\(.*\)\.java:\1:p' | tr / . | LC_ALL=C sort; }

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

# settings_of KEY: prints the rest of each line "@KEY ...".
settings_of() { sed -n "s/^@$1  *//p" scripts/long-parts.txt; }

# is_marked KEY PART: succeeds if a line "@KEY ..." lists the part.
is_marked() { [[ " $(settings_of "$1" | xargs) " = *" $2 "* ]]; }

# has_unchanged_inputs PART: succeeds if the part has inputs, and they are the same as when it last passed.
has_unchanged_inputs() (
  set -f
  inputs=$(settings_of "inputs  *$1") commit=$(settings_of "passed  *$1")
  # shellcheck disable=SC2086
  [ -n "$inputs" ] && [ -n "$commit" ] && changes=$(changed_files "$commit" $inputs 2>/dev/null) && [ -z "$changes" ]
)

# changed_files COMMIT [PATH...]: prints the files that differ from the commit, including untracked and deleted ones.
changed_files() { git diff --name-only --no-renames "$1" -- "${@:2}" && git ls-files --others --exclude-standard -- "${@:2}"; }

# sources_matching REGEX: prints the qualified names of the classes in the test sources whose text matches.
sources_matching() {
  LC_ALL=C grep -rlE --include='*.java' "$1" {.,libs,client,tools}/*/src/test/java | qualified_names
}

# Turns the class names of the input into a regular expression for their simple names.
any_simple_name() { echo "($(sed 's/.*[.]//' | paste -sd '|' -))"; }

# classes_matching REGEX: like sources_matching, with the subclasses.
classes_matching() { sources_matching "$1|extends $(sources_matching "$1" | any_simple_name)\\b"; }

# Prints the classes that use more seeds or data in the long run, by themselves or through a class that they call.
growing_classes() {
  local grows='LongRun\.(ENABLED|RELEASE)|"argosy\.firstSeed"'
  classes_matching "$grows|\\b$(sources_matching "$grows" | grep -vE '(Test|IT)$' | any_simple_name)[.(:]"
}

# Prints the classes that the long run needs. All other classes would only repeat the ordinary run.
long_run_classes() { growing_classes; classes_matching '^ *@(Long|Release)Run\b'; }

# Prints the classes in which the long run needs the unmarked tests too. Ordered tests depend on the earlier ones.
unfiltered_classes() { growing_classes; sources_matching '@TestMethodOrder'; }
