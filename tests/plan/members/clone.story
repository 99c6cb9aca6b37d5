# A clone takes the place of its original, and the log shows no difference between them. The clone
# gets no lease until the original's unit must be dead, also under a new leader. Then the original
# returns in the same way.
given the setting health.failed_after is 2m
given web runs on n3 as {}
given web stops slowly on n3
when n1 becomes the leader
when 3000 ms pass
when the disk of n3 is cloned to the other machine
when the other machine takes the place of n3
then web is not ready: n3 clone within 3 s
when n2 becomes the leader
then web runs on the other machine for 12 s
then web is ready on n3 within 15 s
# A second lapse would put the host on probation.
when an operator undrains n3
given web stops slowly on n3
when the other machine takes the place of n3
then web runs on the other machine for 15 s
then web is ready on n3 within 15 s
