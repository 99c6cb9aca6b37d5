#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Three members that know each other by the names in certificates of a CA. The files change while
# they run.
. "$(dirname "$0")/lib.sh"

umask 077
pki=$dir/pki
mkdir "$pki"
# ca_make NAME: a CA in $pki/NAME.
ca_make() {
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "/CN=$1" -days 2 \
		-keyout "$pki/$1.key" -out "$pki/$1.pem" 2>/dev/null
}
# cert CA NAME USES [KEY]: a new key, or that of the file KEY, and a certificate for it, in one text.
serial=1
cert() {
	serial=$((serial + 1))
	if [ $# -gt 3 ]; then
		openssl pkey -in "$4" -out "$pki/key"
	else
		openssl genpkey -algorithm ec -pkeyopt ec_paramgen_curve:P-256 -out "$pki/key"
	fi
	openssl req -new -key "$pki/key" -subj "/CN=$2" -out "$pki/csr"
	openssl x509 -req -in "$pki/csr" -CA "$pki/$1.pem" -CAkey "$pki/$1.key" -days 2 \
		-set_serial "$serial" -extfile <(echo "extendedKeyUsage=$3") -out "$pki/crt" 2>/dev/null
	cat "$pki/key" "$pki/crt"
}
# put NAME FILE: replaces a member's file by what is read.
put() {
	cat >"$pki/$1/$2.new"
	mv "$pki/$1/$2.new" "$pki/$1/$2"
}
member_uses=serverAuth,clientAuth

names=(a b c)
found "${names[@]}"
ca_make old
# certify NAME [KEY]: makes the files of a member.
certify() {
	mkdir -p "$pki/$1"
	cert old "$1" $member_uses "${@:2}" | put "$1" key.pem
	put "$1" ca.pem <"$pki/old.pem"
}
run() { member "$1" --tls-dir "$pki/$1"; }
for name in "${names[@]}"; do member "$name"; done
for name in "${names[@]}"; do ready "$name"; done

echo "-- a member with a new key is refused while the others have no CA, and says so"
certify a
stop a
run a
until_true 20 grep -q "or the others do not trust its certificate" "$dir/a.log"

echo "-- members change over to a CA one by one: first with their own keys, then with new ones"
for name in "${names[@]}"; do
	stop "$name"
	certify "$name" "$dir/$name/key.pem"
	run "$name"
	ready "$name"
done
for name in "${names[@]}"; do
	stop "$name"
	certify "$name"
	run "$name"
	ready "$name"
done
expect 0 "" on a --timeout 20s --wait-ready kv put /x 1
expect 0 "1" on c kv get --consistent /x

expect 2 "from $pki/a: write the new key and certificate to a file there, and rename it to key.pem" on a node rotate-key

echo "-- tokens still work, for members and for clients"
expect 0 "" join "$(invite a d)" d
certify d "$dir/d/key.pem"
run d
ready d
expect 0 "1" on d kv get --consistent /x
expect 0 "" on a --timeout 20s cluster remove d
stop d
expect 0 "" "$BLIXARD" client enroll --token "$(invite a erin client)" --credentials "$dir/erin" --timeout 30s
for name in "${names[@]}"; do
	until_true 20 "$BLIXARD" --credentials "$dir/erin" --socket "tls://${at[$name]}" kv get /x
done

echo "-- a client's certificate is not that of a member"
address=$(status a 'members[] | select(.name=="a") | .address')
cert old b clientAuth >"$pki/client"
out=$(timeout 60 openssl s_client -connect "$address" -alpn blixard-peer/1 -ign_eof \
	-cert "$pki/client" -key "$pki/client" <<<"" 2>&1 || true)
grep -q "alert bad certificate" <<<"$out" || fail "the client got no alert: $out"

echo "-- with it a client of another host is known by its common name, and needs access rules"
mkdir "$pki/carol"
cert old carol clientAuth | put carol key.pem
put carol ca.pem <"$pki/old.pem"
carol() { "$BLIXARD" --credentials "$pki/carol" --socket "tls://$address" "$@"; }
expect 7 "only while access rules are enabled" carol kv get /x
expect 0 "" on a acl set carol client:carol /x read
expect 0 "" on a config set acl.enabled 1
expect 0 "1" carol kv get /x
expect 7 "client:carol has no right" carol kv put /x 2
expect 2 "pass an address" "$BLIXARD" --credentials "$pki/carol" kv get /x
expect 0 "" on a config set acl.enabled 0

# Until $dir/done exists. Each write must succeed, also while members get other certificates.
write_on() {
	local n=0
	while [ ! -e "$dir/done" ]; do
		n=$((n + 1))
		on "$1" --timeout 20s kv put /load $n >/dev/null 2>"$dir/refused" || return 1
		sleep 0.05 # the number of writes does not matter, and each starts a process
	done
	echo $n >"$dir/written"
}
"$BLIXARD" --socket "$dir/a.sock" watch /load >"$dir/seen" 2>&1 &
pids+=($!)
write_on a &
writer=$!
pids+=("$writer")
until_true 10 [ -s "$dir/seen" ]

echo "-- another CA takes over without a restart of those that run"
ca_make new
for name in "${names[@]}"; do
	cat "$pki/old.pem" "$pki/new.pem" | put "$name" ca.pem
done
noticed() { [ "$(grep -c "new connections use the new files" "$dir/$1.log")" -ge "$2" ]; }
for name in "${names[@]}"; do until_true 20 noticed "$name" 1; done
cert new b $member_uses | put b key.pem
until_true 20 noticed b 2
stop c
run c
ready c
expect 0 "1" on c kv get --consistent /x

touch "$dir/done"
wait "$writer" || fail "a write failed: $(cat "$dir/refused")"
all_seen() { grep -q " /load $(cat "$dir/written")\$" "$dir/seen"; }
until_true 10 all_seen
first=$(awk 'NR == 1 {print $NF}' "$dir/seen")
[ "$(wc -l <"$dir/seen")" -eq $(($(cat "$dir/written") - first + 1)) ] || fail "the watch missed a change"
echo "ok: $(cat "$dir/written") writes, $(wc -l <"$dir/seen") of them seen"

diagnosed "the certificate of a expires in 48 h" on a

echo "-- a damaged file changes nothing"
put a key.pem <<<"nothing"
until_true 20 grep -q "the previous files stay in use" "$dir/a.log"
stop c
of_c='members[] | select(.name=="c")'
until_true 10 status_is a "$of_c | .connected" false
status_is a "$of_c | .pins | length" 2 || fail "clients would forget the key of a member that is away"
run c
ready c
expect 0 "1" on c kv get --consistent /x

echo "-- the doctor of another member names an expired certificate"
stop c
(
	export LD_PRELOAD=$(faketime -m now printenv LD_PRELOAD) FAKETIME=-3d FAKETIME_DONT_FAKE_MONOTONIC=1
	cert new c $member_uses | put c key.pem
)
run c
diagnosed "certificate has expired" on a
echo "ca: ok"
