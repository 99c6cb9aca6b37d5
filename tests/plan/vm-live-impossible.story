# A drain ends although the guest cannot be copied.
given host a
given host b
given the VM web runs on a

# A port that cannot be reached makes the same migration cold.
given a firewall keeps copies of web from b
when an operator drains a
then web runs on b within 10 s
then the migration of web succeeded within 2 s
then the guest of web has booted 2 times
when an operator undrains a

# Any other failure may pass, so the guest gets a second attempt.
given copies of web fail on a
when an operator drains b
then the migration of web failed: could not be copied within 10 s
then the migration of web has continued
then web runs nowhere but on b for 45 s
then the guest of web has booted 2 times
then web runs on a within 30 s
then the migration of web succeeded within 2 s
then the guest of web has booted 3 times
