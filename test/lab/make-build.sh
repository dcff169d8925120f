#!/bin/bash
# Builds an earlier commit as its own `npm ci` does: make-build.sh REPOSITORY COMMIT DIRECTORY
#
# DIRECTORY/scripts/bramble then runs that build. DIRECTORY.ready appears last.
set -euo pipefail
repository=$1 commit=$2 root=$3

umask 022
mkdir -p "$(dirname "$root")"
exec 9>"$root.lock"
flock 9
[ ! -e "$root.ready" ] || exit 0
rm -rf "$root"
# A clone, because the build asks git for its commit.
git clone --quiet --shared --no-checkout "$repository" "$root"
cd "$root"
git checkout --quiet --detach "$commit"
npm ci --no-audit --no-fund --prefer-offline
npm prune --omit=dev --ignore-scripts --no-audit --no-fund
rm -rf .git
touch "$root.ready"
