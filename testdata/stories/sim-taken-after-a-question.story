# A turn asks a colleague, and a person takes its conversation before it ends. The customer writes on, while the broker's clock
# steps back. After the return the agent has to read all of that mail, in order, although its first turn had asked already.
seed 5
ttl 15s
nodes a
seats s1 s2
mail 1h
for 20s
at 5s turns seat=s1 how=ask times=1 for=30s
at 5s write seat=s1 in=T1 times=1
at 13s take seat=s1 in=T1 for=5s
at 14s write seat=s1 in=T1 times=2
at 15s wall for=-10m
at 16s write seat=s1 in=T1 times=2
