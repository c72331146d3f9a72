"""What happened: `history`, its files for other programs, and the stream of `events`."""
