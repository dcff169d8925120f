# shellcheck shell=bash
# Sourced by the shell scripts beside it, which read their arguments before they change anything. A script's opening comment
# is its help, and names all its options: `--out DIR` takes a value, `--raw` takes none. Needs no Node, which may be missing yet.
script_name=${0##*/}
script_help=$(sed -n '2,${/^#/!q;s/^# \{0,1\}//p;}' "$0")

refuse() {
  echo "$script_name: $*: see scripts/$script_name --help" >&2
  exit 1
}

answer_help() {
  local argument
  for argument in "$@"; do
    case $argument in
      --) return ;;
      --help | -h)
        echo "$script_help"
        exit 0
        ;;
    esac
  done
}

# Whether the text $1 names the option $2, followed by the pattern $3 if one is given.
names_option() { [[ $1 =~ (^|[^a-z-])"${2%%=*}"${3:-($|[^a-zA-Z-])} ]]; }

# read_arguments MAX "$@": answers --help, refuses unknown options, and leaves at most MAX other arguments in `words`.
read_arguments() {
  local words_max=$1
  shift
  answer_help "$@"
  words=()
  while [ $# -gt 0 ]; do
    if [[ $1 != -* ]]; then
      [ ${#words[@]} -lt "$words_max" ] || refuse "unknown argument '$1'"
      words+=("$1")
    elif ! names_option "$script_help" "$1"; then
      refuse "unknown option '$1'"
    elif [[ $1 != *=* ]] && names_option "$script_help" "$1" ' [A-Z]'; then
      [ $# -ge 2 ] || refuse "$1 needs a value"
      shift
    fi
    shift
  done
}

# Refuses long options that neither the script nor vitest has. In the checkout's root; vitest is asked once it is installed.
refuse_unknown_to_vitest() {
  local argument option vitest_help=
  [ -e node_modules/vitest/vitest.mjs ] || return 0
  for argument in "$@"; do
    if [[ $argument != --?* ]] || names_option "$script_help" "$argument"; then continue; fi
    vitest_help=${vitest_help:-$(node_modules/.bin/node node_modules/vitest/vitest.mjs run --help)}
    # vitest takes --no-file-parallelism for --fileParallelism, and --coverage.enabled below --coverage.
    option=$(sed -E 's/[.=].*//; s/^--no-/--/; s/([a-z])-([a-z])/\1\u\2/g' <<<"$argument")
    names_option "$vitest_help" "$option" || names_option "$vitest_help" "$argument" || refuse "unknown option '$argument'"
  done
}
