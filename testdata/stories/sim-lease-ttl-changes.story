# Two roles swap their TTLs while node a holds both seats. Then a is cut off in the middle of two turns. Holder and
# taker both go by the TTL of the tenure, so s1 moves after 6 seconds and s2 after 30. The next tenures have the new TTLs.
# Node b stays cordoned until after the cut, since a would give it a seat that is between two turns.
seed 2
ttl 30s
nodes a b
seats s1 s2
mail 1s
for 1m10s
at 1s lease seat=s1 for=6s
at 2s drain node=b for=16s
at 16s crash node=a how=in-place for=100ms
at 19s turns seat=s1 how=steady times=1 for=50s
at 19s turns seat=s2 how=steady times=1 for=50s
at 19s burst seat=s1 times=1
at 19s burst seat=s2 times=1
at 27s lease seat=s1
at 27s lease seat=s2 for=6s
at 32s holds node=a seat=s1 for=6s
at 32s holds node=a seat=s2 for=30s
at 33s cut node=a for=35s
at 53s holds node=b seat=s1 for=30s
at 67s holds node=b seat=s2 for=6s
