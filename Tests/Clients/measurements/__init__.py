"""Programs that produce the figures in the manual. Run one from Tests/Clients, as in `python -m measurements.speed`."""
