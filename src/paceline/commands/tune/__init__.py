"""`paceline tune`: how soon a lost node is noticed, by what the nodes saw (`docs/tuning.md`)."""
