"""Power cuts, worked out from a journal of all that a node did to its disk.

journal.py reads what faults/disk_journal.c wrote; disk.py says what a cut may leave of it;
writers.py makes the node work and knows what it acknowledged; cut.py starts a node on what is left.
"""
