#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# The doctor warns of a revocation list and of a CA before they expire, and when they have.
# shellcheck source=tests/live/lib.sh
. "$(dirname "$0")/../lib.sh"

umask 077
mkdir "$dir/tls"
printf '[ca]\ndefault_ca=c\n[c]\ndatabase=%s\ndefault_md=sha256\n' "$dir/index" >"$dir/ca.cnf"
: >"$dir/index"
list() { # OPTION...
	openssl ca -config "$dir/ca.cnf" -keyfile "$dir/ca.key" -cert "$dir/tls/ca.pem" -gencrl "$@" \
		-out "$dir/tls/crl.new" 2>/dev/null
	mv "$dir/tls/crl.new" "$dir/tls/crl.pem"
}
is_quiet() { [[ $(on a doctor) != *"revocation list"* ]]; }

found a
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=ca -days 10 \
	-keyout "$dir/ca.key" -out "$dir/tls/ca.pem" 2>/dev/null
{
	openssl pkey -in "$dir/a/key.pem"
	openssl req -new -key "$dir/a/key.pem" -subj /CN=a |
		openssl x509 -req -CA "$dir/tls/ca.pem" -CAkey "$dir/ca.key" -days 365 \
			-extfile <(echo extendedKeyUsage=serverAuth,clientAuth) 2>/dev/null
} >"$dir/tls/key.pem"
list -crldays 2
member a --tls-dir "$dir/tls"
diagnosed "a revocation list of a expires in 48 h" on a
diagnosed "a CA certificate of a expires in 240 h" on a
list -crlsec 1
diagnosed "a revocation list of a has expired" on a
list -crldays 30
until_true 20 is_quiet
