# The answers to a node come late, and then it is cut off during a turn. Its pulse counts from when a renewal was sent.
seed 5
ttl 15s
nodes a b
seats s1
mail 2s
for 30s
at 0s failover seat=s1 how=quick
at 9s turns seat=s1 how=steady times=1 for=20s
at 9s burst seat=s1 times=1
at 15s slow seat=s1 how=answer times=2 for=700ms
at 17s cut seat=s1 for=8s
