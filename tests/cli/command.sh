#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# What the command does without a member: parsing, help, usage errors, configuration, input and
# output. Arguments: the command.
set -u

blixard=$1
dir=$(mktemp -d "${TMPDIR:-/tmp}/blx-cli-XXXXXX")
trap 'rm -rf "$dir"' EXIT
trap 'echo "FAILED: ended during $(cat "$dir/last")"; exit 1' TERM
for variable in $(compgen -e BLIXARD_); do
	unset "$variable"
done
export BLIXARD_SOCKET=$dir/none.sock
failed=0

no() {
	echo "FAILED: $*"
	sed 's/^/  out: /' "$dir/out"
	sed 's/^/  err: /' "$dir/err"
	failed=$((failed + 1))
}

# run CODE ARG...: runs the command, and checks its exit code. $dir/last names one that hangs.
run() {
	local want=$1 code=0
	shift
	what="blixard $*"
	echo "$what" >"$dir/last"
	"$blixard" "$@" >"$dir/out" 2>"$dir/err" <"${input:-/dev/null}" || code=$?
	[ "$code" -eq "$want" ] || no "$what: exit code $code, not $want"
}

# has FILE TEXT: without a process, because there are thousands of checks.
has() {
	local content
	IFS= read -r -d '' content <"$dir/$1"
	[[ $content == *"$2"* ]]
}
out() { has out "$1" || no "$what: no \"$1\" on standard output"; }
err() { has err "$1" || no "$what: no \"$1\" on standard error"; }
no_out() { [ ! -s "$dir/out" ] || no "$what: something on standard output"; }
no_err() { [ ! -s "$dir/err" ] || no "$what: something on standard error"; }
# json FILE FILTER: the file is JSON for which the filter holds.
json() { jq -e "$2" "$dir/$1" >"$dir/jq" 2>&1 || no "$what: not $2 of $1"; }

# ---- help, at every level, from one table
run 0 help all && no_err && out 'kv txn [FILE|-]' && out 'Exit codes:'
run 0 --help && no_err && out 'start NAME' && out 'blixard NOUN --help' && out 'blixard help all'
mv "$dir/out" "$dir/screen"
run 2 && no_out && err 'usage: blixard [NOUN] VERB'
cmp -s "$dir/err" "$dir/screen" || no "the command alone does not print the first screen"
awk 'NR > 24 || length > 80 { exit 1 }' "$dir/screen" || no "the first screen exceeds 24 lines of 80 columns"
run 0 --help -o json
for noun in $(jq -r '[.verbs[].noun] | unique[]' "$dir/out"); do
	has screen " $noun " || has screen " $noun"$'\n' || no "the first screen lacks $noun"
done
run 0 kv -h && out 'kv cas PATH NEW|-'
run 0 svc --help
order=$(grep -oE '^(  svc (start|adopt|cas) |Advanced:|For scripts and tools:)' "$dir/out" | xargs)
[ "$order" = "svc start Advanced: svc adopt For scripts and tools: svc cas" ] || no "the help of svc has the order: $order"
run 2 cluster && err 'cluster promote NAME'
run 0 kv put --help && out 'usage: blixard kv put PATH [VALUE|-]' && out '--if-absent'
run 0 kv put /x 1 -h && out 'usage: blixard kv put'
"$blixard" help all | grep -oE '^  [a-z]+ [a-z-]+' | grep -v '^  recover' | sort -u >"$dir/verbs"
[ "$(wc -l <"$dir/verbs")" -ge 20 ] || no "the help names too few verbs"
while read -r noun verb; do
	case "$noun" in version) continue ;; esac
	run 0 "$noun" "$verb" --help
	no_err
	out "usage: blixard $noun $verb"
done <"$dir/verbs"
run 0 recover --help && out '--i-understand'

# ---- keys of founders
run 0 cluster init --data-dir "$dir/sole" n1=127.0.0.1:7401 && out ' as n1 of 1 '
run 0 node key --data-dir "$dir/sole" && pin=$(cat "$dir/out")
[ "${#pin}" = 43 ] || no "a pin has 43 characters"
run 0 node key --data-dir "$dir/k1" && pin=$(cat "$dir/out")
run 0 node key --data-dir "$dir/k1" && out "$pin"
run 0 node key --data-dir "$dir/k2" && other=$(cat "$dir/out")
list=("n1=127.0.0.1:7401#$pin" "n2=127.0.0.1:7402#$other")
run 2 cluster init --data-dir "$dir/k1" --name n1 n1=127.0.0.1:7401 "${list[1]}" && err 'no pin of member n1'
run 2 cluster init --data-dir "$dir/k2" --name n1 "${list[@]}" && err 'is not that of the key in'
run 0 cluster init --data-dir "$dir/k1" --name n1 "${list[@]}"
run 0 cluster init --bundle "$dir/bundles" n1=127.0.0.1:7401 n2=127.0.0.1:7402
[ "$(stat -c %a "$dir/bundles/n1.bundle")" = 600 ] || no "others can read a bundle"
run 5 cluster init --bundle "$dir/bundles" n1=127.0.0.1:7401 && err 'exists; use it'
run 0 cluster init --data-dir "$dir/b1" --from "$dir/bundles/n1.bundle"
[ ! -e "$dir/bundles/n1.bundle" ] || no "a bundle that was used is left"

# ---- version
run 0 version && out 'blixard '
run 0 --version && out 'blixard '
run 0 version -o json && json out '.version | test("^[0-9]+\\.[0-9]+\\.[0-9]+$")'

# ---- usage errors: 2, on standard error, with the verb and where the help is
usage() { # MESSAGE ARG...
	local message=$1
	shift
	run 2 "$@"
	no_out
	err "$message"
	err 'try: blixard'
}
usage 'unknown command "kvv"; did you mean "kv"?' kvv get /x
usage 'kv: unknown command "gett"; did you mean "get"?' kv gett /x && err 'try: blixard kv --help'
usage 'unknown option --consistant; did you mean --consistent?' kv get /x --consistant
usage 'unknown command "frobnicate"' frobnicate && ! grep -q 'did you mean' "$dir/err" ||
	no "$what: a word that is like none"
usage 'needs NAME' config get
usage 'kv get: needs PATH' kv get
usage '--rev-info is for one path' kv get --rev-info /x /y
usage 'one argument too many: "/y"' kv ls /x /y
usage 'unknown option --nope' kv get --nope /x
usage 'unknown option -x' kv get -x /x
usage 'write -- before' kv put /x -5
usage '--limit needs N' kv ls / --limit
usage '--limit "0": must be a number' kv ls --limit 0
usage '--limit "4294967296": must be a number' kv ls --limit 4294967296
usage '--min-revision "-1"' kv get /x --min-revision=-1
usage '--values takes no value' kv ls --values=1
usage '--timeout "5x"' kv get /x --timeout 5x
usage '--timeout "0"' kv get /x --timeout 0
usage '--output "xml"' version -o xml
usage '--socket does not apply here' version --socket /x
usage '--timeout does not apply here' snapshot verify f --timeout 5s
usage '--if-absent' kv get --if-absent /x
usage 'exclude each other' kv get /x --local --consistent
usage 'needs one of --expect VALUE and --rev N' kv cas /x new
usage 'needs one of --expect VALUE and --rev N' kv cas /x new --expect old --rev 1
usage '--rev "x": must be a number' kv cas /x new --rev x
usage '--lease "12": must be 16' kv put /x 1 --lease 12
usage '--ttl "99ms": must be from' kv put /x 1 --ttl 99ms
usage '--ttl "25h": must be from' kv cas /x 1 --rev 1 --ttl 25h
usage 'exclude each other' kv put /x 1 --ttl 1s --lease 0123456789abcdef
usage 'needs --name' cluster init n1=h:1 n2=h:2
usage 'has the members' cluster init --from n1.bundle n1=h:1
usage 'needs --member' cluster init --name n1
usage 'member "n1": must be NAME=HOST:PORT' cluster init --name n1 --member n1
usage 'member "=h:1"' cluster init --name n1 n1=h:1 =h:1
usage 'needs --address' cluster join --token x
usage 'needs --token' cluster join --address h:1
usage 'needs --name' token create
usage 'needs --credentials' client enroll --token x
usage 'needs --token' client enroll --credentials x
usage '--role "king": must be' token create --name n1 --role king
usage 'needs --from' recover --name n1 --member n1=h:1
usage 'cluster promote: needs NAME' cluster promote
usage 'blixard: lease keep 12: must be a lease id' lease keep 12
usage 'config get a/b: a setting is a name' config get a/b
# Of each verb in the table of the command, which it prints as JSON. tests/live/schema.py checks the
# help and the errors of each in JSON.
run 0 kv put --help -o json && json out '.verbs | length == 1'
xs=()
for _ in {1..100}; do xs+=(x); done # more than any verb takes
run 0 --help -o json && json out '.verbs | length > 70'
jq -r '.verbs[] | [.noun + (if .verb then " " + .verb else "" end), .arguments_min,
	.arguments_max // "any"] | @tsv' "$dir/out" >"$dir/table"
while IFS=$'\t' read -r words least most; do
	# shellcheck disable=SC2086
	set -- $words
	usage 'unknown option --nosuch' "$@" --nosuch
	usage '--output "xml"' "$@" "${xs[@]:0:least}" -o xml
	[ "$least" -eq 0 ] || usage 'needs ' "$@"
	[ "$most" = any ] || usage 'one argument too many' "$@" "${xs[@]:0:most+1}"
done <"$dir/table"
[ "$(wc -l <"$dir/table")" -ge 70 ] || no "the table has too few verbs"
run 2 -o json kv && json err '.error.message == "needs a verb"'
run 2 -o json kv get --nope /x && no_out
json err '.error | .code == -1 and .name == "BLX_EINVAL" and .outcome == "none" and .revision == 0'
run 2 kv get --nope $'/\xff' -ojson
json err '.error.message == "unknown option --nope"'

# ---- nobody there: the message names the socket, and asks
run 1 kv get /x && no_out
err "blixard: kv get /x: cannot connect: connect unix:$dir/none.sock: No such file or directory; is the member"
err 'start the member, or name its socket with --socket'
run 1 kv get /x --socket 127.0.0.1:1 && err 'use --socket tls://127.0.0.1:1 with --credentials'
run 1 config get quota.keys && err 'config get quota.keys: cannot connect: '
# Options of all verbs stand before or behind; the last one counts.
run 1 -o json kv get /x && json err '.error.name == "BLX_ECONNECT"'
run 1 kv -o json get /x && json err '.error.name == "BLX_ECONNECT"'
run 1 kv get /x -o table -o json && json err '.error.name == "BLX_ECONNECT"'
run 1 -o json kv get /x --output=table && err 'blixard: kv get /x: cannot connect'
run 2 kv get /x -o && err '-o needs table|json'
run 1 --socket "$dir/other.sock" kv put /x 1 && err "$dir/other.sock"
run 1 --socket "unix:$dir/other.sock" kv put /x 1 && err "connect unix:$dir/other.sock"
run 1 kv put /x --timeout=10s -- -5 && err 'start the member'
run 1 cluster status -o json && no_out
json err '.error | .code == -25 and .name == "BLX_ECONNECT" and (.message | contains("none.sock"))'
for verb in 'kv ls' 'kv rm /x' 'kv cas /x 1 --rev 0' 'cluster members' 'cluster leave' \
	'cluster transfer' 'cluster remove n' 'snapshot save f'; do
	# shellcheck disable=SC2086
	run 1 $verb
	err 'start the member'
done
run 1 kv get $'/a\x1b[2J' && err '/a\x1b[2J:'

# ---- input: checked before anything is asked
head -c 1048577 /dev/zero >"$dir/big"
input=$dir/big run 1 kv put /x - && err 'standard input: more than 1048576 bytes'
head -c 1048576 /dev/zero >"$dir/big"
input=$dir/big run 1 kv put /x && err 'start the member'
printf 'if-absent /x\nputt /x 1\n' >"$dir/txn"
input=$dir/txn run 2 kv txn && err 'standard input: line 2: unknown word "putt"'
run 2 kv txn "$dir/txn" && err "$dir/txn: line 2"
run 4 kv txn "$dir/absent" && err 'No such file'
run 1 kv txn "$dir" && err 'is a directory'
! grep -q 'disk error' "$dir/err" || no "$what: blames the disk"
printf 'put /x 1\n' >"$dir/txn"
run 1 kv txn "$dir/txn" && err 'start the member'

# ---- output that cannot be written is a failure
code=0
"$blixard" version >/dev/full 2>"$dir/err" || code=$?
[ "$code" -eq 1 ] && grep -q 'No space left' "$dir/err" || no "a full output: exit code $code"
code=0
"$blixard" version >&- 2>"$dir/err" || code=$?
[ "$code" -eq 1 ] || no "a closed output: exit code $code"
mkfifo "$dir/fifo"
: <"$dir/fifo" & # opens it, and goes away
exec 9>"$dir/fifo"
wait $!
code=0
"$blixard" version >&9 2>"$dir/err" || code=$?
exec 9>&-
[ "$code" -eq 1 ] && grep -q 'Broken pipe' "$dir/err" || no "a broken pipe: exit code $code"

# ---- configuration of a member
run 2 node run --config "$dir/absent.conf" && err 'absent.conf: No such file'
printf 'data-dir = /d\ncolour = red\n' >"$dir/conf"
run 2 node run --config "$dir/conf" && err "$dir/conf:2: unknown key \"colour\""
run 2 node run --election-timeout-ms 5 && err '--election-timeout-ms: "5": must be from 20ms to 1m'
BLIXARD_LOG_LEVEL=loud run 2 node run && err 'BLIXARD_LOG_LEVEL: "loud"'
run 2 node run now && err 'one argument too many'
run 4 node run --data-dir "$dir/nothing" --socket none && no_out
err "error blixard: not found: open $dir/nothing: no member there; make one with cluster init"
mv "$dir/sole/member.json" "$dir/sole/member.json.tmp" # as after an interrupted "cluster init"
run 4 node run --data-dir "$dir/sole" --socket none && err 'make one with cluster init'
run 0 cluster init --data-dir "$dir/sole" n1=127.0.0.1:7401

# ---- files that are no snapshots
run 4 snapshot verify "$dir/absent" && no_out
printf 'not a snapshot' >"$dir/junk"
run 1 snapshot verify "$dir/junk" && no_out && err "$dir/junk"
run 1 snapshot inspect "$dir/junk" -o json && no_out && json err '.error.code < 0'

[ "$failed" -eq 0 ] || exit 1
echo "all as it should be"
