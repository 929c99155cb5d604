// Simulated clusters run on the simulated disk, clock and scheduler.
@_exported public import SimulatedPlatform
