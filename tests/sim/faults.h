// The former name of sim/faults.h. Deprecated: include that header.
#pragma once

#include "../../sim/faults.h"
