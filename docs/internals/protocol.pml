/* Who may count on whom: a specification for the model checker Spin.
 *
 * protocol.md explains the terms, and lists what this model leaves out. `./dev specification` checks it.
 * One resource runs on N nodes. Every set of nodes is a bit mask. There is no clock: a step that
 * is possible may happen at once, much later, or never. So a slow disk may also be one that has failed.
 *
 * N is 2 for a pair with a witness, or 3. The other parameters come from the environment, so that
 * one compiled checker serves for all:
 *
 *   FENCING       WATCHDOG or SBD
 *   SHARED_DISK   1: the resource writes to a shared disk, and the hypervisor can fence
 *   TROUBLES      how many crashes, cuts, pauses, stops, moves, changes and confirmations one run may have
 *   SLOW_DISKS    0, 1 or N: how many journals may lag. The others are written at once
 *   WITHOUT       a rule to take back, after which an assertion must fail
 *   GOAL          something that must be reachable, so that the model is not safe by doing nothing
 */

byte FENCING, SHARED_DISK, TROUBLES, SLOW_DISKS, WITHOUT, GOAL;

#define WATCHDOG 1
#define SBD      2

/* Rules that can be taken back. */
#define STALE_RESET      1  /* no view forms with a node that was counted as off, and runs the resource */
#define CONNECTION       2  /* a node whose connection to the witness broke is not current */
#define HYPERVISOR       3  /* only the hypervisor fences a node that may write to a shared disk */
#define TIMELY_RESET     4  /* a watchdog fires before the others' wait ends */
#define DISK_FIRST       5  /* a leave counts as known only when it is on the members' disks */
#define BINDING_FIRST    6  /* the binding is in /run before the promise is sent */
#define DISARMED_SET     7  /* neither a watchdog nor sbd counts for a disarmed node */
#define SBD_QUORUM       8  /* with sbd, the nodes that know of an entry hold quorum without the witness */
#define LEAVER_WAITS     9  /* a node that has left does not start alone */
#define NOTE_FIRST      10  /* a node deletes its note before it removes its entry */
#define AWAITED_NODES   11  /* the watchdog of an awaited node does not count */
#define SAFE_RETURN     12  /* beside a member that has been away, an absent node counts as off only in a safe view */
#define SAFE_RELEASE    13  /* a watchdog becomes free only in a safe view */
#define PROOF_ON_DISK   14  /* a new connection counts only in an opened view, when the journal has caught up */
#define CURRENT_WORD    15  /* a current member's count makes a node stale, whatever their epochs are */
#define UNWRITTEN_LEAVE 16  /* a node whose leave is not in its journal stays in the electorate */
#define LEFT_FOR_GOOD   17  /* opening a view does not bring a member that has left back into it */
#define LATER_COUNT     18  /* if two nodes have counted each other as off, the later majority is right */
#define RULE(name) (WITHOUT != name)

/* Goals. */
#define FAILOVER     1  /* the resource starts after its node was counted as off by its watchdog or sbd */
#define DISARMING    2  /* a node stops its watchdog or sbd, and leaves the resource running */
#define REARMING     3  /* a node removes its entry */
#define GOING_ALONE  4  /* a node acknowledges a change by itself */
#define SELF_RESET   5  /* a stale node resets itself */

/* The assertions. The checker reports the one that fails by its name. */
hidden byte never_twice;       /* the resource starts only if every other copy is stale */
hidden byte no_stale_write;    /* no stale copy resumes on a shared disk */
hidden byte one_copy_in_view;  /* no plan has to choose between a stale copy and the healthy one */
hidden byte no_old_data;       /* a view is opened only with all that was ever acknowledged */
hidden byte goal_not_reached;
#define ensure(name, condition)  name = (condition); assert(name)
#define reached(goal, condition) ensure(goal_not_reached, !(GOAL == goal && (condition)))

#define ALL          ((1 << N) - 1)
#define node(i)      (1 << (i))
#define has(set, i)  (((set) >> (i)) & 1)
#define count(set)   (has(set, 0) + has(set, 1) + has(set, 2))
#define is_majority(set) (2 * count(set) > N)
#define has_quorum(set)  (is_majority(set) || (N == 2 && (set) != 0))  /* The witness votes for either. */
#define each(i, set) for (i : 0 .. N - 1) { if :: has(set, i) ->
#define done         :: else fi }; skip
#define when(condition) if :: (condition) ->
#define end          :: else fi
#define say(text)    printf(text, me)  /* Only the replay of a failure prints. */

/* The durable state. The lineage is (epoch, number). */
typedef Journal {
    byte epoch, number;
    byte electorate;
    byte disarmed;
    bool uses_watchdogs;  /* stonith-watchdog-timeout is set */
    bool has_left;        /* this and the next are the node's own: no view replaces them */
    byte counted_off;     /* the nodes whose present boot it has counted as off */
    bool is_complete      /* for the assertions only: it has all that was ever acknowledged */
}
Journal state[N], disk[N];

/* What a node believes of the others. A view takes it from its base, and a boot or a leave clears it. */
typedef Beliefs {
    byte gone;      /* they have left, or are off */
    byte idle;      /* and they run nothing */
    byte waiting;   /* they have left, and their journals say so */
    byte promised   /* their watchdogs reset them without quorum */
}
Beliefs beliefs[N];

/* The machines. */
byte runs;     /* the resource is active */
byte paused;
byte slow;     /* its journal may lag, for any time */
byte armed;    /* the watchdog or sbd is running */
byte doomed;   /* sbd has a message, and resets the node as soon as it resumes */

/* The daemons, and their files in /run. */
byte up;
byte bound;       /* it feeds the watchdog only with quorum, or while the node is idle */
byte committed;   /* it has promised that, and so stays bound */
byte binding;     /* the file that makes the next daemon start bound */
byte note;        /* it has seen its entry in `disarmed` acknowledged */
byte current;     /* no other node can have counted it as off */
byte connected;   /* its connection to the witness has lasted since it heard from the others */
byte leaving, left;

/* The one view with quorum, or 0. Every other daemon is alone, and starts nothing. */
byte view, awaited;
byte returned;  /* the members that were not current when it formed */
byte journaled; /* the members that have written their leave since */
bool is_open;

/* For the assertions only. */
byte troubles;
byte stale;       /* they were paused with the resource, and counted as off */
bool is_forked;   /* an administrator has given up an awaited node's changes */
bool is_forgotten; /* nobody may find them stale: a journal has lagged, or they have begun to leave */
bool has_failed_over;

hidden byte i, j, base, rank, found, to, is_journaled;

#define first(set) (has(set, 0) -> 0 : (has(set, 1) -> 1 : N - 1))
#define shared     state[first(view)]
#define believed   beliefs[first(view)]
#define lineage(x) (x.epoch * 16 + x.number)
#define may_trouble (troubles < TROUBLES)

#define is_written(i) (lineage(disk[i]) == lineage(state[i]) && disk[i].electorate == state[i].electorate \
    && disk[i].disarmed == state[i].disarmed && disk[i].has_left == state[i].has_left \
    && disk[i].uses_watchdogs == state[i].uses_watchdogs && disk[i].counted_off == state[i].counted_off)
#define is_due(i)  (!has(slow, i) && !is_written(i))
#define is_writing (is_due(0) || is_due(1) || is_due(N - 1))
#define reports(i) (is_written(i) << (i))
#define durable    (view & (reports(0) | reports(1) | reports(N - 1)))

/* durability.missing_for_safety */
#define has_enough_disks (view != 0 && awaited == 0 && (is_majority(durable) \
    || (durable == view && 2 * count(view) >= N && (view | believed.gone) == ALL)))
#define is_safe (is_open && has_enough_disks)

inline copy(target, source) {
    target.epoch = source.epoch; target.number = source.number;
    target.electorate = source.electorate; target.disarmed = source.disarmed;
    target.uses_watchdogs = source.uses_watchdogs; target.is_complete = source.is_complete
}

inline close_view() { view = 0; awaited = 0; returned = 0; journaled = 0; is_open = false }

/* Only the order of the epochs matters. Closing the gaps between them keeps the model finite. */
inline renumber_epochs() {
    rank = 0;
    for (j : 0 .. 2 * N) {
        found = 0;
        for (i : 0 .. N - 1) {
            when(state[i].epoch == j) state[i].epoch = rank; found = 1 end;
            when(disk[i].epoch == j) disk[i].epoch = rank; found = 1 end
        }
        rank = rank + found
    }
    skip
}

inline copy_all(target, source) {
    copy(target, source); target.has_left = source.has_left; target.counted_off = source.counted_off;
    renumber_epochs()
}

inline forget(x) { beliefs[x].gone = 0; beliefs[x].idle = 0; beliefs[x].waiting = 0; beliefs[x].promised = 0 }

inline end_daemon(x) {
    when(has(view, x)) close_view() end;
    up = up & ~node(x); bound = bound & ~node(x); committed = committed & ~node(x);
    leaving = leaving & ~node(x); left = left & ~node(x);
    is_forgotten = is_forgotten || (stale != 0 && !is_written(x));
    copy_all(state[x], disk[x])
}

inline reset(x) {
    end_daemon(x); forget(x);
    to = ~node(x);
    for (i : 0 .. N - 1) {
        state[i].counted_off = state[i].counted_off & to; disk[i].counted_off = disk[i].counted_off & to
    }
    runs = runs & to; paused = paused & to; armed = armed & to; doomed = doomed & to; stale = stale & to;
    binding = binding & to; note = note & to; current = current & to; connected = connected & to
}

/* apply_nodes.mark_node_down. */
inline mark_gone(x, stays_elector) {
    each(i, view)
        beliefs[i].gone = beliefs[i].gone | node(x);
        when(!(stays_elector) && state[i].electorate != node(x))
            state[i].electorate = state[i].electorate & ~node(x)
        end
    done
}

inline count_as_off(x) {
    mark_gone(x, has(awaited, x));
    each(i, view)
        beliefs[i].idle = beliefs[i].idle | node(x);
        beliefs[i].waiting = beliefs[i].waiting & ~node(x);
        state[i].disarmed = state[i].disarmed & ~node(x);
        when(FENCING == WATCHDOG && has(up | runs, x)) state[i].counted_off = state[i].counted_off | node(x) end
    done;
    stale = stale | (runs & paused & node(x));
    connected = connected & ~(paused & node(x)) /* The witness drops a silent node sooner than that. */
}

/* A change is acknowledged as early as it can be. Every copy of an earlier epoch lacks it. */
inline acknowledge() {
    when(is_safe)
        for (i : 0 .. N - 1) {
            state[i].is_complete = state[i].epoch == shared.epoch;
            disk[i].is_complete = disk[i].epoch == shared.epoch
        }
        when(view == ALL) is_forked = false end;
        reached(GOING_ALONE, count(view) == 1);

        /* member.shutdown.disarming: a member takes its note. */
        when(FENCING != SBD || is_majority(durable | believed.waiting) || !RULE(SBD_QUORUM))
            note = note | (view & shared.disarmed)
        end
    end
}

inline write(x) {
    copy_all(disk[x], state[x]); journaled = journaled | (view & leaving & node(x)); acknowledge()
}

/* A change reaches all members, or only some because the network fails at that moment. */
inline choose_receivers() {
    if
    :: receivers = view
    :: may_trouble -> receivers = view & node(me)
    :: may_trouble -> receivers = view & ~node(me)
    fi
}

inline end_change() {
    each(i, receivers) state[i].number++ done;
    when(receivers != view) printf("only the set %d gets that\n", receivers); troubles++; close_view() end;
    receivers = 0
}

/* The steps of one node, and what the view does about it. */
proctype Node(byte me) provided (!is_writing) {
    byte receivers;
    do
    /* Troubles: a power loss, a killed daemon, a pause, and an administrator who stops the cluster here. */
    :: d_step { may_trouble && has(up | runs, me) -> say("%d loses power\n"); troubles++; reset(me) }
    :: d_step { may_trouble && has(up & ~paused, me) -> say("the daemon of %d dies\n"); troubles++; end_daemon(me) }
    :: d_step { may_trouble && has(up & ~paused, me) ->
        say("%d is paused\n"); troubles++; paused = paused | node(me);
        when(has(view, me)) close_view() end }
    :: d_step { may_trouble && has(up & ~paused & ~leaving, me) ->
        say("%d is told to stop\n"); troubles++;
        leaving = leaving | node(me); current = current & ~node(me); state[me].has_left = true }
    :: atomic { may_trouble && FENCING == WATCHDOG && has(view, me) && is_open && shared.uses_watchdogs ->
        say("%d removes stonith-watchdog-timeout\n"); choose_receivers();
        d_step {
            when(receivers == view) troubles++ end;
            each(i, receivers) state[i].uses_watchdogs = false done; end_change() } }

    :: d_step { has(paused, me) ->
        say("%d resumes\n"); paused = paused & ~node(me);
        ensure(no_stale_write, !(SHARED_DISK && has(stale, me))); /* No reset is that quick. */
        when(has(doomed, me)) reset(me) end }

    :: d_step { !has(up, me) ->
        say("the daemon of %d starts\n"); up = up | node(me); armed = armed | node(me);
        when(has(binding, me) || state[me].uses_watchdogs) bound = bound | node(me) end }

    :: d_step { has(~paused, me) && !is_written(me) -> say("%d writes its journal\n"); write(me) }

    /* member.views.device_connection */
    :: d_step { N == 2 && has(view & ~connected, me) && (shared.electorate & ~view) == 0 &&
            ((is_open && is_written(me)) || !RULE(PROOF_ON_DISK)) ->
        say("%d proves its connection\n"); connected = connected | node(me) }

    /* The resource. It need not stop before a leave, because it may be unmanaged. A move is a trouble. */
    :: d_step { has(view & ~left, me) && (runs & view) == 0 && (view | believed.idle) == ALL &&
            (left & view) == 0 ->
        say("the resource starts on %d\n"); runs = runs | node(me);
        ensure(never_twice, count(runs & ~stale) == 1);
        reached(FAILOVER, has_failed_over) }
    :: d_step { has(runs & up & ~paused & ~left, me) && (has(leaving | ~view, me) || may_trouble) ->
        say("the resource stops on %d\n"); troubles = troubles + has(view & ~leaving, me);
        runs = runs & ~node(me); stale = stale & ~node(me) }

    /* member.fencing.watchdog: a daemon that has promised nothing is free once the property is gone. */
    :: d_step { has(view & bound & ~committed, me) && !shared.uses_watchdogs &&
            (is_safe || !RULE(SAFE_RELEASE)) ->
        say("the watchdog of %d becomes free\n"); bound = bound & ~node(me); binding = binding & ~node(me) }

    /* The Left entry. Those that stay behind without quorum could not add themselves later. */
    :: d_step { has(view & leaving & ~left, me) ->
        say("%d leaves\n"); is_journaled = has(journaled, me) || is_written(me);
        left = left | node(me); mark_gone(me, !is_journaled && RULE(UNWRITTEN_LEAVE));
        found = (has_quorum(view & ~leaving) -> runs & node(me) : view & (runs | ~leaving));
        when(FENCING == WATCHDOG && !has(bound, me) || awaited != 0) found = 0 end;
        each(i, view)
            when(is_journaled) beliefs[i].waiting = beliefs[i].waiting | node(me) end;
            if
            :: has(runs, me) -> beliefs[i].promised = beliefs[i].promised & ~node(me)
            :: else -> beliefs[i].idle = beliefs[i].idle | node(me)
            fi;
            when(found & ~state[i].disarmed)
                state[i].disarmed = state[i].disarmed | found; state[i].number++
            end
        done;
        when(!RULE(DISK_FIRST)) note = note | found end;
        acknowledge() }

    /* A node removes its entry. */
    :: atomic { has(view, me) && has(shared.disarmed, me) && is_open && count(view) > 1 &&
            (view & leaving) == 0 ->
        say("%d removes its entry\n"); choose_receivers();
        d_step {
            when(RULE(NOTE_FIRST) || has(receivers, me)) note = note & ~node(me) end;
            each(i, receivers) state[i].disarmed = state[i].disarmed & ~node(me) done;
            end_change(); reached(REARMING, true) } }

    /* The daemon exits. Without a view, or with too few disks, that is an unclean exit. */
    :: d_step { has(leaving & ~paused, me) && has(left | ~view, me) ->
        say("the daemon of %d exits\n");
        when(has(note | ~runs, me) || (FENCING == WATCHDOG && !has(bound, me)))
            armed = armed & ~node(me); binding = binding & ~node(me)
        end;
        end_daemon(me); forget(me);
        reached(DISARMING, has(runs & ~armed, me)) }

    /* The view fences this node by its watchdog or by sbd, and cannot see whether that has worked. */
    :: d_step { view != 0 && !has(view | believed.idle, me) &&
            (!has(shared.disarmed, me) || !RULE(DISARMED_SET)) &&
            (!SHARED_DISK || !RULE(HYPERVISOR)) &&
            (returned == 0 || is_safe || !RULE(SAFE_RETURN)) &&
            (FENCING == SBD || (shared.uses_watchdogs && has(believed.promised, me) &&
                (!has(awaited, me) || !RULE(AWAITED_NODES)))) ->
        say("%d counts as reset\n"); has_failed_over = GOAL == FAILOVER && has(runs, me);
        if
        :: !has(armed, me) || !RULE(TIMELY_RESET)
        :: else ->
            if
            :: has(paused, me) -> when(FENCING == SBD) doomed = doomed | node(me) end
            :: !has(paused, me) && (FENCING == SBD || has(~up | (bound & runs), me)) -> reset(me)
            :: else -> when(has(bound, me)) current = current & ~node(me) end /* An idle node is spared. */
            fi
        fi;
        count_as_off(me) }

    /* The hypervisor switches the node off, or an administrator does and confirms it. */
    :: d_step { view != 0 && !has(view, me) && has(awaited | ~believed.idle, me) && (SHARED_DISK || may_trouble) ->
        say("%d is switched off\n");
        when(!SHARED_DISK)
            troubles++; is_forked = is_forked || has(awaited, me); awaited = awaited & ~node(me)
        end;
        reset(me); count_as_off(me) }
    od
}

/* stale_nodes._is_stale_for. The two may have counted each other as off, one after the other. */
#define is_stale_for(x, y) (has(state[y].counted_off, x) && !state[x].has_left && (has(state[x].counted_off, y) \
    -> state[x].epoch < state[y].epoch && count(state[y].electorate) > 1 && RULE(LATER_COUNT) \
    : state[x].epoch <= state[y].epoch || (has(current, y) && RULE(CURRENT_WORD))))
#define outranks(x, y)  (has(members, x) && lineage(state[x]) > lineage(state[y]))
#define may_be_base(x) (has(members, x) && !outranks(0, x) && !outranks(1, x) && !outranks(N - 1, x))

/* The steps of one set of nodes that can reach each other. */
proctype Partition(byte members) provided (!is_writing) {
    byte chosen;
    do
    :: d_step { may_trouble && view == members -> printf("the network fails\n"); troubles++; close_view() }

    /* log.Log._establish. The base has the highest lineage; any member may win a tie. */
    :: atomic { (members & up & ~paused) == members && view != members && (view & members) == view ->
        if
        :: may_be_base(0) -> chosen = 0
        :: may_be_base(1) -> chosen = 1
        :: N == 3 && may_be_base(N - 1) -> chosen = 2
        fi;
        d_step {
            base = chosen; found = 1;

            /* log.stale_nodes */
            each(chosen, members & runs)
                is_forgotten = is_forgotten || (has(stale, chosen) && state[chosen].has_left);
                each(j, members)
                    when(RULE(STALE_RESET) && is_stale_for(chosen, j))
                        base = N + chosen
                    end
                done
            done;
            chosen = 0;
            when(base >= N) base = base - N; reached(SELF_RESET, has(stale, base)); reset(base); found = 0 end;

            /* views.Hellos._find_awaited, and Disk.may_start_alone */
            to = 0;
            when(found && !is_majority(members) && (members & current & (RULE(CONNECTION) -> connected : ALL)) == 0)
                to = state[base].electorate & ~members;
                when(to != 0 && RULE(LEAVER_WAITS) && (state[base].has_left || !has(state[base].electorate, base)))
                    found = 0
                end
            end;

            when(found)
                printf("the set %d forms a view from %d, and awaits the set %d\n", members, base, to);
                close_view(); view = members; awaited = to;
                when(N > 2 && FENCING == WATCHDOG) returned = members & ~current end;
                left = left & ~members;
                when(count(members) > 1) note = note & ~members end;
                beliefs[base].gone = beliefs[base].gone & ~members;
                beliefs[base].idle = beliefs[base].idle & ~members;
                beliefs[base].waiting = beliefs[base].waiting & ~members;
                state[base].electorate = state[base].electorate | members;
                when(state[base].uses_watchdogs) /* Each member promises as early as it can. */
                    bound = bound | members; committed = committed | members;
                    when(RULE(BINDING_FIRST)) binding = binding | members end
                end;
                beliefs[base].promised = (beliefs[base].promised & ~members) | (committed & members);
                each(i, members)
                    copy(state[i], state[base]);
                    beliefs[i].gone = beliefs[base].gone; beliefs[i].idle = beliefs[base].idle;
                    beliefs[i].waiting = beliefs[base].waiting; beliefs[i].promised = beliefs[base].promised;
                    state[i].counted_off = (state[i].counted_off | (state[base].counted_off & beliefs[base].idle)) & ~members
                done;
                renumber_epochs();
                ensure(one_copy_in_view, count(runs & members) <= 1 || is_forgotten)
            end } }

    /* log.Log._open_if_promised */
    :: d_step { view == members && !is_open && has_enough_disks ->
        printf("the view is opened\n");
        ensure(no_old_data, shared.is_complete || is_forked);
        is_open = true; current = current | (members & ~leaving);
        to = (RULE(LEFT_FOR_GOOD) -> members & shared.electorate : members);
        each(i, members)
            state[i].epoch = 2 * N; state[i].number = 0;
            state[i].electorate = (to != 0 -> to : members);
            state[i].has_left = state[i].has_left && has(leaving, i)
        done;
        renumber_epochs(); acknowledge() }
    od
}

/* The disks that are not slow. Nothing else happens until they have caught up. */
proctype Disks() {
    byte me;
    do
    :: d_step { is_writing -> each(me, ~slow) write(me) done; me = 0 }
    od
}

/* All nodes are in an opened view, and the first runs the resource. */
init {
    atomic {
        c_code {
            now.FENCING = atoi(getenv("FENCING")); now.SHARED_DISK = atoi(getenv("SHARED_DISK"));
            now.TROUBLES = atoi(getenv("TROUBLES")); now.WITHOUT = atoi(getenv("WITHOUT"));
            now.SLOW_DISKS = atoi(getenv("SLOW_DISKS")); now.GOAL = atoi(getenv("GOAL"));
        };
        d_step {
            up = ALL; armed = ALL; current = ALL; view = ALL; is_open = true; runs = node(0);
            when(N == 2) connected = ALL end;
            when(FENCING == WATCHDOG) bound = ALL; committed = ALL end;
            when(RULE(BINDING_FIRST)) binding = bound end;
            for (i : 0 .. N - 1) {
                state[i].electorate = ALL; state[i].uses_watchdogs = FENCING == WATCHDOG;
                state[i].is_complete = true; copy(disk[i], state[i]); beliefs[i].promised = bound
            }
            skip
        }
        if
        :: SLOW_DISKS == 1 -> slow = node(0)
        :: SLOW_DISKS == 1 -> slow = node(1) /* A third node is just like the second. */
        :: else -> slow = (1 << SLOW_DISKS) - 1
        fi;
        run Disks();
        for (i : 0 .. N - 1) { run Node(i) }
        for (i : 1 .. ALL) { when(has_quorum(i)) run Partition(i) end }
    }
}
