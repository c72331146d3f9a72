"""`paceline lab import`: a real cluster's configuration in a lab, made harmless.

`harmless` lists all that is copied, `stand_ins` says what runs in the place of each agent, `twin`
makes the lab's configuration of both; these are pure. `building` brings it up, `breaking` is
`paceline lab break`.
"""
