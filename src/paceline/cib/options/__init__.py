"""Tables of known meta attributes and node attributes.

Begin with `known_option`, the type of an entry. Cluster properties are read by
`paceline.cib.parse.options` and listed in `paceline.cib.options.cluster_options`.
"""
