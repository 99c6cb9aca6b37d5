# A member passes a write to the leader, and restarts before the answer. It must not take that
# answer for the one to a request of its new run, here a transaction whose guard fails.

> members 3
> lead A
ok
> run 1000

# Nothing commits during two runs of B, so both make the same calls.

> stall A 1500
> stall C 1500
> restart B 1
> async put B 1 10
> run 20
> restart B 1
> both B 1 2
conflict, not done
> get A 2
not found
