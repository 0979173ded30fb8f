// SQL over the data of a replica. docs/queries.md has a worked example.
#pragma once

#include "query/declaration.h"
#include "query/rows.h"
#include "query/tables.h"
