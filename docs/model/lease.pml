/* One lease: claimed, renewed, released and fenced by compare-and-set on the
 * newest event of its family; lapsed by the log clock; counted by its holder
 * from before each send (docs/design/leases.md). The cursor of the seat's
 * mailbox is in it as one word, for the wall behind the lease; cursor.pml has
 * it in full.
 *
 * Why the abstractions are sound:
 *
 * - Sequences are not numbered. All that is ever asked of one is whether it is
 *   still the family's newest. A write in flight for which it is not any more
 *   will be refused, and its sender has learned nothing yet: it is dropped at
 *   once, and what the sender believes stays as it was.
 * - Time is ticks, of which only ages are kept, each up to the bound at which it
 *   decides something. A node may be scheduled as late as one likes: that is
 *   every pause that its clocks count. Its clocks may also miss ticks: up to
 *   BOUND of them since a proof are the drift that the bound is for; more are a
 *   pause that no clock shows (a virtual machine's), the one fault that may
 *   break the argument of time. Then the cursor is the wall.
 * - An answer may come late, or never. A write that is repeated until answered
 *   is one whose answer comes late; one that is given up (late) lands whenever
 *   it likes, also after its sender's death, or not at all.
 * - A sample of the log clock is one step: a clock read later than the head
 *   only makes events look younger.
 * - A process that crashed is nobody (DEAD): a restart is another incarnation,
 *   and which dead one a lease names makes no difference.
 * - Of the witnesses, only two matter: that of the process which the lease
 *   names, and that of a late claim's sender. Each may speak at any time after
 *   its process and the programs have ended, or never. Its node-ended (ENDED) is
 *   outside the family, so a write of the dead process may land after it. A view
 *   that gets the event late is a taker that claims late.
 * - A dead holder's program may run on until its keeper's deadline. It is enough
 *   to follow it while the lease names that holder: a claim over a lapse waits
 *   for the deadline, as for a fence that is open.
 * - A turn is in flight as long as the fence is open, which is the worst case.
 *
 * configuration: PULSE: a claim is patient, or quick: it names its node's pulse
 *
 * - A pulse only keeps a tenure from acting, and adds one ground for a claim:
 *   its revocation. So the run without it covers every other ground, and the
 *   run with it lets the seat's lease stay fresh, which is the worst case. There
 *   a lapse is the holder giving up, and a claim that lands late is one whose
 *   answer never comes. The seat's renewals, its cursor and an operator's fence
 *   can only refuse a write or end a tenure, and are left out.
 * - Only node 0 has a pulse, and only it crashes: a revocation concerns one
 *   node's tenures. A peer may revoke from the first moment that any log clock
 *   could allow. That its own pulse must be on time only makes it wait longer.
 * - A deadline for which the clocks missed more than BOUND promises nothing. It
 *   counts as passed, which allows the node every write that it could make.
 * - A keeper has its node's deadline at once. One that lags has an earlier one,
 *   because the deadline never moves back. It keeps it if the node dies.
 * - A node that has lost its pulse may keep the tenure as long as it likes.
 *
 * Bounds: two nodes, MAXEPOCH claims of the seat and as many of the pulse.
 * Everything else repeats without end.
 */
#ifndef MAXEPOCH
#define MAXEPOCH 3
#endif
#define NODES 2

#define TTL   2 /* the fleet's; the fence is shut from then on (F2) */
#define LONG  2 /* a pulse states this TTL, or one tick */
#define BOUND 1 /* what two clocks may differ by over a TTL */

/* variant: NO_BOUND: assertion: a lease lapses after its TTL alone, with no bound for clocks that drift */
#ifdef NO_BOUND
#define LAPSE TTL
#else
#define LAPSE (TTL + BOUND)
#endif

#define FREE NODES       /* nobody: never claimed, or released */
#define DEAD (NODES + 1) /* an incarnation that crashed */
#define ENDED (NODES + 2) /* and of which the log has a node-ended */

#define NONE     0 /* a lease write in flight, and answered but not heard of */
#define CLAIM    1
#define RENEW    2
#define RELEASE  3
#define CLAIMED  4
#define RENEWED  5

/* The family's newest event says all of a lease (aggregates: Lease). */
byte owner = FREE;
byte epoch = 0;
bool fenced = 0; /* by an operator: not renewable, not free */
byte named = 0;  /* the epoch of the pulse that it names: none if it is patient */

byte cursor = 0; /* the epoch that has the mailbox */
bool orphan = 0; /* a program of the dead holder runs, or is only stopped */
bool calm = 0;   /* faults have ended */

/* A write that its sender gave up, or did not live to see answered. */
byte late = NONE;
byte lateBy = FREE;

#ifdef PULSE
#define WHOLE false
#else
#define WHOLE true /* the seat's lease has its time, all its faults and its cursor */
#endif

typedef Node {
	bool up, held, open; /* the process, its lease, its takeover of the cursor */
	byte ep;     /* of what it holds, or claims */
	byte under;  /* the pulse that this names */
	byte good;   /* age of the newest proof, since before its send */
	byte missed; /* ticks that its clocks missed since */
	byte op;     /* its lease write */
	byte since, sinceMissed; /* as good and missed, of that write */
	bool covers; /* its log clock: a sample covers the newest event, */
	byte unseen; /* which is at least this old */
#ifdef CLOCK_BEFORE_HEAD
	bool asking;
#endif
};
Node n[NODES];

/* Node 0's pulse: its family in the log, and what the node believes. */
typedef Deadline { byte left, missed }; /* ticks by the node's clocks, and those that they missed */
typedef Pulse {
	byte owner = FREE, epoch, ttl, revoked; /* the newest event, and the newest epoch that is revoked */
	byte age; bool revoking;                /* how old that event is, and a revocation in flight */
	byte held, op, stated;                  /* the epoch that the node holds, its write, and that write's TTL */
	byte late, lateBy, lateStated           /* a write that was given up */
};
Pulse p;
Deadline proved, sent, granted; /* of the pulse, of its write, and of the quick tenure's fence and keepers */

#define fresh(pulse) (pulse == 0 || granted.left > 0)
/* variant: PROGRAM_RUNS_ON: assertion with PULSE: a keeper does not stop its program while the pulse is stale */
#ifdef PROGRAM_RUNS_ON
#define runs(pulse) true
#else
#define runs(pulse) fresh(pulse)
#endif
#define blind(i)     (n[i].missed > BOUND)
#define lasts(i)     (n[i].held && n[i].good < TTL)
#define fenceOpen(i) (lasts(i) && fresh(n[i].under))
#define acts(i)      (fenceOpen(i) || (lasts(i) && runs(n[i].under)))
#define mayStart(i)  (fenceOpen(i) && n[i].open) /* a heartbeat is a tick less than the TTL (A1) */
#define renewable(i) (owner == i && epoch == n[i].ep && !fenced)

/* variant: FENCED_IS_FREE: assertion: a fenced lease is claimed without waiting out its time */
#ifdef FENCED_IS_FREE
#define vacant (owner == FREE || fenced)
#else
#define vacant (owner == FREE)
#endif
/* variant: WALL_CLOCK: assertion: lapse judged by the broker's stamp and a wall clock, which can be set */
#ifdef WALL_CLOCK
byte stamp = 0; /* how old the newest event looks by it */
#define lapsed(i) (stamp >= LAPSE)
#elif defined(PULSE)
#define lapsed(i) (owner < NODES -> !n[owner].held && n[owner].op != CLAIMED : !orphan)
#else
#define lapsed(i) (n[i].covers && n[i].unseen >= LAPSE)
#endif
/* variant: HINT_IS_PROOF: assertion: a closed connection counts as the holder's end */
/* variant: PROOF_OF_THE_NODE: assertion: the end of a process frees the leases of its node's next one too */
#if defined(HINT_IS_PROOF)
#define ended (owner == ENDED || !calm)
#elif defined(PROOF_OF_THE_NODE)
bool reborn[NODES]; /* an earlier process of the node has crashed */
#define ended (owner == ENDED || (owner < NODES && reborn[owner]))
#else
#define ended (owner == ENDED)
#endif
/* variant: TAKEN_BEFORE_REVOKED: assertion with PULSE: a seat is claimed while the revocation is only sent */
/* variant: REVOKES_PATIENT: assertion with PULSE: a revocation frees the node's patient tenure too */
/* variant: REVOKES_NEXT_PULSE: assertion with PULSE: a revocation frees a tenure under the node's next pulse too */
#if defined(TAKEN_BEFORE_REVOKED)
#define overRevoked (named > 0 && (named <= p.revoked || p.revoking))
#elif defined(REVOKES_PATIENT)
#define overRevoked (owner == 0 && p.revoked > 0 && named <= p.revoked)
#elif defined(REVOKES_NEXT_PULSE)
#define overRevoked (named > 0 && p.revoked > 0)
#else
#define overRevoked (named > 0 && named <= p.revoked) /* that pulse, or a later one */
#endif
#define claimable(i) (epoch < MAXEPOCH && owner != i && (vacant || ended || lapsed(i) || overRevoked))

/* One admitted holder: whose fence is open or whose program runs has the newest
 * epoch, unless its clocks missed more than the bound. */
#define exclusive(i) (!acts(i) || blind(i) || n[i].ep == epoch)
#define older(age, max) age = (age < max -> age + 1 : age)

inline set(d, ticks, lost) { d.left = ticks; d.missed = lost }
inline idle(i) { n[i].op = NONE; n[i].since = 0; n[i].sinceMissed = 0 }
inline pulseIdle() { p.op = NONE; p.stated = 0; set(sent, 0, 0) }
inline pulseLost() { p.held = 0; set(proved, 0, 0) }
inline pulseGivenUp(by) { p.late = p.op; p.lateBy = (p.op == CLAIM -> by : 0); p.lateStated = p.stated }

inline forget(i) {
	if :: n[i].held && n[i].under > 0 && !(orphan && named > 0) -> set(granted, 0, 0) :: else fi;
	n[i].held = 0; n[i].open = 0; n[i].ep = 0; n[i].under = 0; n[i].good = 0; n[i].missed = 0
}

inline orphanEnds() { if :: orphan && named > 0 -> set(granted, 0, 0) :: else fi; orphan = 0 }

inline succeed(by, pulse) { /* no program runs beside its successor */
	assert(!(orphan && (owner == ENDED || (overRevoked && runs(named)))));
	orphanEnds(); owner = by; named = pulse; fenced = 0
}

/* An event of the family is stored: the check of no other write fits any more,
 * and no sample covers the newest event. */
inline newEvent() { d_step {
	for (k : 0 .. NODES - 1) {
		n[k].covers = 0;
#ifdef CLOCK_BEFORE_HEAD
		if :: n[k].asking :: else -> n[k].unseen = 0 fi;
#else
		n[k].unseen = 0;
#endif
		if
		:: n[k].op == CLAIM -> idle(k); forget(k)
		/* variant: RENEW_UNCHECKED: assertion: a renewal is appended whoever has the lease by then */
#ifndef RENEW_UNCHECKED
		:: n[k].op == RENEW -> idle(k)
#endif
		:: n[k].op == RELEASE -> idle(k)
		:: else
		fi
	}
	late = NONE; lateBy = FREE;
#ifdef WALL_CLOCK
	stamp = 0;
#endif
	for (k : 0 .. NODES - 1) { assert(exclusive(k)) }
	k = 0
} }

inline proven(i) {
	n[i].good = n[i].since; n[i].missed = n[i].sinceMissed;
	/* variant: COUNT_FROM_ANSWER: assertion: the holder counts from the answer, not from before the send */
#ifdef COUNT_FROM_ANSWER
	n[i].good = 0; n[i].missed = 0;
#endif
	idle(i);
	assert(exclusive(i))
}

/* A quick tenure's fence and keepers get the deadline of the pulse that it names. */
inline grant() {
	if
	/* variant: RESUMES_UNDER_NEW_PULSE: assertion with PULSE: a tenure whose pulse was revoked goes on under the next */
#ifdef RESUMES_UNDER_NEW_PULSE
	:: n[0].held && n[0].under > 0 && n[0].under <= p.revoked && p.held > 0 -> set(granted, proved.left, proved.missed)
#endif
	:: n[0].held && n[0].under > 0 && n[0].under == p.held -> set(granted, proved.left, proved.missed)
	:: else
	fi
}

proctype node(byte i) {
	byte k;
	do
	/* -- the process ------------------------------------------------------ */
	:: atomic { !n[i].up -> n[i].up = 1 }
	:: atomic { n[i].up && !calm && (WHOLE || i == 0) -> /* it crashes; what it sent may land yet */
		if
		:: WHOLE && late == NONE && (n[i].op == CLAIM || n[i].op == RENEW || n[i].op == RELEASE) ->
			late = n[i].op; lateBy = DEAD
		:: late != NONE && lateBy == i -> lateBy = DEAD
		:: else
		fi;
#ifndef LIVE
		if :: owner == i -> orphan = lasts(i) :: else fi;
#endif
		if :: owner == i -> owner = DEAD :: else fi;
		if
		:: i == 0 ->
			if :: p.late == NONE && p.op != NONE && p.op <= RELEASE -> pulseGivenUp(DEAD) :: else fi;
			if :: p.late == CLAIM -> p.lateBy = DEAD :: else fi;
			if :: p.owner == 0 -> p.owner = DEAD :: else fi;
			pulseLost(); pulseIdle()
		:: else
		fi;
#ifdef PROOF_OF_THE_NODE
		reborn[i] = 1;
#endif
		forget(i); idle(i); n[i].up = 0; n[i].covers = 0; n[i].unseen = 0;
#ifdef CLOCK_BEFORE_HEAD
		n[i].asking = 0
#endif
	}

	/* -- the log clock: the head first, then the clock ---------------------- */
	/* variant: CLOCK_BEFORE_HEAD: assertion: a sample reads the clock first, and then the log's head */
#ifdef CLOCK_BEFORE_HEAD
	:: atomic { n[i].up && !n[i].covers && !n[i].asking -> n[i].asking = 1 }
	:: atomic { n[i].asking -> n[i].asking = 0; n[i].covers = 1 }
#else
	:: atomic { WHOLE && n[i].up && !n[i].covers && owner != FREE && owner != i -> n[i].covers = 1 }
#endif

	/* -- claim (L3, L6): epoch and check come from one read ------------------ */
	:: atomic { n[i].up && !n[i].held && n[i].op == NONE && claimable(i) ->
		n[i].op = CLAIM; n[i].ep = epoch + 1;
		if :: true :: i == 0 && p.held > 0 -> n[i].under = p.held fi;
		/* variant: EPOCH_FROM_VIEW: assertion: the next epoch is taken from a projection that may lag */
#ifdef EPOCH_FROM_VIEW
		if :: true :: epoch > 0 -> n[i].ep = epoch fi
#endif
	}
	:: atomic { n[i].op == CLAIM -> /* stored */
		assert(n[i].ep > epoch); /* epochs rise */
		succeed(i, n[i].under); n[i].op = CLAIMED; epoch = n[i].ep; newEvent()
	}
	:: atomic { n[i].op == CLAIMED -> n[i].held = 1; if :: i == 0 -> grant() :: else fi; proven(i) }
	:: atomic { n[i].op == CLAIMED && !calm -> idle(i); forget(i) } /* never heard of */

	/* -- renew (L8, A2) ------------------------------------------------------- */
	:: atomic { n[i].held && n[i].op == NONE && n[i].good > 0 ->
		if
		:: renewable(i) -> n[i].op = RENEW
		:: else -> forget(i)
		fi
	}
	:: atomic { n[i].op == RENEW -> /* stored */
		assert(owner == i && epoch == n[i].ep); /* nobody renews another's tenure */
		n[i].op = RENEWED; newEvent()
	}
	:: atomic { n[i].op == RENEWED ->
		if
		:: n[i].held -> proven(i)
		:: else -> idle(i)
		fi
	}
	:: atomic { n[i].op == RENEWED && !calm -> /* never heard of: renewed anew */
		idle(i)
		/* variant: COUNT_FROM_REPEAT: assertion: a renewal stored at its first send proves time from its repeat */
#ifdef COUNT_FROM_REPEAT
		; n[i].op = RENEWED
#endif
	}

	/* -- give up and give back (A3, H5, L4) ------------------------------------ */
	:: atomic { n[i].held && (!lasts(i) || !calm) && n[i].op != RENEWED ->
		forget(i); idle(i)
	}
	:: atomic { n[i].up && !n[i].held && n[i].op == NONE && owner == i -> n[i].op = RELEASE }
	:: atomic { n[i].op == RELEASE -> owner = FREE; fenced = 0; named = 0; newEvent() } /* stored */

	/* -- no answer: the write is given up ---------------------------------------- */
	:: atomic { WHOLE && !calm && late == NONE && n[i].op != NONE && n[i].op <= RELEASE ->
		late = n[i].op; lateBy = i;
		if :: n[i].op == CLAIM -> forget(i) :: else fi;
		/* variant: RELEASE_UNDONE_BY_READ: assertion: a release of unknown outcome that a read does not show is taken back */
#ifdef RELEASE_UNDONE_BY_READ
		if :: n[i].op == RELEASE && !fenced -> n[i].held = 1; n[i].ep = epoch :: else fi;
#endif
		idle(i)
	}

	/* -- the wall: the cursor is taken over once, and checked by each attempt ----- */
	:: atomic { WHOLE && n[i].held && !n[i].open ->
		if
		:: cursor < n[i].ep -> cursor = n[i].ep; n[i].open = 1
		:: else -> forget(i); idle(i)
		fi
	}
	:: atomic { mayStart(i) && (!calm || cursor != n[i].ep) ->
		if
		/* variant: ATTEMPT_UNCHECKED: assertion: a turn starts on the lease alone, whoever took the cursor over */
#ifdef ATTEMPT_UNCHECKED
		:: true -> assert(cursor == n[i].ep)
#else
		:: cursor == n[i].ep -> assert(cursor == n[i].ep) /* admitted */
#endif
		:: cursor != n[i].ep -> forget(i); idle(i) /* refused: it is fenced */
		fi
	}
	od
}

/* What is due within the tick once faults have ended. */
#define due(i) (!n[i].up || n[i].op != NONE || \
	(n[i].held && (n[i].good > 0 || !n[i].open)) || \
	(!n[i].held && owner != FREE && owner != i && !n[i].covers) || \
	(!n[i].held && (owner == i || claimable(i))))

proctype world() {
	byte k;
	do
	/* What was given up lands, or never does. */
	:: atomic { late == CLAIM -> epoch++; assert(epoch <= MAXEPOCH); succeed(lateBy, 0); newEvent() }
	:: atomic { late == RENEW -> newEvent() }
	:: atomic { late == RELEASE -> orphanEnds(); owner = FREE; fenced = 0; named = 0; newEvent() }
	:: atomic { late != NONE -> late = NONE; lateBy = FREE }

#ifndef LIVE /* the seat must be served without any witness */
	/* A keeper kills its program. A witness speaks, and node-ended is stored. */
	:: atomic { orphan -> orphanEnds() }
	/* variant: WITNESS_IGNORES_PROGRAMS: assertion: the witness speaks when its node has ended, whatever the programs do */
	/* variant: PULSE_WITNESS_IGNORES_PROGRAMS: assertion with PULSE: the witness speaks while a quick seat's program runs */
#if defined(WITNESS_IGNORES_PROGRAMS)
	:: atomic { owner == DEAD -> owner = ENDED }
#elif defined(PULSE_WITNESS_IGNORES_PROGRAMS)
	:: atomic { owner == DEAD && (!orphan || (named > 0 && runs(named))) -> owner = ENDED }
#else
	:: atomic { owner == DEAD && !orphan -> owner = ENDED }
#endif
	:: atomic { late == CLAIM && lateBy == DEAD -> lateBy = ENDED }
#endif

	/* An operator fences the tenure, once. */
	:: atomic { WHOLE && owner != FREE && !fenced && !calm -> fenced = 1; newEvent() }

	/* Time. Once faults have ended, a tick is as long as what is due takes. */
	:: atomic { WHOLE && (!calm || (late == NONE && !due(0) && !due(1))) ->
		for (k : 0 .. NODES - 1) {
			if
			:: true -> /* its clocks see the tick */
				if :: n[k].held -> older(n[k].good, TTL) :: else fi;
				if :: n[k].op != NONE && n[k].op != RELEASE -> older(n[k].since, TTL) :: else fi;
#ifdef CLOCK_BEFORE_HEAD
				if :: n[k].asking -> older(n[k].unseen, LAPSE) :: else fi;
#endif
				if :: n[k].covers -> older(n[k].unseen, LAPSE) :: else fi
			:: !calm && (n[k].held || n[k].op == CLAIM || n[k].op == CLAIMED) -> /* or not */
				if :: n[k].held -> older(n[k].missed, BOUND + 1) :: else fi;
				if :: n[k].op != NONE && n[k].op != RELEASE -> older(n[k].sinceMissed, BOUND + 1) :: else fi
			fi
		}
#ifdef WALL_CLOCK
		older(stamp, LAPSE);
#endif
		k = 0
	}
#ifdef WALL_CLOCK
	:: atomic { !calm -> stamp = LAPSE } /* somebody sets the clock */
#endif
#ifdef LIVE
	:: atomic { !calm -> calm = 1 }
#endif
	od
}

/* variant: PULSE_NO_BOUND: assertion with PULSE: a pulse is revoked after its TTL alone */
#ifdef PULSE_NO_BOUND
#define pulseLapsed (p.owner != FREE && p.age >= p.ttl)
#else
#define pulseLapsed (p.owner != FREE && p.age >= p.ttl + BOUND)
#endif
#define pulseClaimable (p.epoch < MAXEPOCH && (p.owner == FREE || p.owner == ENDED || pulseLapsed))

/* As newEvent, in the pulse's family. */
inline pulseEvent(by, stating) {
	p.owner = by; p.ttl = stating; p.age = 0; p.late = NONE; p.lateBy = 0; p.lateStated = 0;
	/* variant: REVOKE_UNCHECKED: assertion with PULSE: a revocation is appended although a renewal came first */
#ifdef REVOKE_UNCHECKED
	p.revoking = p.revoking && p.op == RENEWED;
#else
	p.revoking = 0;
#endif
	if
	/* variant: PULSE_RENEW_UNCHECKED: assertion with PULSE: a pulse is renewed although its revocation came first */
#ifdef PULSE_RENEW_UNCHECKED
	:: p.op == RENEW
#endif
	:: p.op <= RELEASE -> pulseIdle()
	:: else
	fi
}

inline send(write, least) {
	if :: least <= 1 -> p.stated = 1 :: p.stated = LONG fi;
	p.op = write; set(sent, p.stated, 0)
}
inline count(d) { if :: d.left > 1 -> d.left-- :: else -> set(d, 0, 0) fi }
inline miss(d) { if :: d.left > 0 && d.missed < BOUND -> d.missed++ :: else -> set(d, 0, 0) fi }

proctype pulse() {
	do
	/* -- node 0 claims, renews and releases it, one write at a time ------------- */
	:: atomic { n[0].up && p.held == 0 && p.op == NONE && pulseClaimable -> send(CLAIM, 1) }
	:: atomic { p.held > 0 && p.op == NONE ->
		if
		/* variant: PULSE_SHRINKS: assertion with PULSE: a renewal states less than is left of the one before */
#ifdef PULSE_SHRINKS
		:: p.owner == 0 -> send(RENEW, 1)
#endif
		:: p.owner == 0 -> send(RENEW, proved.left)
		:: true -> pulseLost() /* it is refused, or gives up */
		fi
	}
	/* variant: PULSE_RELEASED_EARLY: assertion with PULSE: a pulse is released while a keeper still has its deadline */
#ifdef PULSE_RELEASED_EARLY
	:: d_step { p.held == 0 && p.op == NONE && p.owner == 0 -> p.op = RELEASE }
#else
	:: d_step { p.held == 0 && p.op == NONE && p.owner == 0 && granted.left == 0 -> p.op = RELEASE }
#endif
	:: d_step { p.op == CLAIM -> p.op = CLAIMED; p.epoch++; pulseEvent(0, p.stated); p.stated = 0 } /* stored */
	:: d_step { p.op == RENEW -> p.op = RENEWED; pulseEvent(0, p.stated); p.stated = 0 }
	:: d_step { p.op == RELEASE -> pulseEvent(FREE, 0) }
	:: d_step { p.op > RELEASE -> /* answered */
		/* variant: PULSE_COUNT_FROM_ANSWER: assertion with PULSE: the node counts its pulse from the answer */
#ifdef PULSE_COUNT_FROM_ANSWER
		set(sent, 1, 0);
#endif
		/* reachable: PAUSED_GOES_ON: assertion with PULSE: a tenure whose pulse was stale acts again under its epoch */
#ifdef PAUSED_GOES_ON
		assert(!(p.op == RENEWED && lasts(0) && renewable(0) && n[0].under == p.held && !acts(0) && sent.left > 0));
#endif
		p.held = p.epoch; set(proved, sent.left, sent.missed); pulseIdle(); grant(); assert(exclusive(0))
	}
	:: d_step { p.op > RELEASE -> pulseIdle() } /* never heard of */
	:: d_step { p.late == NONE && p.op != NONE && p.op <= RELEASE -> pulseGivenUp(0); pulseIdle() }
	:: d_step { p.late == CLAIM -> p.epoch++; pulseEvent(p.lateBy, p.lateStated) }
	:: d_step { p.late == RENEW -> pulseEvent(p.owner, p.lateStated) }
	:: d_step { p.late == RELEASE -> pulseEvent(FREE, 0) }
	:: d_step { p.late != NONE -> p.late = NONE; p.lateBy = 0; p.lateStated = 0 }
	:: d_step { p.owner == DEAD && !(orphan && named == p.epoch) -> p.owner = ENDED }

	/* -- a peer revokes it -------------------------------------------------------- */
	:: d_step { pulseLapsed && !p.revoking -> p.revoking = 1 }
	/* variant: PULSE_HINT_IS_PROOF: assertion with PULSE: a closed connection is reason enough to revoke a pulse */
#ifdef PULSE_HINT_IS_PROOF
	:: d_step { p.owner != FREE -> p.revoking = 1 }
#endif
	:: d_step { p.revoking -> p.revoking = 0; p.revoked = p.epoch; pulseEvent(FREE, 0) } /* stored */

	:: atomic { /* a tick, which the clocks of node 0's machine see, or not */
		if :: p.owner != FREE -> older(p.age, p.ttl + BOUND) :: else fi;
		if
		:: d_step { true -> count(proved); count(sent); count(granted) }
#ifndef PAUSED_GOES_ON /* the pause is to be a real one */
		:: d_step { true -> miss(proved); miss(sent); miss(granted) }
#endif
		fi
	}
	od
}

init {
	atomic {
		run node(0); run node(1); run world();
#ifdef PULSE
		run pulse()
#endif
	}
}

#ifdef LIVE
/* Once faults have ended somebody may start turns, again and again. Not judged:
 * a run in which the last epoch's holder has left or died by then. */
#define spent     (epoch == MAXEPOCH && owner != 0 && owner != 1)
#define serves(i) (mayStart(i) && owner == i && cursor == epoch)
ltl served { [] (calm -> <> (serves(0) || serves(1) || spent)) }
#endif
