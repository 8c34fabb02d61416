#!/bin/bash
# Build: release
# Each commit has a version of its own, which dpkg sorts, with git and without; and another version compiles one file anew.
# Packages, clients and pages carry the number in VERSION, and the manual lists every release.
# The changelog has the previous one.
set -eu -o pipefail
build=$1
cd "$(dirname "$0")/../../.."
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
[ "$(scripts/version) $(exported)" = "$later $later" ] || fail "a release is $(scripts/version), not $later"
commit 21:00:01
dpkg --compare-versions "$later" lt "$(scripts/version)" || fail "what follows a release is not later"
rm -rf .git
[ "$(scripts/version)" = "$(cat VERSION)" ] || fail "without a commit it is $(scripts/version)"

cd "$top"
number=$(cat VERSION)
carries() { # FILE PATTERN: the number follows every match of the pattern
	local found
	found=$(grep -zoP "$2"'\K[0-9.]+' "$1" | tr '\0' '\n' | sort -u) || true
	[ "$found" = "$number" ] || fail "$1 has ${found:-no number}, but VERSION has $number"
}
carries debian/changelog '\Abiomatchd \('
carries CHANGELOG.md '(?s)\A# Changelog.*?\n## \['
carries config/kubernetes/biomatchd.yaml 'image: \S*biomatchd:'
carries clients/python/pyproject.toml '\nversion = "'
for file in package.json clients/node/package.json; do carries "$file" '"version": "'; done
for file in clients/java/{pom.xml,README.md} docs/examples/java/pom.xml; do
	carries "$file" 'biomatch-client</artifactId>\s*<version>'
done
for file in docs/man/*.[158]; do carries "$file" '(?m)^\.(TH .* "|Os )biomatchd '; done
scripts/client-go package "$repository"
IFS=. read -r major minor patch <<<"$number"
number=$((100 * major + minor)).$patch carries "$(find "$repository/go" -name list)" '\Av1\.'

store=$(sed -n 's/^#define STORE_VERSION  *\([0-9]*\)u$/\1/p' src/store/gallery/records/record.h)
grep -q "| $number |.* | $store |$" docs/compatibility.md || fail "docs/compatibility.md lacks $number with store version $store"
previous=$(tests/former commit)
for folder in tests/released/*+*; do
	hash=${folder##*+}
	row=$(grep -F "| $hash |" docs/compatibility.md) || fail "docs/compatibility.md lacks the release $hash"
	IFS='|' read -r _ _ release _ day _ <<<"${row// /}"
	[ "$hash" != "$previous" ] || [[ $(grep -A 2 -xF "## [$release] - $day" CHANGELOG.md) = *"Commit $hash"* ]] ||
		fail "CHANGELOG.md lacks $release of $day with the commit $hash"
	dpkg --compare-versions "$release" lt "$number" || fail "$release is released; raise VERSION"
done

carries "$build/version" '\A'
[ "$("$build/biomatch" version)" = "biomatch $(cat "$build/version")" ] || fail "$("$build/biomatch" version)"
[ "$("$build/biomatchd" --version)" = "biomatchd $(cat "$build/version")" ] || fail "$("$build/biomatchd" --version)"
mode=$(basename "$build")
compiled=$(MAKEFLAGS='' make -n V=1 MODE="${mode%-clang}" VERSION=99.0.0 all | grep -oE -- '-c src/[^ ]+' || true)
[ "$compiled" = "-c src/base/version.c" ] || fail "another version compiles ${compiled:-nothing}"
