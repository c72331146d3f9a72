"""Problems, for every command that shows them. Begin with `gather`."""
