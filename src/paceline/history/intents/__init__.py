"""Say what the user did to a service, from the configurations before and after.

Begin with `finder`. Each sentence names the settings that it explains, so that a display can fold
those away and must show all others. `comparison` holds the two versions and the sentences found.
"""
