"""Rule evaluation as the scheduler's phases use it. It lives in `cib`, which needs it too."""

from paceline.cib.rule_evaluation import (
    Lookup,
    Moment,
    RuleContext,
    expand_submatches,
    is_rule_true,
    pick_values,
)

__all__ = ["Lookup", "Moment", "RuleContext", "expand_submatches", "is_rule_true", "pick_values"]
