# shellcheck shell=sh disable=SC2154
# Sourced by ./node. Finds out whether the user's own Node can replace the pinned one.

# is_at_least VERSION MINIMUM: both are MAJOR.MINOR.PATCH.
is_at_least() {
  for _ in major minor patch; do
    [ "${1%%.*}" -eq "${2%%.*}" ] || { [ "${1%%.*}" -gt "${2%%.*}" ]; return; }
    set -- "${1#*.}" "${2#*.}"
  done
}

# Sets _own to the first `node` on PATH that is not this wrapper, or that of another installation.
first_on_path() {
  _rest=${PATH-}:
  while [ -n "$_rest" ]; do
    _directory=${_rest%%:*} _rest=${_rest#*:}
    case $_directory in */node_modules/.bin | [!/]* | '') continue ;; esac
    _own=$_directory/node
    [ -f "$_own" ] && [ -x "$_own" ] && [ ! -e "$_directory/download-node.sh" ] &&
      [ ! "$_own" -ef "$_self" ] && return
  done
  return 1
}

# find_own_node MINIMUM [PATTERN]: sets _node if the user's Node is at least that new, and its
# version matches the pattern. Otherwise it sets _unfit to the reason.
find_own_node() {
  _unfit='there is no node on PATH'
  first_on_path || return
  # The variable stops a link to another installation's wrapper from calling back.
  _found=$(BINNACLE_NODE=false NODE_OPTIONS='' "$_own" --version 2>/dev/null </dev/null)
  _unfit="$_own is ${_found:-not working}"
  # shellcheck disable=SC2254
  case ${_found#v} in
    *[!0-9.]* | *..*) return 1 ;;
    ${2-*}.*.*[0-9]) is_at_least "${_found#v}" "$1" || return ;;
    *) return 1 ;;
  esac

  # The check takes as long as a short command, so a success is remembered.
  _checked=${NODE_COMPILE_CACHE:-/nowhere}/own-node _key="$_own $_found $1"
  if [ -O "$_checked" ] && { read -r _was && read -r _node; } <"$_checked" &&
    [ "$_was" = "$_key" ] && [ -x "$_node" ]; then return; fi
  _unfit="$_own was built without a feature that Binnacle needs, such as node:ffi or node:sqlite"
  _node=$(exec 2>/dev/null; ulimit -c 0
    NODE_OPTIONS='' "$_own" "$_root/node/bin/check-node.mjs" </dev/null; exit $?) || return
  { printf '%s\n%s\n' "$_key" "$_node" >"$_checked"; } 2>/dev/null
  return 0
}
