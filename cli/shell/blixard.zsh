#compdef blixard
# SPDX-License-Identifier: Apache-2.0
# Completion for zsh. Source it after compinit, or install it as _blixard in $fpath.
_blixard()
{
	local -a answer fields described plain directories
	local line program=${(Q)words[1]} code=1
	answer=("${(@f)$(command "${program/#\~/$HOME}" completion line -- \
		"${(j: :)words[1,CURRENT-1]} $QIPREFIX$PREFIX" 2>/dev/null)}")
	for line in "${(@)answer[2,-1]}"; do
		fields=("${(@ps:\t:)line}")
		if [[ -n $fields[3] ]]; then
			described+=("$fields[1]:$fields[3]")
		elif [[ $fields[1] == */ ]]; then
			directories+=("$fields[1]")
		else
			plain+=("$fields[1]")
		fi
	done
	(($#described)) && _describe blixard described && code=0
	compadd -a plain && code=0
	compadd -S '' -a directories && code=0
	if [[ $answer[1] == files ]]; then
		compset -P '--*='
		_files && code=0
	fi
	return code
}
if [[ $zsh_eval_context[-1] == loadautofunc ]]; then
	_blixard "$@"
else
	compdef _blixard blixard
fi
