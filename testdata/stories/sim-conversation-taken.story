# A person takes a conversation while its turn runs, and replies. The seat moves, and then its node is killed: each new
# holder has to keep the customer's mail. What came after her last reply runs when she returns the conversation,
# and before the mail that arrives while a slow holder is sending it to the inbox again.
seed 5
ttl 15s
nodes a b
seats s1
mail 1h
for 45s
at 5s turns seat=s1 how=steady times=1 for=10s
at 5s write seat=s1 in=T1 times=2
at 8s take seat=s1 in=T1 for=32s
at 9s reply seat=s1 in=T1
at 10s write seat=s1 in=T1 times=1
at 12s move seat=s1 to=a
at 12s move seat=s1 to=b
at 17s write seat=s1 in=T1 times=2
at 19s reply seat=s1 in=T1
at 19.2s crash seat=s1 how=in-place for=1s
at 21s write seat=s1 in=T1 times=3
at 39s slow seat=s1 times=4 for=200ms
at 40.4s write seat=s1 in=T1 times=1
at 40.7s write seat=s1 in=T1 times=1
at 41s write seat=s1 in=T1 times=1
at 41.3s write seat=s1 in=T1 times=1
at 41.6s write seat=s1 in=T1 times=1
at 41.9s write seat=s1 in=T1 times=1
at 42.2s write seat=s1 in=T1 times=1
at 42.5s write seat=s1 in=T1 times=1
at 44s reply seat=s1 in=T1 how=keep-agent
