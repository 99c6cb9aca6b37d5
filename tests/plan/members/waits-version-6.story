# An older leader would grant a renewal and leave the checkpoint, so none is written, and an election
# begins the waits again.
given the members support version 6
given web runs on n3 as {}
when n1 becomes the leader
when host n3 is switched off
then there is no checkpoint for 20 s
when n2 becomes the leader
then web runs nowhere for 29 s
then web runs somewhere within 3 s
