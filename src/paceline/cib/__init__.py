"""The configuration, in Pacemaker's CIB XML. No I/O.

Begin with `tree`, the element tree that commands edit, and `parse`, which turns it into the typed
values that the scheduler reads. Each folder uses only those listed before it:

    parse      XML to typed values
    options    tables of the cluster properties, meta attributes and node attributes
    agents     agents' metadata
    edit       find, check and change resources, constraints, rules and options
    diff       compare, patch and merge configurations; write the status
    fencing    which fence devices can fence a node
    features   Paceline's own settings that are stored in the CIB
    access     access control, and masking of secrets

`validate` checks a whole configuration, and `xml_text` is the only parser of untrusted XML.
"""
