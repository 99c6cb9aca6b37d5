#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Somebody knows the names and addresses of all members, and has the address of one of them.
# Without encryption, the secret of the cluster keeps him out.
. "$(dirname "$0")/lib.sh"

run() { # NAME
	member "$1" --insecure-transport
}
# pose NAME FILE REFUSAL: runs a copy of the member without the file. The others refuse it.
pose() {
	local copy=as_$1
	rm -rf "${dir:?}/$copy"
	cp -a "$dir/$1" "$dir/$copy"
	rm "$dir/$copy/$2"
	run "$copy"
	until_true 20 grep -q "$3" "$dir/$copy.log"
	expect 3 "" on "$copy" kv get --consistent /x
	expect 3 "" on "$copy" cluster remove "${1%?}1"
	stop "$copy"
}
knows_all() { # NAME
	on "$1" cluster status -o json | jq -e '.members | length == 3 and all(.[]; .connected)'
}

echo "-- a list that everybody can know does not found members without keys"
expect 2 "--bundle DIR --insecure-transport" "$BLIXARD" cluster init --data-dir "$dir/x" --name n2 \
	--insecure-transport n1=127.0.0.1:1 n2=127.0.0.1:2 n3=127.0.0.1:3
[ ! -e "$dir/x" ] || fail "a directory was made"

echo "-- before the member has ever run"
plain=(--insecure-transport)
found n1 n2 n3
run n1
run n3
ready n1
expect 0 "" on n1 kv put /x 1
pose n2 secret "asks for the secret of the cluster"
grep -q "there is no $dir/as_n2/secret" "$dir/as_n2.log" || fail "no warning"

echo "-- and when the others know it"
run n2
ready n2
until_true 20 knows_all n1
stop n2
rm "$dir/as_n2.log"
pose n2 secret "asks for the secret of the cluster"
run n2
until_true 20 knows_all n1
expect 0 "1" on n2 --timeout 20s --wait-ready kv get --consistent /x
for name in n1 n2 n3; do stop "$name"; done

echo "-- founders by a list of pins have no secret, so each must show its key"
list=()
for name in p1 p2 p3; do
	list+=("$name=127.0.0.1:$(port)#$("$BLIXARD" node key --data-dir "$dir/$name")")
done
for name in p1 p2 p3; do
	"$BLIXARD" cluster init --data-dir "$dir/$name" --name "$name" "${list[@]}" >/dev/null
done
run p1
run p3
ready p1
expect 0 "" on p1 kv put /x 1
pose p2 key.pem "shows neither its key nor the secret"
run p2
ready p2
until_true 20 knows_all p1

echo "-- a copy of a member that runs is kept out, and the member goes on"
stop p2 # or its files would change during the copy
cp -a "$dir/p2" "$dir/copy"
run p2
ready p2
for name in p1 p3; do until_true 20 knows_all "$name"; done # one without a connection lets any p2 in
member copy --insecure-transport --listen "127.0.0.1:$(port)"
until_true 20 grep -q "p2 runs already, and this is another process" "$dir/copy.log"
expect 0 "revision" on p2 kv put /x 2
expect 3 "" on copy kv get --consistent /x
knows_all p1 || fail "p2 was put out"
stop copy
for name in p1 p2 p3; do stop "$name"; done

echo "-- a new member without a key gets the secret by hand"
"$BLIXARD" cluster init --data-dir "$dir/s1" --insecure-transport "s1=127.0.0.1:$(port)" >/dev/null
run s1
ready s1
expect 0 'copy the file "secret"' join "$(invite s1 s2)" s2
cp "$dir/s1/secret" "$dir/s2/secret"
run s2
ready s2
for name in s1 s2; do stop "$name"; done

echo "-- a founder that is made anew is refused by a member that has joined after it lost its disk"
"$BLIXARD" cluster init --bundle "$dir" --insecure-transport \
	"q1=127.0.0.1:$(port)" "q2=127.0.0.1:$(port)" "q3=127.0.0.1:$(port)" >/dev/null
cp -p "$dir/q3.bundle" "$dir/anew.bundle"
for name in q1 q2 q3 anew; do
	"$BLIXARD" cluster init --data-dir "$dir/$name" --from "$dir/$name.bundle" >/dev/null
done
for name in q1 q2 q3; do run "$name"; done
for name in q1 q2; do until_true 20 knows_all "$name"; done
stop q3
expect 0 "revision" on q1 --timeout 20s --wait-ready kv put /x 1
expect 0 "" join "$(invite q1 late)" late
cp "$dir/q1/secret" "$dir/late/secret"
run late
ready late
run anew
until_true 20 grep -q "q3 has another data directory" "$dir/late.log"
advises_removal() { # NAME FINDING
	local report
	report=$(on "$1" doctor) || true
	[[ $report == *"$2"*'cluster remove q3"'* && $report != *"cluster remove q1"* ]]
}
until_true 20 advises_removal q1 "q1 refuses q3, which has another data directory"
until_true 20 advises_removal anew "q1 refuses q3, which has another data directory"
[ "$(grep -c "dial q3 .* another data directory" "$dir/late.log")" = 1 ] || fail "the warning is repeated"
stop anew
run q3
late_knows_all() { on late cluster status -o json | jq -e '.members | length == 4 and all(.[]; .connected)'; }
until_true 20 late_knows_all
echo "impostor: ok"
