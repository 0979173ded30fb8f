// The former name of sim/network.h. Deprecated: include that header.
#pragma once

#include "../../sim/network.h"
