#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Variables, limits, secrets and files reach a command and an installed unit on real systemds, through
# blixard-agentd. The text of a secret is in no file, and it arrives after a failover.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
# shellcheck source=tests/live/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/live/hosts.sh
. "$(dirname "$0")/hosts.sh"
# shellcheck source=tests/live/installed.sh
. "$(dirname "$0")/installed.sh"

# The service writes what it has got, of a secret only the checksum.
mkdir -m 1777 "$dir/got"
cat >"$dir/serve" <<-SCRIPT
	#!/bin/sh
	cd "\$CREDENTIALS_DIRECTORY" || exit
	printf '%s|%s|%s' "\$ODD" "\$(cksum <password)" "\$(cat conf)" >"$dir/got/\$1.\$(hostname)"
	! grep -qx bad conf || exit 1
	exec sleep infinity
SCRIPT
chmod 755 "$dir/serve"
cat >"$dir/units.list" <<-LIST
	unit web.service
	unit cmd.service
	unit stock.service
	unit app.*.service
	unit shop.*.service
	command $dir/serve user=nobody
	env *
	credential password
	credential conf
LIST

# Credentials need mounts that propagate, which systemd sets up only outside of containers.
host_unit() { # I
	local units=$dir/h$1/units
	installed_unit "$1"
	mkdir "$units/multi-user.target.wants"
	printf '[Unit]\nBefore=blixard-agentd.service\n[Service]\nType=oneshot\nExecStart=%s\n' \
		"mount --make-rshared /run" >"$units/share.service"
	ln -s ../share.service "$units/multi-user.target.wants/"
	printf '[Service]\nUser=nobody\nEnvironment=ODD=own\nExecStart=%s web\n' "$dir/serve" >"$units/web.service"
	# It starts at each boot, and systemd never unloads it.
	printf '[Service]\nExecStart=/bin/sleep infinity\n' >"$units/stock.service"
	ln -s ../stock.service "$units/multi-user.target.wants/"
}
host_boot() { installed_boot "$1" election-timeout-ms=300; }
# shellcheck disable=SC2119 # the members take their options from a file
hosts_up_quick

blx() { host_on 1 --timeout 30s "$@"; }
is() { [ "$(field 1 "$1" "$2")" = "$3" ]; } # SERVICE FIELD VALUE
property() { host_in "$1" systemctl show -P "$3" "$2"; } # I UNIT NAME
first=first-$RANDOM-$RANDOM-hunter second=second-$RANDOM-$RANDOM-hunter
# shellcheck disable=SC2016 # nothing may expand it
odd=$(printf ' a"b\\c $HOME `x` %%n '"'"'\n#ü\t;')
has_got() { [ "$(cat "$dir/got/$1.h$2")" = "$odd|$(printf %s "$3" | cksum)|$4" ]; } # NAME I SECRET FILE
copy_key() { for i in 1 2 3; do host_in "$i" install -m 600 "$dir/key" /etc/blixard.key; done; }
inputs=(--env "ODD=$odd" --secret password=app/db --file conf=/:files/app/conf)
run=/run/blixard-agentd/inputs

echo "-- a start says what it lacks"
refused() { # TEXT
	expect_soon 1 "$1" blx svc start cmd --node n2 --wait
	blx svc stop cmd --wait &>/dev/null
}
blx svc define cmd --stop-timeout 300ms --on n2 --memory 64M --cpu 255m --enforce memory,cpu \
	"${inputs[@]}" -- "$dir/serve" cmd
expect 1 "there is no secret app/db" blx svc can-run cmd --node n2
diagnosed "the service cmd cannot start or fail over: there is no secret app/db" blx
"$BLIXARD" secret keygen "$dir/key"
blx secret use-key "$dir/key"
printf %s "$first" | blx secret put app/db
revision=$(blx -o json kv get /:secrets/app/db | jq .revision)
expect 0 "secret app/db added" blx events --from "$revision" --count 1
blx kv put /:files/app/conf one
refused "this host has no usable key for secrets"
diagnosed "n2 has no key for secrets, so services such as cmd cannot start there" blx
[[ $(blx doctor) != *n[13]" has no key"* ]] || fail "the doctor names a node that cmd cannot get"
copy_key
host_in 2 sh -c "mkdir -p /var/disk $run && mount --bind /var/disk $run"
refused "secrets are never written to a disk"
for i in 1 2 3; do host_in "$i" sh -c "mkdir -p $run && mount -t tmpfs tmpfs $run"; done
blx svc set cmd --env LD_PRELOAD=/nowhere.so
refused 'add the line "env LD_PRELOAD"'
blx svc set cmd --reset env.LD_PRELOAD --file other=/:files/app/conf
refused 'add the line "credential other"'
blx svc set cmd --reset file.other,on

echo "-- a command and an installed unit get their inputs"
blx svc define web --stop-timeout 300ms --memory 64M --cpu 255m --enforce memory,cpu "${inputs[@]}"
blx dump >"$dir/site"
blx svc rm web
blx apply "$dir/site"
for name in cmd web; do
	expect 0 "Running on n2" blx svc start $name --node n2 --wait
	until_true 10 has_got $name 2 "$first" one
	[ "$(property 2 $name MemoryMax) $(property 2 $name CPUQuotaPerSecUSec)" = "67108864 260ms" ] ||
		fail "$name has other limits"
	is $name restart_pending false || fail "$name has a pending restart"
done
expect 1 "Permission denied" host_in 2 runuser -u blixard -- cat $run/web.service/password

echo "-- a new key restarts nothing, and a new value waits for a restart"
"$BLIXARD" secret keygen "$dir/key"
said=$(blx secret use-key "$dir/key" 2>&1) || fail "$said"
[[ $said == *"n2 does not have this key"* && $said == *"encrypted again: 1"* ]] || fail "$said"
diagnosed "n2 does not have the key of the secrets" blx
copy_key
expect 0 "Running" blx svc restart cmd --wait
is web restart_pending false || fail "a new key has changed the secret"
blx dump >"$dir/site"
is_outdated() { [ "$(blx apply "$dir/site" -o json | jq -c '[.restart_pending[].name]')" = "$1" ]; } # JSON
is_outdated '[]' || fail "apply would restart a service without a cause"
hosts_set health.failed_after=20s host.lease=20s # they must outlast the pause and the restart
hosts_lease 20000
host_in 2 systemctl kill -s STOP blixard.service # so that it cannot report the change
until_true 20 blx --timeout 1s kv put /elected yes
printf %s "$second" | blx secret put app/db
is_outdated '["cmd","web"]' || fail "apply misses a new secret that the host has not reported yet"
host_in 2 systemctl kill -s CONT blixard.service
for name in cmd web; do until_true 10 is $name restart_pending true; done
pid=$(property 2 web MainPID)
host_in 2 systemctl restart blixard.service
host_back 2
[ "$(property 2 web MainPID)" = "$pid" ] || fail "the member's restart has restarted web"
is web restart_pending true || fail "the member's restart has lost the pending restart"
expect 0 "Running" blx svc restart web --wait
until_true 10 has_got web 2 "$second" one
until_true 10 is web restart_pending false
hosts_set "${quick_times[@]}"

echo "-- a unit that has started at the boot is restarted, and only new names need a reload"
reloads() { host_in 3 systemctl show -P UnitsLoadTimestampMonotonic; }
variable() { host_in 3 cat "/proc/$(property 3 stock MainPID)/environ" | tr '\0' '\n' | grep -qx "$1"; }
blx svc define stock --shared --env N=1 --file conf=/:files/app/conf
expect 0 "Running on n3" blx svc start stock --node n3 --wait
until_true 20 variable N=1
before=$(reloads)
blx svc set stock --env N=2
expect 0 "Running" blx svc restart stock --wait
until_true 20 variable N=2 # a simple unit is active before its process has its environment
[ "$(reloads)" = "$before" ] || fail "a new value has reloaded systemd"
blx svc stop stock --wait
host_in 3 test ! -e $run/stock.service || fail "the stop has left the inputs"
blx svc rm stock --release
host_in 3 systemctl start stock.service || fail "the released unit does not start"
[ "$(reloads)" != "$before" ] || fail "the release has not reloaded systemd"

echo "-- a changed file replaces the copies of a deployment"
blx deploy define app --copies 1 --on n3 --healthy-for 0 --shutdown-delay 0 "${inputs[@]}" --wait -- "$dir/serve" app
until_true 10 has_got app 3 "$second" one
blx kv put /:files/app/conf two
until_true 20 has_got app 3 "$second" two
expect 0 "Inputs" blx deploy history app --consistent

echo "-- a wait after a put is for the version that has it"
printf 'a password' | blx secret put shop/db
blx kv put /:files/shop/conf good
blx deploy define shop --copies 2 --healthy-for 1s --shutdown-delay 0 --failures-max 1 --env "ODD=$odd" \
	--secret password=shop/db --file conf=/:files/shop/conf --wait -- "$dir/serve" shop
shop_has() { blx deploy status shop --consistent -o json | jq -e "$1" >/dev/null; } # FILTER
printf 'another password' | blx secret put shop/db
blx deploy wait shop
shop_has '.version == 2 and .settled and .versions[1].changed_inputs == ["/:secrets/shop/db"]' ||
	fail "the wait has ended before the new secret had its rollout"

echo "-- a bad file is reverted, and the failure ends with the good file"
blx kv put /:files/shop/conf bad
expect 1 "it has changed /:files/shop/conf; reverted to version 2" blx deploy wait shop
shop_has '.ready == 2 and .outdated_inputs == ["/:files/shop/conf"]' || fail "the revert is not whole"
diagnosed "the deployment shop runs with an older content of /:files/shop/conf" blx
[[ $(blx doctor) != *"restart shop"* ]] || fail "the doctor advises a restart with the bad file"
blx kv put /:files/shop/conf good
blx deploy wait shop
shop_has '.version == 4 and .failure == "" and .outdated_inputs == []' || fail "the failure has stayed"

echo "-- a rollback gets the earlier secret, also after a new key"
"$BLIXARD" secret keygen "$dir/key" >/dev/null
copy_key
blx secret use-key "$dir/key"
sed -i '$!d' "$dir/key"
copy_key
expect 0 "returns to an old content of /:secrets/shop/db" blx deploy rollback shop --to 1 --wait
until_true 10 has_got shop "$(number "$(field 1 shop.1 node)")" 'a password' good
shop_has '.version == 5 and .outdated_inputs == ["/:secrets/shop/db"]' || fail "the rollback has not held"
diagnosed "blixard deploy restart shop" blx

echo "-- the rollback of a definition gets the current secret"
blx deploy rollback shop --to 1 --current-inputs --wait
until_true 10 has_got shop "$(number "$(field 1 shop.1 node)")" 'another password' good

echo "-- a removed file still starts a copy, and a removed secret takes its versions along"
blx kv rm /:files/shop/conf
until_true 10 shop_has '.missing_inputs == ["/:files/shop/conf"]'
diagnosed "the deployment shop cannot get a new version" blx
[[ $(blx doctor) != *"shop.1 cannot start"* ]] || fail "the doctor ignores the kept file"
kept() { blx kv ls -r --consistent /:inputs/shop; }
[[ $(kept) == *:secrets* ]] || fail "no secret is kept"
blx secret rm shop/db
[[ $(kept) != *:secrets* ]] || fail "a version of the secret has stayed"
blx deploy stop shop

echo "-- the text of a secret is nowhere else"
{
	blx secret ls -o json
	blx kv get /:secrets/app/db
	blx svc ls -o json
	blx dump
	blx events --audit --from 1 --count 5
	for i in 2 3; do host_in $i systemctl show '*.service'; done
	ps -eo args
} >"$dir/shown"
blx snapshot save "$dir/backup"
grep -q app/db "$dir/backup" || fail "the backup lacks the secret"
if grep -rlsF -D skip -e "$first" -e "$second" -e "$(printf %s "$second" | base64 | cut -c1-20)" "$dir"; then
	fail "these files have a secret"
fi
if grep -rlsF -D skip -e "$(tail -n 1 "$dir/key" | cut -c8-)" "$dir/backup" "$dir"/h*/state; then
	fail "these files have the key"
fi
echo "a secret: its text is in none of $(find "$dir" -type f | wc -l) files"

echo "-- it arrives after a failover"
host_kill 2
for name in cmd web; do
	until_true 60 svc_runs 1 $name 'n[13]'
	until_true 10 has_got $name "$(number "$(field 1 $name node)")" "$second" two
done
echo OK
