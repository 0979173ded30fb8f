// The former name of sim/clock.h. Deprecated: include that header.
#pragma once

#include "../../sim/clock.h"
