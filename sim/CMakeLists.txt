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
