#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# types.sh WHEEL SOURCE_ROOT: the package, its examples and its README pass mypy --strict, and misuse does not.
set -euo pipefail
command -v mypy >/dev/null || {
	echo "skipped: mypy is not installed"
	exit 77
}
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
python3 -m zipfile -e "$1" "$dir"
cp "$2"/bindings/python/examples/*.py "$dir"
sed -n '/^```python/,/^```$/{/^```/!p}' "$2/bindings/python/README.md" >"$dir/readme.py"
cd "$dir"
# With --strict, a comment that ignores no error is an error.
cat >misuse.py <<'END'
import blixard.aio


async def misuse(client: blixard.Client, other: blixard.aio.Client) -> None:
    client.put("/a", 1)  # type: ignore[arg-type]
    client.get("/a").text  # type: ignore[attr-defined]
    (await other.get("/a")).text  # type: ignore[attr-defined]
    async with other.lock("a") as lock:
        lock.token  # type: ignore[attr-defined]
    client.services.start("web", wiat=True)  # type: ignore[call-arg]
    client.services.get("web").nod  # type: ignore[attr-defined]
    (await other.vms.list())["a"].unit  # type: ignore[attr-defined]
    client.members.create_token("n2", "boss")  # type: ignore[arg-type]
END
mypy --strict --cache-dir=/dev/null blixard ./*.py
