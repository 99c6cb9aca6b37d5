# After a promotion, a node of the same name has neither the data nor an acceptance.
given host a
when the directory /d on a is filled
when the directory /r on a is filled
given db runs on a data {"path":"/d"}
given mail runs on a data {"path":"/r","replicated":true}
when cluster west takes over
given host a
when the old primary reports that it is halted
then db says its data is on a@ within 5 s
then mail says no node has a current copy within 5 s
then db runs nowhere for 10 s
when a client sets data_accepted of db to a
then db runs on a within 3 s
