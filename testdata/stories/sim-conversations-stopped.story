# A seat runs four turns that make no calls, so that only their contexts can end them. A person
# stops one conversation, then the seat. Later it moves while it is full, and its node is killed.
seed 9
ttl 15s
nodes a b c
seats s1
mail 1h
for 50s
at 0s concurrency seat=s1 times=4
at 10s turns seat=s1 how=hang times=12 for=30s
at 10s burst seat=s1 times=24
at 17s runs seat=s1 times=4
at 18s interrupt seat=s1
at 25s runs seat=s1 times=4
at 26s pause seat=s1 how=turn for=3s
at 27s runs seat=s1
at 30s burst seat=s1 times=16
at 31s move seat=s1 to=a
at 31s move seat=s1 to=b
at 40s crash node=a how=in-place for=1s
at 40s crash node=b how=in-place for=1s
