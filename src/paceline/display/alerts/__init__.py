"""The content of built-in alerts.

Begin with `troubles`, one look at the finder's problems. `alarm` decides when to send outages and
errors, and `redundancy` warnings. `wording` has the text, and `forms` the services' formats.
"""
