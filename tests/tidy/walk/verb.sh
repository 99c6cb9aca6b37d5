#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# The new verb runs, and help and completion know it. usage: verb.sh BLIXARD
set -eux
[ "$("$1" kv quote /a --twice)" = /a/a ]
[ "$("$1" kv quote /a -o json)" = '{"path":"/a"}' ]
"$1" kv quote --help | grep -e '--twice .*print it two times'
"$1" completion line 'blixard kv qu' | grep '^quote'
