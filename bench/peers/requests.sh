# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154,SC2034 # the variables are of the rig
# The end of a rig. Prints its directory and the prefix of its network namespaces, then runs each line of its
# input, and answers "STATUS OUTPUT".
echo "0 $dir $net"
set +e
while read -r line; do
	asked_at=$SECONDS
	output=$(
		set -e
		eval "$line" </dev/null
	)
	echo "$? ${output//$'\n'/ }"
done
