// The former name of sim/schedule.h. Deprecated: include that header.
#pragma once

#include "../../sim/schedule.h"
