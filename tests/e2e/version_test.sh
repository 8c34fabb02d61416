#!/bin/bash
# Needs: release
# Each commit has a version of its own, which dpkg sorts, with git and without; and another version compiles one file anew.
set -eu -o pipefail
build=$1
cd "$(dirname "$0")/../.."
top=$PWD
fail() { echo "version: $*"; exit 1; }

repository=$(mktemp -d)
trap 'rm -rf "$repository"' EXIT
mkdir "$repository/scripts"
cp VERSION .gitattributes "$repository"
cp scripts/version "$repository/scripts/"
cd "$repository"
git init -q
git config user.name test
git config user.email test@example.org
git add .
commit() { TZ=Asia/Hong_Kong GIT_COMMITTER_DATE="2025-12-24T$1+08:00" git commit -q --allow-empty -m "$1"; }

commit 09:00:05
first=$(scripts/version)
[[ $first =~ ^"$(cat VERSION)"\+git20251224\.010005\.[0-9a-f]{7}$ ]] || fail "$first is not the commit's"
commit 21:00:00
later=$(scripts/version)
dpkg --compare-versions "$first" lt "$later" || fail "$later is not later than $first"
[ "$(scripts/version HEAD~1)" = "$first" ] || fail "an earlier commit has another version now"

exported() { # the version of an archive
	rm -rf archive && mkdir archive
	git archive HEAD | tar -x -C archive
	archive/scripts/version
}
[ "$(exported)" = "$later" ] || fail "an archive is $(exported), not $later"
git tag "v$(cat VERSION)"
[ "$(scripts/version) $(exported)" = "$(cat VERSION) $(cat VERSION)" ] || fail "a release is $(scripts/version)"
dpkg --compare-versions "$(scripts/version)" lt "$first" || fail "what follows a release is not later"
rm -rf .git
[ "$(scripts/version)" = "$(cat VERSION)" ] || fail "without a commit it is $(scripts/version)"

cd "$top"
[ "$("$build/biomatch" version)" = "biomatch $(cat "$build/version")" ] || fail "$("$build/biomatch" version)"
[ "$("$build/biomatchd" --version)" = "biomatchd $(cat "$build/version")" ] || fail "$("$build/biomatchd" --version)"
mode=$(basename "$build")
compiled=$(MAKEFLAGS='' make -n V=1 MODE="${mode%-clang}" VERSION=2.0.0 all | grep -oE -- '-c src/[^ ]+' || true)
[ "$compiled" = "-c src/base/version.c" ] || fail "another version compiles ${compiled:-nothing}"
