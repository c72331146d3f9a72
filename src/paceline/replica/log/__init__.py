"""The deterministic half of the replica: the same entries give every member the same state.

Nothing here reads a clock, the configuration document or a local callback of Corosync. If a rule
needs such a fact, the sender puts it into the entry. docs/internals/protocol.md explains the
protocol and its terms.

    entries, tables, happenings    the input, the state and the output
    log                            the entry point: applies one entry, and forms views
    views, durability              agreement on a view; epochs and acknowledgements
    old_members                    which side goes on if a member's release is too old
    ancestry, descendants          which configuration descends from which
    disarmed, custody              whose watchdog and sbd do not count; the same beside 0.7.0
    apply_plans, plan_run          plans: which action is released when
    interlock                      the check before each start and promotion
    apply_*                        what the other entries do to the state
    journal_records                what the journal stores
    volatile_state, kept_failures  what /run stores for the next daemon of the same boot

Members of different releases must apply each entry identically, or their digests differ. So a
changed rule takes effect only from a feature level on (the constants `WITH_...`), and a text that
is stored in the state can never be reworded. That includes the reasons given to `State.want_plan`.
"""
