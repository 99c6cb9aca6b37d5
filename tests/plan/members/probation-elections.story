# The count of lapses, the probation and the stable time all outlast elections.
given web runs on n3 as {}
when 25000 ms pass
when n1 and n2 take turns to lead every 4000 ms
when the link between n1 and n3 is cut
when the link between n2 and n3 is cut
when 13000 ms pass
when the links are mended
then web is ready on n3 within 7 s
then the probation of n3 is Warned for 5 s
when the link between n1 and n3 is cut
when the link between n2 and n3 is cut
when 13000 ms pass
when the links are mended
then web is ready on another host than n3 within 7 s
then the probation of n3 is Recovering within 3 s
then the probation of n3 is Recovering for 285 s
then the probation of n3 is None within 25 s
then there is no checkpoint within 5 s
