"""Encrypts fields of events by the rules of `qat log`: section 14 of the formats."""
