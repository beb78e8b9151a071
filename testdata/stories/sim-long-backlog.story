# A seat has more mail than its agent can work off in three minutes. That is no fault of the fleet.
seed 5
ttl 15s
nodes a
seats s1
mail 10s
for 2s
at 1s burst seat=s1 times=450
