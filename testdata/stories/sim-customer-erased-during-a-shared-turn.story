# An erasure stops a turn that two customers share. The other's mail runs again, and his next must not overtake it.
seed 5
ttl 15s
nodes a b
seats s1
mail 1h
for 30s
at 4s pause seat=s1 for=2s
at 5s turns seat=s1 how=steady times=1 for=20s
at 5s write seat=s1 in=T1 times=1
at 5s write seat=s1 in=T1 how=guest times=1
at 10s write seat=s1 in=T1 times=1
at 12s erase seat=s1 in=T1
