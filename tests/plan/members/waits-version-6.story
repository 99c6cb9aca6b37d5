# An older leader would grant a renewal and leave the checkpoint, so none is written. A clean transfer
# hands the silences over, but any other election begins the waits again.
given the members support version 6
given web runs on n3 as {}
when n1 becomes the leader
when host n3 is switched off
then there is no checkpoint for 10 s
when n2 becomes the leader
then there is no checkpoint for 10 s
when n1 becomes the leader
then web runs nowhere for 7 s
then web runs somewhere within 5 s
