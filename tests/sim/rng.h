// The former name of sim/rng.h. Deprecated: include that header.
#pragma once

#include "../../sim/rng.h"
