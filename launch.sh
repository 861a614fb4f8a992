#!/bin/sh
# ./launch.sh N M USER [options]: a cluster of N front ends and M replicas, and a client for USER.
# All it does itself is find its folder and Node.js, and say whether the end of the terminal is ignored (nohup): Node.js
# forgets that. scripts/launch.mjs installs, builds, and runs src/tools/cli, which does the rest.
set -eu

# Some who start daemons close it.
(: >&2) || exec 2>/dev/null
if ! command -v node >/dev/null 2>&1; then
  echo 'hearsay: Node.js 26 or newer is needed, and no node was found; get it from https://nodejs.org' >&2
  exit 1
fi

script=$0
while [ -h "$script" ]; do
  target=$(readlink -- "$script")
  case $target in
    /*) script=$target ;;
    *) script=$(dirname -- "$script")/$target ;;
  esac
done
root=$(CDPATH='' cd -- "$(dirname -- "$script")" && pwd -P)

# A signal that was ignored before a shell began cannot be trapped in it.
HEARSAY_HANGUP=ignored
trap 'HEARSAY_HANGUP=ends' HUP
kill -s HUP $$
trap - HUP
export HEARSAY_HANGUP

exec node --require "$root/scripts/check-node.cjs" "$root/scripts/launch.mjs" up "$@"
