// The former name of sim/world.h. Deprecated: include that header.
#pragma once

#include "../../sim/world.h"
