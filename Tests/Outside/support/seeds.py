"""Random input that MAGPIE_SEED repeats."""

import os
import random


def chance(default: int) -> random.Random:
    """A generator whose seed is printed."""
    seed = int(os.environ.get("MAGPIE_SEED", default))
    print(f"MAGPIE_SEED={seed}")
    return random.Random(seed)
