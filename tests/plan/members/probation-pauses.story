# Pauses of the leader that no lease can expire from excuse no lapse.
given web runs on n3 as {}
when n1 becomes the leader
when 25000 ms pass
when the link between n1 and n3 is cut
when the link between n2 and n3 is cut
when 6000 ms pass
when the member of n1 is paused for 900 ms
when 2600 ms pass
when the member of n1 is paused for 900 ms
when 2600 ms pass
when the member of n1 is paused for 900 ms
when 2600 ms pass
when the links are mended
when the member of n1 is paused for 900 ms
when 2600 ms pass
when the member of n1 is paused for 900 ms
when 2600 ms pass
when the member of n1 is paused for 900 ms
when 2600 ms pass
when the member of n1 is paused for 900 ms
when 2600 ms pass
then the probation of n3 is Warned
then the probation of n2 is None
