package syncline

import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.flow.Flow
import kotlinx.coroutines.flow.MutableStateFlow
import kotlinx.coroutines.flow.conflate
import kotlinx.coroutines.flow.emitAll
import kotlinx.coroutines.flow.filterIsInstance
import kotlinx.coroutines.flow.flow
import kotlinx.coroutines.flow.flowOn
import kotlinx.coroutines.flow.map
import kotlinx.coroutines.flow.merge
import kotlinx.coroutines.flow.onStart
import kotlinx.coroutines.flow.retry
import kotlinx.coroutines.flow.takeWhile
import kotlinx.serialization.KSerializer
import kotlinx.serialization.json.JsonObject
import kotlinx.serialization.serializer

/**
 * SQL tables over documents; see docs/apps/queries.md. A query is one read-only statement, with a parameter for
 * each `?`. Its columns fill the properties of the same names. It first waits until the tables are built.
 */
class Tables internal constructor(
    private val replica: Replica,
    name: String,
    declaration: String,
    limits: Map<String, Any>,
) : AutoCloseable {
    private val handle = replica.handle.use {
        val pointer = Native.sl_tables_open(it, name.utf8(), declaration.utf8(), jsonOf(limits))
        replica.own("set of tables", pointer, Native::sl_tables_close)
    }
    private val tables get() = "tables" to handle.use(Native::tablesId)
    private val isOpen = MutableStateFlow(true)

    /** Runs a query that sees all earlier writes. */
    suspend inline fun <reified T : Any> query(sql: String, vararg parameters: Any?): List<T> =
        query(serializer<T>(), sql, parameters.asList())

    suspend fun <T : Any> query(
        type: KSerializer<T>,
        sql: String,
        parameters: List<Any?>,
    ): List<@JvmSuppressWildcards T> {
        awaitBuilt()
        return io {
            val result = handle.use { Native.sl_query(it, sql.utf8(), jsonOf(parameters), null) }
            Rows(replica.rowFormat, type, isLive = false).update(result.decoded())
        }
    }

    /**
     * Emits the result of a query, and each new one. The first column identifies a row. Leaves out a row whose
     * values don't fit the class, such as one of a newer app, and logs a warning.
     */
    inline fun <reified T : Any> live(sql: String, vararg parameters: Any?): Flow<List<T>> =
        live(serializer<T>(), sql, parameters.asList())

    fun <T : Any> live(type: KSerializer<T>, sql: String, parameters: List<Any?>): Flow<List<T>> {
        val results = flow {
            awaitBuilt()
            val rows = Rows(replica.rowFormat, type, isLive = true)
            val events = replica.watch("query_watch", tables, "sql" to sql, "parameters" to parameters)
            emitAll(events.filterIsInstance<JsonObject>().map(rows::update))
        }
        val whileOpen = merge(results.retry { it is Gap }, isOpen).takeWhile { it != false }
        return replica.untilClosed(whileOpen.filterIsInstance<List<T>>())
            .onStart { handle.use {} }
            .flowOn(Dispatchers.IO)
            .conflate()
    }

    /** Returns the plan of a query, with a line for each step. */
    suspend fun explain(sql: String, vararg parameters: Any?): String {
        awaitBuilt()
        return io { handle.use { Native.sl_query_explain(it, sql.utf8(), jsonOf(parameters), null).text() } }
    }

    /** Names each table and column that has had no value, which is often a typo. */
    suspend fun warnings(): List<String> {
        awaitBuilt()
        return replica.call("tables_warnings", tables)
    }

    suspend fun awaitBuilt(): Unit = replica.await("tables_wait", tables, FOREVER)

    /** Completes the live queries, and frees the tables. Closing the database does that, too. */
    override fun close() {
        isOpen.value = false
        replica.close(handle)
    }
}
