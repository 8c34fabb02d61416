#!/bin/bash
# Build: release
# `make install` brings what the packages have, and `make uninstall` removes it all but the configuration.
set -eu -o pipefail
build=$1
cd "$(dirname "$0")/../../.."
fail() { echo "install: $*"; exit 1; }
root=$(mktemp -d)
trap 'rm -rf "$root" "$root.log"' EXIT
mode=$(basename "$build")
place() { MAKEFLAGS='' make -s "$1" MODE="${mode%-clang}" DESTDIR="$root" PREFIX=/usr LIBDIR=/usr/lib/here >"$root.log" 2>&1 || fail "$(cat "$root.log")"; }

# Without root and DESTDIR, it refuses before its first step. With -n, a mistake here installs nothing.
printf '#!/bin/sh\necho 1000\n' | install -D /dev/stdin "$root/user/id"
! PATH=$root/user:$PATH MAKEFLAGS='' make -n install PREFIX="$root/x" >"$root.log" 2>&1 || fail "it began without root"
grep -q 'sudo make install.*DESTDIR=FOLDER' "$root.log" || fail "$(cat "$root.log")"
rm -r "$root/user"

place install
# The packages name /lib, and the pages of biomatch-doc in the source.
while read -r wanted rest; do
	[ -n "$rest" ] || compgen -G "$root/${wanted/#lib/usr/lib}" >/dev/null || fail "$wanted is missing"
done < <(cat debian/*.install)
[ ! -e "$root/etc/biomatchd/policy.yaml" ] || fail "it installed a policy unasked"
echo mine >"$root/etc/biomatchd/policy.yaml"
place install
[ "$(cat "$root/etc/biomatchd/policy.yaml")" = mine ] || fail "a second time it replaced the policy"

place uninstall
left=$(find "$root" ! -type d ! -path "$root/etc/*")
[ -z "$left" ] || fail "left behind: $left"
[ -e "$root/etc/biomatchd/biomatchd.yaml" ] || fail "the configuration is gone"
