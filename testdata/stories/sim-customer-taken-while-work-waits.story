# A turn calls the shop, and then asks a colleague who is paused. The person who takes the conversation has to learn of
# the calls, since the customer has not been told of them.
seed 5
ttl 15s
nodes a b
seats s1 s2
mail 1h
for 45s
at 4s pause seat=s2 for=30s
at 5s turns seat=s1 how=ask times=1 for=10ms
at 5s write seat=s1 in=T1 times=3
at 20s take seat=s1 in=T1 for=5s
