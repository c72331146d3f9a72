"""Ready alerts: the `troubles` of a moment, the `alarm` that says when to tell, the `forms`."""
