# The simulator for tests of apps. It runs replicas with simulated disks, clocks and links.
syncline_library(sim UMBRELLA
  HEADERS
    clock.h
    faults.h
    network.h
    obstacles.h
    rng.h
    schedule.h
    sim.h
    world.h
    # Their former names.
    ../tests/sim/clock.h
    ../tests/sim/faults.h
    ../tests/sim/network.h
    ../tests/sim/rng.h
    ../tests/sim/schedule.h
    ../tests/sim/world.h
  SOURCES
    clock.cc
    disk.cc
    disk.h
    faults.cc
    network.cc
    obstacles.cc
    snapshots.h
    world.cc
  LINKS
    syncline::store)
