"""A verifier of the formats in src/FORMATS.md. Docstrings in this package name the sections of that document."""
