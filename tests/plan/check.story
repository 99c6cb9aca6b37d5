# A service is ready while its check passes. Only changes of that are written.
given host a
given host b
when web fails its check on a
given web runs on a check {"command":["/probe"],"every":1000,"fall":3,"rise":2,"ready_only":true}
then web is not ready for 60 s
then web says its check fails: /probe has failed
then web has failed 0 times
when web is repaired on a
then web is not ready for 1 s
then web is ready within 2 s
then web has no explanation

# Fewer failures than "fall" change nothing.
when web fails its check on a
then web is ready for 2 s
when web is repaired on a
then web is ready for 5 s
when web fails its check on a
then web is not ready within 4 s

# A member that restarts keeps the verdict until its own probes give another.
when the member of a restarts
then web is not ready for 5 s
when web is repaired on a
then web is ready within 3 s
when the member of a restarts
then web is ready for 10 s

# So does a changed check.
when a client sets check of web to {"command":["/other"],"every":500,"rise":5,"grace":1000}
then web is ready for 10 s

# A new process must pass again.
when a client sets restart of web to 1
then web is not ready for 2 s
then web is ready within 2 s

# A check that the host's list forbids leaves a ready process in use. The next one is not ready, and
# is not restarted.
when the check of web is forbidden on a
then web is ready for 10 s
when a client sets restart of web to 2
then web says its check cannot run: it is not allowed within 2 s
then web is not ready for 60 s
then web has failed 0 times
when a client sets check of web to {"tcp":"none"}
then web is not ready for 10 s
when a client sets check of web to {}
then web is ready within 1 s
then web has no explanation
