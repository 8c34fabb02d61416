#!/bin/bash
# Needs: shells
# Build: release
# What bash, fish and zsh offer for a command line of biomatch, against the program's own help.
set -eu -o pipefail
build=$(realpath "$1")
cd "$(dirname "$0")/../../.."
# shellcheck source=/dev/null
. config/completion/biomatch

# Each prints what completes the last WORD.
bash_offers() {
	COMP_WORDS=(biomatch "$@") COMP_CWORD=$#
	_biomatch "$build/biomatch"
	printf '%s\n' "${COMPREPLY[@]}"
}

fish_offers() {
	# shellcheck disable=SC2016 # fish expands it
	PATH=$build:$PATH fish --no-config -c 'source config/completion/biomatch.fish; complete -C "$argv"' "biomatch $*" | cut -f1
}

# Outside of a completion, zsh's own functions are not there. They select what begins with the word.
zsh_offers() {
	# shellcheck disable=SC2016 # zsh expands it
	zsh -f -c 'setopt extendedglob
		_describe() { print -l -- ${(P)2%%:*} }
		compadd() { while [[ $1 != -- ]]; do shift; done; shift; print -l -- $@ }
		_files() { print -l -- *(N) }
		words=("$@") CURRENT=$#
		source config/completion/_biomatch' zsh "$build/biomatch" "$@" | { grep -e "^${*: -1}" || true; }
}

expect() { # WANTED WORD...
	local wanted=$1 found
	shift
	found=$("${shell}_offers" "$@" | sort | paste -sd' ')
	[ "$found" = "$wanted" ] || { echo "$shell, biomatch $*: offered \"$found\", not \"$wanted\""; exit 1; }
}

for shell in bash fish zsh; do
	expect "verify verify-document version" ver
	expect "verify verify-document" verify
	expect "check create delete ids list show" gallery ""
	expect "delete delete-encounter" subject del
	expect "--max=" identify --m
	expect "--public-key=" audit verify --pub
	expect "--output=" calibrate --out
	expect "" nonsense --x
	expect "VERSION" verify gallery subject VERSI
done
[ "$(bash_offers "" | wc -w)" = "$("$build/biomatch" --help | sed -n 's/^  \([a-z-]*\) .*/\1/p' | sort -u | wc -l)" ]
