# A colocation leaves a flapping host as a whole, or not at all. A companion follows its partner.
given host a
given db runs on a colocation shop
given app runs on a colocation shop after ["db"]
given stays runs on a colocation old without_quorum "stay"
given beside runs on a colocation old
given main runs on a
given side runs on a constraints [{"kind":"together-with","values":["main"]}]
given host b
given these are never apart: db app
when 15 s pass
when host a is cut off
when 7 s pass
when host a is back
when 10 s pass
when host a is cut off
when 7 s pass
when host a is back
then app runs on b within 5 s
then db runs on b
then main runs on b within 1 s
then side runs on b within 5 s
then beside runs on a for 10 s
then stays runs on a
