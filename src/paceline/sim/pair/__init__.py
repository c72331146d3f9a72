"""Two nodes, judged by what their clients get (`sim --pair`)."""
