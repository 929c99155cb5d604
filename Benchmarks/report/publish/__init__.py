"""The program behind `Tools/bench publish` and `Tools/bench draw`.

`measure` runs the commands of `plan` and saves what they print as `results`. `pages` fills
the texts of Benchmarks/pages with the tables of those results.
"""
