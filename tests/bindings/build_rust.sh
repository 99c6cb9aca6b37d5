#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# build_rust.sh RUSTC OUT_DIR LIBRARY_DIR blixard|blixard-sim [FLAG...]
# Builds the crates, their tests, the example and the interpreter without cargo, which is a large
# package. The tests link the library that the fourth argument names.
set -euo pipefail
here=$(dirname "$0")
crates=$here/../../bindings/rust
out=$(realpath "$2")
test_library=$4
rustc=("$1" --edition 2024 -C strip=debuginfo -L "$out/rust.p" -L "$3" "${@:5}")
features=(--cfg 'feature="member"')
[ "$test_library" = blixard ] || features+=(--cfg 'feature="sim"')

export OUT_DIR=$out/rust.p
mkdir -p "$OUT_DIR"
python3 "$crates/blixard-sys/generate.py" "$OUT_DIR/api.rs"

library() { "${rustc[@]}" --crate-type rlib --out-dir "$OUT_DIR" --crate-name "$@"; }
program() { "${rustc[@]}" --extern blixard="$OUT_DIR/libblixard.rlib" -o "$out/$1" "${@:2}"; }

library blixard_sys "$crates/blixard-sys/src/lib.rs"
library blixard "$crates/blixard/src/lib.rs" --extern blixard_sys "${features[@]}"
program rust-layout --test "$crates/blixard-sys/src/lib.rs"
program rust-api --test "$crates/blixard/tests/api.rs" -l "$test_library" "${features[@]}"
program rust-driver --test "$crates/blixard/tests/driver.rs" -l blixard
program rust-daemon "$crates/blixard/examples/daemon.rs" -l blixard
program rust-interpreter "$here/interpreter.rs" -l blixard
