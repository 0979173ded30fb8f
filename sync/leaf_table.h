// The former name of sync/state/leaf_table.h. Deprecated: include that header.
#pragma once

#include "state/leaf_table.h"
