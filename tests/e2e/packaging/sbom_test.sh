#!/bin/bash
# Build: release
# The bill of materials: every library that is loaded, every program and model by its checksum, and what SPDX 2.3 asks for.
set -eu -o pipefail
build=$(realpath "$1")
cd "$(dirname "$0")/../../.."
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
sbom=$scratch/sbom.json
fail() { echo "$*"; exit 1; }

scripts/sbom "$build" >"$sbom"
jq -e '.spdxVersion == "SPDX-2.3" and .dataLicense == "CC0-1.0" and .SPDXID == "SPDXRef-DOCUMENT"
	and (.documentNamespace | startswith("https://")) and (.creationInfo.created | fromdateiso8601 > 0)' "$sbom" >/dev/null ||
	fail "the document's own fields"
jq -e '[.packages[].SPDXID] | (unique | length) == length and all(test("^SPDXRef-[A-Za-z0-9.-]+$"))' "$sbom" >/dev/null ||
	fail "identifiers"
jq -e '([.packages[].SPDXID] + ["SPDXRef-DOCUMENT"]) as $ids
	| [.relationships[] | .spdxElementId, .relatedSpdxElement] | all(IN($ids[]))' "$sbom" >/dev/null || fail "relationships"
jq -e '[.packages[] | (.versionInfo | length > 0) and has("downloadLocation") and has("licenseConcluded")] | all' "$sbom" >/dev/null ||
	fail "a package's fields"

sed -n 's/^MAIN_\(biomatch[a-z-]*\) .*/\1/p' deps.mk | while read -r program; do
	sum=$(sha256sum "$build/$program" | cut -d' ' -f1)
	jq -e --arg sum "$sum" '[.packages[].checksums[]?.checksumValue] | index($sum) != null' "$sbom" >/dev/null ||
		fail "$program is not in it" >&2
	ldd "$build/$program" | grep -o '=> /[^ ]*' | cut -c4- | xargs realpath
done | sort -u >"$scratch/libraries"
# Asked once for all: each question reads the lists of every package. Where /lib is /usr/lib, a list may name either.
{ xargs dpkg-query -S <"$scratch/libraries"; sed 's|^/usr||' "$scratch/libraries" | xargs dpkg-query -S; } \
	>"$scratch/owners" 2>/dev/null || true
while read -r library; do
	owner=$(sed -n "s|^\([^:]*\):.* \(/usr\)\?${library#/usr}\$|\1|p" "$scratch/owners" | head -n 1)
	# A library of no package, such as a later compiler's, has to be in it by its checksum.
	name=${owner:-$(sha256sum "$library" | cut -d' ' -f1)}
	jq -e --arg name "$name" '[.packages[] | .name, .checksums[]?.checksumValue] | index($name) != null' "$sbom" >/dev/null ||
		fail "${owner:-$library} is not in it"
done <"$scratch/libraries"
jq -e '[.packages[] | select(.sourceInfo == "built from lmdb").name] == ["liblmdb-dev"]' "$sbom" >/dev/null ||
	fail "Debian's static LMDB is not linked, or not in it"
for model in build/packs/faceplugin-0.0.1/model/*; do
	sum=$(sha256sum "$model" | cut -d' ' -f1)
	jq -e --arg sum "$sum" '[.packages[].checksums[]?.checksumValue] | index($sum) != null' "$sbom" >/dev/null || fail "$model is not in it"
done
scripts/sbom "$build" | cmp - "$sbom" || fail "made twice, it differs"
