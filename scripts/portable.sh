#!/usr/bin/env bash
# Runs the short tests and the demo on Linux, under those conditions of a Mac that Linux can imitate:
#
#   - Go compiles the files for macOS. They see runtime.GOOS as darwin, and find no /proc.
#   - The path of the temporary directory is long, and leads through a symbolic link.
#   - The user is not root. If root starts this script, the only loopback address is 127.0.0.1.
#
# Usage: scripts/portable.sh [PACKAGE...]
# The default packages are those whose files differ on macOS, and those that start processes.
set -euo pipefail
cd "$(dirname "$0")/.."

# Root gets a network of its own, and then becomes a user without any privilege. That user owns
# root's files, and so shares Go's caches.
if ((EUID == 0)); then
	exec unshare --net sh -ec '
		ip link set lo up
		ip address replace 127.0.0.1/32 dev lo
		ip address delete 127.0.0.1/8 dev lo
		exec unshare --map-user=1000 --map-group=1000 "$@"' sh scripts/portable.sh "$@"
fi

# The paths are part of the build cache's keys, so they stay the same between runs.
work=$PWD/build/portable
rm -rf "$work"
mkdir -p "$work/files"
temporary=$(mktemp -d)
trap 'rm -rf "$temporary"' EXIT

# files_for GOOS lists the Go files of a system, tests included.
files_for() {
	local kind format=
	for kind in GoFiles TestGoFiles XTestGoFiles; do
		format+="{{range .$kind}}{{printf \"%s/%s\\n\" \$.Dir .}}{{end}}"
	done
	GOOS=$1 go list -f "$format" ./... | sort
}

# Linux does not report the unread bytes of a pipe as its size, so the file for other systems stands
# in for that one.
files_for linux >"$work/linux"
files_for darwin | sed 's/unread_darwin\.go$/unread_other.go/' | sort >"$work/darwin"

# replace FILE COPY prints an entry of the overlay. An empty COPY removes the file.
replace() { jq -n --arg file "$1" --arg copy "$2" '{($file): $copy}'; }

# imitate FILE makes Linux compile a file as macOS would.
imitate() {
	local copy
	copy=$work/files/$(cksum <<<"$1" | tr ' ' -).txt
	sed -e 's|^//go:build .*||' -e 's|"/proc/|"/absent/|g' \
		-e 's|runtime\.GOOS|(runtime.GOOS[:0] + "darwin")|g' "$1" >"$copy"
	replace "${1/%_darwin.go/_macos.go}" "$copy"
}

{
	comm -23 "$work/linux" "$work/darwin" | while read -r file; do replace "$file" ""; done
	{
		comm -13 "$work/linux" "$work/darwin"
		xargs -d '\n' grep -lE '"/proc/|runtime\.GOOS' <"$work/darwin"
	} | sort -u | while read -r file; do imitate "$file"; done
} | jq -s '{Replace: add}' >"$work/overlay.json"

packages=("$@")
if ((${#packages[@]} == 0)); then
	mapfile -t packages < <(
		{
			comm -3 "$work/linux" "$work/darwin" | tr -d '\t' | xargs -d '\n' dirname
			go list -f '{{.Dir}}{{range .Imports}} {{.}}{{end}} ' ./... |
				sed -n 's| .*maelraft/internal/base/proc .*||p'
		} | sort -u
	)
fi

mkdir -p "$temporary/private/folders/zz/zyxvpxvq6csfxvn_n00/T"
ln -s private "$temporary/var"
flags=$(go env GOFLAGS)
export GOFLAGS="$flags '-overlay=$work/overlay.json'"
export TMPDIR=$temporary/var/folders/zz/zyxvpxvq6csfxvn_n00/T/
make test PACKAGES="${packages[*]}"
make demo
