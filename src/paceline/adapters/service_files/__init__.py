"""A service's files on this node. Begin with `requests`; ADR 27 has the reasons.

`tree` and `attributes` reach single files without following links, `scanner` lists them,
`replacement` changes them under a journal, `trial` tests the result, and `store` keeps the rest.
`mounts`, `sharing`, `application` and `packages` observe who else has a say in the files.
"""
