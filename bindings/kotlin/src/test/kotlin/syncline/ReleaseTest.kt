package syncline

import org.junit.Assert.assertEquals
import org.junit.Test
import java.io.ByteArrayOutputStream
import java.io.PrintStream

/** Runs the programs of the last release. pom.xml names their folder in tests/releases. */
class ReleaseTest : Case() {
    private suspend fun printedBy(program: suspend () -> Unit): String {
        val (before, printed) = System.out to ByteArrayOutputStream()
        System.setOut(PrintStream(printed, true))
        try {
            program()
        } finally {
            System.setOut(before)
        }
        return printed.toString()
    }

    @Test fun `the manual of release 0_8 passes its own checks`() = test {
        val hub = hub("--dev")
        release08.manual(folder.root, hub.url) { hub.devToken("ada") }
    }

    @Test fun `the tutorial of release 0_8 merges two devices`() = test {
        val hub = hub().url
        val steps = "a add milk, a sync $hub, b sync $hub, a vote milk, a done milk, b vote milk, " +
            "a sync $hub, b sync $hub, b list"
        val printed = printedBy {
            for (words in steps.split(", ").map { it.split(" ") }) {
                release08.main(arrayOf("${folder.root}/${words.first()}") + words.drop(1))
            }
        }
        assertEquals("Done\n".repeat(4) + "milk Task(done=true, votes=2)\n", printed)
    }

    @Test fun `the example of release 0_8 about health passes its own checks`() = test {
        release08.health.features(hub().url)
    }

    @Test fun `the example of release 0_8 about clusters passes its own checks`() = test {
        release08.cluster.features(folder.root)
    }
}
