# A host returns just before an election, so its stable time has no checkpoint. Its next lapse counts,
# although the new leader has never renewed its lease.
given web runs on n3 as {}
when n1 becomes the leader
when 25000 ms pass
when the link between n1 and n3 is cut
when the link between n2 and n3 is cut
when 13000 ms pass
when the links are mended
then web is ready on n3 within 7 s
then the probation of n3 is Warned
when the link between n1 and n3 is cut
when the link between n2 and n3 is cut
when n2 becomes the leader
then the probation of n3 is Flapping within 12 s
