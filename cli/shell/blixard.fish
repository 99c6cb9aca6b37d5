# SPDX-License-Identifier: Apache-2.0
# Completion for fish. Source it, or install it as completions/blixard.fish.
function __blixard_complete
    set -l line (commandline --current-process --cut-at-cursor | string collect)
    set -l program (commandline --current-process --tokenize)[1]
    set program (string replace -r '^~' -- $HOME $program)
    command -q $program; or return
    set -l answer (command $program completion line -- "$line" 2>/dev/null)
    if test "$answer[1]" = files
        __fish_complete_path (commandline --current-token --cut-at-cursor)
    end
    set -e answer[1]
    printf '%s\n' $answer | string replace -rf '\t[^\t]*\t' '\t'
end
complete -c blixard -f -a '(__blixard_complete)'
