# The owner's gate is open, so root can start a unit that is down. The bus does not tell the agent.
given host a
given host b
given web runs on a
given web does not start on a
when web crashes
when 10 s pass
when no status of web arrives on a
given the unit of web was started by hand on a

# What the agent read before it closed the gate proves no stop.
when an operator drains a
then web runs nowhere but on a for 5 s
when web is repaired on a
then web runs nowhere but on b within 2 s
