#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Consoles and copies of disks between members, with the real helper and without a hypervisor. The
# client is at c, which has no helper. managers.sh has the logs.
. "$(dirname "$0")/lib.sh"
: "${BLIXARD_HELPER:?the path of blixard-helper}"
here=$(dirname "$0")

found a b c
echo kernel >"$dir/kernel"
for name in a b; do
	mkdir "$dir/vms-$name"
	for vm in web db; do
		"$BLIXARD" vm create $vm --dir "$dir/vms-$name" --kernel "$dir/kernel" --initrd "$dir/kernel" \
			--image={root,empty,web,link,trap,x}.img >/dev/null
	done
	"$here/helper_socket.py" "$dir/$name.vm" "$BLIXARD_HELPER" vm --dir "$dir/vms-$name" &
	pids+=($!)
	until_true 20 test -S "$dir/$name.vm"
	member $name --vm-socket "$dir/$name.vm" --log-level info
done
member c
for name in a b c; do ready $name; done
settled c
define() { on c kv put "/:vms/$1" "$2" >/dev/null && on c kv get --consistent "/:vms/$1" >/dev/null; }

define web '{"state":"Running","host_node":"a","memory":64}'
reaches() { [[ $(on c vm balloon web 65 2>&1) == *"exceeds the VM's memory"* ]]; }
until_true 20 reaches
"$here/console.py" "$dir/vms-a/web/console.sock" "$BLIXARD" --socket "$dir/c.sock" vm console web
expect 0 "at c pid" grep "asked to open the console of web" "$dir/a.log"
expect 2 "must be a size" on c vm balloon web lots

echo "-- disks are copied only from a stopped VM"
from=$dir/vms-a/db
to=$dir/vms-b/db
db() { # STATE EPOCH HOME
	define db '{"state":"'"$1"'","epoch":'"$2"',"home":"'"$3"'","disks":[{"path":"root.img"},
		{"path":"/nowhere","shared":true},{"path":"empty.img"}]}'
}
home() { on c vm show db --consistent -o json | jq -r .home; }
noise() { dd if=/dev/urandom of="$1" bs=4096 seek="$2" count="$3" conv=notrunc status=none; }
truncate -s $((200 * 1024 * 1024 + 17)) "$from/root.img"
noise "$from/root.img" 0 2048
noise "$from/root.img" 40000 1
printf end >>"$from/root.img"
touch "$from/empty.img"
cp --sparse=always "$from/root.img" "$dir/original"
db Running 1 a
expect 5 "stop it first" on c vm copy-disks db --to b
db Stopped 1 a
expect 4 "there is no member x" on c vm copy-disks db --to x
expect 2 "--to is required" on c vm copy-disks db

stalled_copy() { # BYTES
	rm -f "$dir/b.vm.stalled"
	echo "$1" >"$dir/b.vm.limit"
	"$BLIXARD" --socket "$dir/c.sock" vm copy-disks db --to b 2>"$dir/copy.log" &
	copy=$!
	pids+=("$copy")
	until_true 20 test -e "$dir/b.vm.stalled"
}
echo "-- a start of the VM ends the copy"
stalled_copy 1500000
db Starting 2 a
! wait "$copy" || fail "the copy has succeeded"
expect 0 "" grep "not stopped" "$dir/copy.log"
db Stopped 2 a

echo "-- a killed copy is resumed, and damage to its part is mended"
rm "$to/root.img.blixard-part"
stalled_copy 5500000
until_true 20 cmp -n $((5 * 1024 * 1024)) "$from/root.img" "$to/root.img.blixard-part"
kill -9 "$copy"
[ ! -e "$to/root.img" ] && [ "$(home)" = a ] || fail "half a copy counts"
noise "$to/root.img.blixard-part" 300 1   # in the second block
noise "$to/root.img.blixard-part" 30000 1 # in a hole
# Three blocks of noise, two damaged ones, one with a page, and the last few bytes.
expect 0 "root.img: 201 of 201 MiB done, 7 MiB sent" on c vm copy-disks db --to b
cmp "$dir/original" "$to/root.img"
cmp "$dir/original" "$from/root.img"
[ -e "$to/empty.img" ] && [ ! -e "$to/root.img.blixard-part" ] || fail "$(ls "$to")"
[ "$(du -k "$to/root.img" | cut -f 1)" -lt 9000 ] || fail "holes are filled: $(du -k "$to/root.img")"
[ "$(home)" = b ] || fail "the home is $(home)"
expect 0 "" on c vm copy-disks db --to b

echo "-- an image at the target stays, unless it is to be replaced"
expect 0 "0 MiB sent" on c vm copy-disks db --to a
noise "$from/root.img" 9 1
expect 5 "use --replace" on c vm copy-disks db --to b
printf longer >>"$from/root.img"
expect 5 "use --replace" on c vm copy-disks db --to b
cmp "$dir/original" "$to/root.img"
[ "$(home)" = a ] || fail "the home is $(home)"
on c vm copy-disks db --to b --replace -o json >"$dir/done.json"
cmp "$from/root.img" "$to/root.img"

echo "-- the home stays if the VM has run during the copy"
substitute() { # MEMBER SCRIPT: serves its socket; $0 is the helper and $1 its directory
	mv "$dir/$1.vm" "$dir/$1.real"
	"$here/helper_socket.py" "$dir/$1.vm" sh -c "$2" "$BLIXARD_HELPER" "$dir/vms-$1" &
	pids+=($!)
	until_true 20 test -S "$dir/$1.vm"
}
substitute a 'touch "$1/asked"; cat "$1/go"; exec "$0" vm --dir "$1"'
mkfifo "$dir/vms-a/go"
on c vm copy-disks db --to a --replace 2>"$dir/copy.log" &
copy=$!
until_true 20 test -e "$dir/vms-a/asked"
mv "$dir/a.real" "$dir/a.vm"
db Stopped 3 b
: >"$dir/vms-a/go"
! wait "$copy" || fail "the copy has succeeded"
expect 0 "" grep "was started or changed meanwhile" "$dir/copy.log"
[ "$(home)" = b ] || fail "the home is $(home)"

echo "-- a VM that the cluster runs gets its new home, too"
for name in a b; do
	on c kv put /:nodes/$name '{"status":"Active","cpu":1000,"memory":1024}' >/dev/null
done
on c kv rm /:vms/web >/dev/null
expect 0 "" on c vm define web --disk web.img --home a
echo data Z >"$dir/vms-a/web/web.img"
substitute b 'stdbuf -o0 tr Z Y | "$0" vm --dir "$1"' # damage on the way
expect 1 "the checksums differ" on c vm copy-disks web --to b
[ ! -e "$dir/vms-b/web/web.img" ] || fail "a damaged copy has got its name"
mv "$dir/b.real" "$dir/b.vm"
expect 0 "1 MiB sent" on c vm copy-disks web --to b
expect 0 "data Z" cat "$dir/vms-b/web/web.img"
expect 0 '"home":"b"' on c kv get --consistent /:vms/web

echo "-- the helper writes only to images, and only within their size"
ask() { # PATH COMMANDS
	printf '{"verb":"disk-write","name":"db","size":9,"replace":true,"disks":[{"path":"%s"}]}\n'"$2" "$1" |
		"$BLIXARD_HELPER" vm --dir "$dir/vms-b"
}
for path in current/bin/microvm-run ../web/x.img /etc/passwd flake; do
	expect 0 BLX_EPERM ask $path ''
done
ln -s "$dir/original" "$to/link.img"
expect 0 "not a regular file" ask link.img ''
ln -s "$dir/original" "$to/trap.img.blixard-part"
expect 0 "symbolic links" ask trap.img ''
for command in '\3\1\0\0\0\0\0\0\0' '\1\377\377\377\377\377\377\377\377' '\2\0\0\0\0\0\0\0\0' '\77\0\0\0\0\0\0\0\0'; do
	expect 0 BLX_EPROTO ask x.img "$command"
done
schema --of vm-copy-disks "$schemas" <"$dir/done.json"
