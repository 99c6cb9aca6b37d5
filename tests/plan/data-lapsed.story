# A host refuses its directory just after a lost lease. No start follows, so it must report that.
given host a
when the directory /d on a is filled
given db runs on a data {"path":"/d"}
when host a is cut off
when 11 s pass
when the directory /d on a is wiped
when host a is back
then db says /d on a is empty within 20 s
