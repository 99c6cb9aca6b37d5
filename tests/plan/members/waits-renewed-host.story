# A host that returns gets its lease only when its silence has no checkpoint. Otherwise the next
# leader would end the fence early.
given web runs on n3 as {}
when n1 becomes the leader
when the link between n1 and n3 is cut
when the link between n2 and n3 is cut
when 22000 ms pass
when the links are mended
then web runs nowhere
then web has a process on n3 within 5 s
when 3000 ms pass
when the link between n1 and n3 is cut
when the link between n2 and n3 is cut
when n2 becomes the leader
then web has a process on n3 for 7 s
then web runs nowhere within 4 s
then web runs nowhere for 15 s
then web runs somewhere within 7 s
