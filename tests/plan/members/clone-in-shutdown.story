# A disk does not say that its boot has ended while a unit of that boot still stops.
given web runs on n3 as {"stop_timeout":10000}
given web stops slowly on n3
when host n1 shuts down
when host n2 shuts down
then the member of n1 has ended within 5 s
then the member of n2 has ended within 5 s
when host n3 shuts down
when 5000 ms pass
when the disk of n3 is cloned to the other machine
when host n1 boots
when host n2 boots
when the other machine takes the place of n3
then web runs on the other machine for 14 s
then web runs nowhere within 2 s
then web runs somewhere within 30 s
