# SPDX-License-Identifier: Apache-2.0
# Completion for bash. Source it, or install it as completions/blixard.
_blixard()
{
	local answer line rest
	COMPREPLY=()
	mapfile -t answer < <(command "${1/#\~/$HOME}" completion line -- \
		"${COMP_LINE:0:COMP_POINT}" 2>/dev/null)
	if [[ ${answer[0]-} == files ]]; then
		compopt -o default
	fi
	# Bash replaces only $2, which begins after the last ":" or "=" of the word.
	for line in "${answer[@]:1}"; do
		rest=${line#*$'\t'}
		COMPREPLY+=("$2${rest%%$'\t'*}")
	done
	if [[ ${#COMPREPLY[@]} == 1 && ${COMPREPLY[0]} == */ ]]; then
		compopt -o nospace
	fi
}
complete -F _blixard blixard
