// Includes everything that syncline::sim offers: replicas of your app under simulated faults.
#pragma once

#include "world.h"
