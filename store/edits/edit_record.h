// The format of edit records, for the code that judges them.
#pragma once

#include "sync/edits/edit_record.h"  // IWYU pragma: export
