# Two roles swap their failover while node a runs a long turn on each. Then a is cut off. Holder and taker both go by the
# tenure, so s1 moves at once and s2 when its lease has lapsed. The next tenures are as the roles ask.
# Node b stays cordoned until just before the cut, since a would give it a seat that is between two turns.
seed 2
ttl 30s
nodes a b
seats s1 s2
mail 1s
for 1m10s
at 1s failover seat=s1 how=quick
at 2s drain node=b for=15s
at 19s turns seat=s1 how=steady times=1 for=50s
at 19s turns seat=s2 how=steady times=1 for=50s
at 19s burst seat=s1 times=1
at 19s burst seat=s2 times=1
at 27s failover seat=s1 how=patient
at 27s failover seat=s2 how=quick
at 32s holds node=a seat=s1 how=quick
at 32s holds node=a seat=s2 how=patient
at 33s cut node=a for=35s
at 35.5s holds node=b seat=s1 how=patient
at 50s holds node=a seat=s2 how=patient
at 67s holds node=b seat=s2 how=quick
