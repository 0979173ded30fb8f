// Connects keyspaces with topics of Apache Kafka. docs/bridges/README.md explains both directions.
#pragma once

#include "bridges/kafka/kafka_export.h"
#include "bridges/kafka/kafka_import.h"
