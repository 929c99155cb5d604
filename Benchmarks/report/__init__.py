"""The one renderer of benchmarks.

Every suite of magpie-bench prints `records`, which become the rows of `figures`. `goals` judges the
rows, and `suites` groups them. `views` and `plots` show them in a terminal and as a page, and
`publish` puts the same tables into the manual.
"""
