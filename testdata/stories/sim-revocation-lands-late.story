# The renewals of a's pulse are lost while its turn makes calls, and all its other writes land. The revocations of b
# land late. The turn waits from the lapse on, and b takes the seat only when a revocation is stored.
seed 6
ttl 30s
nodes a b
seats s1 s2
mail 2s
for 30s
at 0s failover seat=s1 how=quick
at 0s failover seat=s2 how=quick
at 0s place seat=s1 to=a for=14s
at 0s place seat=s2 to=a for=14s
at 12s turns seat=s1 how=steady times=1 for=20s
at 12s turns seat=s2 how=steady times=1 for=20s
at 12s burst seat=s1 times=1
at 12s burst seat=s2 times=1
at 14.5s lose node=a stream=PULSES how=write times=60
at 14.5s late node=b stream=REVOCATIONS times=30 for=2s
at 17.5s holds node=a seat=s1 how=quick
at 19.5s holds node=b seat=s1 how=quick
