#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# build_go.sh GO OUT_DIR LIBRARY_DIR: builds the interpreter, the example and the tests.
set -euo pipefail
go=$1
root=$(cd "$(dirname "$0")/../.." && pwd)
out=$(realpath "$2")

# Go's cache does not notice a changed C header, so each build has a new one. CGO_CFLAGS would make
# Go compile its runtime again; the variables of the C compiler do not.
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
LIBRARY_PATH=$(realpath "$3")
export GOCACHE=$work/cache GOPATH=$work/path GOPROXY=off GOFLAGS='-buildvcs=false -tags=nopkgconfig' \
	CGO_ENABLED=1 CPATH=$root/include LIBRARY_PATH

rm -f "$out/go-interpreter" "$out/go-example" "$out/go-tests"
cd "$root/tests/bindings/go"
"$go" build -o "$out/go-interpreter" .
"$go" build -o "$out/go-example" blixard/example
"$go" test -c -vet=off -o "$out/go-tests" .
