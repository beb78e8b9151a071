# Dropped mail gets its apology in Slack, and runs no turn, although its node dies before it has posted.
seed 2
ttl 15s
nodes a
seats s1
mail 40s
for 45s
at 500ms turns seat=s1 how=fail times=20
at 25s lose node=a stream=WORK how=write times=50
at 25s drop times=4
at 35s crash node=a for=2s
