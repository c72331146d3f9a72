"""The recipe `web`. Begin with `recipe`."""
